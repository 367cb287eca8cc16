# Generated from alerts/source in the repository of Quorate. Do not edit.

# The times at which nodes and the quorum were lost. A rule with :start has a loss that an exporter has witnessed, and is absent
# otherwise. Only that is shown as a start. A rule with :since also estimates, for forecasts and for the history.
groups:
  - name: quorate-starts
    interval: 5s
    rules:
      # The last time at which Prometheus saw a node in the cluster.
      - record: quorate:node_seen_at
        expr: timestamp(quorate:node_up == 1) and on (cluster) (last_over_time(quorate:watched[1m]) == 1 or quorate:evaluated_slowly)

      # The same for a day after the node has left.
      - record: quorate:node_seen_at:last
        expr: (last_over_time(quorate:node_seen_at[2h]) or last_over_time(quorate:node_seen_at:last_1d[2h]))

      # The time since which a node is not in the cluster, or does not answer in an outage. Of the exporters, the one that had contact
      # for the longest time is right. If none saw the loss, Prometheus has the last sign of life.
      - record: quorate:node_offline:since
        expr: |-
          (
            max by (cluster, node) (quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            unless max by (cluster, node) (quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}) < quorate:node_seen_at:last - 180
            or quorate:node_seen_at:last
            or max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          )
          and on (cluster, node)
          (quorate:node_up == 0 or quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 0 and on (cluster) quorate:outage)

      # The time at which the last node lost quorum. If it went off at once, Prometheus has had its values for up to 30 s longer.
      - record: quorate:quorum_lost:since
        expr: (max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h])) or quorate:node_seen_at:last - 30)) and quorate:outage

      # A node that is cut off itself also loses contact. So the time of an exporter counts only if it saw how the node left the
      # cluster, or if the last status of the node's HA agent confirms it.
      - record: quorate:node_lost:start
        expr: |-
          max by (cluster, node) (
            quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            and (
              quorate_node_failed{job=~"proxmox|ceph|quorate-ceph"}
              or abs(quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} - on (cluster, node) group_left () max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})) < 15
            )
          )

      # The last loss of quorum on any node, unless the cluster had quorum after it. Prometheus has old values for up to 100 s.
      - record: quorate:quorum_lost:start
        expr: |-
          max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h])))
          unless
          max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h]))) < max by (cluster) (quorate:node_seen_at:last) - 100

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-starts-last-known
    interval: 4m
    rules:
      - record: quorate:node_seen_at:last_1d
        expr: last_over_time(quorate:node_seen_at[22h])

      - record: quorate:quorum_lost_timestamp_seconds:last_1d
        expr: last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[22h])
