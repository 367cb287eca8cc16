# The exporter with only an API token, Prometheus, Alertmanager and Grafana, for a Linux machine outside the cluster.
# It needs Compose 2.24 or newer, and a clone of Quorate's source, from which it builds the exporter.
# Run in this directory of the clone:
#   install -m 600 --backup=numbered -v env.example .env
#   editor .env
#   docker compose up -d
# After a change of .env or of the clone:
#   docker compose run --rm --build prepare && docker compose up -d --force-recreate
#
# Other machines reach only the status page, with HTTPS and a login.
name: quorate-stack

x-quorate: &quorate
  image: ${COMPOSE_PROJECT_NAME}-quorate
  pull_policy: never
  network_mode: host # uses the name resolution of this machine
  working_dir: /run/secrets
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-prepared: &prepared
  prepare: {condition: service_completed_successfully}

services:
  # Writes the logins and the configurations of the others into their volumes, and ends. It refuses a mistake, so run it before they stop.
  prepare:
    <<: *quorate
    build: ../..
    command: [container, prepare, --root=/]
    healthcheck: {disable: true}
    environment:
      QUORATE_CLUSTER: ${QUORATE_CLUSTER:-}
      QUORATE_LISTEN_ADDRESS: ${QUORATE_LISTEN_ADDRESS:-:9921}
      QUORATE_PAGE_ADDRESS: ${QUORATE_PAGE_ADDRESS:-}
      QUORATE_HEARTBEAT: ${QUORATE_HEARTBEAT:-off}
    secrets: [flags, token, ca.pem] # so that it fails if .env lacks one
    configs:
      - {source: notify, target: /run/secrets/notify}
      - {source: alertmanager, target: /run/secrets/alertmanager.yml}
    volumes:
      - .:/examples/compose:ro
      - prometheus:/prometheus:ro
      - exporter:/state
      - prometheus-config:/generated/prometheus
      - alertmanager-config:/generated/alertmanager
      - grafana-config:/generated/grafana

  exporter:
    <<: *quorate
    depends_on: *prepared
    restart: unless-stopped
    command:
      - serve
      - '@flags'
      - --pve.token-file=token
      - --state.dir=/state # without it, a restart can fire false alerts
      - --web.listen-address=${QUORATE_LISTEN_ADDRESS:-:9921}
      - --web.config.file=/state/login/web.yml
    environment: # a flag in QUORATE_FLAGS overrides each of these
      QUORATE_PROMETHEUS_URL: http://localhost:9090
      QUORATE_ALERTS: /examples/compose/alerts.yaml
      QUORATE_WATCH: /state/watch.json
    secrets: [flags, token, ca.pem]
    configs:
      - {source: pbs-tokens, target: /etc/quorate/pbs-tokens}
    volumes:
      - .:/examples/compose:ro
      - prometheus:/prometheus:ro # for its free space
      - prometheus-config:/etc/prometheus:ro # for the password of Alertmanager
      - exporter:/state

  prometheus:
    image: prom/prometheus:v3.5.0
    user: &nobody '65534:65532' # with the usual group, the user nobody of this machine could read the passwords in /proc
    network_mode: host
    depends_on: *prepared
    restart: unless-stopped
    # Without a grace period, alerts do not begin again after a restart.
    entrypoint: [sh, -ec]
    command:
      - |
        exec prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/prometheus $$(cat /etc/prometheus/retention) \
          --rules.alert.for-grace-period=0s --web.listen-address=127.0.0.1:9090
    volumes:
      - prometheus-config:/etc/prometheus:nocopy
      - prometheus:/prometheus

  alertmanager:
    image: prom/alertmanager:v0.28.1
    user: *nobody
    network_mode: host
    depends_on: *prepared
    restart: unless-stopped
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --web.config.file=/etc/alertmanager/web.yml
      - --storage.path=/alertmanager
      - --web.listen-address=127.0.0.1:9093
      - --cluster.listen-address=
    volumes:
      - alertmanager-config:/etc/alertmanager:nocopy
      - ../quorate.tmpl:/usr/local/share/quorate/quorate.tmpl:ro # for ALERTMANAGER_CONFIG
      - alertmanager:/alertmanager

  grafana:
    image: grafana/grafana:13.2.3
    network_mode: host
    depends_on: *prepared
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?copy env.example to .env, and fill it in}
      GF_SERVER_HTTP_ADDR: ${GRAFANA_LISTEN_ADDRESS:-127.0.0.1}
    entrypoint: [sh, -ec]
    command:
      - |
        [ "$$GF_SECURITY_ADMIN_PASSWORD" != admin ] || { echo 'Set GRAFANA_PASSWORD in .env to another password than admin.' >&2; exit 1; }
        # Grafana reads its password only at its first start. If an older volume still has the password admin, replace that.
        (
          case $$GF_SERVER_HTTP_ADDR in
            [!\[]*:* | :*) api=http://[$$GF_SERVER_HTTP_ADDR]:3000/api ;; # IPv6
            *) api=http://$$GF_SERVER_HTTP_ADDR:3000/api ;;
          esac
          until curl -fsm 5 --noproxy '*' -o /dev/null "$$api/health"; do sleep 1; done
          if curl -fsm 30 --noproxy '*' -o /dev/null -u admin:admin "$$api/user"; then
            printenv GF_SECURITY_ADMIN_PASSWORD | grafana cli admin reset-admin-password --password-from-stdin
          fi
        ) &
        exec /run.sh
    volumes:
      - ../../dashboards/provisioning/dashboards:/etc/grafana/provisioning/dashboards:ro
      - grafana-config:/etc/grafana/provisioning/datasources:nocopy
      - ../../dashboards/json:/etc/prometheus/quorate/dashboards:ro
      - grafana:/var/lib/grafana

# Compose copies these values of .env into files below /run/secrets. It cannot do that in a container with read_only.
secrets:
  flags: {environment: QUORATE_FLAGS}
  token: {environment: QUORATE_PVE_TOKEN}
  ca.pem: {environment: QUORATE_PVE_CA}

# The same for the values that .env need not have.
configs:
  notify: {content: "${QUORATE_NOTIFY:-}\n"}
  alertmanager: {content: "${ALERTMANAGER_CONFIG:-}\n"}
  pbs-tokens: {content: "${QUORATE_PBS_TOKENS:-}\n"}

volumes:
  exporter:
  prometheus:
  alertmanager:
  grafana:
  prometheus-config:
  alertmanager-config:
  grafana-config:
