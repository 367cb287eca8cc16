# Prometheus, Alertmanager and Grafana in containers, with the alert rules and dashboards of Quorate.
# Run them on a machine outside the cluster:
# 1. Unless you gave --nodes to `quorate bundle write`, write the host names of your nodes into prometheus.yml.
# 2. Add your receivers at the end of alertmanager.yml.
# 3. Start the containers: docker compose up -d
# 4. Open Grafana at http://localhost:3000 as the user admin. The password is GRAFANA_PASSWORD in .env.
# All three listen on 127.0.0.1 only. With GRAFANA_LISTEN_ADDRESS=0.0.0.0 in .env, other machines reach Grafana, without TLS.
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
      - ./provisioning:/etc/grafana/provisioning:ro
      - .:/etc/prometheus/quorate:ro
      - grafana:/var/lib/grafana
volumes:
  prometheus:
  alertmanager:
  grafana:
