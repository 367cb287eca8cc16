# Recording rules for the Ceph alerts and dashboards. Each exporter exports every Ceph series. The rules merge
# these copies with "max by (cluster, ...)", so the restart of one exporter does not restart an alert.
# The label node is the host of a daemon, with the name that it has in Proxmox VE.
#
# In the shipped rules, the job for Ceph can have any name. The generator arranges that for ceph_*, quorate_ceph_* and the sources of
# Ceph. Any other metric of that job, such as up, needs the matcher $any_job(). In a bundle with own names, that means its jobs.
#
# The alerts about Ceph go on without data while any job of ours has a target in their cluster, also if that is only the job for Ceph.
macros:
  # The health checks that only say that keys of the type aes are used or allowed. Two of them are errors for Ceph.
  - name: key_type_checks
    text: AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)

groups:
  - name: ceph-recording
    interval: 15s
    rules:
      - record: quorate:ceph_mgr_up
        expr: max by (cluster) (quorate_source_up{source="ceph_mgr"})
      - record: quorate:ceph_read
        expr: group by (cluster) (ceph_health_status)
      # A muted health check is a known problem, so no warnings about it are sent. A check that is raised while the health is HEALTH_OK is
      # muted too.
      - record: cluster_name:ceph_health_detail:unmuted
        expr: |
          max by (cluster, name, severity) (ceph_health_detail)
          unless on (cluster, name) quorate_ceph_health_muted
          unless on (cluster) max by (cluster) (ceph_health_status) == 0
      - record: cluster_name:ceph_health_detail:max
        expr: max by (cluster, name, severity) (ceph_health_detail)
      # 1 for a check that is raised and not muted, else 0. A check vanishes when an exporter restarts, so its 0 is written here.
      # The last factor is 0 with HEALTH_OK, and absent while the monitors do not answer.
      - record: quorate:ceph_check
        expr: |
          (
            max by (cluster, name, severity) (ceph_health_detail) unless on (cluster, name) quorate_ceph_health_muted
            or 0 * $last_known(cluster_name:ceph_health_detail:max, 1d)
          )
          * on (cluster) group_left () sgn(max by (cluster) (ceph_health_status))
      - record: cluster_name:ceph_health_detail:key_types
        expr: cluster_name:ceph_health_detail:unmuted{name=~"$key_type_checks()"}
      - record: ceph_daemon:ceph_osd_metadata:info
        expr: |
          topk by (cluster, ceph_daemon) (1,
            max by (cluster, ceph_daemon, node, device_class) (
              label_replace(ceph_osd_metadata, "node", "$1", "hostname", "([^.]+).*")
            )
          )
      # An OSD that has never started has no metadata, and so no label node.
      - record: ceph_daemon:ceph_osd_up:max
        expr: |
          max by (cluster, ceph_daemon) $answering(ceph_osd_up)
            * on (cluster, ceph_daemon) group_left (node) ceph_daemon:ceph_osd_metadata:info
          or on (cluster, ceph_daemon)
          max by (cluster, ceph_daemon) $answering(ceph_osd_up)
      # The time, in the first evaluation in which an OSD is down. Ceph's own down_stamp is not set for an OSD that was killed.
      - record: quorate:osd_down:began
        expr: time() + (ceph_daemon:ceph_osd_up:max == 0) unless last_over_time(ceph_daemon:ceph_osd_up:max[2h] offset 10s) == 0
      - record: cluster:ceph_hosts_in:count
        expr: count by (cluster) (group by (cluster, node) (ceph_daemon:ceph_osd_metadata:info and on (cluster, ceph_daemon) (ceph_osd_in == 1)))
      # While no manager counts the PGs: the copies that the worst PG of a pool has left, estimated from the OSD map of the monitors.
      # It assumes one copy on each host, so pools with more copies than hosts are left out. There are at most as many as hosts with
      # OSDs that are in, and each host with an OSD that is down and in takes one. OSDs of different classes share no PG.
      - record: quorate:ceph_pool_copies_left
        expr: |
          (
            max by (cluster, pool_id) (quorate_ceph_pool_copies) <= on (cluster) group_left () cluster:ceph_hosts_in:count
            or
            cluster:ceph_hosts_in:count + on (cluster) group_right () 0 * (
              max by (cluster, pool_id) (quorate_ceph_pool_copies)
              <= on (cluster) group_left () count by (cluster) (group by (cluster, node) (ceph_daemon:ceph_osd_metadata:info))
            )
          )
          - on (cluster) group_left () (
            max by (cluster) (
              count by (cluster, device_class) (
                group by (cluster, device_class, node) (
                  ceph_daemon:ceph_osd_metadata:info
                  and on (cluster, ceph_daemon) (ceph_daemon:ceph_osd_up:max == 0 and on (cluster, ceph_daemon) ceph_osd_in == 1)
                )
              )
            )
            or 0 * quorate:ceph_mgr_up
          )
          and on (cluster) quorate:ceph_mgr_up == 0
          and on (cluster, pool_id) ceph_pool_metadata{name!=".mgr"}
      - record: ceph_daemon:ceph_osd_commit_latency_ms:avg10m
        expr: |
          max by (cluster, ceph_daemon) (avg_over_time(ceph_osd_commit_latency_ms[10m]))
            * on (cluster, ceph_daemon) group_left (node, device_class) ceph_daemon:ceph_osd_metadata:info
      - record: cluster:ceph_osd_commit_latency_ms:avg
        expr: avg by (cluster) (max by (cluster, ceph_daemon) (ceph_osd_commit_latency_ms))
      - record: cluster:ceph_osd_use:max
        expr: |
          max by (cluster) (
            max by (cluster, ceph_daemon) (ceph_osd_stat_bytes_used)
              / (max by (cluster, ceph_daemon) (ceph_osd_stat_bytes) > 0)
          )

      # Proxmox VE gives a monitor the name of its node. That name is used if the metadata has no host name.
      - record: ceph_daemon:ceph_mon_quorum_status:max
        expr: |
          max by (cluster, ceph_daemon) $answering(ceph_mon_quorum_status)
            * on (cluster, ceph_daemon) group_left (node) topk by (cluster, ceph_daemon) (1,
                max by (cluster, ceph_daemon, node) (
                  label_replace(
                    label_replace(ceph_mon_metadata, "node", "$1", "ceph_daemon", "mon[.]([^.]+).*"),
                    "node", "$1", "hostname", "([^.]+).*"
                  )
                )
              )
      # Nodes on which a manager runs. It is named like a monitor.
      - record: quorate:ceph_mgr_node
        expr: |
          group by (cluster, node) (
            label_replace(label_replace($answering(ceph_mgr_metadata), "node", "$1", "ceph_daemon", "mgr[.]([^.]+).*"), "node", "$1", "hostname", "([^.]+).*")
          )
      - record: quorate:ceph_mgr_enabled
        expr: max by (cluster, node) (quorate_ceph_mgr_enabled) == 1
      # Nodes on which a manager should run. Ceph forgets one that is down. If no exporter has reported its unit, it is expected for 12 hours.
      - record: quorate:ceph_mgr_expected
        expr: |
          group by (cluster, node) ($last_known(quorate_ceph_mgr_enabled, 1d) == 1 and on (cluster, instance) up)
          or $last_known(quorate:ceph_mgr_node, 12h) unless $last_known(quorate:ceph_mgr_enabled, 1d)
      - record: quorate:ceph_mgr_missing
        expr: quorate:ceph_mgr_expected unless quorate:ceph_mgr_node and on (cluster) quorate:ceph_mgr_node

      - record: cluster:ceph_pg_undersized:sum
        expr: sum by (cluster) (max by (cluster, pool_id) (ceph_pg_undersized))
      - record: cluster:ceph_pg_degraded:sum
        expr: sum by (cluster) (max by (cluster, pool_id) (ceph_pg_degraded))
      - record: cluster:ceph_pg_failed_repair:sum
        expr: sum by (cluster) (max by (cluster, pool_id) (ceph_pg_failed_repair))
      - record: quorate:ceph_unfound
        expr: max by (cluster) (ceph_num_objects_unfound)
      - record: cluster:ceph_pg_remapped:sum
        expr: sum by (cluster) (max by (cluster, pool_id) (ceph_pg_remapped))
      - record: cluster:ceph_pg_unclean:sum
        expr: |
          sum by (cluster) (
            max by (cluster, pool_id) (ceph_pg_total) - max by (cluster, pool_id) (ceph_pg_clean)
          )
      # PGs that cannot be read or written. Ceph's own check PG_AVAILABILITY reports some of them a minute late.
      # PGs that are being created are left out, because they have no data yet. A stale PG has lost all its OSDs but
      # keeps its last state, which can be active. It may already be in the first number, so the larger one is used.
      - record: pool:ceph_pg_inactive:max
        expr: |
          (
            max by (cluster, pool_id) (ceph_pg_total)
              - max by (cluster, pool_id) $answering(ceph_pg_active)
              - max by (cluster, pool_id) (ceph_pg_creating)
          ) >= max by (cluster, pool_id) (ceph_pg_stale)
          or max by (cluster, pool_id) $answering(ceph_pg_stale)
      - record: cluster:ceph_pg_inactive:sum
        expr: sum by (cluster) (pool:ceph_pg_inactive:max)
      - record: cluster:quorate_ceph_recovery_bytes_per_second:max
        expr: max by (cluster) (quorate_ceph_recovery_bytes_per_second)

      - record: pool:ceph_pool_metadata:info
        expr: |
          topk by (cluster, pool_id) (1,
            max by (cluster, pool_id, pool) (label_replace(ceph_pool_metadata, "pool", "$1", "name", "(.*)"))
          )
      - record: pool:ceph_pool_percent_used:max
        expr: |
          max by (cluster, pool_id) (ceph_pool_percent_used)
            * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info
      # The free space of a pool, with its copies. Pools on the same OSDs share it, so it shrinks by the growth of all of them.
      - record: pool:ceph_pool_free_raw_bytes:min
        expr: |
          min by (cluster, pool_id) (ceph_pool_bytes_used * (1 / (ceph_pool_percent_used > 0) - 1))
            * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info
      # How much of its quota a pool uses, in bytes or objects, whichever is more. No series without a quota.
      - record: pool:ceph_pool_quota_used:max
        expr: |
          max by (cluster, pool_id) (
            label_replace(ceph_pool_stored / (ceph_pool_quota_bytes > 0), "quota", "bytes", "", "")
            or
            label_replace(ceph_pool_objects / (ceph_pool_quota_objects > 0), "quota", "objects", "", "")
          ) * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info

      - record: cluster:ceph_osd_flag:max
        expr: |
          max by (cluster, flag) (
            label_replace(ceph_osd_flag_noout, "flag", "noout", "", "")
            or label_replace(ceph_osd_flag_nodown, "flag", "nodown", "", "")
            or label_replace(ceph_osd_flag_noup, "flag", "noup", "", "")
            or label_replace(ceph_osd_flag_noin, "flag", "noin", "", "")
            or label_replace(ceph_osd_flag_norebalance, "flag", "norebalance", "", "")
            or label_replace(ceph_osd_flag_nobackfill, "flag", "nobackfill", "", "")
            or label_replace(ceph_osd_flag_norecover, "flag", "norecover", "", "")
            or label_replace(ceph_osd_flag_noscrub, "flag", "noscrub", "", "")
            or label_replace(ceph_osd_flag_nodeep_scrub, "flag", "nodeep_scrub", "", "")
          )
      - record: cluster:ceph_noout:max
        expr: max by (cluster) (ceph_osd_flag_noout or ceph_health_detail{name="OSD_FLAGS"})
      # The flag noout means that a host is down on purpose. After 4 h it counts as forgotten: see CephFlagsLeftSet.
      - record: cluster:ceph_maintenance:bool
        expr: |
          cluster:ceph_noout:max == 1
          unless (min_over_time(cluster:ceph_noout:max[4h]) == 1 and (cluster:ceph_noout:max offset 4h) == 1)

      # 1 if Ceph has worked for a minute since the nodes with HA guests have reset themselves. The cause of the outage then does not
      # explain a later failure of Ceph. 0 without an outage, and when all nodes are off.
      - record: quorate:outage:ceph_worked
        expr: |
          0 * group by (cluster) (up{job="proxmox"}) unless (quorate:outage and on (cluster) up{job="proxmox"} == 1)
          or quorate:outage and quorate:outage offset 150s
          and max_over_time(cluster:ceph_pg_inactive:sum[1m]) + cluster:ceph_pg_inactive:sum offset 1m + cluster:ceph_pg_inactive:sum == 0
      # Exists while an outage explains that Ceph does not work.
      - record: quorate:outage:ceph
        expr: quorate:outage unless $last_known(quorate:outage:ceph_worked, 1d) == 1
