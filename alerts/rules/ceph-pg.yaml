# Data in Ceph: placement groups (PGs), copies and recovery.
groups:
  - name: ceph-pg
    interval: 15s
    rules:
      # If the series behind an alert disappear while it fires, it continues to fire, with the value 0. The numbers about
      # data come from the manager, so they can be missing while the monitors answer.
      - record: quorate:ceph_pg:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"CephPG.*|Ceph(NextHostLossInactive|ObjectsUnfound|RecoveryStarvesClients|SlowOps|ClientsBlocked)"})
          unless on (cluster)
          (
            group by (cluster) (ceph_pg_total or ceph_num_objects_degraded or ceph_num_objects_unfound or ceph_healthcheck_slow_ops or ceph_daemon_health_metrics)
            and on (cluster)
            (ceph_pg_total offset 1m or ceph_num_objects_degraded offset 1m or ceph_num_objects_unfound offset 1m or ceph_healthcheck_slow_ops offset 1m or ceph_daemon_health_metrics offset 1m)
            unless on (cluster) quorate:ceph_unread{source="ceph"}
          )
          unless on (cluster) quorate:cluster_removed
          or
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"CephPGs(Inactive|Undersized|Degraded|Stuck)|Ceph(NextHostLossInactive|ObjectsUnfound)"}
          )
          unless on (cluster)
          (
            (ceph_pg_total or ceph_num_objects_degraded or ceph_num_objects_unfound) unless on (cluster) quorate:ceph_unread
            or quorate:cluster_removed
          )
          or
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"Ceph(PGRepairFailed|RecoveryStarvesClients|SlowOps|ClientsBlocked)"}
            and on (cluster) (max_over_time(quorate:ceph_unread[1m]) or quorate_source_up{source="ceph_mgr"} == 0 unless on (cluster) ceph_pg_total)
            # A worse state, recovery or the flag noout keeps these alerts from beginning. It does not end them.
            or ALERTS{alertstate="firing", alertname="CephNextHostLossInactive"} and on (cluster) (quorate_ceph_osd_down_survivable < 0)
            or ALERTS{alertstate="firing", alertname="CephNextHostLossInactive"}
            and on (cluster) (quorate_ceph_osd_down_survivable == 0 and on (cluster) (cluster:ceph_pg_undersized:sum > 0))
            or ALERTS{alertstate="firing", alertname=~"CephNextHostLossInactive|CephPGsUndersized"}
            and on (cluster) (cluster:ceph_maintenance:bool == 1 and cluster:ceph_pg_undersized:sum > 0)
            or ALERTS{alertstate="firing", alertname=~"CephPGsDegraded|CephPGsStuck"}
            and on (cluster) (cluster:ceph_pg_undersized:sum > 0 or cluster:ceph_pg_inactive:sum > 0)
            or ALERTS{alertstate="firing", alertname="CephPGsStuck"} and on (cluster) (cluster:ceph_pg_degraded:sum > 0)
            or ALERTS{alertstate="firing", alertname="CephPGsDamaged"} and on (cluster) (cluster_name:ceph_health_detail:unmuted{name="PG_DAMAGED"} == 1)
          )
          unless on (cluster) quorate:cluster_removed

      # The number of inactive PGs, if there are any. Without a manager, the OSD map decides, and the value is -1.
      - record: quorate:ceph_data_blocked
        expr: |
          cluster:ceph_pg_inactive:sum > 0
          or on (cluster) -group by (cluster) (quorate:ceph_pool_copies_left < max by (cluster, pool_id) (quorate_ceph_pool_min_copies))

      # The sum is recorded in another group, so it can still be missing when its series are back. This alert and those about
      # slow requests do not begin during an outage that explains them.
      - alert: CephPGsInactive
        expr: |
          last_over_time(quorate:ceph_data_blocked[10s])
          unless on (cluster) (quorate:outage:ceph unless on (cluster) ALERTS{alertname="CephPGsInactive", alertstate="firing"})
          or on (cluster)
          (
            0 * max by (cluster) (ALERTS{alertname="CephPGsInactive", alertstate="firing"})
            unless on (cluster) (cluster:ceph_pg_inactive:sum or quorate:cluster_removed)
          )
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGsInactive"}[10s])
        for: 1m # peering takes seconds, and guests report hung tasks after 2 minutes
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: >-
            Guests cannot read or write some of the data in Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            Guests hang when they use data in an inactive placement group (PG).{{ if gt $value 0.0 }} Inactive PGs:
            {{ $value }}.{{ else if $value }} No manager counts them, but OSDs are down on more hosts than a pool tolerates.{{ end }} Ceph itself may report only a warning.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md

      # No copy can be spared, and Ceph does not rebuild any. It does not begin while recovery runs or during a
      # maintenance (noout). Pools with different failure domains give one alert.
      - alert: CephNextHostLossInactive
        expr: |
          count by (cluster) (max by (cluster, failure_domain) (quorate_ceph_osd_down_survivable) == 0)
          and on (cluster) cluster:ceph_pg_undersized:sum > 0
          unless on (cluster) max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0
          unless on (cluster) cluster:ceph_maintenance:bool == 1
          unless on (cluster) (last_over_time(quorate:outage[10s]) unless on (cluster) ALERTS{alertname="CephNextHostLossInactive", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephNextHostLossInactive"}[10s])
        for: 15m # Ceph marks OSDs out after 10 minutes, then recovery starts
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Guests hang if one more host or OSD fails{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Some placement groups (PGs) have only the minimum number of copies (min_size){{ if $value }}, and no recovery runs{{ end }}.
            They become inactive if one more host or OSD with such a copy fails.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNextHostLossInactive.md

      # Silent while recovery makes progress, however long it takes, and during a maintenance (noout).
      - alert: CephPGsUndersized
        expr: |
          cluster:ceph_pg_undersized:sum > 0
          unless on (cluster) cluster:ceph_pg_undersized:sum < (cluster:ceph_pg_undersized:sum offset 20m)
          unless on (cluster) cluster:ceph_maintenance:bool == 1
          unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED"}
          unless on (cluster) (last_over_time(quorate:outage[10s]) unless on (cluster) ALERTS{alertname="CephPGsUndersized", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGsUndersized"}[10s])
        for: 30m # Ceph marks OSDs out after 10 minutes, then the number has 20 minutes to fall
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Some data in Ceph has too few copies{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Ceph has no place for the missing copies, so their number does not fall.{{ with $value }} Undersized placement
            groups (PGs): {{ . }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsUndersized.md

      # PGs that are degraded but not undersized have a place for each copy, but some copies are incomplete.
      - alert: CephPGsDegraded
        expr: |
          max by (cluster) (ceph_num_objects_degraded) > 0
          and on (cluster) cluster:ceph_pg_degraded:sum > cluster:ceph_pg_undersized:sum
          unless on (cluster)
            max by (cluster) (ceph_num_objects_degraded) < max by (cluster) (ceph_num_objects_degraded offset 20m)
          unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED"}
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGsDegraded"}[10s])
        for: 30m # like CephPGsUndersized
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph does not restore missing copies of data{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Either recovery does not run, or new writes are faster than recovery.{{ with $value }} Missing copies of
            objects: {{ . }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md

      # No copy is missing, but PGs are not in their final place and no data moves.
      - alert: CephPGsStuck
        expr: |
          (cluster:ceph_pg_unclean:sum > 0 or cluster:ceph_pg_remapped:sum > 0)
          unless on (cluster) max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[30m]) > 0
          unless on (cluster) (
            cluster:ceph_pg_undersized:sum > 0 or cluster:ceph_pg_degraded:sum > 0 or cluster:ceph_pg_inactive:sum > 0
          )
          unless on (cluster) max by (cluster) (cluster:ceph_osd_flag:max{flag=~"norebalance|nobackfill|norecover"}) == 1
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGsStuck"}[10s])
        for: 30m # PGs wait for their turn while others recover, but then data moves
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph does not finish moving data{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Some placement groups (PGs) are not clean or not in their final place{{ with $value }} (number:
            {{ . }}){{ end }}, but Ceph has moved no data for 30 minutes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsStuck.md

      - alert: CephObjectsUnfound
        expr: |
          max by (cluster) (ceph_num_objects_unfound) > 0
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephObjectsUnfound"}[10s])
        for: 5m # Ceph finds the objects again when a restarted OSD is back
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Ceph cannot find some of its data{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            No OSD that is up has the newest version of some objects{{ with $value }} (number: {{ . }}){{ end }}. Guests
            that read them hang. The data is lost if the OSD that has it does not come back.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephObjectsUnfound.md

      # A warning only, because Ceph reads from a good copy until the repair.
      - alert: CephPGsDamaged
        expr: |
          cluster:ceph_pg_inconsistent:sum > 0
          unless on (cluster) quorate_ceph_health_muted{name="PG_DAMAGED"}
          or on (cluster) (
            max by (cluster) (cluster_name:ceph_health_detail:unmuted{name=~"PG_DAMAGED|OSD_SCRUB_ERRORS"}) == 1
            unless on (cluster) max by (cluster) (ceph_num_objects_unfound) > 0
          )
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGsDamaged"}[10s])
        for: 5m # a scrub with automatic repair corrects what it finds
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Copies of data in Ceph differ{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            A scrub found copies of data that differ or cannot be read. Ceph reads from a good copy as long as there is
            one.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDamaged.md

      - alert: CephPGRepairFailed
        expr: |
          sum by (cluster) (max by (cluster, pool_id) (ceph_pg_failed_repair)) > 0
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephPGRepairFailed"}[10s])
        for: 5m # the state remains until another repair
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Ceph could not repair damaged data{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Some placement groups (PGs) still have errors after a repair{{ with $value }} (number: {{ . }}){{ end }}. Some
            objects may have no good copy.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGRepairFailed.md

      - alert: CephRecoveryStarvesClients
        expr: |
          max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[2m]) > 0
          and on (cluster) (
            max by (cluster) (ceph_healthcheck_slow_ops) > 0
            or (
              cluster:ceph_osd_commit_latency_ms:avg > 20
              and cluster:ceph_osd_commit_latency_ms:avg
                > 4 * avg_over_time(cluster:ceph_osd_commit_latency_ms:avg[1d] offset 1h)
            )
          )
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephRecoveryStarvesClients"}[10s])
        for: 10m # PGs that start to recover are slow for a minute or two
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph recovery slows down guests{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ with $value }}Recovery moves {{ . | humanize1024 }}B/s. {{ end }}Requests of guests wait for more than 30
            s, or writes take more than four times as long as on the day before.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRecoveryStarvesClients.md

      # An OSD that goes down or comes back explains slow requests for some minutes, and has its own alerts.
      - alert: CephSlowOps
        expr: |
          max by (cluster) (ceph_healthcheck_slow_ops) > 0
          unless on (cluster) quorate_ceph_health_muted{name="SLOW_OPS"}
          unless on (cluster) (changes(ceph_daemon:ceph_osd_up:max[10m]) > 0 unless on (cluster) ALERTS{alertname="CephSlowOps", alertstate="firing"})
          unless on (cluster) (quorate:outage:ceph unless on (cluster) ALERTS{alertname="CephSlowOps", alertstate="firing"})
          unless on (cluster) (quorate:ceph_network_unsettled unless on (cluster) ALERTS{alertname="CephSlowOps", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephSlowOps"}[10s])
        for: 2m # the restart of an OSD causes some slow requests
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Some requests to Ceph are slow{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Requests have waited for more than 30 s in OSDs or monitors{{ with $value }} (number: {{ . }}){{ end }}.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephSlowOps.md

      # Slow requests of monitors are left out, because they do not block the disks of guests.
      - alert: CephClientsBlocked
        expr: |
          sum by (cluster) (max by (cluster, ceph_daemon) (ceph_daemon_health_metrics{type="SLOW_OPS", ceph_daemon=~"osd[.].*"})) > 0
          unless on (cluster) (quorate:outage:ceph unless on (cluster) ALERTS{alertname="CephClientsBlocked", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_pg:stays{alertname="CephClientsBlocked"}[10s])
        for: 10m # scrubs and recovery on slow disks cause slow requests that come and go
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Guests wait for their disks in Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            For 10 minutes, some OSDs have had requests that wait for more than 30 s{{ with $value }} (number of OSDs:
            {{ . }}){{ end }}. Guests with data there hang, although Ceph reports only a warning.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephClientsBlocked.md
