# High availability (HA) of Proxmox VE. A node without quorum shows old HA states, so the rules use only exporters
# on nodes with quorum. Times of the HA manager: it marks a lost node "fence" after 60 s. Fencing is confirmed
# when the lock of that node expires, after 120 s. The guests get a new node in the next round, 10 s later.
groups:
  - name: quorate-ha
    interval: 15s
    rules:
      # The HA states of nodes (id="node/NAME") and guests.
      - record: cluster_id_state:pve_ha_state:max
        expr: max by (cluster, id, state) ((pve_ha_state == 1) and on (cluster, job, instance) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1)))

      # The HA states of nodes, with the label node. A state that ends during a restart of Prometheus stays for 5 minutes. So the
      # rules of this group take only the states of this evaluation.
      - record: cluster_node_state:pve_ha_state:max
        expr: |
          max by (cluster, node, state) (
            label_replace(last_over_time(cluster_id_state:pve_ha_state:max{id=~"node/.+"}[10s]), "node", "$1", "id", "node/(.+)")
          )

      # The node of a guest. While a guest moves, exporters can disagree: then one of the nodes is chosen. After a restart,
      # Prometheus still has the node from before for 5 minutes, beside the new one of the same exporter. So the rules below take only
      # the value of this evaluation.
      - record: cluster_id_node:pve_ha_service_node_info:topk
        expr: |
          topk by (cluster, id) (1,
            max by (cluster, id, node) (
              pve_ha_service_node_info and on (cluster, job, instance) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1))
              unless (
                pve_ha_service_node_info and on (cluster, job, instance, id) (count without (node) (pve_ha_service_node_info) > 1)
                unless present_over_time(pve_ha_service_node_info[20s])
              )
            )
          )

      # Number of guests that HA must keep running.
      - record: cluster:pve_ha_requested_state_started:count
        expr: |
          count by (cluster) (
            max by (cluster, id) ((pve_ha_requested_state{state="started"} == 1) and on (cluster, job, instance) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1)))
          )

      # The last time at which the HA master wrote its status.
      - record: cluster:pve_ha_manager_last_update_timestamp_seconds:max
        expr: max by (cluster) (pve_ha_manager_last_update_timestamp_seconds)

      # The time of the last update does not change. Its age is not enough, because the clock of the master can be wrong.
      - record: quorate:ha_manager_stopped
        expr: |
          cluster:pve_ha_manager_last_update_timestamp_seconds:max
          == cluster:pve_ha_manager_last_update_timestamp_seconds:max offset 2m

      # Exists only while HA is disarmed. pve_ha_armed == 0 is not enough: a node with a wrong clock also reports 0,
      # because it takes the master for dead.
      - record: cluster:pve_ha_disarmed:group
        expr: group by (cluster) ((pve_ha_disarmed == 1) and on (cluster, job, instance) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1)))

      # 1 for a minute after a node has joined or left. The time until a lock of HA expires can begin again then.
      - record: quorate:members_changed
        expr: max by (cluster) (changes(quorate:node_up[1m])) > bool 0

      # For how long a failover runs. One that has ended during a restart of Prometheus would stay for 5 minutes.
      - record: cluster_id:pve_ha_failover_in_progress_seconds:max
        expr: |
          max by (cluster, id) (
            pve_ha_failover_in_progress_seconds and present_over_time(pve_ha_failover_in_progress_seconds[30s])
            unless on (cluster, job, instance) (pve_ha_quorate == 0 or up == 0 or quorate_scrape_copies_omitted == 1)
          )

      # If no node has quorum while an alert fires, the alert continues to fire, with the value 0.
      - record: quorate:ha:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", subject="ha"})
          unless on (cluster)
          (group by (cluster) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1)) and on (cluster) (pve_ha_quorate offset 1m == 1))
          unless on (cluster) quorate:cluster_removed

      - alert: HAServiceError
        expr: |
          max by (cluster, id) (last_over_time(cluster_id_state:pve_ha_state:max{id!~"node/.+", state="error"}[10s])) == 1
          or on (cluster, id) last_over_time(quorate:ha:stays{alertname="HAServiceError"}[10s])
        for: 0s # the manager has given up: the state changes only when you act
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: >-
            HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with printf "pve_guest_info{cluster=%q, id=%q, name!=''}" (or $labels.cluster "") $labels.id | query }}
            {{- with . | first | label "name" | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ . | first | label "node" }}{{ end }} is in state error
            {{- with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            The HA manager could not start, stop or move {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}, and
            has given up. It ignores this guest until you disable it and start it again.
            {{- with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }}
            {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory.
            {{- else }}Its start on {{ .Labels.node }} failed, class of the error: {{ .Labels.cause }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md

      - alert: HARecoveryStuck
        expr: |
          max by (cluster, id) (last_over_time(cluster_id_state:pve_ha_state:max{id!~"node/.+", state="recovery"}[10s]))
            * on (cluster, id) group_left (node) topk by (cluster, id) (1, last_over_time(cluster_id_node:pve_ha_service_node_info:topk[10s]))
          or on (cluster, id) last_over_time(quorate:ha:stays{alertname="HARecoveryStuck"}[10s])
        for: 1m # the guest of a fenced node gets a new node within one round of 10 s, or never
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: >-
            HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is off:
            no other node may run it{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            Node {{ $labels.node }} was lost, and HA finds no online node that may run its guest
            {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}. The guest stays off until there is one.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HARecoveryStuck.md

      - alert: HAFenceNotConfirmed
        expr: |
          max by (cluster, node) (
              last_over_time(cluster_node_state:pve_ha_state:max{state="fence"}[10s])
            or
              max by (cluster, id) (last_over_time(cluster_id_state:pve_ha_state:max{id!~"node/.+", state="fence"}[10s]))
                * on (cluster, id) group_left (node) topk by (cluster, id) (1, last_over_time(cluster_id_node:pve_ha_service_node_info:topk[10s]))
          )
          unless on (cluster) (quorate:members_changed == 1 unless on (cluster) ALERTS{alertname="HAFenceNotConfirmed", alertstate="firing"})
          or on (cluster, node) last_over_time(quorate:ha:stays{alertname="HAFenceNotConfirmed"}[10s])
        for: 3m # fencing usually takes 60 to 70 s; the lock of the lost node expires after 120 s
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: >-
            Fencing of node {{ $labels.node }} is not confirmed{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            The HA manager has tried to fence {{ $labels.node }} for more than 3 minutes. The node may still run and write
            to shared disks, so its HA guests are not started on other nodes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFenceNotConfirmed.md

      # If HA is disarmed during a failover, the guest may have a new node already, but is not started there. Guests
      # that run on an online node were started by hand, so they are left out. The online node matters: Proxmox VE
      # shows the guests of a lost node as running for 5 more minutes.
      - alert: HAFailoverDisarmed
        expr: |
          last_over_time(cluster_id:pve_ha_failover_in_progress_seconds:max[10s])
          and on (cluster) last_over_time(cluster:pve_ha_disarmed:group[10s])
          unless on (cluster, id)
          (pve_up == 1 and on (cluster, id) (pve_guest_info and on (cluster, node) (quorate:node_up == 1)))
          or on (cluster, id) last_over_time(quorate:ha:stays{alertname="HAFailoverDisarmed"}[10s])
        for: 1m # if HA is armed again at once, there is nothing to do
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: >-
            HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is off because HA is disarmed
            {{- with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            The node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} was lost, and HA was disarmed before
            the guest ran on another node. The guest stays off until you run "ha-manager crm-command arm-ha".
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverDisarmed.md

      # pve_ha_failover_in_progress_seconds has no series for guests that are frozen because their node reboots or
      # shuts down normally. If another node fails, it can be the HA master, and the next one begins the fencing again.
      - alert: HAServiceFrozenOnDeadNode
        expr: |
          (
              last_over_time(cluster_id:pve_ha_failover_in_progress_seconds:max[10s])
            unless on (cluster)
              last_over_time(cluster:pve_ha_disarmed:group[10s])
            unless on (cluster, id)
              last_over_time(cluster_id_state:pve_ha_state:max{state=~"fence|recovery"}[10s])
          )
            * on (cluster, id) group_left (node) topk by (cluster, id) (1, last_over_time(cluster_id_node:pve_ha_service_node_info:topk[10s]))
          and on (cluster, node)
            last_over_time(cluster_node_state:pve_ha_state:max{state=~"unknown|gone"}[10s])
          unless on (cluster, id)
          (
            pve_ha_failover_in_progress_seconds and on (cluster) (quorate:members_changed == 1)
            unless on (cluster, id) ALERTS{alertname="HAServiceFrozenOnDeadNode", alertstate="firing"}
          )
          or on (cluster, id) last_over_time(quorate:ha:stays{alertname="HAServiceFrozenOnDeadNode"}[10s])
        for: 3m # the HA manager marks a lost node "fence" after 60 s; this is three times as long
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: >-
            HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is stuck on the offline node
            {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.node }} has been offline{{ with $value }} for {{ . | humanizeDuration }}{{ end }}, and the HA
            manager does not start {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} on another node.
            It will not do this later either: you must act.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceFrozenOnDeadNode.md

      - alert: HAManagerDead
        expr: |
          time() - cluster:pve_ha_manager_last_update_timestamp_seconds:max > 120
            and on (cluster) last_over_time(cluster:pve_ha_requested_state_started:count[10s]) > 0
            and on (cluster) last_over_time(quorate:ha_manager_stopped[10s])
            unless on (cluster) (quorate:members_changed == 1 unless on (cluster) ALERTS{alertname="HAManagerDead", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ha:stays{alertname="HAManagerDead"}[10s])
        for: 3m # the lock of the old master expires after 120 s, also after an outage; then the next master needs a round of 10 s
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: "The HA manager does not work{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            No HA master has been active{{ with $value }} for {{ . | humanizeDuration }}{{ end }}. If a node fails now,
            its HA guests are not restarted.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md

      - alert: HANoMaster
        expr: |
          cluster:pve_ha_requested_state_started:count > 0 unless on (cluster) pve_ha_manager_info
          and on (cluster) (pve_ha_quorate == 1 unless (up == 0 or quorate_scrape_copies_omitted == 1)) # after a restart, Prometheus still has the count from before
          or on (cluster) last_over_time(quorate:ha:stays{alertname="HANoMaster"}[10s])
        for: 2m # the first master needs a round of 10 s, or 120 s if the lock of a former master must expire first
        labels:
          severity: critical
          subject: ha
        annotations:
          summary: "HA has no master{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Guests are managed by HA{{ with $value }} (number: {{ . }}){{ end }}, but no node has become HA master. HA
            does not start these guests, and does not restart them when a node fails.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HANoMaster.md

      # The time of the last update does not change. Its age is not enough, because the clocks of Prometheus and the node can differ.
      - alert: HALRMDead
        expr: |
          time() - max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds) > 30
            and on (cluster, node)
            (
              max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds)
              == max by (cluster, node) (pve_ha_lrm_last_update_timestamp_seconds offset 30s)
            )
            and on (cluster, node) last_over_time(cluster_node_state:pve_ha_state:max{state="online"}[10s])
            unless on (cluster) last_over_time(quorate:ha_manager_stopped[10s])
          or on (cluster, node) (
            0 * max by (cluster, node) (ALERTS{alertname="HALRMDead", alertstate="firing"})
            and on (cluster, node) last_over_time(cluster_node_state:pve_ha_state:max{state!="gone"}[10s])
            and on (cluster, node) (changes(pve_ha_lrm_last_update_timestamp_seconds[1m]) == 0)
            unless on (cluster, node) (changes(pve_ha_lrm_last_update_timestamp_seconds[1m]) > 0)
          )
          or on (cluster, node) last_over_time(quorate:ha:stays{alertname="HALRMDead"}[10s])
        for: 3m # Proxmox VE calls the agent dead after 30 s; if it manages guests, the watchdog resets the node within 60 s more
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: >-
            The HA agent of node {{ $labels.node }} does not work{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.node }} is online, but its HA agent (pve-ha-lrm) has not reported{{ with $value }} for
            {{ . | humanizeDuration }}{{ end }}. HA cannot start or stop guests there.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HALRMDead.md

      # For the guests of a node that is not fenced in time, HAFenceNotConfirmed fires instead.
      - alert: HAFailoverSlow
        expr: |
          last_over_time(cluster_id:pve_ha_failover_in_progress_seconds:max[10s]) > 240
          unless on (cluster) max_over_time(quorate:outage[10m])
          unless on (cluster, id)
          (
            cluster_id_node:pve_ha_service_node_info:topk
            and on (cluster, node) (ALERTS_FOR_STATE{alertname="HAFenceNotConfirmed"} < time() - 120)
            unless on (cluster, id) ALERTS{alertname="HAFailoverSlow", alertstate="firing"}
          )
          or on (cluster, id) last_over_time(quorate:ha:stays{alertname="HAFailoverSlow"}[10s])
        for: 0s # the expression has the limit: 140 s are usual, 200 s if the HA master was on the lost node
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: >-
            Failover of HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} takes longer than 4 minutes
            {{- with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            The node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} was lost
            {{- with $value }} {{ . | humanizeDuration }} ago{{ end }}, and the guest does not run on another node yet.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverSlow.md

      # Records failovers that failed without a critical alert. It looks for critical alerts
      # of the last 20 minutes, because they can end before the count does. Those that began earlier are about another failover.
      - alert: HAFailoverFailed
        expr: |
          max by (cluster, node) (increase(pve_ha_failover_failed_total[15m])) > 0
          unless on (cluster)
          (
            max_over_time(ALERTS{alertname=~"HAServiceError|HARecoveryStuck|HAFenceNotConfirmed|HAServiceFrozenOnDeadNode|HAFailoverDisarmed", alertstate="firing"}[20m])
            unless ignoring (alertstate) (max_over_time(ALERTS_FOR_STATE{subject="ha"}[20m]) < time() - 1200)
          )
        for: 1m # the critical alert with the reason may come a few scrapes after the count
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: >-
            HA failover of guests of node {{ $labels.node }} failed{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            In the last 15 minutes, guests of {{ $labels.node }} were not restarted on another node in time, or ended in
            state error (number: about {{ $value | printf "%.0f" }}).
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

      - alert: HADisarmed
        expr: |
          last_over_time(cluster:pve_ha_disarmed:group[10s])
          or on (cluster) last_over_time(quorate:ha:stays{alertname="HADisarmed"}[10s])
        for: 1h # HA is disarmed for work on the cluster network, which takes less than an hour
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: "HA has been disarmed for over an hour{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            HA was disarmed by hand and is not armed again. If a node fails now, its HA guests are not restarted.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HADisarmed.md

      - alert: HAMaintenanceLeftOn
        expr: |
          max by (cluster, node) (last_over_time(cluster_node_state:pve_ha_state:max{state="maintenance"}[10s])) == 1
          or on (cluster, node) last_over_time(quorate:ha:stays{alertname="HAMaintenanceLeftOn"}[10s])
        for: 8h # a working day
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: >-
            Node {{ $labels.node }} has been in HA maintenance for over 8 hours{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            No HA guest runs on {{ $labels.node }} during maintenance. If another node fails, there is less room for its
            guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMaintenanceLeftOn.md
