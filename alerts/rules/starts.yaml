# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-starts
    interval: 5s
    rules:
      - record: quorate:node_seen_at
        expr: timestamp(quorate:node_up == 1) and on (cluster) (last_over_time(quorate:watched[1m]) == 1 or quorate:evaluated_slowly)
      - record: quorate:node_seen_at:last
        expr: (last_over_time(quorate:node_seen_at[2h]) or last_over_time(quorate:node_seen_at:last_1d[2h]))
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
      - record: quorate:quorum_lost:since
        expr: (max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h])) or quorate:node_seen_at:last - 30)) and quorate:outage
      - record: quorate:node_lost:start
        expr: |-
          max by (cluster, node) (
            quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            and (
              quorate_node_failed{job=~"proxmox|ceph|quorate-ceph"}
              or abs(quorate_node_absent_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} - on (cluster, node) group_left () max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})) < 15
            )
          )
      - record: quorate:quorum_lost:start
        expr: |-
          max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h])))
          unless
          max by (cluster) ((last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:quorum_lost_timestamp_seconds:last_1d[2h]))) < max by (cluster) (quorate:node_seen_at:last) - 100
  - name: quorate-starts-last-known
    interval: 4m
    rules:
      - record: quorate:node_seen_at:last_1d
        expr: last_over_time(quorate:node_seen_at[22h])
      - record: quorate:quorum_lost_timestamp_seconds:last_1d
        expr: last_over_time(quorate_quorum_lost_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[22h])
