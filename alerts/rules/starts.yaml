# The times at which faults began.
groups:
  - name: quorate-starts
    interval: 5s
    rules:
      # The last time at which Prometheus saw a node in the cluster.
      - record: quorate:node_seen_at
        expr: timestamp(quorate:node_up == 1) and on (cluster) last_over_time(quorate:watched[1m]) == 1

      # The time since which a node is not in the cluster, or does not answer in an outage. Of the exporters, the one that had contact
      # for the longest time is right. If none saw the loss, Prometheus has the last sign of life.
      - record: quorate:node_offline:since
        expr: |
          (
            max by (cluster, node) (quorate_node_absent_timestamp_seconds)
            unless max by (cluster, node) (quorate_node_absent_timestamp_seconds) < last_over_time(quorate:node_seen_at[1d]) - 180
            or last_over_time(quorate:node_seen_at[1d])
            or max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds)
          )
          and on (cluster, node)
          (quorate:node_up == 0 or quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 0 and on (cluster) quorate:outage)

      # The time at which the last node lost quorum. If it went off at once, Prometheus has had its values for up to 30 s longer.
      - record: quorate:quorum_lost:since
        expr: |
          (max by (cluster) (last_over_time(quorate_quorum_lost_timestamp_seconds[1d]) or last_over_time(quorate:node_seen_at[1d]) - 30)) and quorate:outage
