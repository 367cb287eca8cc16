# Data in Ceph: placement groups (PGs), copies and recovery.
macros:
  # A sentence with the number of degraded PGs, after a space.
  - name: degraded_pgs
    text: >-
      {{ with printf "quorate:ceph_degraded_pgs{cluster=%q} > 0" (or $labels.cluster "") | query }}
      Number of degraded PGs: {{ . | first | value }}.{{ end }}

groups:
  - name: ceph-pg
    interval: 15s
    rules:
      # The number of inactive PGs. Without a manager, it is -1 if the OSD map shows that there are some.
      # It is 0 while they only peer one after another, as in a split or a merge.
      - record: quorate:ceph_data_blocked
        expr: |
          max by (cluster) $answering(quorate_ceph_pgs_unavailable) == 0
          or cluster:ceph_pg_inactive:sum
          or -group by (cluster) (quorate:ceph_pool_copies_left < max by (cluster, pool_id) (quorate_ceph_pool_min_copies))
      # The time at which it began, for dashboards.
      - record: quorate:ceph_data_blocked:began
        expr: time() * group by (cluster) (quorate:ceph_data_blocked != 0 unless quorate:ceph_data_blocked offset 15s != 0)
        labels: {alertname: CephPGsInactive}
      - record: quorate:ceph_blocked:since
        expr: $last_known(quorate:ceph_data_blocked:began, 1d) or $last_known(quorate:ceph_unreachable:began, 1d)

      # The number of PGs that lack a copy. Ceph calls such a PG only undersized if it has no objects, but raises PG_DEGRADED for it too.
      - record: quorate:ceph_degraded_pgs
        expr: cluster:ceph_pg_undersized:sum > cluster:ceph_pg_degraded:sum or cluster:ceph_pg_degraded:sum

      # It does not begin during an outage that explains it.
      - alert: CephPGsInactive
        fault: quorate:ceph_data_blocked != 0 unless quorate:outage:ceph
        recorded_as: quorate:ceph_data_blocked:seen
        healthy: $held() and quorate:ceph_data_blocked == 0
        hold: 1d
        while: on (cluster) up
        expr: $firing() unless quorate:ceph_data_blocked == 0
        for: 1m # peering takes seconds, and guests report hung tasks after 2 minutes
        severity: critical
        short: Some data in Ceph is not available
        title: Guests cannot read or write some of the data in Ceph
        end: all data in Ceph is available again
        description: >-
          Guests hang when they use data in an inactive placement group (PG).{{ if gt $value 0.0 }} Inactive PGs:
          {{ $value }}.{{ else if $value }} No manager counts them, but OSDs are down on more hosts than a pool can lose.{{ end }}$degraded_pgs()
          Ceph itself may report only a warning.$storage_guests()$other_alerts(CephPGsInactive)

      # No copy can be spared, and Ceph does not rebuild any. It does not begin while recovery runs, or during a maintenance (noout).
      # Pools with different failure domains give one alert.
      - alert: CephNextHostLossInactive
        fault: |
          cluster:ceph_pg_undersized:sum == 0
          or 0 * (min by (cluster) (quorate_ceph_osd_down_survivable) > 0)
          or cluster:ceph_pg_undersized:sum and on (cluster) max by (cluster, failure_domain) (quorate_ceph_osd_down_survivable) == 0
          unless (max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0 or cluster:ceph_maintenance:bool)
        recorded_as: quorate:ceph_no_spare_copy
        hold: 7d
        while: on (cluster) up
        for: 15m # Ceph marks OSDs out after 10 minutes, then recovery starts
        severity: critical
        short: One more Ceph failure blocks guests
        title: "Guests hang if one more host or OSD fails"
        end: the data in Ceph no longer lacks a spare copy
        description: >-
          Some placement groups (PGs) have only the minimum number of copies (min_size){{ if $value }}, and no recovery runs{{ end }}.
          They become inactive if one more host or OSD with such a copy fails.$degraded_pgs()

      # It does not begin while the number falls, however long that takes, or during a maintenance (noout). A lower number does not end
      # it, because Ceph may only have restored the copies of a second fault.
      - alert: CephPGsUndersized
        fault: |
          cluster:ceph_pg_undersized:sum == 0
          or cluster:ceph_pg_undersized:sum
          unless (cluster:ceph_pg_undersized:sum < cluster:ceph_pg_undersized:sum offset 20m or cluster:ceph_maintenance:bool)
        recorded_as: quorate:ceph_undersized
        hold: 1d
        while: on (cluster) up
        expr: $firing() unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED"}
        for: 30m # Ceph marks OSDs out after 10 minutes, then the number has 20 minutes to fall
        severity: warning
        short: Some data has too few copies
        title: "Some data in Ceph has too few copies"
        end: Ceph no longer lacks a place for copies
        description: >-
          {{ with $value }}Ceph has no place for the missing copies, so their number does not fall. Undersized placement
          groups (PGs): {{ . }}.{{ else }}Ceph has not yet reported that all copies are back.{{ end }}

      # 0 while the number of missing copies reaches new lows.
      - record: quorate:ceph_copies_return
        expr: 0 * (max by (cluster) (ceph_num_objects_degraded) < min by (cluster) (min_over_time(ceph_num_objects_degraded[15m] offset 5m)))

      # It does not begin during a maintenance (noout, or the maintenance mode of HA), or while the OSDs catch up after noout. Inactive PGs
      # can hide that they are degraded, so it does not end while there are some.
      - alert: CephPGsDegraded
        fault: |
          quorate:ceph_degraded_pgs == 0 unless cluster:ceph_pg_inactive:sum > 0
          or quorate:ceph_degraded_pgs > 0
          unless on (cluster) (
            cluster:ceph_maintenance:bool
            or quorate:ceph_copies_return and present_over_time(cluster:ceph_maintenance:bool[2h])
            or ceph_daemon:ceph_osd_up:max == 0 and on (cluster, node) cluster_node_state:pve_ha_state:max{state="maintenance"}
          )
        recorded_as: quorate:ceph_degraded
        hold: 7d
        while: on (cluster) up
        expr: $firing() unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED"}
        for: 20m # the reboot of a node may take 15 minutes, as in NodeNotBack; then its OSDs catch up
        severity: warning
        short: Placement groups are degraded
        title: "Placement groups in Ceph are degraded"
        end: Ceph no longer reports degraded placement groups
        description: >-
          The data in a degraded placement group (PG) has too few copies.$degraded_pgs()
          {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }}
          Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}

      # No copy is missing, but PGs are not in their final place and no data moves. Worse states hide that.
      - alert: CephPGsStuck
        fault: |
          (
            (cluster:ceph_pg_unclean:sum > 0 or cluster:ceph_pg_remapped:sum)
            unless max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[30m]) > 0
            unless on (cluster) cluster:ceph_osd_flag:max{flag=~"norebalance|nobackfill|norecover"} == 1
            or 0 * cluster:ceph_pg_unclean:sum
          )
          unless cluster:ceph_pg_undersized:sum + cluster:ceph_pg_degraded:sum + cluster:ceph_pg_inactive:sum > 0
        recorded_as: quorate:ceph_stuck
        hold: 7d
        while: on (cluster) up
        for: 30m # PGs wait for their turn while others recover, but then data moves
        severity: warning
        short: Ceph does not move misplaced data
        title: "Ceph does not finish moving data"
        end: placement groups in Ceph are no longer stuck
        description: >-
          Some placement groups (PGs) are not clean or not in their final place{{ with $value }} (number:
          {{ . }}){{ end }}, but Ceph has moved no data for 30 minutes.

      - alert: CephObjectsUnfound
        fault: quorate:ceph_unfound
        hold: 1d
        while: on (cluster) up
        for: 5m # Ceph finds the objects again when a restarted OSD is back
        severity: critical
        short: Ceph cannot find some objects
        title: "Ceph cannot find some of its data"
        end: Ceph no longer reports unfound objects
        description: >-
          No OSD that is up has the newest version of some objects{{ with $value }} (number: {{ . }}){{ end }}. Guests
          that read them hang. The data is lost if the OSD that has it does not come back.$degraded_pgs()

      # Ceph raises PG_DAMAGED also for unfound objects, which have their own alert.
      # A warning only, because Ceph reads from a good copy until the repair.
      - alert: CephPGsDamaged
        fault: |
          max by (cluster) (
            quorate:ceph_check{name="OSD_SCRUB_ERRORS"} == 1 or quorate:ceph_check{name=~"PG_DAMAGED|OSD_SCRUB_ERRORS"} unless on (cluster) ceph_num_objects_unfound > 0
          )
        recorded_as: quorate:ceph_damaged
        steady: true
        hold: 1d
        while: on (cluster) up
        for: 5m # a scrub with automatic repair corrects what it finds
        severity: warning
        short: A scrub found damaged data
        title: "Copies of data in Ceph differ"
        end: Ceph no longer reports copies that differ
        description: >-
          A scrub found copies of data that differ or cannot be read. Ceph reads from a good copy as long as there is
          one.

      - alert: CephPGRepairFailed
        fault: cluster:ceph_pg_failed_repair:sum
        steady: true
        hold: 1d
        while: on (cluster) up
        for: 5m # the state remains until another repair
        severity: critical
        no_problem: it is a kind of CephPGsDamaged
        short: The repair of PGs failed
        title: "Ceph could not repair damaged data"
        end: Ceph no longer reports a failed repair
        description: >-
          Some placement groups (PGs) still have errors after a repair{{ with $value }} (number: {{ . }}){{ end }}. Some
          objects may have no good copy.

      # The rate of a recovery during which requests are slow.
      - alert: CephRecoveryStarvesClients
        fault: |
          max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[2m])
          and (
            max by (cluster) (ceph_healthcheck_slow_ops) > 0
            or (cluster:ceph_osd_commit_latency_ms:avg > 20) > 4 * quorate:ceph_usual_latency:ms
          )
          or 0 * cluster:quorate_ceph_recovery_bytes_per_second:max
        recorded_as: quorate:ceph_starving_recovery
        hold: 1d
        while: on (cluster) up
        for: 10m # PGs that start to recover are slow for a minute or two
        severity: warning
        short: Ceph recovery slows down guests
        title: "Ceph recovery slows down guests"
        end: Ceph recovery no longer slows down guests
        description: >-
          {{ with $value }}Recovery moves {{ . | humanize1024 }}B/s. {{ end }}Requests of guests wait for more than 30
          s, or writes take more than four times as long as on the day before.

      # An OSD that goes down or comes back explains slow requests for some minutes, and has its own alerts.
      - alert: CephSlowOps
        fault: |
          max by (cluster) (ceph_healthcheck_slow_ops) == 0
          or max by (cluster) (ceph_healthcheck_slow_ops)
          unless on (cluster) changes(ceph_daemon:ceph_osd_up:max[10m]) > 0
        recorded_as: quorate:ceph_slow_ops
        hold: 1d
        while: on (cluster) up
        expr: $firing() unless on (cluster) quorate_ceph_health_muted{name="SLOW_OPS"}
        for: 2m # the restart of an OSD causes some slow requests
        severity: warning
        short: Requests to Ceph are slow
        title: "Some requests to Ceph are slow"
        end: Ceph no longer reports slow requests
        description: >-
          Requests have waited for more than 30 s in OSDs or monitors{{ with $value }} (number: {{ . }}){{ end }}.
          {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }}
          Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}

      # The number of OSDs with slow requests. Those of monitors are left out, because they do not block the disks of guests.
      # A scrape with states=seen has no series for healthy OSDs.
      - alert: CephClientsBlocked
        fault: |
          sum by (cluster) (max by (cluster, ceph_daemon) (ceph_daemon_health_metrics{type="SLOW_OPS", ceph_daemon=~"osd[.].*"}))
          or 0 * max by (cluster) (ceph_healthcheck_slow_ops)
        recorded_as: quorate:ceph_clients_blocked
        hold: 1d
        while: on (cluster) up
        keeps_value: true
        for: 10m # scrubs and recovery on slow disks cause slow requests that come and go
        severity: critical
        no_problem: it is CephSlowOps that lasts for 10 minutes
        short: Guests wait for their disks in Ceph
        title: "Guests wait for their disks in Ceph"
        end: guests no longer wait for their disks in Ceph
        description: >-
          For 10 minutes, some OSDs have had requests that wait for more than 30 s (number of OSDs:
          {{ $value }}). Guests with data there hang, although Ceph reports only a warning.
          {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }}
          Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}

  - name: ceph-usual
    interval: 1m
    rules:
      - record: quorate:ceph_usual_latency:ms
        expr: avg_over_time(cluster:ceph_osd_commit_latency_ms:avg[1d] offset 1h)
