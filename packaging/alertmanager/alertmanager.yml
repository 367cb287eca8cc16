# Alertmanager configuration for the alerts of Quorate: routes, groups and inhibition rules.
# Add your receivers at the end of this file. Then check it: amtool check-config alertmanager.yml
#
# The severity of an alert selects its receiver:
#   critical -> page    needs action now, also at night
#   warning  -> day     needs action in working hours
#   info     -> nobody  sends no message; these alerts only suppress others

templates:
  - /etc/prometheus/quorate/templates/*.tmpl
  - /etc/prometheus/quorate/templates/defaults/*.tmpl

route:
  receiver: day
  # One message for each subject. Without this, a lost node causes one message for each of its daemons.
  group_by: [cluster, subject]
  # Rules are evaluated every 15 s. Wait longer, so that all alerts of one fault are in one message.
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 1d
  routes:
    # Send these at once. Nodes with HA guests reset themselves 60 s after the loss of quorum.
    - matchers: ['alertname =~ "ClusterQuorumLost|ClusterUnreachable"']
      receiver: page
      # A group of their own: a message also lists alerts of its group that were resolved in the last 15 minutes.
      group_by: [cluster, alertname]
      group_wait: 0s
      # Prometheus repeats an end for 15 minutes. A further loss of quorum in that time waits for this interval.
      group_interval: 30s
      repeat_interval: 4h
    # Each node has its own message, with its guests. So it does not wait for the group_interval of another node.
    - matchers: [alertname = NodeDown]
      receiver: page
      group_by: [cluster, alertname, node, guests]
      group_wait: 5s
      group_interval: 1m
      repeat_interval: 4h
    - matchers: [severity = critical]
      receiver: page
      # One group for each alert, so that a new alert does not wait for the group_interval of an older one.
      group_by: [cluster, alertname]
      # Wait for one evaluation of the rules, so that the alert of the cause can suppress the others.
      group_wait: 15s
      group_interval: 1m
      repeat_interval: 4h
    # It is sent instead of the alert about its OSD, so it must not wait behind another message about hardware.
    - matchers: [alertname = DiskLost]
      group_by: [cluster, alertname]
    - matchers: [severity = info]
      receiver: nobody

# While the source alert fires, no messages are sent for the target alerts. So one fault causes one message.
# A source alert that is suppressed itself still suppresses its targets.
inhibit_rules:
  # First the cluster must answer and have quorum. Before that, the other alerts are wrong or do not help.
  - source_matchers: [alertname = ClusterUnreachable]
    # It fires until a node has quorum, so it does not explain a VM that a node reports as halted before that. A loss of
    # quorum fires beside it only if it came first. Its message names the guests, and may not have got out yet.
    target_matchers: ['subject =~ ".+"', subject != boot, 'alertname !~ "ClusterUnreachable|ClusterQuorumLost|VMStoppedByError"']
    equal: [cluster]
  - source_matchers: [alertname = ClusterQuorumLost]
    # Guests continue to run without quorum, so it does not explain what happens to their disks, or to their node later. The two
    # alerts about Ceph do not begin if Ceph has failed together with the quorum.
    target_matchers:
      - 'subject =~ ".+"'
      - subject != hardware
      - subject != boot
      - quorum != lost
      - 'alertname !~ "ClusterUnreachable|ClusterQuorumLost|ClusterSplitView|VMStoppedByError|StorageFull"'
      - 'alertname !~ "CephMonitorsUnreachable|CephPGsInactive"'
    equal: [cluster]
  - source_matchers: [alertname = ClusterSplitView]
    target_matchers: ['subject =~ "quorum|links|exporter"', 'alertname !~ "ClusterSplitView|ClusterQuorumLost|ClusterUnreachable|NodeDown|NodeCorosyncDown"']
    equal: [cluster]

  # Ceph as a whole.
  - source_matchers: [alertname = CephMonitorsUnreachable]
    target_matchers: [subject = ceph, alertname != CephMonitorsUnreachable]
    equal: [cluster]
  - source_matchers: [alertname = CephMonitorsUnreachable]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster]
  # Alerts go on without data, so their faults may be over. Those about lost access to Ceph are still sent.
  - source_matchers: [alertname = CephNotRead]
    target_matchers: [subject = ceph, 'alertname !~ "CephNotRead|CephMonitorsUnreachable|CephNodeCutOff|CephPGsInactive"']
    equal: [cluster]
  - source_matchers: [alertname = CephInOutage]
    target_matchers: ['alertname =~ "CephClientsBlocked|CephSlowOps|CephRecoveryStarvesClients|CephMonDown|CephMonQuorumAtRisk|CephMgrStandbyLost|CephOSDHostDown|CephNextHostLossInactive|CephPGsUndersized|CephPGsDegraded"']
    equal: [cluster]
  - source_matchers: [alertname = CephNoActiveMgr]
    target_matchers: [subject = exporter, source = ceph_mgr]
    equal: [cluster]

  # A node has no connection to Ceph: its exporter has none either, and its daemons are down for the others.
  - source_matchers: [alertname = CephNodeCutOff]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster, node]
  - source_matchers: [alertname = CephNodeCutOff]
    target_matchers: ['alertname =~ "CephOSDHostDown|CephMonDown"']
    equal: [cluster, node]
  # All OSDs of a host are down: the host may have no network connection to Ceph. Then its exporter has none either.
  - source_matchers: [alertname = CephOSDHostDown]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster, node]

  # The networks of Ceph. Monitors, managers and clients use only the public one.
  - source_matchers: [alertname = CephNetworkOutage, network = ceph-public]
    target_matchers: ['alertname =~ "CephMonitorsUnreachable|CephNodeCutOff|CephMonDown|CephMonQuorumAtRisk|CephNoActiveMgr|CephMgrStandbyLost"']
    equal: [cluster]
  - source_matchers: [alertname = CephNetworkOutage]
    target_matchers: ['alertname =~ "CephOSDHostDown|CephOSDFlapping|CephPGsInactive|CephNextHostLossInactive|CephClientsBlocked|CephSlowOps"']
    equal: [cluster]
  - source_matchers: [alertname = CephNetworkDown, network = ceph-public]
    target_matchers: ['alertname =~ "CephNodeCutOff|CephMonDown"']
    equal: [cluster, node]
  - source_matchers: [alertname = CephNetworkDown, network = ceph-public]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster, node]
  - source_matchers: [alertname = CephNetworkDown]
    target_matchers: ['alertname =~ "CephOSDHostDown|CephOSDFlapping"']
    equal: [cluster, node]
  - source_matchers: ['alertname =~ "CephNetworkOutage|CephNetworkDown|CephNetworkPartial|CephNetworkLossy"']
    target_matchers: [alertname = CephHealthWarning, 'name =~ "OSD_SLOW_PING_TIME_.+"']
    equal: [cluster]
  - source_matchers: [alertname = CorosyncLinkSharesFault]
    target_matchers: [alertname = CorosyncLinkDown]
    equal: [cluster, node, link]

  # A node is down or was shut down: suppress the alerts about its links, its exporter and its OSDs.
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: ['subject =~ "links|exporter|ceph"']
    equal: [cluster, node]
  # Not NetworkPortMissing, which can be why the node is outside of the cluster.
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: [subject = network, alertname != NetworkPortMissing]
    equal: [cluster, node]
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: ['alertname = HALRMDead']
    equal: [cluster, node]
  - source_matchers: [alertname = NodeDown]
    target_matchers: [alertname = NodeCorosyncDown]
    equal: [cluster, node]
  # Without pve-cluster, the other services of Proxmox VE on the node do not work either.
  - source_matchers: [alertname = NodeClusterServiceDown]
    target_matchers: ['alertname =~ "QuorateSourceDown|QuorateSourceStuck|NodeStatusUnknown|NodeServiceDown|HALRMDead"']
    equal: [cluster, node]
  # Only corosync is down on a node: its OSDs and its monitor still run, so their alerts are sent.
  - source_matchers: [alertname = NodeCorosyncDown]
    target_matchers: ['subject =~ "links|exporter"']
    equal: [cluster, node]
  - source_matchers: [alertname = NodeCorosyncDown]
    target_matchers: [alertname = HALRMDead]
    equal: [cluster, node]
  - source_matchers: [alertname = NodeCorosyncDown]
    target_matchers: [alertname = CorosyncTokenLosses]
    equal: [cluster]
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: [alertname = CorosyncTokenLosses]
    equal: [cluster]
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: [alertname = CephHealthWarning, name = MDS_INSUFFICIENT_STANDBY]
    equal: [cluster]
  # Effects on the whole of Ceph, but only if all daemons that are missing are on such nodes. Worse effects, such as inactive
  # PGs, are not in these lists, so their alerts are sent. Nor is CephPGsDegraded: NodeDown is sent before Ceph has counted these PGs.
  - source_matchers: [alertname = CephDaemonsAway, daemon = mon]
    target_matchers: ['alertname =~ "CephMonQuorumAtRisk|CephSlowOps"']
    equal: [cluster]
  - source_matchers: [alertname = CephDaemonsAway, daemon = mgr]
    target_matchers: [alertname = CephMgrStandbyLost]
    equal: [cluster]
  - source_matchers: [alertname = CephDaemonsAway, daemon = osd]
    target_matchers: ['alertname =~ "CephNextHostLossInactive|CephPGsUndersized"']
    equal: [cluster]
  # Effects of OSDs that are down, for whatever reason. An OSD can be dead for weeks, so these are only the lasting ones.
  - source_matchers: ['alertname =~ "CephOSDHostDown|CephOSDDown"']
    target_matchers: [alertname = CephPGsUndersized]
    equal: [cluster]
  - source_matchers: ['alertname =~ "CephOSDHostDown|CephOSDDown"']
    target_matchers:
      - alertname = CephHealthWarning
      - 'name =~ "PG_NOT_SCRUBBED|PG_NOT_DEEP_SCRUBBED|OSD_SLOW_PING_TIME_.+|TOO_FEW_OSDS|TOO_MANY_PGS|POOL_TOO_MANY_PGS"'
    equal: [cluster]

  # Quorum.
  - source_matchers: [alertname = CorosyncExpectedVotesForced]
    target_matchers: [alertname = ClusterQuorumAtRisk]
    equal: [cluster]

  # Corosync links. The worst state suppresses the others: down, flapping, lossy, slow. All of them cause token losses.
  - source_matchers: [alertname = CorosyncLinkDown]
    target_matchers: ['alertname =~ "CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncLinkSlow"']
    equal: [cluster, node, link]
  - source_matchers: [alertname = CorosyncLinkFlapping]
    target_matchers: ['alertname =~ "CorosyncLinkLossy|CorosyncLinkSlow|NetworkPortFlapping"']
    equal: [cluster, node, link]
  - source_matchers: [alertname = CorosyncLinkLossy]
    target_matchers: [alertname = CorosyncLinkSlow]
    equal: [cluster, node, link]
  - source_matchers: ['alertname =~ "CorosyncLinkDown|CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncStarved"']
    target_matchers: [alertname = CorosyncTokenLosses]
    equal: [cluster]
  - source_matchers: [alertname = NodeServiceFlapping, daemon = corosync]
    target_matchers: [alertname = CorosyncTokenLosses]
    equal: [cluster]
  - source_matchers: [alertname = NodeServiceFlapping, daemon = corosync]
    target_matchers: [alertname = CorosyncLinkFlapping]
    equal: [cluster, node]

  # Parts of Ceph. Alerts about blocked clients suppress alerts about a risk.
  - source_matchers: [alertname = CephMonQuorumAtRisk]
    target_matchers: [alertname = CephMonDown]
    equal: [cluster]
  - source_matchers: [alertname = CephPGsInactive]
    target_matchers: ['alertname =~ "CephPGsUndersized|CephPGsDegraded|CephPGsStuck|CephNextHostLossInactive|CephClientsBlocked|CephSlowOps"']
    equal: [cluster]
  - source_matchers: [alertname = CephPGsInactive]
    target_matchers: [alertname = CephHealthWarning, 'name =~ "PG_NOT_SCRUBBED|PG_NOT_DEEP_SCRUBBED|MDS_SLOW_.+|MDS_TRIM|FS_DEGRADED"']
    equal: [cluster]
  - source_matchers: [alertname = CephObjectsUnfound]
    target_matchers: ['alertname =~ "CephPGsDegraded|CephPGsStuck"']
    equal: [cluster]
  - source_matchers: [alertname = CephClientsBlocked]
    target_matchers: [alertname = CephSlowOps]
    equal: [cluster]
  # These two name a recovery that runs.
  - source_matchers: ['alertname =~ "CephClientsBlocked|CephSlowOps"']
    target_matchers: [alertname = CephRecoveryStarvesClients]
    equal: [cluster]
  # Only the worst stage of a fault is sent.
  - source_matchers: [alertname = CephOSDFull]
    target_matchers: ['alertname =~ "CephOSDBackfillFull|CephOSDNearFull"']
    equal: [cluster]
  - source_matchers: [alertname = CephOSDBackfillFull]
    target_matchers: [alertname = CephOSDNearFull]
    equal: [cluster]
  - source_matchers: [alertname = CephMonDiskCritical]
    target_matchers: [alertname = CephMonDiskLow]
    equal: [cluster]
  - source_matchers: [alertname = CephPGRepairFailed]
    target_matchers: [alertname = CephPGsDamaged]
    equal: [cluster]

  # HA. The cause of a slow or late failover is more useful than the warning about it. No cause suppresses HAFailoverFailed.
  # The state of a guest explains only its own failover.
  - source_matchers: [alertname = HAFailoverFailed]
    target_matchers: ['alertname =~ "HAServiceError|HARecoveryStuck"']
    equal: [cluster, id]
  - source_matchers: ['alertname =~ "HAServiceError|HARecoveryStuck|HAServiceFrozenOnDeadNode|HAFailoverDisarmed|GuestDown"']
    target_matchers: [alertname = HAFailoverSlow]
    equal: [cluster, id]
  - source_matchers: ['alertname =~ "HARecoveryStuck|HAServiceFrozenOnDeadNode|HAFenceNotConfirmed"']
    target_matchers: [alertname = HAFailoverLate]
    equal: [cluster, node]
  - source_matchers: [alertname = HAManagerDead]
    target_matchers: ['alertname =~ "HAFailoverSlow|HAFailoverLate"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "HAManagerDead|HANoMaster"']
    target_matchers: ['alertname =~ "HADisarmed|HALRMDead"']
    equal: [cluster]

  # Guests.
  - source_matchers: [alertname = GuestDown]
    target_matchers: [alertname = GuestStillDown]
    equal: [cluster, id]
  - source_matchers: [alertname = GuestBackupOld]
    target_matchers: [alertname = GuestNotBackedUp]
    equal: [cluster, id]
  - source_matchers: [alertname = GuestStorageLost]
    target_matchers: [alertname = StorageUnavailable]
    equal: [cluster, storage]
  - source_matchers: [alertname = ContainerDiskFull]
    target_matchers: [alertname = ContainerDiskNearFull]
    equal: [cluster, id]
  - source_matchers: [alertname = VMDiskFull]
    target_matchers: [alertname = VMDiskNearFull]
    equal: [cluster, id, mountpoint]
  - source_matchers: [alertname = StorageFull]
    target_matchers: [alertname = StorageNearFull]
    equal: [cluster, node, storage]

  # Hardware. A disk that fails has errors too.
  - source_matchers: [alertname = DiskLost]
    target_matchers: ['alertname =~ "DiskFailing|DiskErrors|DiskDamaged|DiskSpareLow|DiskWearOut"']
    equal: [cluster, node, serial]
  - source_matchers: [alertname = CephOSDDiskLost]
    target_matchers: ['alertname =~ "CephOSDDown|CephOSDHostDown"']
    equal: [cluster, node, ceph_daemon]
  - source_matchers: [alertname = DiskFailing]
    target_matchers: ['alertname =~ "DiskErrors|DiskDamaged|DiskSpareLow|DiskWearOut"']
    equal: [cluster, node, serial]
  - source_matchers: [alertname = DiskErrors, type = media]
    target_matchers: [alertname = DiskErrors, type = io]
    equal: [cluster, node, serial]
  - source_matchers: [alertname = DiskErrors, type = media]
    target_matchers: [alertname = DiskDamaged]
    equal: [cluster, node, serial]
  - source_matchers: ['alertname =~ "DiskLost|ZFSPoolUnavailable"']
    target_matchers: [alertname = ZFSPoolDegraded]
    equal: [cluster, node, pool]
  - source_matchers: ['alertname =~ "DiskLost|ZFSPoolDegraded|ZFSPoolUnavailable"']
    target_matchers: [alertname = ZFSPoolErrors, type = device]
    equal: [cluster, node, pool]
  - source_matchers: [alertname = ZFSPoolErrors, type = data]
    target_matchers: [alertname = ZFSPoolErrors, type = device]
    equal: [cluster, node, pool]
  - source_matchers: ['alertname =~ "DiskLost|RAIDArrayFailed"']
    target_matchers: [alertname = RAIDArrayDegraded]
    equal: [cluster, node, pool]
  - source_matchers: [alertname = ThinPoolMetadataFull]
    target_matchers: [alertname = ThinPoolMetadataNearFull]
    equal: [cluster, node, pool]
  - source_matchers: [alertname = RootFileSystemFailed]
    target_matchers: ['alertname =~ "QuorateSourceDown|QuorateCollectorFailing|QuorateFaultsNotSaved"']
    equal: [cluster, node]
  - source_matchers: [alertname = TemperatureCritical]
    target_matchers: ['alertname =~ "TemperatureUnusual|DiskHot"']
    equal: [cluster, node]

  # The exporter. By default, link 0 is on the network on which Prometheus reaches it.
  - source_matchers: [alertname = CorosyncLinkDown, link = 0]
    target_matchers: [alertname = QuorateDown]
    equal: [cluster, node]
  - source_matchers: [alertname = QuorateDown]
    target_matchers: ['alertname =~ "CorosyncLinkLossy|CorosyncLinkSlow|QuorateLinksNotMeasured"']
    equal: [cluster, node]

# Chat and push services get a short text by default. docs/reference/alerts.md lists the fields for titles, mail and PagerDuty.
receivers:
  # Critical alerts. Replace the webhook with a service that wakes you: pagerduty_configs, opsgenie_configs, pushover_configs, …
  - name: page
    webhook_configs:
      - url: http://127.0.0.1:9095/page
  # Warnings. Replace the webhook with email_configs, slack_configs, …
  - name: day
    webhook_configs:
      - url: http://127.0.0.1:9095/day
    # email_configs:
    #   - to: admin@example.com
    #     from: alertmanager@example.com
    #     smarthost: mail.example.com:587
    #     send_resolved: true
    #     headers: {Subject: '{{ template "quorate.mail.subject" . }}'}
    #     text: '{{ template "quorate.mail.body" . }}'
    #     html: ''
    # slack_configs:
    #   - api_url: https://hooks.slack.com/services/YOUR/WEBHOOK
    #     send_resolved: true
    #     title: '{{ template "quorate.slack.title" . }}'
    #     fallback: '{{ template "quorate.slack.title" . }}'
    #     text: '{{ template "quorate.slack.text" . }}'
    #     color: '{{ template "quorate.color" . }}'
    #     mrkdwn_in: [pretext]
  # No address: alerts with severity info are not sent.
  - name: nobody
