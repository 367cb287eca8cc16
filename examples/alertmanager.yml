# A first configuration of Alertmanager for the core alerts: one receiver gets all messages.
# Enter your addresses below. Then check this file: amtool check-config alertmanager.yml
route:
  receiver: admin
  group_by: [cluster, alertname]
  # In this time, the alert about a lost node arrives, and inhibits those about its effects.
  group_wait: 30s
  group_interval: 1m

receivers:
  - name: admin
    # For a chat or a webhook, replace email_configs: https://prometheus.io/docs/alerting/latest/configuration/#receiver
    email_configs:
      - to: me@example.com
        from: alertmanager@example.com
        smarthost: mail.example.com:587
        send_resolved: true
        headers: {Subject: "[{{ .Status }}] {{ or .CommonAnnotations.summary .CommonLabels.alertname }}{{ with .CommonLabels.cluster }} ({{ . }}){{ end }}"}
        # For a server without TLS, such as localhost:25:
        # require_tls: false
        # For a login. Only the user of Alertmanager should be able to read the file.
        # auth_username: alertmanager@example.com
        # auth_password_file: /etc/prometheus/smtp-password

