# Every field there is, each with a value that is not its default where that is possible.
apiVersion: quorate/v1
kind: Cluster
metadata: {name: everything}
spec:
  pve: {major: 8, repository: enterprise, upgrade: true, hosts: new}
  knownErrors: [CephVersion]
  access:
    api:
      user: root@pam
      password: {env: PVE_ROOT_PASSWORD}
      token: {env: PVE_TOKEN}
      tls: {pin: ca, caFile: ~/pve-root-ca.pem}
    ssh:
      user: root
      port: 2222
      agent: true
      keyFile: ~/.ssh/id_ed25519
      keyPassphrase: {prompt: passphrase of the key}
      password: {file: ~/.root}
      knownHosts: ~/.ssh/known_hosts
      command: [ssh, -J, jump]
  networks:
    mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, vlan: 7, mtu: 1500, corosyncLink: 0, priority: 10, ceph: public}
    storage: {cidr: "fd00:1::/64", mtu: 9000, corosyncLink: 1, ceph: cluster, migration: true}
  nodes:
    - name: pve1
      management: 10.0.10.11
      bonds:
        bond0: {ports: [eno2, eno3], mode: active-backup, primary: eno2}
        bond1: {ports: [eno4, eno5], mode: 802.3ad, hashPolicy: layer3+4}
      bridges: {vmbr1: {port: bond0, vlanAware: true}}
      nics: {mgmt: {address: 10.0.10.11, port: eno1}, storage: {address: "fd00:1::11", unmanaged: true}}
      osds:
        - {dev: /dev/sdb, db: /dev/nvme0n1, dbSize: 40G, deviceClass: hdd, encrypted: true, wipe: true}
        - {byId: nvme-Micron_7450_1234, osdsPerDevice: 2}
        - match: {type: ssd, model: micron, minSize: 900GB, maxSize: 2T, count: 2}
      rack: left
      hostKey: SHA256:0123456789012345678901234567890123456789012
      fingerprint: AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA
      endpoint: {api: "127.0.0.1:8006", ssh: "127.0.0.1:22"}
    - {name: pve2, management: 10.0.10.12}
    - {name: pve3, management: 10.0.10.13}
  corosync: {tokenCoefficient: 500, qdevice: 10.0.10.9}
  ceph:
    release: squid
    monitors: [pve1, pve2, pve3]
    managers: [pve1, pve2]
    mds: [pve1, pve2]
    config: {osd: {osd_scrub_begin_hour: 2, osd_mclock_profile: balanced}, global: {mon_allow_pool_delete: false, osd_pool_default_ratio: 0.5}}
    pools:
      - {name: vm, size: 4, minSize: 3, pgNum: 64, autoscale: "on", application: rbd, failureDomain: osd, deviceClass: ssd}
      - {name: archive, erasure: {k: 2, m: 1}}
    filesystems: [{name: cephfs, pgNum: 32}]
  storage:
    - {id: vm, type: rbd, pool: vm, krbd: true, content: [images], nodes: [pve1, pve2]}
    - {id: files, type: cephfs, filesystem: cephfs, content: [backup, iso]}
    - id: pbs
      type: pbs
      server: 10.0.10.50
      datastore: main
      namespace: lab
      username: backup@pbs
      password: {env: PBS_PASSWORD}
      fingerprint: AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA
      content: [backup]
      prune: {last: 1, hourly: 2, daily: 3, weekly: 4, monthly: 5, yearly: 6}
    - {id: nas, type: nfs, server: nas.lan, export: /srv/pve, options: vers=4.2, content: [iso]}
    - {id: scratch, type: dir, path: /mnt/scratch, shared: true, content: [images]}
  ha:
    shutdownPolicy: freeze
    watchdog: ipmi_watchdog
    groups: [{name: critical, nodes: {pve1: 2, pve2: 1}, restricted: true, nofailback: true}]
  guests:
    - vmid: 100
      name: web
      node: pve1
      tags: [no-alert, web]
      template: {iso: "local:iso/debian.iso", import: "local:import/debian.qcow2"}
      cloudInit:
        user: admin
        sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB me@laptop]
        address: 10.0.7.50/24
        gateway: 10.0.7.1
      cpu: {cores: 2, sockets: 2, type: host}
      memory: 2G
      disks: [{bus: scsi0, storage: vm, size: 8G, cache: writeback, discard: true, ssd: true, iothread: true}]
      net: [{device: net1, bridge: vmbr0, model: e1000, vlan: 7, mac: "BC:24:11:00:00:01"}]
      onBoot: true
      agent: true
      ha: {state: stopped, group: critical, maxRestart: 0, maxRelocate: 2}
  containers:
    - {vmid: 900, ha: {state: started, maxRestart: 2}}
  backup:
    jobs:
      - {id: nightly, schedule: "02:00", storage: pbs, mode: stop, compress: none, all: true, exclude: [101], enabled: false, notify: always, prune: {daily: 7}}
      - {id: weekly, schedule: sun 03:00, storage: files, node: pve1, vmids: [100]}
  monitoring:
    user: monitoring@pve
    role: PVEAuditor
    token: {id: quorate, privsep: false, secretOut: ./monitoring.token}
    cephx: {name: client.quorate, keyring: /etc/ceph/ceph.client.quorate.keyring}
    exporter: {install: true, package: ./quorate.deb, secure: false, port: 9922}
    targets: ./targets.json
    pager: {nodes: [pve1], notify: [me@example.com, ./notify.txt], heartbeat: "https://hc.example.com/1"}
