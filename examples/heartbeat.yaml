# A heartbeat, also called a dead man's switch: a service outside alerts you when Prometheus or Alertmanager has stopped.
# You need it if they run in a guest of the cluster, because they can then fail with it.
#
# 1. Create a check at healthchecks.io or a similar service, which alerts you after 5 minutes without a request.
# 2. Enter its URL in the receiver "heartbeat" of the example alertmanager.yml, and remove the "#" of that line.
# 3. Copy this file to /etc/prometheus, add it to rule_files, and reload Prometheus and Alertmanager.
groups:
  - name: heartbeat
    interval: 15s
    rules:
      # Always fires. Alertmanager requests the URL for it once a minute.
      - alert: Heartbeat
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: Prometheus and Alertmanager work
