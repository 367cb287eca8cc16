# The example of an earlier release, copied as its manual said.
route:
  receiver: mine
  routes:
    - matchers: ['subject =~ ".+"']
      receiver: day
      group_by: [cluster, subject]
      group_wait: 30s
      group_interval: 5m
      repeat_interval: 1d
      routes:
        - matchers: ['alertname =~ "ClusterQuorumLost|ClusterUnreachable"']
          receiver: page
          group_by: [cluster, alertname]
          group_wait: 0s
          group_interval: 1m
          repeat_interval: 4h
        - matchers: [severity = critical]
          receiver: page
          group_by: [cluster, alertname]
          group_wait: 15s
          group_interval: 1m
          repeat_interval: 4h
        - matchers: [severity = info]
          receiver: nobody
inhibit_rules:
  - source_matchers: [alertname = ClusterUnreachable]
    target_matchers: ['subject =~ ".+"', alertname != ClusterUnreachable]
    equal: [cluster]
  - source_matchers: [alertname = ClusterQuorumLost]
    target_matchers: ['subject =~ ".+"', 'alertname !~ "ClusterUnreachable|ClusterQuorumLost|ClusterSplitView"']
    equal: [cluster]
  - source_matchers: [alertname = ClusterSplitView]
    target_matchers: ['subject =~ "quorum|links|exporter"', alertname != ClusterSplitView]
    equal: [cluster]

  - source_matchers: [alertname = CephMonitorsUnreachable]
    target_matchers: [subject = ceph, alertname != CephMonitorsUnreachable]
    equal: [cluster]
  - source_matchers: [alertname = CephMonitorsUnreachable]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster]
  - source_matchers: [alertname = CephNoActiveMgr]
    target_matchers: [subject = exporter, source = ceph_mgr]
    equal: [cluster]

  - source_matchers: [alertname = CephOSDHostDown]
    target_matchers: [subject = exporter, 'source =~ "ceph|ceph_mgr"']
    equal: [cluster, node]

  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: ['subject =~ "links|exporter|ceph"']
    equal: [cluster, node]
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack|NodeAway"']
    target_matchers: ['alertname = HALRMDead']
    equal: [cluster, node]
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
    target_matchers:
      - 'alertname =~ "CephMonQuorumAtRisk|CephNextHostLossInactive|CephPGsUndersized|CephPGsDegraded|CephPGsStuck|CephHealthWarning|CephMgrStandbyLost|CephOSDFlapping|CephSlowOps|CorosyncTokenLosses"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "CephOSDHostDown|CephOSDDown"']
    target_matchers: ['alertname =~ "CephPGsUndersized|CephPGsDegraded|CephPGsStuck|CephHealthWarning|CephSlowOps"']
    equal: [cluster]

  - source_matchers: [alertname = CorosyncExpectedVotesForced]
    target_matchers: [alertname = ClusterQuorumAtRisk]
    equal: [cluster]

  - source_matchers: [alertname = CorosyncLinkDown]
    target_matchers: ['alertname =~ "CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncLinkSlow"']
    equal: [cluster, node, link]
  - source_matchers: [alertname = CorosyncLinkFlapping]
    target_matchers: ['alertname =~ "CorosyncLinkLossy|CorosyncLinkSlow"']
    equal: [cluster, node, link]
  - source_matchers: [alertname = CorosyncLinkLossy]
    target_matchers: [alertname = CorosyncLinkSlow]
    equal: [cluster, node, link]
  - source_matchers: ['alertname =~ "CorosyncLinkDown|CorosyncLinkFlapping|CorosyncLinkLossy|CorosyncStarved"']
    target_matchers: [alertname = CorosyncTokenLosses]
    equal: [cluster]

  - source_matchers: [alertname = CephMonQuorumAtRisk]
    target_matchers: [alertname = CephMonDown]
    equal: [cluster]
  - source_matchers: [alertname = CephPGsInactive]
    target_matchers: ['alertname =~ "CephPGsUndersized|CephPGsDegraded|CephPGsStuck|CephNextHostLossInactive|CephClientsBlocked|CephSlowOps|CephHealthWarning"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "CephClientsBlocked|CephRecoveryStarvesClients"']
    target_matchers: [alertname = CephSlowOps]
    equal: [cluster]

  - source_matchers: ['alertname =~ "HAServiceError|HARecoveryStuck|HAFenceNotConfirmed|HAServiceFrozenOnDeadNode|HAFailoverDisarmed|HAManagerDead"']
    target_matchers: ['alertname =~ "HAFailoverSlow|HAFailoverFailed"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "HAManagerDead|HANoMaster"']
    target_matchers: ['alertname =~ "HADisarmed|HALRMDead"']
    equal: [cluster]
  - source_matchers: [alertname = MigrationFailing]
    target_matchers: [alertname = HAMigrationFailed]
    equal: [cluster, node]

  - source_matchers: [alertname = GuestDown]
    target_matchers: [alertname = GuestStillDown]
    equal: [cluster, id]

  - source_matchers: [alertname = DiskFailing]
    target_matchers: ['alertname =~ "DiskErrors|DiskSpareLow|DiskWearOut"']
    equal: [cluster, node, device]
  - source_matchers: [alertname = TemperatureCritical]
    target_matchers: ['alertname =~ "TemperatureUnusual|DiskHot"']
    equal: [cluster, node]

  - source_matchers: [alertname = QuorateDown]
    target_matchers: ['alertname =~ "CorosyncLinkLossy|CorosyncLinkSlow|QuorateLinksNotMeasured"']
    equal: [cluster, node]

receivers:
  - name: page
    webhook_configs:
      - url: http://127.0.0.1:8080/page
  - name: day
    webhook_configs:
      - url: http://127.0.0.1:8080/day
  - name: nobody
  - name: mine
