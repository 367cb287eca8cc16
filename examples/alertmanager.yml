# A first configuration of Alertmanager for the core alerts: one receiver gets all messages.
# Enter your addresses below. Then check this file: amtool check-config alertmanager.yml

# `make install` puts examples/quorate.tmpl there. Otherwise copy it yourself: without this file, Alertmanager sends no mail.
templates: [/usr/local/share/quorate/quorate.tmpl]

route:
  receiver: admin
  group_by: [cluster, alertname]
  # In this time, the alert about a lost node arrives, and inhibits those about its effects.
  group_wait: 30s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    - {matchers: [alertname = Heartbeat], receiver: heartbeat, group_wait: 0s, group_interval: 1m, repeat_interval: 50s}
    - {matchers: [severity = warning], repeat_interval: 1d}

receivers:
  - name: admin
    # For a chat or a webhook, replace email_configs: https://prometheus.io/docs/alerting/latest/configuration/#receiver
    email_configs:
      - to: me@example.com
        from: alertmanager@example.com
        smarthost: mail.example.com:587
        # For a server without TLS, such as localhost:25:
        # require_tls: false
        # For a login. Only the user of Alertmanager should be able to read the file.
        # auth_username: alertmanager@example.com
        # auth_password_file: /etc/prometheus/smtp-password
        send_resolved: true
        headers: {Subject: '{{ template "quorate.mail.subject" . }}'}
        html: ''
        # The link has the host name of this machine. If the status page has another URL, write that in place of the last {{ }}.
        text: |
          {{ template "quorate.mail.body" . }}

          Status page: {{ .ExternalURL | reReplaceAll ":[0-9]+$" ":9921/" }}

  # Off by default. heartbeat.yaml says how to turn it on.
  - name: heartbeat
    #webhook_configs: [{url: "https://hc-ping.com/UUID", send_resolved: false}]

