# Ceph OSDs, and the space on OSDs and in pools.
groups:
  - name: ceph-osd
    interval: 15s
    rules:
      # The time since which an OSD is down, for dashboards.
      - record: quorate:osd_down:since
        expr: $last_known(quorate:osd_down:began, 14d) unless ceph_daemon:ceph_osd_up:max == 1

      # Ceph's own check OSD_DOWN ends when the OSD is marked out, 10 minutes after it failed. The health is then
      # HEALTH_OK, although a disk is dead. So this alert uses the OSD map. It does not end if the other OSDs of the node fail too.
      - alert: CephOSDDown
        fault: |
          group by (cluster, ceph_daemon, node) (ceph_daemon:ceph_osd_up:max == 0)
          unless on (cluster, node) max by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""}) == 0
        recorded_as: quorate:osd_down:seen
        healthy: $held() and on (cluster) ceph_daemon:ceph_osd_up:max unless ceph_daemon:ceph_osd_up:max == 0
        hold: 7d
        while: on (cluster) up
        expr: |
          $firing() unless ceph_daemon:ceph_osd_up:max == 1
          unless on (cluster) quorate_ceph_health_muted{name="OSD_DOWN"}
        for: 5m # a restart takes a minute; after 10 minutes Ceph marks the OSD out and moves its data
        severity: warning
        about: [node]
        short: An OSD is down
        title: "{{ $labels.ceph_daemon }} is down"
        end: '{{ $labels.ceph_daemon }} is up again'
        end_if: $shows(ceph_daemon:ceph_osd_up:max, ceph_daemon)
        description: >-
          {{ $labels.ceph_daemon }}{{ with $labels.node }} on {{ . }}{{ end }} is down.{{ with $labels.node }} Other
          OSDs of this node are up.{{ end }}

      - alert: CephOSDHostDown
        fault: count by (cluster, node) (ceph_daemon:ceph_osd_up:max) and max by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""}) == 0
        recorded_as: quorate:osd_host_down:seen
        healthy: $held() and on (cluster) ceph_daemon:ceph_osd_up:max
        hold: 7d
        while: on (cluster) up
        expr: |
          $firing() unless on (cluster, node) ceph_daemon:ceph_osd_up:max == 1
          unless on (cluster) quorate_ceph_health_muted{name=~"OSD_(HOST_)?DOWN"}
        for: 5m # like CephOSDDown
        severity: warning
        about: [node]
        short: All OSDs of the host are down
        title: "All OSDs of {{ $labels.node }} are down"
        end: node {{ $labels.node }} has an OSD that is up again
        end_if: $shows(ceph_daemon:ceph_osd_up:max, node)
        description: >-
          All OSDs of {{ $labels.node }} are down{{ with $value }} (number: {{ . }}){{ end }}. The data on them has one
          copy less.

      # changes() counts down and up: a restart is 2 changes. OSDs of a node that rebooted are left out. An OSD that is down is not repaired.
      - record: quorate:osd_flaps:seen
        expr: changes(ceph_daemon:ceph_osd_up:max[30m]) >= $threshold(CephOSDFlapping) unless on (cluster, node) changes(quorate:node_up[30m]) > 0
      # 1 for an OSD that fails seldom, but for long, else 0.
      - record: quorate:osd_unstable
        expr: max by (cluster, node, ceph_daemon) ($last_known(quorate_ceph_daemon_failure_periods{ceph_daemon=~"osd.+"}, 1d)) >= bool 4
      # It does not end while the exporter counts further failures.
      - record: quorate:osd_flaps
        expr: |
          quorate:osd_flaps:seen
          or quorate:osd_unstable == 1
          or 0 * ($last_known(quorate:osd_flaps:seen, 7d) or $last_known(quorate:osd_unstable, 7d))
          and on (cluster) ceph_daemon:ceph_osd_up:max unless ceph_daemon:ceph_osd_up:max == 0
          unless on (cluster, ceph_daemon) delta(quorate_ceph_daemon_failure_periods[27m]) > 0
      - record: quorate:osd_flaps:began
        expr: min_over_time(quorate:osd_down:began[30m]) and quorate:osd_flaps > 0 unless $last_known(quorate:osd_flaps, 7d, offset 15s) > 0
      # The time of the first failure that was counted, for dashboards.
      - record: quorate:osd_flaps:since
        expr: max by (cluster, ceph_daemon) ($last_known(quorate:osd_flaps:began, 7d))

      - alert: CephOSDFlapping
        fault: quorate:osd_flaps
        steady: true
        hold: 7d
        while: on (cluster) up
        for: 1m # the expression already counts over 30 minutes
        threshold: {value: 5, min: 2, max: 100, meaning: 'changes between up and down in 30 minutes'}
        severity: warning
        about: [node]
        short: An OSD fails repeatedly
        title: >-
          {{ $labels.ceph_daemon }} repeatedly goes down and comes back
        end: '{{ $labels.ceph_daemon }} no longer goes down again and again'
        description: >-
          {{ $labels.ceph_daemon }} on {{ $labels.node }} {{ if gt $value 1.0 }}changed between up and down
          {{ $value }} times in 30 minutes{{ else }}went down at least 4 times in 5 hours{{ end }}.

      - alert: CephOSDSlow
        fault: |
          ceph_daemon:ceph_osd_commit_latency_ms:avg10m > $threshold(CephOSDSlow)
          and ceph_daemon:ceph_osd_commit_latency_ms:avg10m > on (cluster, device_class) group_left ()
            5 * quantile by (cluster, device_class) (0.5, ceph_daemon:ceph_osd_commit_latency_ms:avg10m)
          and on (cluster, device_class) count by (cluster, device_class) (ceph_daemon:ceph_osd_commit_latency_ms:avg10m) > 2
        recorded_as: quorate:osd_slow:seen
        # An OSD that is down is not repaired.
        healthy: |
          $held() and on (cluster) ceph_daemon:ceph_osd_commit_latency_ms:avg10m
          unless on (cluster, ceph_daemon) (quorate:osd_slow:seen or ceph_daemon:ceph_osd_up:max == 0)
        hold: 7d
        while: on (cluster) up
        for: 15m # a deep scrub of a PG takes minutes, and OSDs take turns
        threshold: {value: 20, min: 1, max: 10000, meaning: 'write latency above which an OSD can count as slow, in ms'}
        severity: warning
        about: [node]
        short: An OSD is slow
        title: >-
          {{ $labels.ceph_daemon }} is much slower than other OSDs
        end: '{{ $labels.ceph_daemon }} is no longer much slower than other OSDs'
        description: >-
          {{ $labels.ceph_daemon }} on {{ $labels.node }} needs {{ with $value }}{{ . | printf "%.0f" }} ms for a write,
          {{ end }}more than five times as long as other OSDs of class {{ $labels.device_class }}. It slows down guests.

  - name: ceph-space
    interval: 15s
    rules:
      # The health checks decide, because they work without the manager. Its numbers are used only in the text. Ceph raises only the
      # worst check of an OSD, so each alert includes the worse ones. Alertmanager sends only the worst.
      - alert: CephOSDFull
        # A Prometheus that was off for long does not use its old value for 2 minutes.
        expr: |
          max by (cluster) (
            quorate:ceph_check{name="OSD_FULL"}
            or $last_known(quorate:ceph_check{name="OSD_FULL"}, 1d) and on (cluster) present_over_time(up[10m] offset 2m)
          ) == 1
          and on (cluster) up
        for: 0m # Ceph refuses writes from this moment on
        severity: critical
        short: 'An OSD is full: Ceph refuses writes'
        title: "Guests hang because an OSD is full"
        end: no OSD is full
        description: >-
          {{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) ceph_osd_full_ratio{cluster=%[1]q}" (or $labels.cluster "") | query -}}
          The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}Guests with data on a
          full OSD hang at their next write.$storage_guests()

      - alert: CephOSDBackfillFull
        fault: quorate:ceph_check{name=~"OSD_(BACKFILL)?FULL"}
        steady: true
        hold: 1d
        while: on (cluster) up
        expr: max by (cluster) ($firing())
        for: 5m # Ceph may still move other data away from the OSD
        severity: warning
        short: An OSD is too full for backfill
        title: "An OSD is too full for recovery"
        end: no OSD is too full for recovery
        description: >-
          {{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) ceph_osd_nearfull_ratio{cluster=%[1]q}" (or $labels.cluster "") | query -}}
          The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}Ceph moves no more
          data to it. If a host fails now, there may be no space for its data. At 95% Ceph refuses writes.

      - alert: CephOSDNearFull
        fault: quorate:ceph_check{name=~"OSD_(NEAR|BACKFILL)?FULL"}
        steady: true
        hold: 1d
        while: on (cluster) up
        expr: max by (cluster) ($firing())
        for: 30m # recovery fills OSDs unevenly for a while
        severity: warning
        short: An OSD is nearly full
        title: "An OSD is nearly full"
        end: no OSD is nearly full
        description: >-
          {{ with printf "cluster:ceph_osd_use:max{cluster=%[1]q} or on (cluster) ceph_osd_nearfull_ratio{cluster=%[1]q}" (or $labels.cluster "") | query -}}
          The fullest OSD is at least {{ . | first | value | humanizePercentage }} full. {{ end }}At 95% Ceph refuses
          writes.

      # 0 after the quota or the pool was removed.
      - record: quorate:ceph_quota_used
        expr: |
          pool:ceph_pool_quota_used:max or 0 * $last_known(pool:ceph_pool_quota_used:max, 1d) and on (cluster) pool:ceph_pool_percent_used:max

      # Without a manager, only the health check shows that some pool is full.
      - alert: CephPoolFull
        fault: |
          max by (cluster) (quorate:ceph_check{name="POOL_FULL"}) == 0
          or max by (cluster) (quorate:ceph_check{name="POOL_FULL"})
          unless on (cluster) ($last_known(quorate:ceph_quota_used, 1d) >= 1 or cluster_name:ceph_health_detail:max{name="OSD_FULL"} == 1)
        recorded_as: quorate:ceph_pool_full
        hold: 1d
        while: on (cluster) up
        expr: $firing() or $last_known(quorate:ceph_quota_used, 1d) >= 1 and on (cluster) up
        for: 1m # Ceph checks quotas every few seconds, and deleted data is counted a moment later
        severity: critical
        object: [pool]
        short: A Ceph pool is full
        title: >-
          Guests hang when they write to {{ with $labels.pool }}the full Ceph pool {{ . }}{{ else }}a full Ceph pool{{ end }}
        end: '{{ with $labels.pool }}Ceph pool {{ . }} is no longer{{ else }}no Ceph pool is{{ end }} full'
        description: >-
          {{ with $labels.pool }}Pool {{ . }} has reached its quota.{{ else }}Ceph raises the health check
          POOL_FULL.{{ end }} Guests with disks in this pool cannot write.

      # ceph_pool_percent_used is a ratio from 0 to 1. This alert and the next one do not end because the next limit is reached.
      - alert: CephPoolNearFull
        fault: |
          (pool:ceph_pool_quota_used:max < 1) > $threshold(CephPoolNearFull, pool:ceph_pool_quota_used:max)
          or pool:ceph_pool_percent_used:max > $threshold(CephPoolNearFull, pool:ceph_pool_percent_used:max) unless on (cluster) ceph_health_detail{name=~"OSD_(NEAR|BACKFILL)?FULL"} == 1
        recorded_as: quorate:ceph_pool_near_full:seen
        healthy: |
          $held() and on (cluster) pool:ceph_pool_percent_used:max
          unless (pool:ceph_pool_quota_used:max > $threshold(CephPoolNearFull, pool:ceph_pool_quota_used:max) or pool:ceph_pool_percent_used:max > $threshold(CephPoolNearFull, pool:ceph_pool_percent_used:max))
        hold: 30d
        while: on (cluster) up
        for: 30m # like CephOSDNearFull
        threshold: {min: 51, max: 99, scale: 0.01, meaning: 'used space, in percent'}
        severity: warning
        object: [pool]
        short: A Ceph pool is nearly full
        title: "Ceph pool {{ $labels.pool }} is nearly full"
        end: Ceph pool {{ $labels.pool }} is no longer nearly full
        description: >-
          Pool {{ $labels.pool }} is {{ with $value }}{{ . | humanizePercentage }}{{ else }}nearly{{ end }} full. Either
          its quota or the space on its OSDs is almost used up.

  - name: ceph-growth
    interval: 1m
    rules:
      # Pools whose free space falls below 5 % of their size within five days. The value is that limit. The pools together must use more
      # than is free. A pool that is nearly empty, such as .mgr, shares its free space with a larger one, and gets no alert of its own.
      - record: quorate:ceph_pool_grows:trend
        expr: |
          0.05 * pool:ceph_pool_free_raw_bytes:min / (1 - pool:ceph_pool_percent_used:max)
          > predict_linear(pool:ceph_pool_free_raw_bytes:min[2d], 5 * 86400)
          and pool:ceph_pool_percent_used:max > 0.1 <= $threshold(CephPoolNearFull, pool:ceph_pool_percent_used:max)
          and pool:ceph_pool_free_raw_bytes:min < on (cluster) group_left () sum by (cluster) (max by (cluster, pool_id) (ceph_pool_bytes_used))

      # One import also makes such a trend. So the free space must still shrink that fast, or have done so on each of the last two days.
      - alert: CephPoolGrowth
        fault: |
          quorate:ceph_pool_grows:trend > predict_linear(pool:ceph_pool_free_raw_bytes:min[2h], 5 * 86400)
          or quorate:ceph_pool_grows:trend > pool:ceph_pool_free_raw_bytes:min + 5 * delta(pool:ceph_pool_free_raw_bytes:min[1d])
          and quorate:ceph_pool_grows:trend > pool:ceph_pool_free_raw_bytes:min + 5 * delta(pool:ceph_pool_free_raw_bytes:min[1d] offset 1d)
        recorded_as: quorate:ceph_pool_grows:seen
        # A new record of the free space needs a day to show the growth of each night.
        healthy: |
          $held() and on (cluster) pool:ceph_pool_percent_used:max and on (cluster) pool:ceph_pool_free_raw_bytes:min offset 1d
          unless (quorate:ceph_pool_grows:trend or pool:ceph_pool_percent_used:max > $threshold(CephPoolNearFull, pool:ceph_pool_percent_used:max))
        hold: 30d
        while: on (cluster) up
        for: 6h # longer than a large import takes
        severity: warning
        object: [pool]
        short: A Ceph pool may be full in days
        title: Ceph pool {{ $labels.pool }} may be full in five days
        end: Ceph pool {{ $labels.pool }} no longer fills that fast
        description: "The free space of pool {{ $labels.pool }} keeps shrinking. At this rate it is full in five days."
