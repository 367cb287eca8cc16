# A first configuration of Alertmanager for the alerts of Quorate: one receiver gets all messages, by mail or in a chat.
# Enter your addresses below. Then check this file: amtool check-config alertmanager.yml

# `make install` puts examples/quorate.tmpl there. Otherwise copy it yourself: without this file, Alertmanager sends no message.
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
    - {matchers: [severity = critical], group_wait: 5s} # the core inhibits only warnings

receivers:
  - name: admin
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
        text: |
          {{ template "quorate.mail.body" . }}

          Status page: {{ template "quorate.page" . }}

    # For a chat, remove the # from the lines of its block. Then delete email_configs, unless you also want mail.
    #slack_configs:
    #  - api_url: https://hooks.slack.com/services/YOUR/WEBHOOK
    #    send_resolved: true
    #    mrkdwn_in: [pretext] # otherwise Slack formats a name with * or _
    #    color: |-
    #      {{ template "quorate.color" . }}
    #    title: |-
    #      {{ template "quorate.slack.title" . }}
    #    title_link: |-
    #      {{ template "quorate.page" . }}
    #    fallback: |-
    #      {{ template "quorate.slack.title" . }}
    #    text: |-
    #      {{ template "quorate.slack.text" . }}
    #      Status page: {{ template "quorate.page" . }}

    #telegram_configs:
    #  - bot_token: YOUR:TOKEN
    #    chat_id: -1001234567890
    #    parse_mode: HTML
    #    message: |-
    #      {{ template "quorate.telegram.message" . }}
    #      Status page: {{ template "quorate.page" . }}

    #discord_configs:
    #  - webhook_url: https://discord.com/api/webhooks/YOUR/WEBHOOK
    #    title: |-
    #      {{ template "quorate.markdown.title" . }}
    #    message: |-
    #      {{ template "quorate.markdown.text" . }}
    #
    #      Status page: {{ template "quorate.page" . }}

  # Off by default. heartbeat.yaml says how to turn it on.
  - name: heartbeat
    #discord_configs: [{webhook_url: "https://hc-ping.com/UUID", send_resolved: false}] # unlike a webhook, never logged

