# Generated from alerts/source in the repository of Quorate. Do not edit.

# Ceph OSDs, and the space on OSDs and in pools.
groups:
  - name: ceph-osd
    interval: 15s
    rules:
      # The time since which an OSD is down, for dashboards.
      - record: quorate:osd_down:since
        expr: (last_over_time(quorate:osd_down:began[2h]) or last_over_time(quorate:osd_down:began:last_14d[2h])) unless ceph_daemon:ceph_osd_up:max == 1

      # The fault that CephOSDDown reports.
      - record: quorate:osd_down:seen
        expr: |-
          group by (cluster, ceph_daemon, node) (ceph_daemon:ceph_osd_up:max == 0)
          unless on (cluster, node) max by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""}) == 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephOSDDown reads the last value.
      - record: quorate:osd_down:lasting
        expr: |-
          group without () (quorate:osd_down:seen and present_over_time(quorate:osd_down:seen[45s])) and quorate:osd_down:seen offset 2m30s and quorate:osd_down:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:osd_down:lasting[2h]) or last_over_time(quorate:osd_down:lasting:last_7d[2h])) > 0) and on (cluster) ceph_daemon:ceph_osd_up:max unless ceph_daemon:ceph_osd_up:max == 0
          ) unless (quorate:osd_down:seen and present_over_time(quorate:osd_down:seen[45s]))

      # Ceph's own check OSD_DOWN ends when the OSD is marked out, 10 minutes after it failed. The health is then
      # HEALTH_OK, although a disk is dead. So this alert uses the OSD map. It does not end if the other OSDs of the node fail too.
      - alert: CephOSDDown
        expr: |-
          (quorate:osd_down:seen and present_over_time(quorate:osd_down:seen[45s])
          or ((last_over_time(quorate:osd_down:lasting[2h]) or last_over_time(quorate:osd_down:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless ceph_daemon:ceph_osd_up:max == 1
          unless on (cluster) quorate_ceph_health_muted{name="OSD_DOWN", job=~".+"}
        for: 5m # a restart takes a minute; after 10 minutes Ceph marks the OSD out and moves its data
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ $labels.ceph_daemon }}{{ with $labels.node }} on {{ . }}{{ end }} is down.{{ with $labels.node }} Other OSDs of this node are up.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md
          summary: '{{ $labels.ceph_daemon }} is down{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that CephOSDHostDown reports.
      - record: quorate:osd_host_down:seen
        expr: count by (cluster, node) (ceph_daemon:ceph_osd_up:max) and max by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""}) == 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephOSDHostDown reads the last value.
      - record: quorate:osd_host_down:lasting
        expr: |-
          group without () (quorate:osd_host_down:seen and present_over_time(quorate:osd_host_down:seen[45s])) and quorate:osd_host_down:seen offset 2m30s and quorate:osd_host_down:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:osd_host_down:lasting[2h]) or last_over_time(quorate:osd_host_down:lasting:last_7d[2h])) > 0) and on (cluster) ceph_daemon:ceph_osd_up:max
          ) unless (quorate:osd_host_down:seen and present_over_time(quorate:osd_host_down:seen[45s]))

      - alert: CephOSDHostDown
        expr: |-
          (quorate:osd_host_down:seen and present_over_time(quorate:osd_host_down:seen[45s])
          or 0 * ((last_over_time(quorate:osd_host_down:lasting[2h]) or last_over_time(quorate:osd_host_down:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, node) ceph_daemon:ceph_osd_up:max == 1
          unless on (cluster) quorate_ceph_health_muted{name=~"OSD_(HOST_)?DOWN", job=~".+"}
        for: 5m # like CephOSDDown
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'All OSDs of {{ $labels.node }} are down{{ with $value }} (number: {{ . }}){{ end }}. The data on them has one copy less.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDHostDown.md
          summary: All OSDs of {{ $labels.node }} are down{{ with $labels.cluster }} ({{ . }}){{ end }}

      # changes() counts down and up: a restart is 2 changes. OSDs of a node that rebooted are left out. An OSD that is down is not repaired.
      - record: quorate:osd_flaps:seen
        expr: changes(ceph_daemon:ceph_osd_up:max[30m]) >= 5 unless on (cluster, node) changes(quorate:node_up[30m]) > 0

      # 1 for an OSD that fails seldom, but for long, else 0.
      - record: quorate:osd_unstable
        expr: max by (cluster, node, ceph_daemon) ((last_over_time(quorate_ceph_daemon_failure_periods{ceph_daemon=~"osd.+", job=~".+"}[2h]) or last_over_time(quorate:ceph_daemon_failure_periods:last_1d{ceph_daemon=~"osd.+"}[2h]))) >= bool 4

      # It does not end while the exporter counts further failures.
      - record: quorate:osd_flaps
        expr: |-
          quorate:osd_flaps:seen
          or quorate:osd_unstable == 1
          or 0 * ((last_over_time(quorate:osd_flaps:seen[2h]) or last_over_time(quorate:osd_flaps:seen:last_7d[2h])) or (last_over_time(quorate:osd_unstable[2h]) or last_over_time(quorate:osd_unstable:last_7d[2h])))
          and on (cluster) ceph_daemon:ceph_osd_up:max unless ceph_daemon:ceph_osd_up:max == 0
          unless on (cluster, ceph_daemon) delta(quorate_ceph_daemon_failure_periods{job=~".+"}[27m]) > 0

      - record: quorate:osd_flaps:began
        expr: min_over_time(quorate:osd_down:began[30m]) and quorate:osd_flaps > 0 unless (last_over_time(quorate:osd_flaps[2h] offset 15s) or last_over_time(quorate:osd_flaps:last_7d[2h] offset 15s)) > 0

      # The time of the first failure that was counted, for dashboards.
      - record: quorate:osd_flaps:since
        expr: max by (cluster, ceph_daemon) ((last_over_time(quorate:osd_flaps:began[2h]) or last_over_time(quorate:osd_flaps:began:last_7d[2h])))

      - alert: CephOSDFlapping
        expr: ((last_over_time(quorate:osd_flaps[2h]) or last_over_time(quorate:osd_flaps:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 1m # the expression already counts over 30 minutes
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ $labels.ceph_daemon }} on {{ $labels.node }} {{ if gt $value 1.0 }}changed between up and down {{ $value }} times in 30 minutes{{ else }}went down at least 4 times in 5 hours{{ end }}.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFlapping.md
          summary: '{{ $labels.ceph_daemon }} repeatedly goes down and comes back{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that CephOSDSlow reports.
      - record: quorate:osd_slow:seen
        expr: |-
          ceph_daemon:ceph_osd_commit_latency_ms:avg10m > 20
          and ceph_daemon:ceph_osd_commit_latency_ms:avg10m > on (cluster, device_class) group_left ()
            5 * quantile by (cluster, device_class) (0.5, ceph_daemon:ceph_osd_commit_latency_ms:avg10m)
          and on (cluster, device_class) count by (cluster, device_class) (ceph_daemon:ceph_osd_commit_latency_ms:avg10m) > 2

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephOSDSlow reads the last value.
      - record: quorate:osd_slow:lasting
        expr: |-
          group without () (quorate:osd_slow:seen and present_over_time(quorate:osd_slow:seen[45s])) and quorate:osd_slow:seen offset 7m30s and quorate:osd_slow:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:osd_slow:lasting[2h]) or last_over_time(quorate:osd_slow:lasting:last_7d[2h])) > 0) and on (cluster) ceph_daemon:ceph_osd_commit_latency_ms:avg10m
            unless on (cluster, ceph_daemon) (quorate:osd_slow:seen or ceph_daemon:ceph_osd_up:max == 0)
          ) unless (quorate:osd_slow:seen and present_over_time(quorate:osd_slow:seen[45s]))

      # An OSD that is down is not repaired.
      - alert: CephOSDSlow
        expr: |-
          quorate:osd_slow:seen and present_over_time(quorate:osd_slow:seen[45s])
          or 0 * ((last_over_time(quorate:osd_slow:lasting[2h]) or last_over_time(quorate:osd_slow:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # a deep scrub of a PG takes minutes, and OSDs take turns
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ $labels.ceph_daemon }} on {{ $labels.node }} needs {{ with $value }}{{ . | printf "%.0f" }} ms for a write, {{ end }}more than five times as long as other OSDs of class {{ $labels.device_class }}. It slows down guests.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDSlow.md
          summary: '{{ $labels.ceph_daemon }} is much slower than other OSDs{{ with $labels.cluster }} ({{ . }}){{ end }}'

  - name: ceph-space
    interval: 15s
    rules:
      # The health checks decide, because they work without the manager. Its numbers are used only in the text. Ceph raises only the
      # worst check of an OSD, so each alert includes the worse ones. Alertmanager sends only the worst.
      # A Prometheus that was off for long does not use its old value for 2 minutes.
      - alert: CephOSDFull
        expr: |-
          max by (cluster) (
            quorate:ceph_check{name="OSD_FULL"}
            or (last_over_time(quorate:ceph_check{name="OSD_FULL"}[2h]) or last_over_time(quorate:ceph_check:last_1d{name="OSD_FULL"}[2h])) and on (cluster) present_over_time(up{job=~"proxmox|ceph|quorate-ceph"}[10m] offset 2m)
          ) == 1
          and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 0m # Ceph refuses writes from this moment on
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: '{{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) (ceph_osd_full_ratio{cluster=%[1]q, job=~''.+''} unless (ceph_osd_full_ratio{job!~''proxmox|ceph|quorate-ceph''} unless on (cluster, job, instance) quorate_source_up{job!~''proxmox|ceph|quorate-ceph''}))" (or $labels.cluster "") | query -}} The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}Guests with data on a full OSD hang at their next write.{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} Storage does not work for {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFull.md
          summary: Guests hang because an OSD is full{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephOSDBackfillFull
        expr: max by (cluster) ((((last_over_time(quorate:ceph_check{name=~"OSD_(BACKFILL)?FULL"}[2h]) or last_over_time(quorate:ceph_check:last_1d{name=~"OSD_(BACKFILL)?FULL"}[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 5m # Ceph may still move other data away from the OSD
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) (ceph_osd_nearfull_ratio{cluster=%[1]q, job=~''.+''} unless (ceph_osd_nearfull_ratio{job!~''proxmox|ceph|quorate-ceph''} unless on (cluster, job, instance) quorate_source_up{job!~''proxmox|ceph|quorate-ceph''}))" (or $labels.cluster "") | query -}} The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}Ceph moves no more data to it. If a host fails now, there may be no space for its data. At 95% Ceph refuses writes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDBackfillFull.md
          summary: An OSD is too full for recovery{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephOSDNearFull
        expr: max by (cluster) ((((last_over_time(quorate:ceph_check{name=~"OSD_(NEAR|BACKFILL)?FULL"}[2h]) or last_over_time(quorate:ceph_check:last_1d{name=~"OSD_(NEAR|BACKFILL)?FULL"}[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 30m # recovery fills OSDs unevenly for a while
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) (ceph_osd_nearfull_ratio{cluster=%[1]q, job=~''.+''} unless (ceph_osd_nearfull_ratio{job!~''proxmox|ceph|quorate-ceph''} unless on (cluster, job, instance) quorate_source_up{job!~''proxmox|ceph|quorate-ceph''}))" (or $labels.cluster "") | query -}} The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}At 95% Ceph refuses writes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md
          summary: An OSD is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # 0 after the quota or the pool was removed.
      - record: quorate:ceph_quota_used
        expr: pool:ceph_pool_quota_used:max or 0 * (last_over_time(pool:ceph_pool_quota_used:max[2h]) or last_over_time(pool:ceph_pool_quota_used:max:last_1d[2h])) and on (cluster) pool:ceph_pool_percent_used:max

      # The fault that CephPoolFull reports.
      - record: quorate:ceph_pool_full
        expr: |-
          max by (cluster) (quorate:ceph_check{name="POOL_FULL"}) == 0
          or max by (cluster) (quorate:ceph_check{name="POOL_FULL"})
          unless on (cluster) ((last_over_time(quorate:ceph_quota_used[2h]) or last_over_time(quorate:ceph_quota_used:last_1d[2h])) >= 1 or cluster_name:ceph_health_detail:max{name="OSD_FULL"} == 1)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPoolFull reads the last value.
      - record: quorate:ceph_pool_full:lasting
        expr: |-
          min_over_time(quorate:ceph_pool_full[1m]) == 0
          or quorate:ceph_pool_full and quorate:ceph_pool_full offset 1m > 0

      # Without a manager, only the health check shows that some pool is full.
      - alert: CephPoolFull
        expr: |-
          (quorate:ceph_pool_full > 0
          or ((last_over_time(quorate:ceph_pool_full:lasting[2h]) or last_over_time(quorate:ceph_pool_full:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) or (last_over_time(quorate:ceph_quota_used[2h]) or last_over_time(quorate:ceph_quota_used:last_1d[2h])) >= 1 and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 1m # Ceph checks quotas every few seconds, and deleted data is counted a moment later
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: '{{ with $labels.pool }}Pool {{ . }} has reached its quota.{{ else }}Ceph raises the health check POOL_FULL.{{ end }} Guests with disks in this pool cannot write.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolFull.md
          summary: Guests hang when they write to {{ with $labels.pool }}the full Ceph pool {{ . }}{{ else }}a full Ceph pool{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephPoolNearFull reports.
      - record: quorate:ceph_pool_near_full:seen
        expr: |-
          (pool:ceph_pool_quota_used:max < 1) > 0.85
          or pool:ceph_pool_percent_used:max > 0.85 unless on (cluster) (ceph_health_detail{name=~"OSD_(NEAR|BACKFILL)?FULL", job=~".+"} unless (ceph_health_detail{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 1

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPoolNearFull reads the last value.
      - record: quorate:ceph_pool_near_full:lasting
        expr: |-
          group without () (quorate:ceph_pool_near_full:seen and present_over_time(quorate:ceph_pool_near_full:seen[45s])) and quorate:ceph_pool_near_full:seen offset 15m and quorate:ceph_pool_near_full:seen offset 30m
          or 0 * (
            ((last_over_time(quorate:ceph_pool_near_full:lasting[2h]) or last_over_time(quorate:ceph_pool_near_full:lasting:last_30d[2h])) > 0) and on (cluster) pool:ceph_pool_percent_used:max
            unless (pool:ceph_pool_quota_used:max > 0.85 or pool:ceph_pool_percent_used:max > 0.85)
          ) unless (quorate:ceph_pool_near_full:seen and present_over_time(quorate:ceph_pool_near_full:seen[45s]))

      # ceph_pool_percent_used is a ratio from 0 to 1. This alert and the next one do not end because the next limit is reached.
      - alert: CephPoolNearFull
        expr: |-
          quorate:ceph_pool_near_full:seen and present_over_time(quorate:ceph_pool_near_full:seen[45s])
          or 0 * ((last_over_time(quorate:ceph_pool_near_full:lasting[2h]) or last_over_time(quorate:ceph_pool_near_full:lasting:last_30d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 30m # like CephOSDNearFull
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: Pool {{ $labels.pool }} is {{ with $value }}{{ . | humanizePercentage }}{{ else }}nearly{{ end }} full. Either its quota or the space on its OSDs is almost used up.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolNearFull.md
          summary: Ceph pool {{ $labels.pool }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: ceph-growth
    interval: 1m
    rules:
      # Pools whose free space falls below 5 % of their size within five days. The value is that limit. The pools together must use more
      # than is free. A pool that is nearly empty, such as .mgr, shares its free space with a larger one, and gets no alert of its own.
      - record: quorate:ceph_pool_grows:trend
        expr: |-
          0.05 * pool:ceph_pool_free_raw_bytes:min / (1 - pool:ceph_pool_percent_used:max)
          > predict_linear(pool:ceph_pool_free_raw_bytes:min[2d], 5 * 86400)
          and pool:ceph_pool_percent_used:max > 0.1 <= 0.85
          and pool:ceph_pool_free_raw_bytes:min < on (cluster) group_left () sum by (cluster) (max by (cluster, pool_id) ((ceph_pool_bytes_used{job=~".+"} unless (ceph_pool_bytes_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))))

      # The fault that CephPoolGrowth reports.
      - record: quorate:ceph_pool_grows:seen
        expr: |-
          quorate:ceph_pool_grows:trend > predict_linear(pool:ceph_pool_free_raw_bytes:min[2h], 5 * 86400)
          or quorate:ceph_pool_grows:trend > pool:ceph_pool_free_raw_bytes:min + 5 * delta(pool:ceph_pool_free_raw_bytes:min[1d])
          and quorate:ceph_pool_grows:trend > pool:ceph_pool_free_raw_bytes:min + 5 * delta(pool:ceph_pool_free_raw_bytes:min[1d] offset 1d)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephPoolGrowth reads the last value.
      - record: quorate:ceph_pool_grows:lasting
        expr: |-
          group without () (quorate:ceph_pool_grows:seen and present_over_time(quorate:ceph_pool_grows:seen[2m15s])) and quorate:ceph_pool_grows:seen offset 3h and quorate:ceph_pool_grows:seen offset 6h
          or 0 * (
            ((last_over_time(quorate:ceph_pool_grows:lasting[2h]) or last_over_time(quorate:ceph_pool_grows:lasting:last_30d[2h])) > 0) and on (cluster) pool:ceph_pool_percent_used:max and on (cluster) pool:ceph_pool_free_raw_bytes:min offset 1d
            unless (quorate:ceph_pool_grows:trend or pool:ceph_pool_percent_used:max > 0.85)
          ) unless (quorate:ceph_pool_grows:seen and present_over_time(quorate:ceph_pool_grows:seen[2m15s]))

      # One import also makes such a trend. So the free space must still shrink that fast, or have done so on each of the last two days.
      # A new record of the free space needs a day to show the growth of each night.
      - alert: CephPoolGrowth
        expr: |-
          quorate:ceph_pool_grows:seen and present_over_time(quorate:ceph_pool_grows:seen[2m15s])
          or ((last_over_time(quorate:ceph_pool_grows:lasting[2h]) or last_over_time(quorate:ceph_pool_grows:lasting:last_30d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 6h # longer than a large import takes
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: The free space of pool {{ $labels.pool }} keeps shrinking. At this rate it is full in five days.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolGrowth.md
          summary: Ceph pool {{ $labels.pool }} may be full in five days{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ceph-osd-last-known
    interval: 4m
    rules:
      - record: quorate:osd_down:lasting:last_7d
        expr: last_over_time(quorate:osd_down:lasting[6d22h])

      - record: quorate:osd_host_down:lasting:last_7d
        expr: last_over_time(quorate:osd_host_down:lasting[6d22h])

      - record: quorate:osd_flaps:seen:last_7d
        expr: last_over_time(quorate:osd_flaps:seen[6d22h])

      - record: quorate:osd_unstable:last_7d
        expr: last_over_time(quorate:osd_unstable[6d22h])

      - record: quorate:osd_flaps:last_7d
        expr: last_over_time(quorate:osd_flaps[6d22h])

      - record: quorate:osd_flaps:began:last_7d
        expr: last_over_time(quorate:osd_flaps:began[6d22h])

      - record: quorate:osd_slow:lasting:last_7d
        expr: last_over_time(quorate:osd_slow:lasting[6d22h])

      - record: quorate:ceph_quota_used:last_1d
        expr: last_over_time(quorate:ceph_quota_used[22h])

      - record: quorate:ceph_pool_full:lasting:last_1d
        expr: last_over_time(quorate:ceph_pool_full:lasting[22h])

      - record: quorate:ceph_pool_near_full:lasting:last_30d
        expr: last_over_time(quorate:ceph_pool_near_full:lasting[29d22h])

      - record: quorate:ceph_pool_grows:lasting:last_30d
        expr: last_over_time(quorate:ceph_pool_grows:lasting[29d22h])
