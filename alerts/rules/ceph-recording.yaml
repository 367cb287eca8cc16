# Generated from alerts/source in the repository of Quorate. Do not edit.

# Recording rules for the Ceph alerts and dashboards. Each exporter exports every Ceph series. The rules merge
# these copies with "max by (cluster, ...)", so the restart of one exporter does not restart an alert.
# The label node is the host of a daemon, with the name that it has in Proxmox VE.
#
# In the shipped rules, the job for Ceph can have any name. The generator arranges that for ceph_*, quorate_ceph_* and the sources of
# Ceph. Any other metric of that job, such as up, needs the matcher $any_job(). In a bundle with own names, that means its jobs.
#
# The alerts about Ceph go on without data while any job of ours has a target in their cluster, also if that is only the job for Ceph.
groups:
  - name: ceph-recording
    interval: 15s
    rules:
      - record: quorate:ceph_mgr_up
        expr: max by (cluster) (quorate_source_up{source="ceph_mgr", job=~".+"})

      - record: quorate:ceph_read
        expr: group by (cluster) ((ceph_health_status{job=~".+"} unless (ceph_health_status{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))

      # A muted health check is a known problem, so no warnings about it are sent. A check that is raised while the health is HEALTH_OK is
      # muted too.
      - record: cluster_name:ceph_health_detail:unmuted
        expr: |-
          max by (cluster, name, severity) ((ceph_health_detail{job=~".+"} unless (ceph_health_detail{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
          unless on (cluster, name) quorate_ceph_health_muted{job=~".+"}
          unless on (cluster) max by (cluster) ((ceph_health_status{job=~".+"} unless (ceph_health_status{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) == 0

      - record: cluster_name:ceph_health_detail:max
        expr: max by (cluster, name, severity) ((ceph_health_detail{job=~".+"} unless (ceph_health_detail{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))

      # 1 for a check that is raised and not muted, else 0. A check vanishes when an exporter restarts, so its 0 is written here.
      # The last factor is 0 with HEALTH_OK, and absent while the monitors do not answer.
      - record: quorate:ceph_check
        expr: |-
          (
            max by (cluster, name, severity) ((ceph_health_detail{job=~".+"} unless (ceph_health_detail{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) unless on (cluster, name) quorate_ceph_health_muted{job=~".+"}
            or 0 * (last_over_time(cluster_name:ceph_health_detail:max[2h]) or last_over_time(cluster_name:ceph_health_detail:max:last_1d[2h]))
          )
          * on (cluster) group_left () sgn(max by (cluster) ((ceph_health_status{job=~".+"} unless (ceph_health_status{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: cluster_name:ceph_health_detail:key_types
        expr: cluster_name:ceph_health_detail:unmuted{name=~"AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)"}

      - record: ceph_daemon:ceph_osd_metadata:info
        expr: |-
          topk by (cluster, ceph_daemon) (1,
            max by (cluster, ceph_daemon, node, device_class) (
              label_replace((ceph_osd_metadata{job=~".+"} unless (ceph_osd_metadata{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "node", "$1", "hostname", "([^.]+).*")
            )
          )

      # An OSD that has never started has no metadata, and so no label node.
      - record: ceph_daemon:ceph_osd_up:max
        expr: |-
          max by (cluster, ceph_daemon) ((ceph_osd_up{job=~".+"} unless (ceph_osd_up{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))
            * on (cluster, ceph_daemon) group_left (node) ceph_daemon:ceph_osd_metadata:info
          or on (cluster, ceph_daemon)
          max by (cluster, ceph_daemon) ((ceph_osd_up{job=~".+"} unless (ceph_osd_up{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))

      # The time, in the first evaluation in which an OSD is down. Ceph's own down_stamp is not set for an OSD that was killed.
      - record: quorate:osd_down:began
        expr: time() + (ceph_daemon:ceph_osd_up:max == 0) unless last_over_time(ceph_daemon:ceph_osd_up:max[2h] offset 10s) == 0

      - record: cluster:ceph_hosts_in:count
        expr: count by (cluster) (group by (cluster, node) (ceph_daemon:ceph_osd_metadata:info and on (cluster, ceph_daemon) ((ceph_osd_in{job=~".+"} unless (ceph_osd_in{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 1)))

      # While no manager counts the PGs: the copies that the worst PG of a pool has left, estimated from the OSD map of the monitors.
      # It assumes one copy on each host, so pools with more copies than hosts are left out. There are at most as many as hosts with
      # OSDs that are in, and each host with an OSD that is down and in takes one. OSDs of different classes share no PG.
      - record: quorate:ceph_pool_copies_left
        expr: |-
          (
            max by (cluster, pool_id) (quorate_ceph_pool_copies{job=~".+"}) <= on (cluster) group_left () cluster:ceph_hosts_in:count
            or
            cluster:ceph_hosts_in:count + on (cluster) group_right () 0 * (
              max by (cluster, pool_id) (quorate_ceph_pool_copies{job=~".+"})
              <= on (cluster) group_left () count by (cluster) (group by (cluster, node) (ceph_daemon:ceph_osd_metadata:info))
            )
          )
          - on (cluster) group_left () (
            max by (cluster) (
              count by (cluster, device_class) (
                group by (cluster, device_class, node) (
                  ceph_daemon:ceph_osd_metadata:info
                  and on (cluster, ceph_daemon) (ceph_daemon:ceph_osd_up:max == 0 and on (cluster, ceph_daemon) (ceph_osd_in{job=~".+"} unless (ceph_osd_in{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 1)
                )
              )
            )
            or 0 * quorate:ceph_mgr_up
          )
          and on (cluster) quorate:ceph_mgr_up == 0
          and on (cluster, pool_id) (ceph_pool_metadata{name!=".mgr", job=~".+"} unless (ceph_pool_metadata{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))

      - record: ceph_daemon:ceph_osd_commit_latency_ms:avg10m
        expr: |-
          max by (cluster, ceph_daemon) ((avg_over_time(ceph_osd_commit_latency_ms{job=~".+"}[10m]) unless (avg_over_time(ceph_osd_commit_latency_ms{job!~"proxmox|ceph|quorate-ceph"}[10m]) unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
            * on (cluster, ceph_daemon) group_left (node, device_class) ceph_daemon:ceph_osd_metadata:info

      - record: cluster:ceph_osd_commit_latency_ms:avg
        expr: avg by (cluster) (max by (cluster, ceph_daemon) ((ceph_osd_commit_latency_ms{job=~".+"} unless (ceph_osd_commit_latency_ms{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: cluster:ceph_osd_use:max
        expr: |-
          max by (cluster) (
            max by (cluster, ceph_daemon) ((ceph_osd_stat_bytes_used{job=~".+"} unless (ceph_osd_stat_bytes_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
              / (max by (cluster, ceph_daemon) ((ceph_osd_stat_bytes{job=~".+"} unless (ceph_osd_stat_bytes{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) > 0)
          )

      # Proxmox VE gives a monitor the name of its node. That name is used if the metadata has no host name.
      - record: ceph_daemon:ceph_mon_quorum_status:max
        expr: |-
          max by (cluster, ceph_daemon) ((ceph_mon_quorum_status{job=~".+"} unless (ceph_mon_quorum_status{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))
            * on (cluster, ceph_daemon) group_left (node) topk by (cluster, ceph_daemon) (1,
                max by (cluster, ceph_daemon, node) (
                  label_replace(
                    label_replace((ceph_mon_metadata{job=~".+"} unless (ceph_mon_metadata{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "node", "$1", "ceph_daemon", "mon[.]([^.]+).*"),
                    "node", "$1", "hostname", "([^.]+).*"
                  )
                )
              )

      # Nodes on which a manager runs. It is named like a monitor.
      - record: quorate:ceph_mgr_node
        expr: |-
          group by (cluster, node) (
            label_replace(label_replace(((ceph_mgr_metadata{job=~".+"} unless (ceph_mgr_metadata{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1)), "node", "$1", "ceph_daemon", "mgr[.]([^.]+).*"), "node", "$1", "hostname", "([^.]+).*")
          )

      - record: quorate:ceph_mgr_enabled
        expr: max by (cluster, node) (quorate_ceph_mgr_enabled{job=~".+"}) == 1

      # Nodes on which a manager should run. Ceph forgets one that is down. If no exporter has reported its unit, it is expected for 12 hours.
      - record: quorate:ceph_mgr_expected
        expr: |-
          group by (cluster, node) ((last_over_time(quorate_ceph_mgr_enabled{job=~".+"}[2h]) or last_over_time(quorate:ceph_mgr_enabled:last_1d[2h])) == 1 and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"})
          or (last_over_time(quorate:ceph_mgr_node[2h]) or last_over_time(quorate:ceph_mgr_node:last_12h[2h])) unless (last_over_time(quorate:ceph_mgr_enabled[2h]) or last_over_time(quorate:ceph_mgr_enabled:last_1d[2h]))

      - record: quorate:ceph_mgr_missing
        expr: quorate:ceph_mgr_expected unless quorate:ceph_mgr_node and on (cluster) quorate:ceph_mgr_node

      - record: cluster:ceph_pg_undersized:sum
        expr: sum by (cluster) (max by (cluster, pool_id) ((ceph_pg_undersized{job=~".+"} unless (ceph_pg_undersized{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: cluster:ceph_pg_degraded:sum
        expr: sum by (cluster) (max by (cluster, pool_id) ((ceph_pg_degraded{job=~".+"} unless (ceph_pg_degraded{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: cluster:ceph_pg_failed_repair:sum
        expr: sum by (cluster) (max by (cluster, pool_id) ((ceph_pg_failed_repair{job=~".+"} unless (ceph_pg_failed_repair{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: quorate:ceph_unfound
        expr: max by (cluster) ((ceph_num_objects_unfound{job=~".+"} unless (ceph_num_objects_unfound{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))

      - record: cluster:ceph_pg_remapped:sum
        expr: sum by (cluster) (max by (cluster, pool_id) ((ceph_pg_remapped{job=~".+"} unless (ceph_pg_remapped{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      - record: cluster:ceph_pg_unclean:sum
        expr: |-
          sum by (cluster) (
            max by (cluster, pool_id) ((ceph_pg_total{job=~".+"} unless (ceph_pg_total{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) - max by (cluster, pool_id) ((ceph_pg_clean{job=~".+"} unless (ceph_pg_clean{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
          )

      # PGs that cannot be read or written. Ceph's own check PG_AVAILABILITY reports some of them a minute late.
      # PGs that are being created are left out, because they have no data yet. A stale PG has lost all its OSDs but
      # keeps its last state, which can be active. It may already be in the first number, so the larger one is used.
      - record: pool:ceph_pg_inactive:max
        expr: |-
          (
            max by (cluster, pool_id) ((ceph_pg_total{job=~".+"} unless (ceph_pg_total{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
              - max by (cluster, pool_id) ((ceph_pg_active{job=~".+"} unless (ceph_pg_active{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))
              - max by (cluster, pool_id) ((ceph_pg_creating{job=~".+"} unless (ceph_pg_creating{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
          ) >= max by (cluster, pool_id) ((ceph_pg_stale{job=~".+"} unless (ceph_pg_stale{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
          or max by (cluster, pool_id) ((ceph_pg_stale{job=~".+"} unless (ceph_pg_stale{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))

      - record: cluster:ceph_pg_inactive:sum
        expr: sum by (cluster) (pool:ceph_pg_inactive:max)

      - record: cluster:quorate_ceph_recovery_bytes_per_second:max
        expr: max by (cluster) (quorate_ceph_recovery_bytes_per_second{job=~".+"})

      - record: pool:ceph_pool_metadata:info
        expr: |-
          topk by (cluster, pool_id) (1,
            max by (cluster, pool_id, pool) (label_replace((ceph_pool_metadata{job=~".+"} unless (ceph_pool_metadata{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "pool", "$1", "name", "(.*)"))
          )

      - record: pool:ceph_pool_percent_used:max
        expr: |-
          max by (cluster, pool_id) ((ceph_pool_percent_used{job=~".+"} unless (ceph_pool_percent_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
            * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info

      # The free space of a pool, with its copies. Pools on the same OSDs share it, so it shrinks by the growth of all of them.
      - record: pool:ceph_pool_free_raw_bytes:min
        expr: |-
          min by (cluster, pool_id) ((ceph_pool_bytes_used{job=~".+"} unless (ceph_pool_bytes_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) * (1 / ((ceph_pool_percent_used{job=~".+"} unless (ceph_pool_percent_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) > 0) - 1))
            * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info

      # How much of its quota a pool uses, in bytes or objects, whichever is more. No series without a quota.
      - record: pool:ceph_pool_quota_used:max
        expr: |-
          max by (cluster, pool_id) (
            label_replace((ceph_pool_stored{job=~".+"} unless (ceph_pool_stored{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) / ((ceph_pool_quota_bytes{job=~".+"} unless (ceph_pool_quota_bytes{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) > 0), "quota", "bytes", "", "")
            or
            label_replace((ceph_pool_objects{job=~".+"} unless (ceph_pool_objects{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) / ((ceph_pool_quota_objects{job=~".+"} unless (ceph_pool_quota_objects{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) > 0), "quota", "objects", "", "")
          ) * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info

      - record: cluster:ceph_osd_flag:max
        expr: |-
          max by (cluster, flag) (
            label_replace((ceph_osd_flag_noout{job=~".+"} unless (ceph_osd_flag_noout{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "noout", "", "")
            or label_replace((ceph_osd_flag_nodown{job=~".+"} unless (ceph_osd_flag_nodown{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "nodown", "", "")
            or label_replace((ceph_osd_flag_noup{job=~".+"} unless (ceph_osd_flag_noup{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "noup", "", "")
            or label_replace((ceph_osd_flag_noin{job=~".+"} unless (ceph_osd_flag_noin{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "noin", "", "")
            or label_replace((ceph_osd_flag_norebalance{job=~".+"} unless (ceph_osd_flag_norebalance{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "norebalance", "", "")
            or label_replace((ceph_osd_flag_nobackfill{job=~".+"} unless (ceph_osd_flag_nobackfill{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "nobackfill", "", "")
            or label_replace((ceph_osd_flag_norecover{job=~".+"} unless (ceph_osd_flag_norecover{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "norecover", "", "")
            or label_replace((ceph_osd_flag_noscrub{job=~".+"} unless (ceph_osd_flag_noscrub{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "noscrub", "", "")
            or label_replace((ceph_osd_flag_nodeep_scrub{job=~".+"} unless (ceph_osd_flag_nodeep_scrub{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})), "flag", "nodeep_scrub", "", "")
          )

      - record: cluster:ceph_noout:max
        expr: max by (cluster) ((ceph_osd_flag_noout{job=~".+"} unless (ceph_osd_flag_noout{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) or (ceph_health_detail{name="OSD_FLAGS", job=~".+"} unless (ceph_health_detail{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))

      # The flag noout means that a host is down on purpose. After 4 h it counts as forgotten: see CephFlagsLeftSet.
      - record: cluster:ceph_maintenance:bool
        expr: |-
          cluster:ceph_noout:max == 1
          unless (min_over_time(cluster:ceph_noout:max[4h]) == 1 and (cluster:ceph_noout:max offset 4h) == 1)

      # 1 if Ceph has worked for a minute since the nodes with HA guests have reset themselves. The cause of the outage then does not
      # explain a later failure of Ceph. 0 without an outage, and when all nodes are off.
      - record: quorate:outage:ceph_worked
        expr: |-
          0 * group by (cluster) (up{job="proxmox"}) unless (quorate:outage and on (cluster) up{job="proxmox"} == 1)
          or quorate:outage and quorate:outage offset 150s
          and max_over_time(cluster:ceph_pg_inactive:sum[1m]) + cluster:ceph_pg_inactive:sum offset 1m + cluster:ceph_pg_inactive:sum == 0

      # Exists while an outage explains that Ceph does not work.
      - record: quorate:outage:ceph
        expr: quorate:outage unless (last_over_time(quorate:outage:ceph_worked[2h]) or last_over_time(quorate:outage:ceph_worked:last_1d[2h])) == 1

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ceph-recording-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_read:last_1d
        expr: last_over_time(quorate:ceph_read[22h])

      - record: quorate:ceph_check:last_1d
        expr: last_over_time(quorate:ceph_check[22h])

      - record: quorate:osd_down:began:last_14d
        expr: last_over_time(quorate:osd_down:began[13d22h])

      - record: pool:ceph_pool_quota_used:max:last_1d
        expr: last_over_time(pool:ceph_pool_quota_used:max[22h])

      - record: cluster:ceph_pg_failed_repair:sum:last_1d
        expr: last_over_time(cluster:ceph_pg_failed_repair:sum[22h])

      - record: cluster_name:ceph_health_detail:max:last_1d
        expr: last_over_time(cluster_name:ceph_health_detail:max[22h])

      - record: quorate:ceph_mgr_enabled:last_1d
        expr: last_over_time(quorate_ceph_mgr_enabled{job=~".+"}[22h])

      - record: quorate:ceph_mgr_node:last_12h
        expr: last_over_time(quorate:ceph_mgr_node[10h])

      - record: quorate:outage:ceph_worked:last_1d
        expr: last_over_time(quorate:outage:ceph_worked[22h])
