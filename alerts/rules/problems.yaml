# Generated from alerts/source in the repository of Quorate. Do not edit.

# The problems of a cluster, for dashboards.
groups:
  - name: quorate-problems
    interval: 5s # people look at this list in the first minute
    rules:
      # The time since which each target was scraped. Its samples also show when Prometheus has run, at any scrape interval.
      - record: quorate:scraped_at
        expr: min by (cluster) (timestamp(up{job="proxmox"}))

      # The time at which an alert became pending, if it fires or says that something is down. Some of the latter are pending for a moment
      # when a node is lost, during an election or while a guest moves. They are here only after 30 s, and after a further scrape.
      # A guest that only waits for its start is not down. Nor is a Ceph manager whose node does not reach Ceph.
      #
      # A series that ends during a restart of Prometheus stays for 5 minutes. It is left out as soon as Prometheus has run
      # for long enough to write its alerts again.
      - record: quorate:alert:seen
        expr: |-
          ALERTS_FOR_STATE{subject=~".+"}
          and ignoring (alertstate)
          (ALERTS{alertstate="firing"} or ALERTS{alertname=~".+Down|.+Unreachable|ClusterQuorumLost|CephMgrStandbyLost|CephPGsInactive", subject!="exporter"})
          unless
          (
            (
              ALERTS_FOR_STATE{alertname=~"CephMgrStandbyLost|CephMonDown|CephOSDHostDown|CephMonitorsUnreachable|CephNetworkDown|CephPGsInactive|CorosyncLinkDown|GuestDown|NetworkPortDown"}
              and (ALERTS_FOR_STATE > time() - 30 or ALERTS_FOR_STATE > on (cluster) group_left () quorate:scraped_at offset 15s)
              or ALERTS_FOR_STATE{alertname="CephMgrStandbyLost"} unless on (cluster) (quorate:ceph_mgr_missing and quorate:ceph_reached == 1)
              or ALERTS_FOR_STATE{alertname="GuestDown"} unless on (cluster, id) quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > 0
            )
            unless ignoring (alertstate) ALERTS{alertstate="firing"}
          )
          unless
          (
            ALERTS_FOR_STATE{subject=~".+"} unless present_over_time(ALERTS_FOR_STATE{subject=~".+"}[75s])
            and on (cluster) present_over_time(quorate:scraped_at[20s] offset 50s)
          )

      # If an alert has ended just before the restart, it is the series of the rule above that stays.
      - record: quorate:alert:since
        expr: |-
          quorate:alert:seen and present_over_time(quorate:alert:seen[75s])
          or quorate:alert:seen unless on (cluster) present_over_time(quorate:scraped_at[20s] offset 50s)

      # The same without alerts that are only effects of another one. It keeps the labels from which cluster.AlertOf makes the key of a
      # fault. The label name of a health check becomes check. That of a guest is dropped, because it can change during a fault.
      - record: quorate:problem:cause
        expr: |-
          max by (
            cluster, severity, alertname, node, link, ceph_daemon, id,
            boot, check, chip, collector, daemon, device, device_class, flag, job, mountpoint, network, pool, sensor, serial, source, storage, type
          ) (
            label_replace(label_replace(label_replace(
              quorate:alert:since{severity=~"critical|warning"}
              unless (
              # generated from the inhibition rules in packaging/alertmanager/alertmanager.yml by "make rules"
              quorate:alert:since{subject=~".+", subject!="boot", alertname!~"ClusterUnreachable|ClusterQuorumLost|VMStoppedByError"}
              and on (cluster) quorate:alert:since{alertname="ClusterUnreachable"}
              or
              quorate:alert:since{subject=~".+", subject!="hardware", subject!="boot", quorum!="lost", alertname!~"ClusterUnreachable|ClusterQuorumLost|ClusterSplitView|VMStoppedByError|StorageFull", alertname!~"CephMonitorsUnreachable|CephPGsInactive"}
              and on (cluster) quorate:alert:since{alertname="ClusterQuorumLost"}
              or
              quorate:alert:since{subject=~"quorum|links|exporter", alertname!~"ClusterSplitView|ClusterQuorumLost|ClusterUnreachable|NodeDown|NodeCorosyncDown"}
              and on (cluster) quorate:alert:since{alertname="ClusterSplitView"}
              or
              quorate:alert:since{subject="ceph", alertname!="CephMonitorsUnreachable"}
              and on (cluster) quorate:alert:since{alertname="CephMonitorsUnreachable"}
              or
              quorate:alert:since{subject="exporter", source=~"ceph|ceph_mgr"}
              and on (cluster) quorate:alert:since{alertname="CephMonitorsUnreachable"}
              or
              quorate:alert:since{subject="ceph", alertname!~"CephNotRead|CephMonitorsUnreachable|CephNodeCutOff|CephPGsInactive"}
              and on (cluster) quorate:alert:since{alertname="CephNotRead"}
              or
              quorate:alert:since{alertname=~"CephClientsBlocked|CephSlowOps|CephRecoveryStarvesClients|CephMonDown|CephMonQuorumAtRisk|CephMgrStandbyLost|CephOSDHostDown|CephNextHostLossInactive|CephPGsUndersized|CephPGsDegraded"}
              and on (cluster) quorate:alert:since{alertname="CephInOutage"}
              or
              quorate:alert:since{subject="exporter", source="ceph_mgr"}
              and on (cluster) quorate:alert:since{alertname="CephNoActiveMgr"}
              or
              quorate:alert:since{subject="exporter", source=~"ceph|ceph_mgr"}
              and on (cluster, node) quorate:alert:since{alertname="CephNodeCutOff"}
              or
              quorate:alert:since{alertname=~"CephOSDHostDown|CephMonDown"}
              and on (cluster, node) quorate:alert:since{alertname="CephNodeCutOff"}
              or
              quorate:alert:since{subject="exporter", source=~"ceph|ceph_mgr"}
              and on (cluster, node) quorate:alert:since{alertname="CephOSDHostDown"}
              or
              quorate:alert:since{alertname=~"CephMonitorsUnreachable|CephNodeCutOff|CephMonDown|CephMonQuorumAtRisk|CephNoActiveMgr|CephMgrStandbyLost"}
              and on (cluster) quorate:alert:since{alertname="CephNetworkOutage", network="ceph-public"}
              or
              quorate:alert:since{alertname=~"CephOSDHostDown|CephOSDFlapping|CephPGsInactive|CephNextHostLossInactive|CephClientsBlocked|CephSlowOps"}
              and on (cluster) quorate:alert:since{alertname="CephNetworkOutage"}
              or
              quorate:alert:since{alertname=~"CephNodeCutOff|CephMonDown"}
              and on (cluster, node) quorate:alert:since{alertname="CephNetworkDown", network="ceph-public"}
              or
              quorate:alert:since{subject="exporter", source=~"ceph|ceph_mgr"}
              and on (cluster, node) quorate:alert:since{alertname="CephNetworkDown", network="ceph-public"}
              or
              quorate:alert:since{alertname=~"CephOSDHostDown|CephOSDFlapping"}
              and on (cluster, node) quorate:alert:since{alertname="CephNetworkDown"}
              or
              quorate:alert:since{alertname="CephHealthWarning", name=~"OSD_SLOW_PING_TIME_.+"}
              and on (cluster) quorate:alert:since{alertname=~"CephNetworkOutage|CephNetworkDown|CephNetworkPartial|CephNetworkLossy"}
              or
              quorate:alert:since{alertname="CorosyncLinkDown"}
              and on (cluster, node, link) quorate:alert:since{alertname="CorosyncLinkSharesFault"}
              or
              quorate:alert:since{subject=~"links|exporter|ceph"}
              and on (cluster, node) quorate:alert:since{alertname=~"NodeDown|NodeNotBack|NodeAway"}
              or
              quorate:alert:since{subject="network", alertname!="NetworkPortMissing"}
              and on (cluster, node) quorate:alert:since{alertname=~"NodeDown|NodeNotBack|NodeAway"}
              or
              quorate:alert:since{alertname="HALRMDead"}
              and on (cluster, node) quorate:alert:since{alertname=~"NodeDown|NodeNotBack|NodeAway"}
              or
              quorate:alert:since{alertname="NodeCorosyncDown"}
              and on (cluster, node) quorate:alert:since{alertname="NodeDown"}
              or
              quorate:alert:since{alertname=~"QuorateSourceDown|QuorateSourceStuck|NodeStatusUnknown|NodeServiceDown|HALRMDead"}
              and on (cluster, node) quorate:alert:since{alertname="NodeClusterServiceDown"}
              or
              quorate:alert:since{subject=~"links|exporter"}
              and on (cluster, node) quorate:alert:since{alertname="NodeCorosyncDown"}
              or
              quorate:alert:since{alertname="HALRMDead"}
              and on (cluster, node) quorate:alert:since{alertname="NodeCorosyncDown"}
              or
              quorate:alert:since{alertname="CorosyncTokenLosses"}
              and on (cluster) quorate:alert:since{alertname="NodeCorosyncDown"}
              or
              quorate:alert:since{alertname="CorosyncTokenLosses"}
              and on (cluster) quorate:alert:since{alertname=~"NodeDown|NodeNotBack|NodeAway"}
              or
              quorate:alert:since{alertname="CephHealthWarning", name="MDS_INSUFFICIENT_STANDBY"}
              and on (cluster) quorate:alert:since{alertname=~"NodeDown|NodeNotBack|NodeAway"}
              or
              quorate:alert:since{alertname=~"CephMonQuorumAtRisk|CephSlowOps"}
              and on (cluster) quorate:alert:since{alertname="CephDaemonsAway", daemon="mon"}
              or
              quorate:alert:since{alertname="CephMgrStandbyLost"}
              and on (cluster) quorate:alert:since{alertname="CephDaemonsAway", daemon="mgr"}
              or
              quorate:alert:since{alertname=~"CephNextHostLossInactive|CephPGsUndersized"}
              and on (cluster) quorate:alert:since{alertname="CephDaemonsAway", daemon="osd"}
              or
              quorate:alert:since{alertname="CephPGsUndersized"}
              and on (cluster) quorate:alert:since{alertname=~"CephOSDHostDown|CephOSDDown"}
              or
              quorate:alert:since{alertname="CephHealthWarning", name=~"PG_NOT_SCRUBBED|PG_NOT_DEEP_SCRUBBED|OSD_SLOW_PING_TIME_.+|TOO_FEW_OSDS|TOO_MANY_PGS|POOL_TOO_MANY_PGS"}
              and on (cluster) quorate:alert:since{alertname=~"CephOSDHostDown|CephOSDDown"}
              or
              quorate:alert:since{alertname="ClusterQuorumAtRisk"}
              and on (cluster) quorate:alert:since{alertname="CorosyncExpectedVotesForced"}
              or
              quorate:alert:since{alertname=~"CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncLinkSlow"}
              and on (cluster, node, link) quorate:alert:since{alertname="CorosyncLinkDown"}
              or
              quorate:alert:since{alertname=~"CorosyncLinkLossy|CorosyncLinkSlow|NetworkPortFlapping"}
              and on (cluster, node, link) quorate:alert:since{alertname="CorosyncLinkFlapping"}
              or
              quorate:alert:since{alertname="CorosyncLinkSlow"}
              and on (cluster, node, link) quorate:alert:since{alertname="CorosyncLinkLossy"}
              or
              quorate:alert:since{alertname="CorosyncTokenLosses"}
              and on (cluster) quorate:alert:since{alertname=~"CorosyncLinkDown|CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncStarved"}
              or
              quorate:alert:since{alertname="CorosyncTokenLosses"}
              and on (cluster) quorate:alert:since{alertname="NodeServiceFlapping", daemon="corosync"}
              or
              quorate:alert:since{alertname="CorosyncLinkFlapping"}
              and on (cluster, node) quorate:alert:since{alertname="NodeServiceFlapping", daemon="corosync"}
              or
              quorate:alert:since{alertname="CephMonDown"}
              and on (cluster) quorate:alert:since{alertname="CephMonQuorumAtRisk"}
              or
              quorate:alert:since{alertname=~"CephPGsUndersized|CephPGsDegraded|CephPGsStuck|CephNextHostLossInactive|CephClientsBlocked|CephSlowOps"}
              and on (cluster) quorate:alert:since{alertname="CephPGsInactive"}
              or
              quorate:alert:since{alertname="CephHealthWarning", name=~"PG_NOT_SCRUBBED|PG_NOT_DEEP_SCRUBBED|MDS_SLOW_.+|MDS_TRIM|FS_DEGRADED"}
              and on (cluster) quorate:alert:since{alertname="CephPGsInactive"}
              or
              quorate:alert:since{alertname=~"CephPGsDegraded|CephPGsStuck"}
              and on (cluster) quorate:alert:since{alertname="CephObjectsUnfound"}
              or
              quorate:alert:since{alertname="CephSlowOps"}
              and on (cluster) quorate:alert:since{alertname="CephClientsBlocked"}
              or
              quorate:alert:since{alertname="CephRecoveryStarvesClients"}
              and on (cluster) quorate:alert:since{alertname=~"CephClientsBlocked|CephSlowOps"}
              or
              quorate:alert:since{alertname=~"CephOSDBackfillFull|CephOSDNearFull"}
              and on (cluster) quorate:alert:since{alertname="CephOSDFull"}
              or
              quorate:alert:since{alertname="CephOSDNearFull"}
              and on (cluster) quorate:alert:since{alertname="CephOSDBackfillFull"}
              or
              quorate:alert:since{alertname="CephMonDiskLow"}
              and on (cluster) quorate:alert:since{alertname="CephMonDiskCritical"}
              or
              quorate:alert:since{alertname="CephPGsDamaged"}
              and on (cluster) quorate:alert:since{alertname="CephPGRepairFailed"}
              or
              quorate:alert:since{alertname=~"HAServiceError|HARecoveryStuck"}
              and on (cluster, id) quorate:alert:since{alertname="HAFailoverFailed"}
              or
              quorate:alert:since{alertname="HAFailoverSlow"}
              and on (cluster, id) quorate:alert:since{alertname=~"HAServiceError|HARecoveryStuck|HAServiceFrozenOnDeadNode|HAFailoverDisarmed|GuestDown"}
              or
              quorate:alert:since{alertname="HAFailoverLate"}
              and on (cluster, node) quorate:alert:since{alertname=~"HARecoveryStuck|HAServiceFrozenOnDeadNode|HAFenceNotConfirmed"}
              or
              quorate:alert:since{alertname=~"HAFailoverSlow|HAFailoverLate"}
              and on (cluster) quorate:alert:since{alertname="HAManagerDead"}
              or
              quorate:alert:since{alertname=~"HADisarmed|HALRMDead"}
              and on (cluster) quorate:alert:since{alertname=~"HAManagerDead|HANoMaster"}
              or
              quorate:alert:since{alertname="GuestStillDown"}
              and on (cluster, id) quorate:alert:since{alertname="GuestDown"}
              or
              quorate:alert:since{alertname="GuestNotBackedUp"}
              and on (cluster, id) quorate:alert:since{alertname="GuestBackupOld"}
              or
              quorate:alert:since{alertname="StorageUnavailable"}
              and on (cluster, storage) quorate:alert:since{alertname="GuestStorageLost"}
              or
              quorate:alert:since{alertname="ContainerDiskNearFull"}
              and on (cluster, id) quorate:alert:since{alertname="ContainerDiskFull"}
              or
              quorate:alert:since{alertname="VMDiskNearFull"}
              and on (cluster, id, mountpoint) quorate:alert:since{alertname="VMDiskFull"}
              or
              quorate:alert:since{alertname="StorageNearFull"}
              and on (cluster, node, storage) quorate:alert:since{alertname="StorageFull"}
              or
              quorate:alert:since{alertname=~"DiskFailing|DiskErrors|DiskDamaged|DiskSpareLow|DiskWearOut"}
              and on (cluster, node, serial) quorate:alert:since{alertname="DiskLost"}
              or
              quorate:alert:since{alertname=~"CephOSDDown|CephOSDHostDown"}
              and on (cluster, node, ceph_daemon) quorate:alert:since{alertname="CephOSDDiskLost"}
              or
              quorate:alert:since{alertname=~"DiskErrors|DiskDamaged|DiskSpareLow|DiskWearOut"}
              and on (cluster, node, serial) quorate:alert:since{alertname="DiskFailing"}
              or
              quorate:alert:since{alertname="DiskErrors", type="io"}
              and on (cluster, node, serial) quorate:alert:since{alertname="DiskErrors", type="media"}
              or
              quorate:alert:since{alertname="DiskDamaged"}
              and on (cluster, node, serial) quorate:alert:since{alertname="DiskErrors", type="media"}
              or
              quorate:alert:since{alertname="ZFSPoolDegraded"}
              and on (cluster, node, pool) quorate:alert:since{alertname=~"DiskLost|ZFSPoolUnavailable"}
              or
              quorate:alert:since{alertname="ZFSPoolErrors", type="device"}
              and on (cluster, node, pool) quorate:alert:since{alertname=~"DiskLost|ZFSPoolDegraded|ZFSPoolUnavailable"}
              or
              quorate:alert:since{alertname="ZFSPoolErrors", type="device"}
              and on (cluster, node, pool) quorate:alert:since{alertname="ZFSPoolErrors", type="data"}
              or
              quorate:alert:since{alertname="RAIDArrayDegraded"}
              and on (cluster, node, pool) quorate:alert:since{alertname=~"DiskLost|RAIDArrayFailed"}
              or
              quorate:alert:since{alertname="ThinPoolMetadataNearFull"}
              and on (cluster, node, pool) quorate:alert:since{alertname="ThinPoolMetadataFull"}
              or
              quorate:alert:since{alertname=~"QuorateSourceDown|QuorateCollectorFailing|QuorateFaultsNotSaved"}
              and on (cluster, node) quorate:alert:since{alertname="RootFileSystemFailed"}
              or
              quorate:alert:since{alertname=~"TemperatureUnusual|DiskHot"}
              and on (cluster, node) quorate:alert:since{alertname="TemperatureCritical"}
              or
              quorate:alert:since{alertname="QuorateDown"}
              and on (cluster, node) quorate:alert:since{alertname="CorosyncLinkDown", link="0"}
              or
              quorate:alert:since{alertname=~"CorosyncLinkLossy|CorosyncLinkSlow|QuorateLinksNotMeasured"}
              and on (cluster, node) quorate:alert:since{alertname="QuorateDown"}
              # end of the generated part
              ),
              "id", "qemu/$1", "vmid", "(.+)"),
              "check", "$1", "name", "(.+)"),
              "check", "", "id", ".+"
            )
            # The alert about a halted VM goes on if its node dies, because nothing is solved. But the VM is off then.
            unless on (cluster, id, subject) label_replace(quorate:guest_node_lost, "subject", "migration", "", "")
            # The guests of a lost node have no forecast, so its alert cannot end.
            unless on (cluster, id, alertname) label_replace(quorate:guest_of_absent_node, "alertname", "HAFailoverImpossible", "", "")
          )

      # The first sight of a problem, only in its first seconds. An alert that is pending again after a restart of Prometheus is no new problem.
      # Without a restart, this group runs 60 times in 5 minutes.
      - record: quorate:problem:began
        expr: |-
          quorate:problem:cause unless quorate:problem:cause offset 20s
          unless (present_over_time(quorate:problem:cause[100s] offset 20s) unless on (cluster) count_over_time(quorate:scraped_at[5m]) >= 60)

      # The start of the fault of a problem, if an exporter has witnessed it.
      - record: quorate:problem:start
        expr: |-
          0 * quorate:problem:cause{alertname=~"Node(Down|NotBack|CorosyncDown)"} + on (cluster, node) group_left () quorate:node_lost:start
          or 0 * quorate:problem:cause{alertname=~"Cluster(QuorumLost|Unreachable)"} + on (cluster) group_left () quorate:quorum_lost:start

      # The time since which an exporter sees an HA guest in the state error. It is rounded up, so that each scrape gives the same.
      - record: quorate:ha_error:since
        expr: |-
          30 * ceil(
            min by (cluster, id) (timestamp(quorate_ha_condition_seconds{condition="error", job=~"proxmox|ceph|quorate-ceph"}) - (quorate_ha_condition_seconds{condition="error", job=~"proxmox|ceph|quorate-ceph"} > 0)) / 30
          )

      # The time since which each problem is seen: its start, or else its first sight by an exporter or by this Prometheus. The fault can
      # be older than that. The time of an exporter is the same on all pagers.
      - record: quorate:problem:since
        expr: |-
          quorate:problem:start
          or 0 * quorate:problem:cause{alertname=~"Guest(Still)?Down|HAFailover(Slow|Failed)"}
          + on (cluster, id) group_left () min by (cluster, id) (quorate:guest_not_running)
          or min without (from) (
            label_replace(quorate:problem:cause, "from", "alert", "", "")
            or label_replace((last_over_time(quorate:problem:began[2h]) or last_over_time(quorate:problem:began:last_14d[2h])) and quorate:problem:cause, "from", "before", "", "")
            or label_replace(
              0 * quorate:problem:cause + on (cluster, alertname) group_left () quorate:ceph_blocked:since
              or 0 * quorate:problem:cause{alertname="CephOSDDown"} + on (cluster, ceph_daemon) group_left () min by (cluster, ceph_daemon) (quorate:osd_down:since)
              or 0 * quorate:problem:cause{alertname="CephOSDFlapping"} + on (cluster, ceph_daemon) group_left () quorate:osd_flaps:since
              or 0 * quorate:problem:cause{alertname=~"HAFailover(Slow|Failed)"} + on (cluster, id) group_left () min by (cluster, id) (quorate:guest_node_lost)
              or 0 * quorate:problem:cause{alertname="HAServiceError"} + on (cluster, id) group_left () quorate:ha_error:since
              or 0 * quorate:problem:cause{alertname="MigrationFailing"}
              + on (cluster, node) group_left () min by (cluster, node) (quorate_migration_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
              or 0 * quorate:problem:cause{alertname="CephOSDHostDown"} + on (cluster, node) group_left () max by (cluster, node) (quorate:osd_down:since),
              "from", "fact", "", ""
            )
          )

      # The same with a label what, which names the subject: "pve3", "osd.1 on pve1", "link 0 of pve3", "105 ci-runner", "cluster".
      - record: quorate:problem:named
        expr: |-
          label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(
            label_join(
              quorate:problem:since * on (cluster, id) group_left (name) topk by (cluster, id) (1, group by (cluster, id, name) (quorate:guest_in_question))
              or on (cluster, severity, alertname, node, link, ceph_daemon, id)
              quorate:problem:since,
              "what", ";", "id", "name", "link", "ceph_daemon", "node"
            ),
            "what", "$1", "what", ";;;;(.*)"),
            "what", "$1", "what", ";;;([^;]+);"),
            "what", "$1 on $2", "what", ";;;([^;]+);([^;]+)"),
            "what", "link $1 of $2", "what", ";;([^;]+);;(.*)"),
            "what", "$1 $2", "what", "(?:(?:qemu|lxc)/)?([^;]+);([^;]*);.*"),
            "what", "cluster", "what", "")

      # The same with one series for all disks, ports or health checks of a subject. It has the time of the oldest.
      - record: quorate:problem
        expr: min by (cluster, severity, alertname, node, link, ceph_daemon, id, name, what) (quorate:problem:named)

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-problems-last-known
    interval: 4m
    rules:
      - record: quorate:problem:began:last_14d
        expr: last_over_time(quorate:problem:began[13d22h])
