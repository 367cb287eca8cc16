alerts:
  VMDiskNearFull:
    overrides:
      - {mountPoints: [/data in 100, 'D:\ in 101@lab'], threshold: 94}
  VMDiskFull:
    except: {mountPoints: [/boot]}
  ZFSPoolDegraded:
    except: {pools: [scratch on pve2]}
  StorageUnavailable:
    except: {storages: [usb on pve1@lab]}
  DiskWearOut:
    except: {disks: [S00101 on pve1]}
  NodeServiceDown:
    except: {services: [chrony on pve3]}
