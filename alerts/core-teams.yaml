# An addition to core.yaml, for teams: https://github.com/quorate/quorate/blob/main/docs/guides/addresses.md#teams
# It repeats a fault of a node, a storage or the cluster for each guest that is hit. So load it only with a route that keeps
# GuestAffected from the administrator.
groups:
  - name: quorate-teams
    interval: 15s
    rules:
      # The label cause is the name of the alert that the administrator gets, so this one has its wait and its exceptions. The four parts:
      # 1. The exporter lists the guests that a fault hits. One stays in the alert while it is listed, also after the end of the cause.
      # 2. Without quorum, all guests that ran are hit, except those that may be off.
      # 3. So they are if no node answers, but not if only the monitoring has failed. A guest gets the first of these two causes.
      # 4. No alert ends while the state of the cluster is unknown.
      # There is only one severity, because a common inhibition lets a critical alert suppress the warnings of the same name.
      - alert: GuestAffected
        expr: |
          max by (cluster, cause, node, id, name, tags, resource_pool) (
            label_replace(quorate_guest_hit, "node", "$1", "cause_node", "(.*)") and on (cluster, cause, node)
              label_replace(ALERTS{alertname!="GuestAffected", alertstate="firing", subject!=""}, "cause", "$1", "alertname", "(.+)")
            or label_replace(quorate_guest_hit, "node", "$1", "cause_node", "(.*)") and on (cluster, cause, node, id)
              ALERTS{alertname="GuestAffected", alertstate="firing"}
            or label_replace(group by (cluster, id, name, tags, resource_pool) (last_over_time(quorate_guest_owner_info[10m]) == 1
              and on (cluster) ALERTS{alertname="ClusterQuorumLost", alertstate="firing", subject!=""}
              and on (cluster) (max by (cluster) (pve_cluster_quorum) == 0)
              unless on (cluster, id) ALERTS{alertname="GuestAffected", cause="ClusterUnreachable"}), "cause", "ClusterQuorumLost", "", "")
            or label_replace(group by (cluster, id, name, tags, resource_pool) (last_over_time(quorate_guest_owner_info[10m]) == 1
              and on (cluster) ALERTS{alertname="ClusterUnreachable", alertstate="firing", subject!=""}
              and on (cluster) (quorate_remote_up == 0 unless on (cluster) quorate_remote_urls_failed{reason=~"token|token_file|certificate"}
                or up == 0 and on (cluster, job, instance) last_over_time(quorate_node_info[10m]))
              unless on (cluster, id) ALERTS{alertname="GuestAffected", cause="ClusterQuorumLost"}), "cause", "ClusterUnreachable", "", "")
            or ALERTS{alertname="GuestAffected", alertstate="firing"}
              and on (cluster) ALERTS{alertname=~"ClusterQuorumLost|ClusterUnreachable", subject!=""} and on (cluster) up)
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: guests}
        annotations:
          summary: >-
            {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name }} ({{ . }}){{ end }}
            {{ if eq $labels.cause "NodeDown" }}was lost with node {{ $labels.node }}
            {{- if eq $value 2.0 }}; HA restarts it{{ else if eq $value 3.0 }}; nothing restarts it{{ end }}
            {{- else if eq $labels.cause "NodeNotBack" }}went down with node {{ $labels.node }}
            {{- else if eq $labels.cause "ClusterQuorumLost" }}may be off: the cluster has no quorum
            {{- else if eq $labels.cause "ClusterUnreachable" }}may be off: no node answers
            {{- else if eq $labels.cause "GuestStorageLost" }}can hang: its storage is lost, full or probably hangs
            {{- else if eq $labels.cause "CephPoolFull" }}may hang: a pool in Ceph is full
            {{- else }}can hang: its disks in Ceph are affected by a fault{{ end }}
          description: >-
            Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name }} ({{ . }}){{ end }}
            {{ if eq $labels.cause "NodeDown" }}ran on node {{ $labels.node }} when that failed or was cut off.
            {{- if eq $value 2.0 }} HA restarts it on another node. If that fails, you get another message.
            {{- else if eq $value 3.0 }} Nothing restarts it while the node is offline.{{ end }}
            {{- else if eq $labels.cause "NodeNotBack" }}should run, but node {{ $labels.node }} was shut down and is not back.
            {{- else if eq $labels.cause "ClusterQuorumLost" }}ran before the cluster lost quorum. Its node may be off or reset itself, and no guest can start.
            {{- else if eq $labels.cause "ClusterUnreachable" }}ran before all nodes stopped answering. Its state is unknown.
            {{- else if eq $labels.cause "GuestStorageLost" }}has a disk on a storage that is lost, full or probably hangs.
            {{- else if eq $labels.cause "CephPoolFull" }}has a disk in Ceph. It cannot write if that disk is in the full pool.
            {{- else }}has a disk in Ceph, and can hang when it reads or writes.{{ end }}
            First step: Check whether its service works. The administrator of the cluster must repair the cause, {{ $labels.cause }}.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/{{ $labels.cause }}.md
