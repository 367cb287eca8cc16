# Alerts that test the pager itself.
groups:
  - name: quorate-pager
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
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/pager.md#if-no-message-arrives

      # `quorate shutdown` writes the metric with state="off" on each node before its first change. The value is that time. A
      # node that boots still has it, and must not send this message again. So the alert ends before a node can be back.
      - alert: ClusterShutdown
        expr: max by (cluster) (quorate_shutdown_timestamp_seconds{state="off"}) > time() - 120
        labels:
          severity: warning
        annotations:
          summary: The cluster is being switched off
          description: >-
            A person or the UPS has started `quorate shutdown`. All guests and nodes go off. The next message says that the cluster
            runs again, or what is missing. `quorate shutdown --undo` on a node ends the shutdown.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/shutdown.md#switch-off

      - alert: ShutdownNotOver
        expr: max by (cluster) (quorate_shutdown_timestamp_seconds{state="off"})
        for: 20m # in which the pager runs; the start reports what is missing after about 10 minutes of quorum
        labels:
          severity: critical
        annotations:
          summary: The cluster is neither off nor started
          description: >-
            `quorate shutdown` or the start after it has not ended for 20 minutes, and guests can be off. Often too few nodes are on
            for quorum. `quorate status` on a node shows what is missing.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/shutdown.md#if-the-start-waits

      # Suppresses the alerts about what the shutdown has stopped, until the start has ended and these alerts have had two minutes
      # to end. After a boot, the first rules can run before the relay was scraped.
      - alert: ClusterOff
        expr: |
          max by (cluster) (
            quorate_shutdown_timestamp_seconds{state="off"}
            or quorate_shutdown_timestamp_seconds{state="back"} > time() - 120
            or last_over_time(quorate_shutdown_timestamp_seconds{state="off"}[3d]) unless on (cluster) up{job="pager"}
          )
          unless on (cluster) ALERTS{alertname="ShutdownNotOver", alertstate="firing"}
        labels:
          severity: info
        annotations:
          summary: The cluster is off on purpose

      # `quorate shutdown` writes the metric on each node when the cluster runs again. The alerts end after 15 minutes.
      - alert: ClusterStarted
        expr: max by (cluster, missing) (quorate_shutdown_timestamp_seconds{state="back", missing=""}) > time() - 900
        labels:
          severity: warning
        annotations:
          summary: The cluster runs again after its shutdown
          description: All nodes, OSDs and guests that ran before the shutdown are back. You do not need to do anything.

      - alert: ClusterStarted
        expr: max by (cluster, missing) (quorate_shutdown_timestamp_seconds{state="back", missing!=""}) > time() - 900
        labels:
          severity: critical
        annotations:
          summary: The cluster runs again after its shutdown, but not completely
          description: "Missing: {{ $labels.missing }}."
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/shutdown.md#when-the-power-is-back
