# Generated from alerts/source in the repository of Quorate. Do not edit.

# For `quorate history` and the events of the status page. Without these rules they read each step of each series, which takes ten
# times as long in a large cluster.
groups:
  - name: quorate-history
    interval: 4m
    rules:
      # Exists if no guest has started, stopped, moved or got another name in the last 10 minutes, and the same exporters knew that.
      - record: quorate:history_steady:guests
        expr: |-
          group by (cluster) (up{job="proxmox"})
          unless on (cluster)
          (
            changes(pve_up{id=~"(qemu|lxc|cluster)/.+", job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(pve_up{id=~"(qemu|lxc|cluster)/.+", job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(up{job="proxmox"}[11m]) > 0 or count_over_time(up{job="proxmox"}[10m:15s]) < 40
            or changes(quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or count_over_time(pve_guest_info{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or count_over_time(present_over_time(up{job="proxmox"}[30s])[10m:15s]) < 40
          )

      # Exists if each series of these metrics has had one value for the last 10 minutes, and Prometheus has run.
      - record: quorate:history_steady:nodes
        expr: |-
          group by (cluster) (up{job="proxmox"})
          unless on (cluster)
          (
            changes(up{job="proxmox"}[11m]) > 0 or count_over_time(up{job="proxmox"}[10m:15s]) < 40
            or changes(quorate_source_up{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_source_up{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(quorate:instance_node[11m]) > 0 or count_over_time(quorate:instance_node[10m:15s]) < 40
            or changes(quorate:cluster_quorate[11m]) > 0 or count_over_time(quorate:cluster_quorate[10m:15s]) < 40
            or changes(quorate:node_up[11m]) > 0 or count_over_time(quorate:node_up[10m:15s]) < 40
            or changes(quorate:link_down:share[11m]) > 0 or count_over_time(quorate:link_down:share[10m:15s]) < 40
            or changes(ceph_daemon:ceph_osd_up:max[11m]) > 0 or count_over_time(ceph_daemon:ceph_osd_up:max[10m:15s]) < 40
            or changes(ceph_daemon:ceph_mon_quorum_status:max[11m]) > 0 or count_over_time(ceph_daemon:ceph_mon_quorum_status:max[10m:15s]) < 40
            or changes(qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(quorate_boot_id{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_boot_id{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(quorate_watchdog_near_miss_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_watchdog_near_miss_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(quorate_guest_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(quorate_guest_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(pve_task_failed_total{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(pve_task_failed_total{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or changes(pve_vm_migrate_failed_total{job=~"proxmox|ceph|quorate-ceph"}[11m]) > 0 or count_over_time(pve_vm_migrate_failed_total{job=~"proxmox|ceph|quorate-ceph"}[10m:15s]) < 40
            or count_over_time(present_over_time(up{job="proxmox"}[30s])[10m:15s]) < 40
          )
