# Our alerting.
global:
  smtp_smarthost: localhost:25
  smtp_from: alerts@localhost
route:
  receiver: mail # the default
  group_by: ['...']
  routes:
  - matchers: ['{severity=~"critical|page", team!="a,b"}']
    receiver: chat
    continue: yes
  - match_re: {severity: crit.*}
inhibit_rules: []
receivers:
- name: 'null'
- name: mail
  email_configs:
  - &mail
    to: ops@localhost
    auth_password: 0123
    headers: {subject: Mine}
  - <<: *mail
    to: second@localhost
- name: chat
  slack_configs:
  - api_url: http://localhost/hunter2
    footer: |
      one
      # two
