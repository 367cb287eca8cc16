# Generated from alerts/source in the repository of Quorate. Do not edit.

# Data in Ceph: placement groups (PGs), copies and recovery.
groups:
  - name: ceph-pg
    interval: 15s
    rules:
      # The number of inactive PGs. Without a manager, it is -1 if the OSD map shows that there are some.
      # It is 0 while they only peer one after another, as in a split or a merge.
      - record: quorate:ceph_data_blocked
        expr: |-
          max by (cluster) (quorate_ceph_pgs_unavailable{job=~".+"} unless on (cluster, job, instance) (up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1)) == 0
          or cluster:ceph_pg_inactive:sum
          or -group by (cluster) (quorate:ceph_pool_copies_left < max by (cluster, pool_id) (quorate_ceph_pool_min_copies{job=~".+"}))

      # The time at which it began, for dashboards.
      - record: quorate:ceph_data_blocked:began
        expr: time() * group by (cluster) (quorate:ceph_data_blocked != 0 unless quorate:ceph_data_blocked offset 15s != 0)
        labels:
          alertname: CephPGsInactive

      - record: quorate:ceph_blocked:since
        expr: (last_over_time(quorate:ceph_data_blocked:began[2h]) or last_over_time(quorate:ceph_data_blocked:began:last_1d[2h])) or (last_over_time(quorate:ceph_unreachable:began[2h]) or last_over_time(quorate:ceph_unreachable:began:last_1d[2h]))

      # The number of PGs that lack a copy. Ceph calls such a PG only undersized if it has no objects, but raises PG_DEGRADED for it too.
      - record: quorate:ceph_degraded_pgs
        expr: cluster:ceph_pg_undersized:sum > cluster:ceph_pg_degraded:sum or cluster:ceph_pg_degraded:sum

      # The fault that CephPGsInactive reports.
      - record: quorate:ceph_data_blocked:seen
        expr: quorate:ceph_data_blocked != 0 unless quorate:outage:ceph

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPGsInactive reads the last value.
      - record: quorate:ceph_data_blocked:lasting
        expr: |-
          group without () (quorate:ceph_data_blocked:seen and present_over_time(quorate:ceph_data_blocked:seen[45s])) and quorate:ceph_data_blocked:seen offset 30s and quorate:ceph_data_blocked:seen offset 1m
          or 0 * (
            ((last_over_time(quorate:ceph_data_blocked:lasting[2h]) or last_over_time(quorate:ceph_data_blocked:lasting:last_1d[2h])) > 0) and quorate:ceph_data_blocked == 0
          ) unless (quorate:ceph_data_blocked:seen and present_over_time(quorate:ceph_data_blocked:seen[45s]))

      # It does not begin during an outage that explains it.
      - alert: CephPGsInactive
        expr: |-
          (quorate:ceph_data_blocked:seen and present_over_time(quorate:ceph_data_blocked:seen[45s])
          or 0 * ((last_over_time(quorate:ceph_data_blocked:lasting[2h]) or last_over_time(quorate:ceph_data_blocked:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless quorate:ceph_data_blocked == 0
        for: 1m # peering takes seconds, and guests report hung tasks after 2 minutes
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'Guests hang when they use data in an inactive placement group (PG).{{ if gt $value 0.0 }} Inactive PGs: {{ $value }}.{{ else if $value }} No manager counts them, but OSDs are down on more hosts than a pool can lose.{{ end }}{{ with printf "quorate:ceph_degraded_pgs{cluster=%q} > 0" (or $labels.cluster "") | query }} Number of degraded PGs: {{ . | first | value }}.{{ end }} Ceph itself may report only a warning.{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} Storage does not work for {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}{{ with printf "quorate:problem{cluster=%q, alertname=~''.+Down|Migration.+'', alertname!=''CephPGsInactive''}" (or $labels.cluster "") | query | sortByLabel "what" }} {{ len . }} {{ if eq (len .) 1 }}other alert{{ else }}other alerts{{ end }}, firing or pending: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.alertname }} ({{ .Labels.what }}){{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md
          summary: Guests cannot read or write some of the data in Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephNextHostLossInactive reports.
      - record: quorate:ceph_no_spare_copy
        expr: |-
          cluster:ceph_pg_undersized:sum == 0
          or 0 * (min by (cluster) (quorate_ceph_osd_down_survivable{job=~".+"}) > 0)
          or cluster:ceph_pg_undersized:sum and on (cluster) max by (cluster, failure_domain) (quorate_ceph_osd_down_survivable{job=~".+"}) == 0
          unless (max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0 or cluster:ceph_maintenance:bool)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNextHostLossInactive reads the last value.
      - record: quorate:ceph_no_spare_copy:lasting
        expr: |-
          min_over_time(quorate:ceph_no_spare_copy[15m]) == 0
          or quorate:ceph_no_spare_copy and quorate:ceph_no_spare_copy offset 15m > 0

      # No copy can be spared, and Ceph does not rebuild any. It does not begin while recovery runs, or during a maintenance (noout).
      # Pools with different failure domains give one alert.
      - alert: CephNextHostLossInactive
        expr: |-
          quorate:ceph_no_spare_copy > 0
          or 0 * ((last_over_time(quorate:ceph_no_spare_copy:lasting[2h]) or last_over_time(quorate:ceph_no_spare_copy:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # Ceph marks OSDs out after 10 minutes, then recovery starts
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'Some placement groups (PGs) have only the minimum number of copies (min_size){{ if $value }}, and no recovery runs{{ end }}. They become inactive if one more host or OSD with such a copy fails.{{ with printf "quorate:ceph_degraded_pgs{cluster=%q} > 0" (or $labels.cluster "") | query }} Number of degraded PGs: {{ . | first | value }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNextHostLossInactive.md
          summary: Guests hang if one more host or OSD fails{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephPGsUndersized reports.
      - record: quorate:ceph_undersized
        expr: |-
          cluster:ceph_pg_undersized:sum == 0
          or cluster:ceph_pg_undersized:sum
          unless (cluster:ceph_pg_undersized:sum < cluster:ceph_pg_undersized:sum offset 20m or cluster:ceph_maintenance:bool)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPGsUndersized reads the last value.
      - record: quorate:ceph_undersized:lasting
        expr: |-
          min_over_time(quorate:ceph_undersized[30m]) == 0
          or quorate:ceph_undersized and quorate:ceph_undersized offset 30m > 0

      # It does not begin while the number falls, however long that takes, or during a maintenance (noout). A lower number does not end
      # it, because Ceph may only have restored the copies of a second fault.
      - alert: CephPGsUndersized
        expr: |-
          (quorate:ceph_undersized > 0
          or 0 * ((last_over_time(quorate:ceph_undersized:lasting[2h]) or last_over_time(quorate:ceph_undersized:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED", job=~".+"}
        for: 30m # Ceph marks OSDs out after 10 minutes, then the number has 20 minutes to fall
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ with $value }}Ceph has no place for the missing copies, so their number does not fall. Undersized placement groups (PGs): {{ . }}.{{ else }}Ceph has not yet reported that all copies are back.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsUndersized.md
          summary: Some data in Ceph has too few copies{{ with $labels.cluster }} ({{ . }}){{ end }}

      # 0 while the number of missing copies reaches new lows.
      - record: quorate:ceph_copies_return
        expr: 0 * (max by (cluster) ((ceph_num_objects_degraded{job=~".+"} unless (ceph_num_objects_degraded{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) < min by (cluster) ((min_over_time(ceph_num_objects_degraded{job=~".+"}[15m] offset 5m) unless (min_over_time(ceph_num_objects_degraded{job!~"proxmox|ceph|quorate-ceph"}[15m] offset 5m) unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      # The fault that CephPGsDegraded reports.
      - record: quorate:ceph_degraded
        expr: |-
          quorate:ceph_degraded_pgs == 0 unless cluster:ceph_pg_inactive:sum > 0
          or quorate:ceph_degraded_pgs > 0
          unless on (cluster) (
            cluster:ceph_maintenance:bool
            or quorate:ceph_copies_return and present_over_time(cluster:ceph_maintenance:bool[2h])
            or ceph_daemon:ceph_osd_up:max == 0 and on (cluster, node) cluster_node_state:pve_ha_state:max{state="maintenance"}
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPGsDegraded reads the last value.
      - record: quorate:ceph_degraded:lasting
        expr: |-
          min_over_time(quorate:ceph_degraded[20m]) == 0
          or quorate:ceph_degraded and quorate:ceph_degraded offset 20m > 0

      # It does not begin during a maintenance (noout, or the maintenance mode of HA), or while the OSDs catch up after noout. Inactive PGs
      # can hide that they are degraded, so it does not end while there are some.
      - alert: CephPGsDegraded
        expr: |-
          (quorate:ceph_degraded > 0
          or ((last_over_time(quorate:ceph_degraded:lasting[2h]) or last_over_time(quorate:ceph_degraded:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster) quorate_ceph_health_muted{name="PG_DEGRADED", job=~".+"}
        for: 20m # the reboot of a node may take 15 minutes, as in NodeNotBack; then its OSDs catch up
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'The data in a degraded placement group (PG) has too few copies.{{ with printf "quorate:ceph_degraded_pgs{cluster=%q} > 0" (or $labels.cluster "") | query }} Number of degraded PGs: {{ . | first | value }}.{{ end }} {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }} Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md
          summary: Placement groups in Ceph are degraded{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephPGsStuck reports.
      - record: quorate:ceph_stuck
        expr: |-
          (
            (cluster:ceph_pg_unclean:sum > 0 or cluster:ceph_pg_remapped:sum)
            unless max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[30m]) > 0
            unless on (cluster) cluster:ceph_osd_flag:max{flag=~"norebalance|nobackfill|norecover"} == 1
            or 0 * cluster:ceph_pg_unclean:sum
          )
          unless cluster:ceph_pg_undersized:sum + cluster:ceph_pg_degraded:sum + cluster:ceph_pg_inactive:sum > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPGsStuck reads the last value.
      - record: quorate:ceph_stuck:lasting
        expr: |-
          min_over_time(quorate:ceph_stuck[30m]) == 0
          or quorate:ceph_stuck and quorate:ceph_stuck offset 30m > 0

      # No copy is missing, but PGs are not in their final place and no data moves. Worse states hide that.
      - alert: CephPGsStuck
        expr: |-
          quorate:ceph_stuck > 0
          or 0 * ((last_over_time(quorate:ceph_stuck:lasting[2h]) or last_over_time(quorate:ceph_stuck:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 30m # PGs wait for their turn while others recover, but then data moves
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'Some placement groups (PGs) are not clean or not in their final place{{ with $value }} (number: {{ . }}){{ end }}, but Ceph has moved no data for 30 minutes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsStuck.md
          summary: Ceph does not finish moving data{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephObjectsUnfound reads the last value.
      - record: quorate:ceph_unfound:lasting
        expr: |-
          min_over_time(quorate:ceph_unfound[5m]) == 0
          or quorate:ceph_unfound and quorate:ceph_unfound offset 5m > 0

      - alert: CephObjectsUnfound
        expr: |-
          quorate:ceph_unfound > 0
          or 0 * ((last_over_time(quorate:ceph_unfound:lasting[2h]) or last_over_time(quorate:ceph_unfound:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 5m # Ceph finds the objects again when a restarted OSD is back
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'No OSD that is up has the newest version of some objects{{ with $value }} (number: {{ . }}){{ end }}. Guests that read them hang. The data is lost if the OSD that has it does not come back.{{ with printf "quorate:ceph_degraded_pgs{cluster=%q} > 0" (or $labels.cluster "") | query }} Number of degraded PGs: {{ . | first | value }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephObjectsUnfound.md
          summary: Ceph cannot find some of its data{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephPGsDamaged reports.
      - record: quorate:ceph_damaged
        expr: |-
          max by (cluster) (
            quorate:ceph_check{name="OSD_SCRUB_ERRORS"} == 1 or quorate:ceph_check{name=~"PG_DAMAGED|OSD_SCRUB_ERRORS"} unless on (cluster) (ceph_num_objects_unfound{job=~".+"} unless (ceph_num_objects_unfound{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) > 0
          )

      # Ceph raises PG_DAMAGED also for unfound objects, which have their own alert.
      # A warning only, because Ceph reads from a good copy until the repair.
      - alert: CephPGsDamaged
        expr: ((last_over_time(quorate:ceph_damaged[2h]) or last_over_time(quorate:ceph_damaged:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 5m # a scrub with automatic repair corrects what it finds
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: A scrub found copies of data that differ or cannot be read. Ceph reads from a good copy as long as there is one.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDamaged.md
          summary: Copies of data in Ceph differ{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephPGRepairFailed
        expr: ((last_over_time(cluster:ceph_pg_failed_repair:sum[2h]) or last_over_time(cluster:ceph_pg_failed_repair:sum:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 5m # the state remains until another repair
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'Some placement groups (PGs) still have errors after a repair{{ with $value }} (number: {{ . }}){{ end }}. Some objects may have no good copy.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGRepairFailed.md
          summary: Ceph could not repair damaged data{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephRecoveryStarvesClients reports.
      - record: quorate:ceph_starving_recovery
        expr: |-
          max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[2m])
          and (
            max by (cluster) ((ceph_healthcheck_slow_ops{job=~".+"} unless (ceph_healthcheck_slow_ops{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) > 0
            or (cluster:ceph_osd_commit_latency_ms:avg > 20) > 4 * quorate:ceph_usual_latency:ms
          )
          or 0 * cluster:quorate_ceph_recovery_bytes_per_second:max

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephRecoveryStarvesClients reads the last value.
      - record: quorate:ceph_starving_recovery:lasting
        expr: |-
          min_over_time(quorate:ceph_starving_recovery[10m]) == 0
          or quorate:ceph_starving_recovery and quorate:ceph_starving_recovery offset 10m > 0

      # The rate of a recovery during which requests are slow.
      - alert: CephRecoveryStarvesClients
        expr: |-
          quorate:ceph_starving_recovery > 0
          or 0 * ((last_over_time(quorate:ceph_starving_recovery:lasting[2h]) or last_over_time(quorate:ceph_starving_recovery:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 10m # PGs that start to recover are slow for a minute or two
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ with $value }}Recovery moves {{ . | humanize1024 }}B/s. {{ end }}Requests of guests wait for more than 30 s, or writes take more than four times as long as on the day before.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRecoveryStarvesClients.md
          summary: Ceph recovery slows down guests{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephSlowOps reports.
      - record: quorate:ceph_slow_ops
        expr: |-
          max by (cluster) ((ceph_healthcheck_slow_ops{job=~".+"} unless (ceph_healthcheck_slow_ops{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) == 0
          or max by (cluster) ((ceph_healthcheck_slow_ops{job=~".+"} unless (ceph_healthcheck_slow_ops{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))
          unless on (cluster) changes(ceph_daemon:ceph_osd_up:max[10m]) > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephSlowOps reads the last value.
      - record: quorate:ceph_slow_ops:lasting
        expr: |-
          min_over_time(quorate:ceph_slow_ops[2m]) == 0
          or quorate:ceph_slow_ops and quorate:ceph_slow_ops offset 2m > 0

      # An OSD that goes down or comes back explains slow requests for some minutes, and has its own alerts.
      - alert: CephSlowOps
        expr: |-
          (quorate:ceph_slow_ops > 0
          or 0 * ((last_over_time(quorate:ceph_slow_ops:lasting[2h]) or last_over_time(quorate:ceph_slow_ops:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster) quorate_ceph_health_muted{name="SLOW_OPS", job=~".+"}
        for: 2m # the restart of an OSD causes some slow requests
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'Requests have waited for more than 30 s in OSDs or monitors{{ with $value }} (number: {{ . }}){{ end }}. {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }} Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephSlowOps.md
          summary: Some requests to Ceph are slow{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephClientsBlocked reports.
      - record: quorate:ceph_clients_blocked
        expr: |-
          sum by (cluster) (max by (cluster, ceph_daemon) ((ceph_daemon_health_metrics{type="SLOW_OPS", ceph_daemon=~"osd[.].*", job=~".+"} unless (ceph_daemon_health_metrics{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))
          or 0 * max by (cluster) ((ceph_healthcheck_slow_ops{job=~".+"} unless (ceph_healthcheck_slow_ops{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})))

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephClientsBlocked reads the last value.
      - record: quorate:ceph_clients_blocked:lasting
        expr: |-
          min_over_time(quorate:ceph_clients_blocked[10m]) == 0
          or quorate:ceph_clients_blocked and quorate:ceph_clients_blocked offset 10m > 0

      # The number of OSDs with slow requests. Those of monitors are left out, because they do not block the disks of guests.
      # A scrape with states=seen has no series for healthy OSDs.
      - alert: CephClientsBlocked
        expr: |-
          quorate:ceph_clients_blocked > 0
          or ((last_over_time(quorate:ceph_clients_blocked:lasting[2h]) or last_over_time(quorate:ceph_clients_blocked:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 10m # scrubs and recovery on slow disks cause slow requests that come and go
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'For 10 minutes, some OSDs have had requests that wait for more than 30 s (number of OSDs: {{ $value }}). Guests with data there hang, although Ceph reports only a warning. {{- with printf "cluster:quorate_ceph_recovery_bytes_per_second:max{cluster=%q} > 0" (or $labels.cluster "") | query }} Recovery moves {{ . | first | value | humanize1024 }}B/s.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephClientsBlocked.md
          summary: Guests wait for their disks in Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: ceph-usual
    interval: 1m
    rules:
      - record: quorate:ceph_usual_latency:ms
        expr: avg_over_time(cluster:ceph_osd_commit_latency_ms:avg[1d] offset 1h)

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ceph-pg-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_data_blocked:began:last_1d
        expr: last_over_time(quorate:ceph_data_blocked:began[22h])

      - record: quorate:ceph_data_blocked:lasting:last_1d
        expr: last_over_time(quorate:ceph_data_blocked:lasting[22h])

      - record: quorate:ceph_no_spare_copy:lasting:last_7d
        expr: last_over_time(quorate:ceph_no_spare_copy:lasting[6d22h])

      - record: quorate:ceph_undersized:lasting:last_1d
        expr: last_over_time(quorate:ceph_undersized:lasting[22h])

      - record: quorate:ceph_degraded:lasting:last_7d
        expr: last_over_time(quorate:ceph_degraded:lasting[6d22h])

      - record: quorate:ceph_stuck:lasting:last_7d
        expr: last_over_time(quorate:ceph_stuck:lasting[6d22h])

      - record: quorate:ceph_unfound:lasting:last_1d
        expr: last_over_time(quorate:ceph_unfound:lasting[22h])

      - record: quorate:ceph_damaged:last_1d
        expr: last_over_time(quorate:ceph_damaged[22h])

      - record: quorate:ceph_starving_recovery:lasting:last_1d
        expr: last_over_time(quorate:ceph_starving_recovery:lasting[22h])

      - record: quorate:ceph_slow_ops:lasting:last_1d
        expr: last_over_time(quorate:ceph_slow_ops:lasting[22h])

      - record: quorate:ceph_clients_blocked:lasting:last_1d
        expr: last_over_time(quorate:ceph_clients_blocked:lasting[22h])
