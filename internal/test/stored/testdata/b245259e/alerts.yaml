subjects:
  hardware: {enabled: false}
alerts:
  StorageNearFull:
    threshold: 95
    overrides:
      - {storages: [local-lvm@lab], threshold: 80}
    severity: critical
    labels: {team: storage}
  ContainerDiskNearFull:
    overrides:
      - {guests: [205], threshold: 97}
      - {tags: [cache], resourcePools: [test], threshold: 60}
  CephPoolNearFull:
    except: {pools: [scratch]}
  DiskWearOut:
    enabled: true
    except: {disks: [S00101], nodes: [pve4]}
  NodeCertificateExpires:
    threshold: 2
spareNodes: [pve5]
