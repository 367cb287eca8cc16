# What is normal in this cluster. The exporter reads this file again when it changes, and no upgrade touches it.
# To use an example, remove the # before its lines, and before `alerts:`. docs/guides/change-alerts.md has all keys.

#alerts:
#  StorageNearFull:
#    threshold: 95                         # percent, for all storages
#  ContainerDiskNearFull:
#    overrides:
#      - {guests: [205], threshold: 92}    # for some; the first match counts
#  ZFSPoolDegraded:
#    except: {pools: [scratch on pve2]}    # without "on pve2": on all nodes
#  StorageUnavailable:
#    except: {storages: [nas-archive]}
#  GuestNotBackedUp:
#    except: {tags: [lab], resourcePools: [test]}

#spareNodes: [pve5]                        # may be shut down for any time
