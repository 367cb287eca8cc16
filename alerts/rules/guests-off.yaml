# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-guests-off
    interval: 5s
    rules:
      - record: quorate:node_off
        expr: |-
          group by (cluster, node) (
            quorate:node_up == 0
            or
            (
              quorate:instance_node
              and on (cluster, instance) (up{job="proxmox"} == 0)
              and on (cluster) (quorate:cluster_quorate == 0)
            )
          )
          unless quorate:node_left
          unless (
            quorate:node_alive == 1
            unless (max by (cluster, node) (quorate_guests_running{job=~"proxmox|ceph|quorate-ceph"}) or 1 - last_over_time(quorate:node_lost_with_guests[1d])) == 0
          )
      - record: quorate:guest_node_lost
        expr: |-
          topk by (cluster, id) (1, group by (cluster, id, node, name) (quorate:guest_of_absent_node and on (cluster, node) quorate:node_off))
          * on (cluster, node) group_left () (quorate:node_offline:since or time() * quorate:node_off)
      - record: quorate:node_runs_apart:at
        expr: max by (cluster, node) (timestamp(quorate_guests_running{job=~"proxmox|ceph|quorate-ceph"}) and quorate_guests_running{job=~"proxmox|ceph|quorate-ceph"} > 0 and on (cluster, instance) pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"} == 0)
      - record: quorate:guest_not_running
        expr: |-
          min by (cluster, id, node, name) (
            quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost", job=~"proxmox|ceph|quorate-ceph"} > 0 unless on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"} == 0
            or topk by (cluster, id) (1, quorate_guest_off_timestamp_seconds{cause="node_lost", job=~"proxmox|ceph|quorate-ceph"} > 0 unless on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"} == 0)
            unless (
              quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} < on (cluster, node) group_left () last_over_time(quorate:node_runs_apart:at[14d])
              and on (cluster, id) (quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost", job=~"proxmox|ceph|quorate-ceph"} > 0 unless on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"} == 0)
            )
            or on (cluster, id)
            last_over_time(quorate_guest_off_timestamp_seconds{cause=~"onboot|oom_kill|interrupted", job=~"proxmox|ceph|quorate-ceph"}[1d]) > 0 and on (cluster, node) quorate:node_offline:since
            and on (cluster, id, node) pve_guest_info{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id) quorate:guest_of_absent_node{outcome="no-ha"}
          )
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_should_run == 0)
      - record: quorate:guest_off
        expr: |-
          (bottomk by (cluster, id) (1, quorate:guest_not_running < time() - 30) or on (cluster, id) quorate:guest_node_lost)
          unless on (cluster, id) quorate:guest_up == 1
          or on (cluster, id)
          min by (cluster, id) (
            quorate:alert:since{alertname=~"GuestDown|GuestStillDown|HAServiceError"} unless on (cluster, id) quorate:guest_up == 1
            or label_replace(quorate:alert:since{alertname=~"VMStoppedByError|VMPausedAfterMigration"}, "id", "qemu/$1", "vmid", "(.+)")
          )
          * on (cluster, id) group_left (node, name)
          topk by (cluster, id) (1, group by (cluster, id, node, name) (pve_guest_info{name!="", job=~"proxmox|ceph|quorate-ceph"}) or on (cluster, id) pve_guest_info{name="", job=~"proxmox|ceph|quorate-ceph"})
      - record: quorate:guest_restart:seconds
        expr: |-
          clamp_min(
            0 * quorate:guest_node_lost + on (cluster, id) group_left () max by (cluster, id) (quorate_guest_expected_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}) - time(),
            0
          )
          unless on (cluster, id) quorate:guest_outlook{outcome!="starts"}
