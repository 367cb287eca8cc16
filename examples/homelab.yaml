# A home lab with three nodes, two networks, and three disks per node for Ceph.
#
#   quorate provision validate -f homelab.yaml    check the file
#   quorate provision plan     -f homelab.yaml    show the changes, without making them
#   quorate provision apply    -f homelab.yaml    make the changes
#   quorate provision verify   -f homelab.yaml    check the cluster
apiVersion: quorate/v1
kind: Cluster
metadata:
  name: homelab-cluster # at most 15 characters; cannot be changed later

spec:
  pve: {major: 9, repository: no-subscription}

  access:
    api:
      user: root@pam # only root@pam can create a cluster, join nodes and create OSDs
      password: {env: PVE_ROOT_PASSWORD}
      tls: {pin: trust-on-first-use}
    ssh: {user: root, agent: true, knownHosts: ~/.ssh/known_hosts}

  networks:
    mgmt:
      cidr: 10.0.10.0/24
      gateway: 10.0.10.1
      bridge: vmbr0
      corosyncLink: 0
      priority: 10
    storage:
      cidr: 10.0.100.0/24
      mtu: 9000
      corosyncLink: 1 # corosync uses this link if link 0 fails
      priority: 5
      ceph: public+cluster
      migration: true

  nodes: # the first node creates the cluster, the others join in this order
    - name: pve1
      management: 10.0.10.11
      nics: {mgmt: {address: 10.0.10.11, port: eno1}, storage: {address: 10.0.100.11, port: eno2}}
      osds: &disks [{match: {type: ssd, count: 3}}] # three empty SSDs; to choose a disk, write {byId: NAME}
    - name: pve2
      management: 10.0.10.12
      nics: {mgmt: {address: 10.0.10.12, port: eno1}, storage: {address: 10.0.100.12, port: eno2}}
      osds: *disks
    - name: pve3
      management: 10.0.10.13
      nics: {mgmt: {address: 10.0.10.13, port: eno1}, storage: {address: 10.0.100.13, port: eno2}}
      osds: *disks

  ceph:
    release: tentacle
    monitors: [pve1, pve2, pve3]
    managers: [pve1, pve2, pve3]
    config:
      client: {rbd_cache: true, rbd_cache_size: 67108864}
      osd: {osd_scrub_begin_hour: 2, osd_scrub_end_hour: 6}
    pools:
      - {name: vm-storage, size: 3, minSize: 2, pgNum: 128}
      - {name: backup-storage, size: 3, minSize: 2, pgNum: 128}

  storage:
    - {id: vm-storage, type: rbd, pool: vm-storage, content: [images, rootdir]}
    - {id: backup-storage, type: rbd, pool: backup-storage, content: [images]} # an rbd storage cannot contain backups
    - id: pbs-backup
      type: pbs
      server: 10.0.10.50
      datastore: homelab-backups
      username: backup@pbs
      password: {env: PBS_PASSWORD}

  ha:
    shutdownPolicy: migrate
    watchdog: softdog
    groups: # on Proxmox VE 9, a group becomes a node-affinity rule
      - {name: critical_services, nodes: {pve1: 2, pve2: 1, pve3: 1}}

  guests:
    - vmid: 100
      name: dns
      node: pve1
      cpu: {cores: 2, type: x86-64-v2-AES}
      memory: 2048
      disks:
        - {bus: scsi0, storage: vm-storage, size: 8G, cache: writeback, discard: true}
      net:
        - {bridge: vmbr0, model: virtio}
      ha: {state: started, group: critical_services, maxRestart: 3, maxRelocate: 3}

  backup:
    jobs:
      - id: nightly
        schedule: "02:00"
        storage: pbs-backup
        all: true
        notify: failure
        prune: {daily: 7, monthly: 1}

  monitoring:
    user: monitoring@pve
    role: PVEAuditor
    token: {id: quorate, secretOut: ./homelab-monitoring.token}
    cephx: {name: client.quorate}
    # The exporters get TLS and a login. To turn that off, add secure: false.
    exporter: {install: true} # copies this quorate to every node; use package: FILE.deb to install a Debian package
    targets: ./homelab-targets.json
