# Generated from alerts/source in the repository of Quorate. Do not edit.

# High availability (HA) of Proxmox VE.
#
# Times of the HA manager: it marks a lost node "fence" after 60 s. Fencing is confirmed
# when the lock of that node expires, after 120 s. The guests get a new node in the next round, 10 s later.
#
# The exporters measure for how long a condition such as "fence" has lasted. The value is 1 while its time does not run. Most
# conditions are normal for a moment. So the fault of an alert has a condition only from a limit on, and the 0 at its end.
# "for" is added to that limit. The alert continues for up to a day without data, while its cluster has a target.
#
# A Prometheus that was off for long has only old values at first. So critical alerts with "for: 0s" do not use these for 75 s.
groups:
  - name: quorate-ha
    interval: 15s
    rules:
      # 1 while HA is disarmed, else 0. pve_ha_armed is also 0 on a node with a wrong clock, which takes the master for dead.
      - record: quorate:ha_disarmed
        expr: max by (cluster) (pve_ha_disarmed{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0))

      # The time since the loss of its node, for each guest that waits for its failover.
      - record: quorate:ha_failover:seconds
        expr: max by (cluster, id) (pve_ha_failover_in_progress_seconds{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0))

      # The last time at which the HA master wrote its status.
      - record: cluster:pve_ha_manager_last_update_timestamp_seconds:max
        expr: max by (cluster) (pve_ha_manager_last_update_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})

      # For how long a condition has lasted, 0 for health. 90 s are more than one scrape, and less than the 5 minutes for which
      # Prometheus keeps a series that has ended during its restart.
      - record: quorate:ha_condition:seconds
        expr: max by (cluster, condition, node) (last_over_time(quorate_ha_condition_seconds{id="", job=~"proxmox|ceph|quorate-ceph"}[90s]))

      # The same for guests. A healthy guest has no series, so its condition is over if only the others are reported.
      - record: quorate:ha_guest_condition:seconds
        expr: |-
          max by (cluster, condition, id, node) (
            last_over_time(quorate_ha_condition_seconds{id!="", job=~"proxmox|ceph|quorate-ceph"}[90s])
            or 0 * (last_over_time(quorate_ha_condition_seconds{id!="", job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:ha_condition_seconds:last_1d{id!=""}[2h])) and on (cluster) last_over_time(quorate_ha_condition_seconds{id="", job=~"proxmox|ceph|quorate-ceph"}[90s])
          )

      - alert: HAServiceError
        expr: |-
          max by (cluster, id) (
            quorate:ha_guest_condition:seconds{condition="error"}
            or (last_over_time(quorate:ha_guest_condition:seconds{condition="error"}[2h]) or last_over_time(quorate:ha_guest_condition:seconds:last_1d{condition="error"}[2h])) and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 75s)
          ) > 0
        for: 0s # the manager has given up: the state changes only when you act
        labels:
          severity: critical
          subject: ha
        annotations:
          description: 'The HA manager could not start, stop or move {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}, and has given up. It ignores this guest until you disable it and start it again.{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed{{ if ne .Labels.cause "other" }}, class of the error: {{ .Labels.cause }}{{ end }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md
          summary: HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} {{- with printf "pve_guest_info{cluster=%q, id=%q, name!='', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} on {{ . | first | label "node" }}{{ end }} is in state error{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HARecoveryStuck reports.
      - record: quorate:ha_recovery_stuck
        expr: quorate:ha_guest_condition:seconds{condition="recovery"} >= 30 or quorate:ha_guest_condition:seconds{condition="recovery"} == 0

      # The guest of a fenced node gets a new node within one round of 10 s, or never.
      - alert: HARecoveryStuck
        expr: max by (cluster, id, node) ((((last_over_time(quorate:ha_recovery_stuck[2h]) or last_over_time(quorate:ha_recovery_stuck:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 30s # a minute with the limit in the fault
        labels:
          severity: critical
          subject: ha
        annotations:
          description: Node {{ $labels.node }} was lost, and HA finds no online node that may run its guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}. The guest stays off until there is one.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HARecoveryStuck.md
          summary: 'HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is off: no other node may run it{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that HAFenceNotConfirmed reports.
      - record: quorate:ha_fence_not_confirmed
        expr: quorate:ha_condition:seconds{condition="fence"} >= 120 or quorate:ha_condition:seconds{condition="fence"} == 0

      # Fencing usually takes 60 to 70 s; the lock of the lost node expires after 120 s.
      - alert: HAFenceNotConfirmed
        expr: max by (cluster, node) ((((last_over_time(quorate:ha_fence_not_confirmed[2h]) or last_over_time(quorate:ha_fence_not_confirmed:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 1m # 3 minutes with the limit in the fault
        labels:
          severity: critical
          subject: ha
        annotations:
          description: The HA manager has tried to fence {{ $labels.node }} for more than 3 minutes. The node may still run and write to shared disks, so its HA guests are not started on other nodes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFenceNotConfirmed.md
          summary: Fencing of node {{ $labels.node }} is not confirmed{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Above 0 for a guest that is not back after the loss of its node. Guests that run on an online node were started by hand, so they
      # get 0. The online node matters: Proxmox VE shows the guests of a lost node as running for 5 more minutes.
      - record: quorate:ha_failover_awaited
        expr: |-
          0 * quorate:ha_guest_condition:seconds{condition=~"lost|failover|disarmed"}
            and on (cluster, id) (quorate:guest_in_question == 1 and on (cluster, node) quorate:node_up == 1)
          or quorate:ha_guest_condition:seconds{condition=~"lost|failover|disarmed"}

      # If HA is disarmed during a failover, the guest may have a new node already, but is not started there. If HA is armed again
      # within a minute, there is nothing to do.
      - record: quorate:ha_failover_disarmed
        expr: quorate:ha_failover_awaited{condition="disarmed"} >= 60 or quorate:ha_failover_awaited{condition="disarmed"} == 0

      - alert: HAFailoverDisarmed
        expr: |-
          max by (cluster, id) (
            quorate:ha_failover_disarmed
            or (last_over_time(quorate:ha_failover_disarmed[2h]) or last_over_time(quorate:ha_failover_disarmed:last_1d[2h])) and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 75s)
          ) > 0
          and on (cluster) up{job="proxmox"}
        for: 0s # the limit is in quorate:ha_failover_disarmed
        labels:
          severity: critical
          subject: ha
        annotations:
          description: The node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} was lost, and HA was disarmed before the guest ran on another node. The guest stays off until you run "ha-manager crm-command arm-ha".
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverDisarmed.md
          summary: HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is off because HA is disarmed{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HAServiceFrozenOnDeadNode reports.
      - record: quorate:ha_service_frozen
        expr: quorate:ha_guest_condition:seconds{condition="unfenced"} >= 120 or quorate:ha_guest_condition:seconds{condition="unfenced"} == 0

      # The HA manager marks a lost node "fence" after 60 s.
      - alert: HAServiceFrozenOnDeadNode
        expr: max by (cluster, id, node) ((((last_over_time(quorate:ha_service_frozen[2h]) or last_over_time(quorate:ha_service_frozen:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 1m # 3 minutes with the limit in the fault
        labels:
          severity: critical
          subject: ha
        annotations:
          description: '{{ $labels.node }} has been offline for at least {{ $value | humanizeDuration }}, and the HA manager does not start {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} on another node. It will not do this later either: you must act.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceFrozenOnDeadNode.md
          summary: HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is stuck on the offline node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HAManagerDead reports.
      - record: quorate:ha_manager_dead
        expr: quorate:ha_condition:seconds{condition="manager"} >= 165 or quorate:ha_condition:seconds{condition="manager"} == 0

      # The lock of the old master expires after 120 s, also after an outage; then the next master needs a round of 10 s.
      - alert: HAManagerDead
        expr: max by (cluster) ((((last_over_time(quorate:ha_manager_dead[2h]) or last_over_time(quorate:ha_manager_dead:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 15s # 3 minutes with the limit in the fault
        labels:
          severity: critical
          subject: ha
        annotations:
          description: No HA master has been active for at least {{ $value | humanizeDuration }}. If a node fails now, its HA guests are not restarted.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md
          summary: The HA manager does not work{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HANoMaster reports.
      - record: quorate:ha_no_master
        expr: quorate:ha_condition:seconds{condition="no_master"} >= 60 or quorate:ha_condition:seconds{condition="no_master"} == 0

      # The first master needs a round of 10 s, or 120 s if the lock of a former master must expire first.
      - alert: HANoMaster
        expr: max by (cluster) ((((last_over_time(quorate:ha_no_master[2h]) or last_over_time(quorate:ha_no_master:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 1m # 2 minutes with the limit in the fault
        labels:
          severity: critical
          subject: ha
        annotations:
          description: 'Guests are managed by HA {{- with printf "cluster:pve_ha_requested_state_started:count{cluster=%q}" (or $labels.cluster "") | query }} (number: {{ . | first | value }}){{ end }}, but no node has become HA master. HA does not start these guests, and does not restart them when a node fails.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HANoMaster.md
          summary: HA has no master{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HALRMDead reports.
      - record: quorate:ha_lrm_dead
        expr: quorate:ha_condition:seconds{condition="agent"} >= 120 or quorate:ha_condition:seconds{condition="agent"} == 0

      # Proxmox VE calls the agent dead after 30 s; if it manages guests, the watchdog resets the node within 60 s more.
      - alert: HALRMDead
        expr: max by (cluster, node) ((((last_over_time(quorate:ha_lrm_dead[2h]) or last_over_time(quorate:ha_lrm_dead:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}))
        for: 1m # 3 minutes with the limit in the fault
        labels:
          severity: warning
          subject: ha
        annotations:
          description: '{{ $labels.node }} is online, but its HA agent (pve-ha-lrm) has not reported for at least {{ $value | humanizeDuration }}. HA cannot start or stop guests there.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HALRMDead.md
          summary: The HA agent of node {{ $labels.node }} does not work{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HAFailoverSlow reports.
      - record: quorate:ha_failover_slow
        expr: |-
          quorate:ha_failover:seconds > 240
          and on (cluster, id) quorate:ha_guest_condition:seconds{condition="failover"} >= 120
          unless on (cluster, id) (cluster_id_state:pve_ha_state:max{state="fence"} or quorate:ha_guest_condition:seconds{condition="unfenced"} > 0)
          or max by (cluster, id) (quorate:ha_guest_condition:seconds{condition="failover"} == 0)

      # 140 s since the loss are usual, 200 s if the HA master was on the lost node. HA must have worked for 2 minutes of that time:
      # it cannot during an outage. Until the node is fenced, HAServiceFrozenOnDeadNode or HAFenceNotConfirmed fires instead.
      - alert: HAFailoverSlow
        expr: ((last_over_time(quorate:ha_failover_slow[2h]) or last_over_time(quorate:ha_failover_slow:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 0s # the limit is in the fault
        labels:
          severity: warning
          subject: ha
        annotations:
          description: The node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} was lost at least {{ $value | humanizeDuration }} ago, and the guest does not run on another node yet.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverSlow.md
          summary: Failover of HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} takes longer than 4 minutes{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that HAFailoverFailed reports.
      - record: quorate:ha_failover_failed:seen
        expr: |-
          group by (cluster, id, node) (
            quorate:ha_failover_awaited{condition="lost"} >= 360
            or quorate:ha_failover_awaited{condition="lost"} > 0
            and on (cluster, id) (quorate:ha_guest_condition:seconds{condition="error"} > 0 or quorate:ha_recovery_stuck >= 60)
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, HAFailoverFailed reads the last value.
      - record: quorate:ha_failover_failed:lasting
        expr: |-
          group without () (quorate:ha_failover_failed:seen and present_over_time(quorate:ha_failover_failed:seen[45s])) and quorate:ha_failover_failed:seen offset 1s and quorate:ha_failover_failed:seen offset 1s
          or 0 * (
            ((last_over_time(quorate:ha_failover_failed:lasting[2h]) or last_over_time(quorate:ha_failover_failed:lasting:last_14d[2h])) > 0) and on (cluster) present_over_time(quorate_ha_condition_seconds{condition="manager", job=~"proxmox|ceph|quorate-ceph"}[90s])
            unless on (cluster, id) quorate:ha_failover_awaited > 0
          ) unless (quorate:ha_failover_failed:seen and present_over_time(quorate:ha_failover_failed:seen[45s]))

      # HA has given up, finds no node, or has needed twice the usual time. The label node is the lost node. An exporter that has
      # restarted may not know that node. It then reports only the condition "failover", with which the alert goes on.
      - alert: HAFailoverFailed
        expr: |-
          (quorate:ha_failover_failed:seen and present_over_time(quorate:ha_failover_failed:seen[45s])
          or ((last_over_time(quorate:ha_failover_failed:lasting[2h]) or last_over_time(quorate:ha_failover_failed:lasting:last_14d[2h])) > 0) and on (cluster) up{job="proxmox"})
          and on (cluster) (present_over_time(quorate:ha_failover_failed:seen[45s]) or present_over_time(up{job="proxmox"}[10m] offset 75s))
        for: 0s # the limits are in the fault: it must not fire later than HAServiceError and HARecoveryStuck, which it suppresses
        labels:
          severity: critical
          subject: ha
        annotations:
          description: '{{ if printf "quorate:ha_guest_condition:seconds{cluster=%q, id=%q, condition=''error''} > 0" (or $labels.cluster "") $labels.id | query }}HA could not start it, and has given up. It ignores this guest until you disable it and start it again. {{- else if printf "quorate:ha_condition:seconds{cluster=%q, condition=~''manager|no_master''} > 0" (or $labels.cluster "") | query }}The HA manager does not work. {{- else if printf "quorate:ha_guest_condition:seconds{cluster=%q, id=%q, condition=''recovery''} > 0" (or $labels.cluster "") $labels.id | query }}HA finds no online node that may run it. {{- else if printf "quorate:ha_guest_condition:seconds{cluster=%q, id=%q, condition=''disarmed''} > 0" (or $labels.cluster "") $labels.id | query }}HA was disarmed before the guest ran on another node. {{- else if printf "quorate:ha_guest_condition:seconds{cluster=%q, id=%q, condition=''unfenced''} > 0" (or $labels.cluster "") $labels.id | query }}HA has not begun to fence its node. {{- else if printf "cluster_id_state:pve_ha_state:max{cluster=%q, id=%q, state=''fence''}" (or $labels.cluster "") $labels.id | query -}} The fencing of its node is not confirmed. {{- else }}No node has reported a successful start.{{ end }}{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed{{ if ne .Labels.cause "other" }}, class of the error: {{ .Labels.cause }}{{ end }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md
          summary: Failover of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} from {{ $labels.node }} failed{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Failovers that were late, but went on before a critical alert fired.
      - alert: HAFailoverLate
        expr: |-
          count by (cluster, node) (
            time() - max by (cluster, node, id) (last_over_time(quorate_ha_failover_late_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[15m])) < 900
          )
        for: 1m # the guests of a node start one after the other
        labels:
          severity: warning
          subject: ha
        annotations:
          description: 'In the last 15 minutes, guests of {{ $labels.node }} were not restarted on another node in time (number: {{ $value }}).'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverLate.md
          summary: HA failover of guests of node {{ $labels.node }} was late{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: HADisarmed
        expr: ((last_over_time(quorate:ha_disarmed[2h]) or last_over_time(quorate:ha_disarmed:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 1h # HA is disarmed for work on the cluster network, which takes less than an hour
        labels:
          severity: warning
          subject: ha
        annotations:
          description: HA was disarmed by hand and is not armed again. If a node fails now, its HA guests are not restarted.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HADisarmed.md
          summary: HA has been disarmed for over an hour{{ with $labels.cluster }} ({{ . }}){{ end }}

      - record: quorate:ha_maintenance
        expr: max by (cluster, node) (cluster_node_state:pve_ha_state:max{state="maintenance"} or 0 * cluster_node_state:pve_ha_state:max)

      # Old values count only while no node has a new one, so the alert of a removed node ends.
      - alert: HAMaintenanceLeftOn
        expr: (quorate:ha_maintenance or on (cluster) (last_over_time(quorate:ha_maintenance[2h]) or last_over_time(quorate:ha_maintenance:last_1d[2h]))) == 1 and on (cluster) up{job="proxmox"}
        for: 8h # a working day
        labels:
          severity: warning
          subject: ha
        annotations:
          description: No HA guest runs on {{ $labels.node }} during maintenance. If another node fails, there is less room for its guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMaintenanceLeftOn.md
          summary: Node {{ $labels.node }} has been in HA maintenance for over 8 hours{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The states of each HA guest are recorded in this group.
  - name: quorate-ha-guests
    interval: 30s
    rules:
      # The HA state of each guest, and of each node (id="node/NAME").
      - record: cluster_id_state:pve_ha_state:max
        expr: max by (cluster, id, state) (pve_ha_state{job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0))

      # The node of each HA guest. While a guest moves, exporters can disagree: then one of the nodes is chosen. After a restart, Prometheus
      # still has the node from before for 5 minutes, beside the new one of the same exporter. Of these, the newer sample counts.
      - record: cluster_id_node:pve_ha_service_node_info:topk
        expr: |-
          group by (cluster, id, node) (
            topk by (cluster, id) (1, (timestamp(pve_ha_service_node_info{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0)))
          )

      # Number of guests that HA must keep running.
      - record: cluster:pve_ha_requested_state_started:count
        expr: count by (cluster) (quorate:ha_requested{state="started"})

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ha-last-known
    interval: 4m
    rules:
      - record: quorate:ha_condition_seconds:last_1d
        expr: last_over_time(quorate_ha_condition_seconds{job=~"proxmox|ceph|quorate-ceph"}[22h])

      - record: quorate:ha_guest_condition:seconds:last_1d
        expr: last_over_time(quorate:ha_guest_condition:seconds[22h])

      - record: quorate:ha_recovery_stuck:last_1d
        expr: last_over_time(quorate:ha_recovery_stuck[22h])

      - record: quorate:ha_fence_not_confirmed:last_1d
        expr: last_over_time(quorate:ha_fence_not_confirmed[22h])

      - record: quorate:ha_failover_disarmed:last_1d
        expr: last_over_time(quorate:ha_failover_disarmed[22h])

      - record: quorate:ha_service_frozen:last_1d
        expr: last_over_time(quorate:ha_service_frozen[22h])

      - record: quorate:ha_manager_dead:last_1d
        expr: last_over_time(quorate:ha_manager_dead[22h])

      - record: quorate:ha_no_master:last_1d
        expr: last_over_time(quorate:ha_no_master[22h])

      - record: quorate:ha_lrm_dead:last_1d
        expr: last_over_time(quorate:ha_lrm_dead[22h])

      - record: quorate:ha_failover_slow:last_1d
        expr: last_over_time(quorate:ha_failover_slow[22h])

      - record: quorate:ha_failover_failed:lasting:last_14d
        expr: last_over_time(quorate:ha_failover_failed:lasting[13d22h])

      - record: quorate:ha_disarmed:last_1d
        expr: last_over_time(quorate:ha_disarmed[22h])

      - record: quorate:ha_maintenance:last_1d
        expr: last_over_time(quorate:ha_maintenance[22h])
