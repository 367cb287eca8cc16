# The exporter with only an API token, Prometheus, Alertmanager and Grafana, for a Linux machine outside the cluster.
# It needs a clone of Quorate's source, from which it builds the exporter, and mounts the alerts and the dashboards.
# Run in this directory of the clone:
#   install -m 600 --backup=numbered -v env.example .env
#   editor .env
#   docker compose up -d
# After a change of .env or of the clone: docker compose up -d --build --force-recreate
#
# All four listen on 127.0.0.1 only; .env can change that for the exporter and for Grafana.
name: quorate-stack

services:
  exporter:
    build: ../..
    network_mode: host # uses the name resolution of this machine
    restart: unless-stopped
    command:
      - serve
      - '@flags'
      - --pve.token-file=token
      - --state.dir=/state # without it, a restart can fire false alerts
      - --web.listen-address=${QUORATE_LISTEN_ADDRESS:-127.0.0.1:9921}
    working_dir: /run/secrets
    secrets: [flags, token, ca.pem]
    volumes:
      - exporter:/state
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']

  prometheus:
    image: prom/prometheus:v3.5.0
    network_mode: host
    restart: unless-stopped
    environment:
      QUORATE_CLUSTER: ${QUORATE_CLUSTER:-}
      QUORATE_HEARTBEAT: ${QUORATE_HEARTBEAT:-off}
    # Prometheus reads no variables in its targets and rules, so sed writes them into a copy of prometheus.yml.
    # A name that you have written into that file stays. Without a grace period, alerts do not begin again after a restart.
    entrypoint: [sh, -ec]
    command:
      - |
        # Quote the name for YAML, and then for sed.
        name=$$(printf %s "$$QUORATE_CLUSTER" | tr -d '\r\n' | sed -e "s/'/''/g" -e 's/[\\&|]/\\&/g')
        [ -z "$$name" ] || set -- -e "s|cluster: pve\(}*\)\$$|cluster: '$$name'\1|"
        case $$QUORATE_HEARTBEAT in
          on) set -- "$$@" -e 's|core\.yaml|./*.yaml|' ;;
          off) ;;
          *) echo 'The heartbeat is off. Set QUORATE_HEARTBEAT in .env to on or off.' >&2 ;;
        esac

        config=/etc/prometheus/prometheus.yml
        if [ $$# -gt 0 ]; then
          mkdir -p /tmp/config
          ln -sfn /etc/prometheus/* /tmp/config/ # for the relative paths in the copy
          sed "$$@" "$$config" >/tmp/config/from-env.yml
          config=/tmp/config/from-env.yml
        fi
        exec prometheus --config.file="$$config" --storage.tsdb.path=/prometheus \
          --storage.tsdb.retention.time=90d --rules.alert.for-grace-period=0s --web.listen-address=127.0.0.1:9090
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../alerts/core.yaml:/etc/prometheus/core.yaml:ro
      - ../heartbeat.yaml:/etc/prometheus/heartbeat.yaml:ro
      - prometheus:/prometheus

  alertmanager:
    image: prom/alertmanager:v0.28.1
    network_mode: host
    restart: unless-stopped
    # Alertmanager reads only one file, so the shell joins the inhibitions and the receivers.
    entrypoint: [sh, -ec]
    command:
      - |
        cat /etc/alertmanager/core-inhibit-rules.yml /run/secrets/alertmanager.yml >/tmp/alertmanager.yml
        exec alertmanager --config.file=/tmp/alertmanager.yml --storage.path=/alertmanager \
          --web.listen-address=127.0.0.1:9093 --cluster.listen-address=
    secrets: [alertmanager.yml]
    volumes:
      - ../../alerts/core-inhibit-rules.yml:/etc/alertmanager/core-inhibit-rules.yml:ro
      - ../quorate.tmpl:/usr/local/share/quorate/quorate.tmpl:ro
      - alertmanager:/alertmanager

  grafana:
    image: grafana/grafana:13.2.3
    network_mode: host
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
      - ../../dashboards/provisioning/datasources:/etc/grafana/provisioning/datasources:ro
      - ../../dashboards/json:/etc/prometheus/quorate/dashboards:ro
      - grafana:/var/lib/grafana

# Compose copies these values of .env into files below /run/secrets. It cannot do that in a container with read_only.
secrets:
  flags: {environment: QUORATE_FLAGS}
  token: {environment: QUORATE_PVE_TOKEN}
  ca.pem: {environment: QUORATE_PVE_CA}
  alertmanager.yml: {environment: ALERTMANAGER_CONFIG}

volumes:
  exporter:
  prometheus:
  alertmanager:
  grafana:
