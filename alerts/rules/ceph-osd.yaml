# Ceph OSDs, and the space on OSDs and in pools.
groups:
  - name: ceph-osd
    interval: 15s
    rules:
      # If the series behind an alert disappear while it fires, it continues to fire, with the value 0.
      - record: quorate:ceph_osd:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"CephOSD(Down|HostDown|Flapping|Slow)"})
          unless on (cluster)
          (
            group by (cluster) (ceph_osd_up or ceph_osd_commit_latency_ms)
            and on (cluster)
            (ceph_osd_up offset 1m or ceph_osd_commit_latency_ms offset 1m)
            unless on (cluster) quorate:ceph_unread{source="ceph"}
          )
          unless on (cluster) quorate:cluster_removed
          # An OSD that is down is not repaired, and only the manager has latencies.
          or
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"CephOSD(Flapping|Slow)"} and on (cluster, ceph_daemon) (ceph_daemon:ceph_osd_up:max == 0)
            or ALERTS{alertstate="firing", alertname="CephOSDSlow"} and on (cluster) max_over_time(quorate:ceph_unread[1m])
          )

      # Ceph's own check OSD_DOWN ends when the OSD is marked out, 10 minutes after it failed. The health is then
      # HEALTH_OK, although a disk is dead. So this alert uses the OSD map. It does not end if the other OSDs of the node fail too.
      - alert: CephOSDDown
        expr: |
          ceph_daemon:ceph_osd_up:max == 0
          unless on (cluster, ceph_daemon)
          (
            ceph_daemon:ceph_osd_up:max
            and on (cluster, node) (max by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""}) == 0)
            unless on (cluster, ceph_daemon) ALERTS{alertname="CephOSDDown", alertstate="firing"}
          )
          unless on (cluster) quorate_ceph_health_muted{name="OSD_DOWN"}
          or on (cluster, ceph_daemon, node)
          (last_over_time(quorate:ceph_osd:stays{alertname="CephOSDDown"}[10s]) unless on (cluster, ceph_daemon) (ceph_daemon:ceph_osd_up:max == 1))
        for: 5m # a restart takes a minute; after 10 minutes Ceph marks the OSD out and moves its data
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "{{ $labels.ceph_daemon }} is down{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ $labels.ceph_daemon }}{{ with $labels.node }} on {{ . }}{{ end }} is down.{{ with $labels.node }} Other
            OSDs of this node are up.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md

      # It does not begin while NodeDown waits, which suppresses it, or in an outage.
      - alert: CephOSDHostDown
        expr: |
          count by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""} == 0)
            == count by (cluster, node) (ceph_daemon:ceph_osd_up:max{node!=""})
          unless on (cluster) quorate_ceph_health_muted{name=~"OSD_(HOST_)?DOWN"}
          unless on (cluster, node)
          (
            (ALERTS{alertname="NodeDown", alertstate="pending"} or quorate:instance_node and on (cluster) last_over_time(quorate:outage[10s]))
            unless on (cluster, node) ALERTS{alertname="CephOSDHostDown", alertstate="firing"}
          )
          or on (cluster, node) (last_over_time(quorate:ceph_osd:stays{alertname="CephOSDHostDown"}[10s]) unless on (cluster, node) (ceph_daemon:ceph_osd_up:max == 1))
        for: 5m # like CephOSDDown
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "All OSDs of {{ $labels.node }} are down{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            All OSDs of {{ $labels.node }} are down{{ with $value }} (number: {{ . }}){{ end }}. The data on them has one
            copy less.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDHostDown.md

      # changes() counts down and up: a restart is 2 changes. OSDs of a node that rebooted are left out.
      - alert: CephOSDFlapping
        expr: |
          changes(ceph_daemon:ceph_osd_up:max[30m]) >= 5
          unless on (cluster, node) (changes(quorate:node_up[30m]) > 0)
          or on (cluster, ceph_daemon, node) last_over_time(quorate:ceph_osd:stays{alertname="CephOSDFlapping"}[10s])
        for: 1m # the expression already counts over 30 minutes
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: >-
            {{ $labels.ceph_daemon }} repeatedly goes down and comes back{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.ceph_daemon }} on {{ $labels.node }} changed between up and down
            {{ with $value }}{{ . }}{{ else }}several{{ end }} times in 30 minutes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFlapping.md

      - alert: CephOSDSlow
        expr: |
          ceph_daemon:ceph_osd_commit_latency_ms:avg10m > 20
          and ceph_daemon:ceph_osd_commit_latency_ms:avg10m > on (cluster, device_class) group_left ()
            5 * quantile by (cluster, device_class) (0.5, ceph_daemon:ceph_osd_commit_latency_ms:avg10m)
          and on (cluster, device_class)
            count by (cluster, device_class) (ceph_daemon:ceph_osd_commit_latency_ms:avg10m) > 2
          or on (cluster, ceph_daemon, node, device_class) last_over_time(quorate:ceph_osd:stays{alertname="CephOSDSlow"}[10s])
        for: 15m # a deep scrub of a PG takes minutes, and OSDs take turns
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: >-
            {{ $labels.ceph_daemon }} is much slower than other OSDs{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.ceph_daemon }} on {{ $labels.node }} needs {{ with $value }}{{ . | printf "%.0f" }} ms for a write,
            {{ end }}more than five times as long as other OSDs of class {{ $labels.device_class }}. It slows down guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDSlow.md

  - name: ceph-space
    interval: 15s
    rules:
      # If the series behind an alert disappear while it fires, it continues to fire, with the value 0.
      - record: quorate:ceph_space:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"CephOSD.*Full|CephPool.*"})
          unless on (cluster)
          (
            group by (cluster) (ceph_health_status or ceph_health_detail or ceph_pool_stored or ceph_pool_percent_used)
            and on (cluster)
            (ceph_health_status offset 1m or ceph_health_detail offset 1m or ceph_pool_stored offset 1m or ceph_pool_percent_used offset 1m)
            unless on (cluster) quorate:ceph_unread{source="ceph"}
          )
          unless on (cluster) quorate:cluster_removed
          # An alert does not end because the next limit is reached. Only the manager has the numbers of the pools.
          or
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"CephOSD(Near|Backfill)Full"} and on (cluster) (ceph_health_detail{name="OSD_FULL"} == 1)
            or ALERTS{alertstate="firing", alertname="CephOSDNearFull"} and on (cluster) (ceph_health_detail{name="OSD_BACKFILLFULL"} == 1)
            or ALERTS{alertstate="firing", alertname="CephPoolFull"} and on (cluster) (ceph_health_detail{name="OSD_FULL"} == 1)
            and on (cluster) (ceph_health_detail{name="POOL_FULL"} == 1)
            or ALERTS{alertstate="firing", alertname=~"CephPool(NearFull|Growth)"} and on (cluster, pool_id) (pool:ceph_pool_percent_used:max > 0.85)
            or ALERTS{alertstate="firing", alertname="CephPoolNearFull"} and on (cluster, pool_id) (pool:ceph_pool_quota_used:max >= 1)
            or ALERTS{alertstate="firing", alertname=~"CephPool.+", pool_id!=""} and on (cluster) max_over_time(quorate:ceph_unread[1m])
            or ALERTS{alertstate="firing", alertname=~"CephPool.+", pool_id!=""} and on (cluster) (quorate_source_up{source="ceph_mgr"} == 0)
            unless on (cluster) ceph_pool_stored
          )

      # The health checks decide, because they work without the manager. Its numbers are used only in the text.
      - alert: CephOSDFull
        expr: |
          (cluster:ceph_osd_use:max or on (cluster) max by (cluster) (ceph_osd_full_ratio))
          and on (cluster) max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="OSD_FULL"}) == 1
          or on (cluster) last_over_time(quorate:ceph_space:stays{alertname="CephOSDFull"}[10s])
        for: 0m # Ceph refuses writes from this moment on
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "An OSD is full and Ceph refuses writes{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ with $value }}The fullest OSD is at least {{ . | humanizePercentage }} full. {{ end }}Guests with data on a
            full OSD hang at their next write.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFull.md

      - alert: CephOSDBackfillFull
        expr: |
          (cluster:ceph_osd_use:max or on (cluster) max by (cluster) (ceph_osd_nearfull_ratio))
          and on (cluster) max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="OSD_BACKFILLFULL"}) == 1
          unless on (cluster) max by (cluster) (ceph_health_detail{name="OSD_FULL"}) == 1
          or on (cluster) last_over_time(quorate:ceph_space:stays{alertname="CephOSDBackfillFull"}[10s])
        for: 5m # Ceph may still move other data away from the OSD
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "An OSD is too full for recovery{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ with $value }}The fullest OSD is at least {{ . | humanizePercentage }} full. {{ end }}Ceph moves no more
            data to it. If a host fails now, there may be no space for its data. At 95% Ceph refuses writes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDBackfillFull.md

      - alert: CephOSDNearFull
        expr: |
          (cluster:ceph_osd_use:max or on (cluster) max by (cluster) (ceph_osd_nearfull_ratio))
          and on (cluster) max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="OSD_NEARFULL"}) == 1
          unless on (cluster) max by (cluster) (ceph_health_detail{name=~"OSD_FULL|OSD_BACKFILLFULL"}) == 1
          or on (cluster) last_over_time(quorate:ceph_space:stays{alertname="CephOSDNearFull"}[10s])
        for: 30m # recovery fills OSDs unevenly for a while
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "An OSD is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ with $value }}The fullest OSD is at least {{ . | humanizePercentage }} full. {{ end }}At 95% Ceph refuses
            writes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md

      - alert: CephPoolFull
        expr: |
          (
            pool:ceph_pool_quota_used:max >= 1
            or on (cluster, pool_id) last_over_time(quorate:ceph_space:stays{alertname="CephPoolFull"}[10s])
            or on (cluster, pool_id) (
              0 * max by (cluster) (ALERTS{alertname="CephPoolFull", alertstate="firing", pool_id=""})
              and on (cluster) (cluster_name:ceph_health_detail:unmuted{name="POOL_FULL"} == 1)
            )
          )
          or on (cluster) (
            max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="POOL_FULL"}) == 1
            unless on (cluster) max by (cluster) (ceph_health_detail{name="OSD_FULL"}) == 1
          )
        for: 1m # Ceph checks quotas every few seconds, and deleted data is counted a moment later
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: >-
            {{ with $labels.pool }}Ceph pool {{ . }}{{ else }}A Ceph pool{{ end }} is full and refuses
            writes{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $labels.pool }}Pool {{ . }} has reached its quota.{{ else }}Ceph raises the health check
            POOL_FULL.{{ end }} Guests with disks in this pool cannot write.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolFull.md

      # ceph_pool_percent_used is a ratio from 0 to 1.
      - alert: CephPoolNearFull
        expr: |
          (pool:ceph_pool_quota_used:max < 1) > 0.85
          or on (cluster, pool) (
            pool:ceph_pool_percent_used:max > 0.85
            unless on (cluster) max by (cluster) (ceph_health_detail{name=~"OSD_(NEAR|BACKFILL)?FULL"}) == 1
          )
          or on (cluster, pool_id) last_over_time(quorate:ceph_space:stays{alertname="CephPoolNearFull"}[10s])
        for: 30m # like CephOSDNearFull
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph pool {{ $labels.pool }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Pool {{ $labels.pool }} is {{ with $value }}{{ . | humanizePercentage }}{{ else }}nearly{{ end }} full. Either
            its quota or the space on its OSDs is almost used up.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolNearFull.md

      - alert: CephPoolGrowth
        expr: |
          predict_linear(pool:ceph_pool_percent_used:max[2d], 5 * 86400) > 0.95
          and 0.85 >= pool:ceph_pool_percent_used:max > 0.5
          or on (cluster, pool_id) last_over_time(quorate:ceph_space:stays{alertname="CephPoolGrowth"}[10s])
        for: 6h # longer than a large import takes
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: >-
            Ceph pool {{ $labels.pool }} may be full in five days{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: "Pool {{ $labels.pool }} has grown for two days. At this rate it is full in five days."
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolGrowth.md
