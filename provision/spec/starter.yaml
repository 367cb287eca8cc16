# cluster.yaml describes a Proxmox VE + Ceph cluster.
#
#   quorate provision validate -f cluster.yaml   check the file, without a connection to the machines
#   quorate provision plan     -f cluster.yaml   show the changes, without making them
#   quorate provision apply    -f cluster.yaml   make the changes; after an interruption, run it again
#   quorate provision verify   -f cluster.yaml   check the cluster
#
# First install Proxmox VE on each machine. Then correct all lines with CHANGE.
# docs/reference/spec.md lists all fields and their default values.
apiVersion: quorate/v1
kind: Cluster
metadata:
  name: my-cluster # CHANGE: at most 15 characters; cannot be changed later

spec:
  pve:
    major: 9                       # the installed release: 8 or 9
    repository: no-subscription    # or enterprise, test, leave (do not change the repositories)
    upgrade: false                 # true: install all updates before a node joins

  # Access to the nodes. A secret is {env: NAME}, {file: PATH} or {prompt: TEXT}. Do not write the secret itself.
  access:
    api:
      user: root@pam               # only root@pam can create a cluster, join nodes and create OSDs
      password: {env: PVE_ROOT_PASSWORD}
      tls: {pin: trust-on-first-use}   # or ca (with caFile:), or fingerprint (with one for each node)
    ssh:
      user: root
      agent: true                  # or keyFile: ~/.ssh/id_ed25519
      knownHosts: ~/.ssh/known_hosts

  # You can choose the names. Use at least two networks, because Ceph traffic delays corosync.
  networks:
    mgmt:
      cidr: 192.168.1.0/24         # CHANGE
      gateway: 192.168.1.1         # CHANGE
      bridge: vmbr0
      corosyncLink: 0
      priority: 10                 # corosync uses the working link with the highest priority
    storage:
      cidr: 10.10.10.0/24          # CHANGE
      mtu: 9000                    # only if the switch supports it; else 1500
      corosyncLink: 1
      priority: 5
      ceph: public+cluster
      migration: true              # live migrations use this network

  # The first node creates the cluster, the others join in this order.
  nodes:
    - name: pve1                   # CHANGE: the host name of the machine
      management: 192.168.1.11
      nics:
        mgmt: {address: 192.168.1.11, port: eno1}
        storage: {address: 10.10.10.11, port: eno2}
      osds: &disks                 # two empty disks; or write {byId: nvme-…} for each disk
        - match: {type: nvme, minSize: 400G, count: 2}
    - name: pve2
      management: 192.168.1.12
      nics:
        mgmt: {address: 192.168.1.12, port: eno1}
        storage: {address: 10.10.10.12, port: eno2}
      osds: *disks
    - name: pve3
      management: 192.168.1.13
      nics:
        mgmt: {address: 192.168.1.13, port: eno1}
        storage: {address: 10.10.10.13, port: eno2}
      osds: *disks

  # Two nodes need a third vote, from a machine outside the cluster:
  # corosync: {qdevice: 192.168.1.50}

  ceph:
    release: tentacle              # squid on Proxmox VE 8
    monitors: [pve1, pve2, pve3]
    managers: [pve1, pve2]
    # config:                      # options for `ceph config set`
    #   osd: {osd_scrub_begin_hour: 2, osd_scrub_end_hour: 6}
    pools:
      - name: vm-pool
        size: 3                    # number of copies
        minSize: 2                 # do not use 1: it can cause data loss
        pgNum: 128
        autoscale: "off"           # Ceph does not change pgNum

  storage:
    - {id: vm-pool, type: rbd, pool: vm-pool, content: [images, rootdir]}
    # An rbd storage cannot contain backups. Use a Proxmox Backup Server, CephFS or NFS:
    # - {id: pbs, type: pbs, server: 192.168.1.60, datastore: main, username: backup@pbs, password: {env: PBS_PASSWORD}}

  ha:
    shutdownPolicy: migrate        # when a node shuts down, its HA guests move by live migration
    watchdog: softdog              # or ipmi_watchdog, iTCO_wdt
    groups:                        # on Proxmox VE 9, a group becomes a node-affinity rule
      - {name: prefer-pve1, nodes: {pve1: 2, pve2: 1, pve3: 1}}

  guests:
    - vmid: 100
      name: first
      node: pve1
      cpu: {cores: 2, type: x86-64-v2-AES}
      memory: 2G
      disks:
        - {bus: scsi0, storage: vm-pool, size: 8G, cache: writeback, discard: true}
      net:
        - {bridge: vmbr0}
      ha: {state: started, group: prefer-pve1, maxRestart: 3, maxRelocate: 3}

  # backup:
  #   jobs:
  #     - {id: nightly, schedule: "02:00", storage: pbs, all: true, prune: {daily: 7, weekly: 4}}

  # monitoring:
  #   exporter: {install: true}    # installs the exporter on every node, with TLS and a login unless secure: false
  #   targets: ./targets.json      # list of exporters for file_sd_configs of Prometheus
