# Alerts that test the pager itself.
groups:
  - name: quorate-pager
    interval: 15s
    rules:
      # Always fires. Alertmanager requests the URL of --heartbeat for it once a minute.
      # When the requests stop, the service behind the URL reports that the pager does not work.
      - alert: Heartbeat
        expr: vector(1)
        labels:
          severity: info
        annotations:
          summary: The pager works

      # The relay exports this metric during `quorate pager test`.
      - alert: PagerTest
        expr: quorate_pager_test == 1
        labels:
          severity: critical
        annotations:
          summary: Test of the pager on {{ $labels.instance }}
          description: This is a test message of `quorate pager test`. You do not need to do anything.

      # The relay exports this metric for a receiver that refuses messages or has been unreachable for 15 minutes. The alert has
      # the same labels on all pagers: otherwise each of them would send it again after the message of another.
      - alert: AlertsNotDelivered
        expr: max by (cluster, to, kind) (quorate_pager_undelivered) == 1
        labels:
          severity: warning
        annotations:
          summary: "The pager cannot send alerts to {{ $labels.to }} ({{ $labels.kind }})"
          description: >-
            `journalctl -u quorate-relay`{{ with query "quorate_pager_undelivered" }} on {{ . | first | label "instance" }}{{ end }}
            shows the reason. Correct the address with `quorate pager install --notify`, and then run `quorate pager test`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#if-no-message-arrives

      # A failed scrape of the relay must not begin the wait anew, so the last value counts for a minute.
      - alert: ShutdownNotOver
        expr: |
          max by (cluster) (
            quorate_shutdown_timestamp_seconds{state="off"}
            or last_over_time(quorate_shutdown_timestamp_seconds{state="off"}[1m]) unless on (cluster) up{job="pager"} == 1
          )
        for: 20m # in which the pager runs; the start reports what is missing after about 10 minutes of quorum
        labels:
          severity: critical
        annotations:
          summary: The cluster is neither off nor started
          description: >-
            `quorate shutdown` or the start after it has not ended for 20 minutes, and guests can be off. Often too few nodes are on
            for quorum. `quorate status` on a node shows what is missing.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/guides/power-off.md#if-the-start-waits

      # `quorate shutdown` writes the metric on each node when the cluster runs again. The alerts end after 15 minutes. The
      # label time gives each start its own alert.
      - alert: ClusterStarted
        expr: max by (cluster, missing) (quorate_shutdown_timestamp_seconds{state="back", missing=""}) > time() - 900
        labels:
          severity: warning
          time: '{{ $value | printf "%.0f" }}'
        annotations:
          summary: The cluster runs again after its shutdown
          description: All nodes, OSDs and guests that ran before the shutdown are back. You do not need to do anything.

      - alert: ClusterStarted
        expr: max by (cluster, missing) (quorate_shutdown_timestamp_seconds{state="back", missing!=""}) > time() - 900
        labels:
          severity: critical
          time: '{{ $value | printf "%.0f" }}'
        annotations:
          summary: The cluster runs again after its shutdown, but not completely
          description: "Missing: {{ $labels.missing }}."
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/guides/power-off.md#when-the-power-is-back

  # The beginning of a shutdown. These alerts must reach Alertmanager before the router and the first nodes go off, and `quorate
  # shutdown` waits only some seconds for that. The relay is scraped at the same interval.
  - name: quorate-pager-shutdown
    interval: 5s
    rules:
      # `quorate shutdown` writes the metric with state="off" on each node before its first change. The value is that time. A
      # node that boots still has the metric, so the alert lasts only until each pager has had its turn. The label time gives each
      # shutdown its own alert: Alertmanager would not send the same alert again just after `quorate shutdown --undo`.
      - alert: ClusterShutdown
        expr: max by (cluster) (quorate_shutdown_timestamp_seconds{state="off"}) > time() - 120
        labels:
          severity: warning
          time: '{{ $value | printf "%.0f" }}'
        annotations:
          summary: The cluster is being switched off
          description: >-
            A person or the UPS has started `quorate shutdown`. All guests and nodes go off. The next message says that the cluster
            runs again, or what is missing. `quorate shutdown --undo` on a node ends the shutdown.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/guides/power-off.md#switch-off

      # Suppresses the alerts about what the shutdown has stopped, until the start has ended and these alerts have had two minutes
      # to end. A failed scrape of the relay must not interrupt that, so the last value counts for a minute.
      - alert: ClusterOff
        expr: |
          max by (cluster) (
            quorate_shutdown_timestamp_seconds{state="off"}
            or last_over_time(quorate_shutdown_timestamp_seconds{state="off"}[1m]) unless on (cluster) up{job="pager"} == 1
            or last_over_time(quorate_shutdown_timestamp_seconds{state="back"}[1m]) > time() - 120
          )
          unless on (cluster) ALERTS{alertname="ShutdownNotOver", alertstate="firing"}
        labels:
          severity: info
        annotations:
          summary: The cluster is off on purpose

  # Alerts about the pagers themselves. Each has the same labels on all pagers, like AlertsNotDelivered.
  - name: quorate-pager-health
    interval: 15s
    rules:
      # The Alertmanagers that are connected to this one are the pagers that work. A pager on a node that is down is expected back,
      # and NodeDown reports it. Without quorum, the nodes are unknown.
      #
      # With TLS, a killed Alertmanager can stay in the list of members, because a probe that cannot be sent does not count as failed.
      # Packets are sent only to members, so lasting errors mean that one of them is gone.
      - alert: PagersMissing
        expr: |
          max by (cluster) (
            alertmanager_cluster_members - 1
              and on (cluster) increase(alertmanager_tls_transport_write_errors_total{connection_type="packet"}[3m]) > 0
            or alertmanager_cluster_members
            or up{job="pager-alertmanager"} == 1
          )
          < on (cluster)
          (
            clamp_max(count by (cluster) (quorate:node_up), 3)
            - on (cluster)
            sum by (cluster) ((quorate:node_up == bool 0) and on (cluster, node) quorate:pager_node or 0 * quorate:node_up)
          )
          or on (cluster)
          (
            0 * max by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})
            unless on (cluster) (quorate:node_up and on (cluster) up{job="pager-alertmanager"} == 1 unless on (cluster) (quorate:node_up == 0))
          )
        for: 30m # an upgrade stops each pager for a moment, and `quorate setup` follows the join of a node
        labels:
          severity: warning
          subject: pager
        annotations:
          summary: 'The cluster has too few pagers{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            {{ with $value }}Pagers that work together: {{ . }}. {{ end }}A cluster needs three, or one on each node, so that a
            message is also sent if two nodes fail. `quorate setup` adds the missing ones.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#alerts-about-the-pagers

      # Prometheus only logs a rule that fails or comes too late. Its alerts cannot fire then.
      - alert: PagerRulesFail
        expr: |
          max by (cluster) (increase(prometheus_rule_evaluation_failures_total[5m])) > 0
          or max by (cluster) (increase(prometheus_rule_group_iterations_missed_total[5m])) > 10
        for: 15m
        labels:
          severity: warning
          subject: pager
        annotations:
          summary: 'A pager cannot evaluate all alert rules{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            Rules fail or take too long, so alerts can be missing.
            `journalctl -u quorate-prometheus`{{ with query "up{job='pager'}" }} on {{ . | first | label "instance" }}{{ end }} shows which.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#alerts-about-the-pagers

      # The heap can grow to this size before the next collection. GOMEMLIMIT keeps it below 80 % of the limit of the unit.
      - alert: PagerMemoryLow
        expr: |
          max by (cluster) (min_over_time(go_memstats_next_gc_bytes{job="pager-prometheus"}[10m]))
          / on (cluster) min by (cluster) (last_over_time(quorate:pager_memory_limit:bytes[1m])) > 0.65
        for: 4h # Prometheus keeps the series of guests that have moved for up to 3 hours
        labels:
          severity: warning
          subject: pager
        annotations:
          summary: 'A pager is near its memory limit{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            The cluster has grown. At the limit, the pager stops and sends no alerts. `quorate setup` adapts the limit.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#alerts-about-the-pagers

      # Prometheus repeats what the store did not get for about 2 hours. It drops samples that the store refuses.
      - alert: RemoteWriteFails
        expr: |
          max by (cluster) (
            time() - prometheus_remote_storage_queue_highest_sent_timestamp_seconds > 300
            or on (cluster) increase(prometheus_remote_storage_samples_failed_total[5m]) > 0
          )
        for: 30m # time for an upgrade of the store
        labels:
          severity: warning
          subject: pager
        annotations:
          summary: 'The remote store does not get the data of a pager{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            Alerts are not affected.
            `journalctl -u quorate-prometheus`{{ with query "up{job='pager'}" }} on {{ . | first | label "instance" }}{{ end }} shows the reason.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#alerts-about-the-pagers
