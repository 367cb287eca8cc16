# Prometheus, Alertmanager and Grafana in containers, with the alert rules and dashboards of Quorate.
# Run them on a machine outside the cluster:
# 1. Unless you gave --nodes to `quorate bundle write`, write the host names of your nodes into prometheus.yml.
# 2. Add your receivers at the end of alertmanager.yml.
# 3. Start the containers: docker compose up -d
# 4. Open Grafana at http://HOST:3000 as the user admin. The password is GRAFANA_PASSWORD in .env.
# Grafana listens on all addresses, without TLS. Prometheus and Alertmanager listen on 127.0.0.1 only.
services:
  prometheus:
    image: prom/prometheus:v3.5.0
    network_mode: host # uses the name resolution of this machine
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/quorate/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=90d
      - --rules.alert.for-grace-period=0s # alerts do not begin again after a restart
      - --web.listen-address=127.0.0.1:9090
    volumes:
      - .:/etc/prometheus/quorate:ro
      - prometheus:/prometheus
  alertmanager:
    image: prom/alertmanager:v0.28.1
    network_mode: host
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/quorate/alertmanager.yml
      - --storage.path=/alertmanager
      - --web.listen-address=127.0.0.1:9093
      - --cluster.listen-address=
    volumes:
      - .:/etc/prometheus/quorate:ro
      - alertmanager:/alertmanager
  grafana:
    image: grafana/grafana:13.2.3
    network_mode: host
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?set it in the file .env}
    entrypoint: [sh, -ec]
    command:
      - |
        [ "$$GF_SECURITY_ADMIN_PASSWORD" != admin ] || { echo 'Set GRAFANA_PASSWORD in .env to another password than admin.' >&2; exit 1; }
        exec /run.sh
    volumes:
      - ./provisioning:/etc/grafana/provisioning:ro
      - .:/etc/prometheus/quorate:ro
      - grafana:/var/lib/grafana
volumes:
  prometheus:
  alertmanager:
  grafana:
