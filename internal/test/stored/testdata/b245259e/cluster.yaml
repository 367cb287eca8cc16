apiVersion: quorate/v1
kind: Cluster
# At most 15 characters. The name cannot be changed later.
metadata: {name: small}
spec:
  pve: {major: 9, repository: no-subscription, hosts: new}
  # Access to the nodes. A secret is {env: NAME}, {file: PATH} or {prompt: TEXT}.
  access:
    api: {user: root@pam, password: {env: PVE_ROOT_PASSWORD}, tls: {pin: trust-on-first-use}}
    ssh: {user: root, knownHosts: ~/.ssh/known_hosts}
  # Networks for management, corosync, Ceph and live migrations.
  networks:
    mgmt:
      cidr: 10.0.10.0/24
      gateway: 10.0.10.1
      bridge: vmbr0
      mtu: 1500
      corosyncLink: 0
      priority: 10
      ceph: none
    storage: {cidr: 10.0.20.0/24, mtu: 1500, corosyncLink: 1, ceph: public+cluster}
  # The first node creates the cluster. The others join in this order.
  nodes:
    - name: pve1
      management: 10.0.10.11
      nics:
        mgmt: {address: 10.0.10.11, port: eno1}
        storage: {address: 10.0.20.11, port: eno2}
      osds: [{byId: ata-FAKE_SSD_S00101, deviceClass: ssd}]
    - name: pve2
      management: 10.0.10.12
      nics:
        mgmt: {address: 10.0.10.12, port: eno1}
        storage: {address: 10.0.20.12, port: eno2}
      osds: [{byId: ata-FAKE_SSD_S00201, deviceClass: ssd}]
    - name: pve3
      management: 10.0.10.13
      nics:
        mgmt: {address: 10.0.10.13, port: eno1}
        storage: {address: 10.0.20.13, port: eno2}
      osds: [{byId: ata-FAKE_SSD_S00301, deviceClass: ssd}]
  corosync: {qdevice: none}
  # The Ceph cluster.
  ceph:
    release: squid
    monitors: [pve1, pve2, pve3]
    managers: [pve1, pve2, pve3]
    pools:
      - name: vms
        size: 3
        minSize: 2
        pgNum: 64
        autoscale: off
        application: rbd
        failureDomain: host
  # Storages of Proxmox VE (storage.cfg). An rbd storage cannot contain backups.
  storage:
    - {id: nas, type: nfs, content: [backup], server: 10.0.10.50, export: /backup}
    - {id: vms, type: rbd, content: [images, rootdir], pool: vms}
  # Groups become HA groups on Proxmox VE 8 and node-affinity rules on 9.
  ha:
    watchdog: softdog
    groups:
      - {name: web, nodes: {pve1: 2, pve2: 1, pve3: 1}}
  # Virtual machines. Other guests are not changed.
  guests:
    - vmid: 100
      name: db
      node: pve1
      cpu: {cores: 1, sockets: 1, type: x86-64-v2-AES}
      memory: 2048
      disks: [{bus: scsi0, storage: vms, size: 8G, cache: none}]
      net: [{bridge: vmbr0, model: virtio}]
      ha: {state: started, group: web, maxRestart: 1, maxRelocate: 1}
    - vmid: 200
      name: mail
      node: pve3
      cpu: {cores: 1, sockets: 1, type: kvm64}
      memory: 64
      disks: [{bus: scsi0, storage: vms, size: 1G, cache: none}]
  # Existing containers under HA. Quorate does not create containers.
  containers:
    - {vmid: 201, ha: {state: started, group: web, maxRestart: 3, maxRelocate: 2}}
  # Schedules are calendar events such as 02:00, not cron lines.
  backup:
    jobs:
      - id: nightly
        schedule: 02:00
        storage: nas
        mode: snapshot
        compress: zstd
        all: true
        enabled: true

# Not in this file, because the format does not support it. `apply` does not change it:
# other settings of vm:200 (mail): kvm
# container ct:201 (dns), except for its HA settings
