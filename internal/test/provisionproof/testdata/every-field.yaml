# Each field that import can read back, with a value that is not its default where one cluster allows that.
apiVersion: quorate/v1
kind: Cluster
metadata: {name: every-field}
spec:
  pve: {major: 9, repository: test, upgrade: true, hosts: all}
  access:
    api: {password: {env: PVE_ROOT_PASSWORD}}
  networks:
    mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, vlan: 10, corosyncLink: 0, priority: 10}
    storage: {cidr: 10.0.20.0/24, bridge: vmbr2, mtu: 9000, corosyncLink: 1, priority: 5, ceph: public+cluster, migration: true}
  nodes:
    - name: pve1
      management: 10.0.10.11
      bonds: &bonds
        bond0: {ports: [eno1, eno2], mode: active-backup, primary: eno1}
        bond1: {ports: [eno3, eno4], mode: 802.3ad, hashPolicy: layer3+4}
      bridges: &bridges {vmbr0: {port: bond0, vlanAware: true}, vmbr1: {port: eno5}}
      nics: {mgmt: {address: 10.0.10.11, port: vmbr0}, storage: {address: 10.0.20.11, port: bond1}}
      osds: &osds
        - {byId: ata-FAKE_SSD_HDD1, db: /dev/disk/by-id/ata-FAKE_SSD_SSD, dbSize: 60G, deviceClass: bulk, encrypted: true}
        - {byId: ata-FAKE_SSD_PARTS-part2, deviceClass: ssd}
        - {byId: nvme-FAKE_SSD_FAST, osdsPerDevice: 2, deviceClass: nvme}
      rack: left
    - name: pve2
      management: 10.0.10.12
      bonds: *bonds
      bridges: *bridges
      nics: {mgmt: {address: 10.0.10.12, port: vmbr0}, storage: {address: 10.0.20.12, port: bond1}}
      osds: *osds
      rack: middle
    - name: pve3
      management: 10.0.10.13
      bonds: *bonds
      bridges: *bridges
      nics: {mgmt: {address: 10.0.10.13, port: vmbr0}, storage: {address: 10.0.20.13, port: bond1}}
      osds: *osds
      rack: right
    - name: pve4
      management: 10.0.10.14
      bonds: *bonds
      bridges: *bridges
      nics: {mgmt: {address: 10.0.10.14, port: vmbr0}, storage: {address: 10.0.20.14, port: bond1}}
      osds: [{match: {type: hdd, model: fake, minSize: 1T, maxSize: 8T, count: 1}, deviceClass: bulk}, {dev: /dev/sde3, wipe: true}]
      rack: right
  corosync: {tokenCoefficient: 500, qdevice: 10.0.10.5}
  ceph:
    release: tentacle
    monitors: [pve1, pve2, pve4]
    managers: [pve1, pve3]
    mds: [pve1, pve3]
    config: {osd: {osd_scrub_begin_hour: 2}}
    pools:
      - {name: archive, size: 4, minSize: 3, pgNum: 32, deviceClass: bulk, erasure: {k: 2, m: 2}}
      - {name: vms, size: 3, minSize: 2, pgNum: 64, autoscale: warn, failureDomain: rack, deviceClass: nvme}
      - {name: objects, size: 4, minSize: 3, pgNum: 16, application: rgw, failureDomain: osd}
    filesystems: [{name: files, pgNum: 32}]
  storage:
    - {id: vms, type: rbd, pool: vms, krbd: true, content: [images]}
    - {id: archive, type: rbd, pool: archive, content: [images], nodes: [pve1, pve2]}
    - {id: files, type: cephfs, filesystem: files, content: [backup, import, iso]}
    - id: pbs
      type: pbs
      server: 10.0.10.50
      datastore: main
      namespace: lab
      username: backup@pbs
      password: {env: PBS_PASSWORD}
      fingerprint: AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA:AA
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
      node: pve2
      tags: [no-alert, web]
      template: {iso: "files:iso/debian.iso", import: "files:import/debian.qcow2"}
      cpu: {cores: 2, sockets: 2, type: host}
      memory: 3072
      disks: [{bus: scsi0, storage: vms, size: 8G, cache: writeback, discard: true, ssd: true, iothread: true}]
      net: [{device: net1, bridge: vmbr0, model: e1000, vlan: 7, mac: "BC:24:11:00:00:01"}]
      onBoot: true
      agent: true
      ha: {state: stopped, group: critical, maxRestart: 0, maxRelocate: 2}
      cloudInit:
        user: admin
        sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB me@laptop]
        address: 10.0.7.50/24
        gateway: 10.0.7.1
  backup:
    jobs:
      - id: nightly
        schedule: "02:00"
        storage: pbs
        mode: stop
        compress: lzo
        all: true
        exclude: [101]
        enabled: false
        notify: always
        prune: {last: 1, hourly: 2, daily: 3, weekly: 4, monthly: 5, yearly: 6}
      - {id: weekly, schedule: sun 03:00, storage: files, node: pve2, vmids: [100]}
