# Inhibition rules for core.yaml, so that a lost node causes one or two messages. Add them to alertmanager.yml, and reload Alertmanager.
# This is no rule file for Prometheus. The core also works without it, and `quorate bundle alertmanager` adds it for a core bundle.
#
# The label subject keeps your own alerts of the same names out of these rules.
inhibit_rules:
  # The OSDs, the monitor and the exporter of that node. The exporter counts only if its target has the name of the node.
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack"', 'subject = quorum', 'node != ""']
    target_matchers: ['alertname =~ "CephMonDown|CephOSDDown|QuorateDown"', 'subject =~ "ceph|exporter"']
    equal: [cluster, node]

  # Its vote. A quorum device that fails too has its own alert. CephPGsDegraded is still sent, because it can have another cause.
  - source_matchers: ['alertname =~ "NodeDown|NodeNotBack"', 'subject = quorum']
    target_matchers: ['alertname = ClusterQuorumAtRisk', 'subject = quorum']
    equal: [cluster]
