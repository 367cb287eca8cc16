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
macros:
  # For an "if" in a text: the guest of the alert has this condition.
  - name: guest_has
    parameters: [KIND]
    text: printf "quorate:ha_guest_condition:seconds{cluster=%q, id=%q, condition='KIND'} > 0" (or $labels.cluster "") $labels.id | query

groups:
  - name: quorate-ha
    interval: 15s
    rules:
      # The last time at which the HA master wrote its status.
      - record: cluster:pve_ha_manager_last_update_timestamp_seconds:max
        expr: max by (cluster) (pve_ha_manager_last_update_timestamp_seconds)

      # For how long a condition has lasted, 0 for health. 90 s are more than one scrape, and less than the 5 minutes for which
      # Prometheus keeps a series that has ended during its restart.
      - record: quorate:ha_condition:seconds
        expr: max by (cluster, condition, node) (last_over_time(quorate_ha_condition_seconds{id=""}[90s]))

      # The same for guests. A healthy guest has no series, so its condition is over if only the others are reported.
      - record: quorate:ha_guest_condition:seconds
        expr: |
          max by (cluster, condition, id, node) (
            last_over_time(quorate_ha_condition_seconds{id!=""}[90s])
            or 0 * $last_known(quorate_ha_condition_seconds{id!=""}, 1d) and on (cluster) last_over_time(quorate_ha_condition_seconds{id=""}[90s])
          )

      - alert: HAServiceError
        expr: |
          max by (cluster, id) (
            quorate:ha_guest_condition:seconds{condition="error"}
            or $last_known(quorate:ha_guest_condition:seconds{condition="error"}, 1d) and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 75s)
          ) > 0
        for: 0s # the manager has given up: the state changes only when you act
        severity: critical
        about: [id]
        short: The guest has the HA state error
        title: >-
          HA guest $id($labels.id)$name_of($labels.id)
          {{- with printf "pve_guest_info{cluster=%q, id=%q, name!=''}" (or $labels.cluster "") $labels.id | query }}
          on {{ . | first | label "node" }}{{ end }} is in state error
        end: HA guest $id($labels.id) is no longer in state error
        description: >-
          The HA manager could not start, stop or move $id($labels.id), and
          has given up. It ignores this guest until you disable it and start it again.$with_guest_failure(){{ end }}

      # The guest of a fenced node gets a new node within one round of 10 s, or never.
      - alert: HARecoveryStuck
        fault: quorate:ha_guest_condition:seconds{condition="recovery"} >= 30 or quorate:ha_guest_condition:seconds{condition="recovery"} == 0
        recorded_as: quorate:ha_recovery_stuck
        steady: true
        hold: 1d
        expr: max by (cluster, id, node) ($firing())
        for: 30s # a minute with the limit in the fault
        severity: critical
        about: [node, id]
        short: No online node may run the guest
        title: >-
          HA guest $id($labels.id) is off:
          no other node may run it
        end: HA guest $id($labels.id) no longer waits for a node
        description: >-
          Node {{ $labels.node }} was lost, and HA finds no online node that may run its guest
          $id($labels.id). The guest stays off until there is one.

      # Fencing usually takes 60 to 70 s; the lock of the lost node expires after 120 s.
      - alert: HAFenceNotConfirmed
        fault: quorate:ha_condition:seconds{condition="fence"} >= 120 or quorate:ha_condition:seconds{condition="fence"} == 0
        recorded_as: quorate:ha_fence_not_confirmed
        steady: true
        hold: 1d
        expr: max by (cluster, node) ($firing())
        for: 1m # 3 minutes with the limit in the fault
        severity: critical
        about: [node]
        short: HA cannot confirm the fence
        title: Fencing of node {{ $labels.node }} is not confirmed
        end: HA no longer waits for the fencing of node {{ $labels.node }}
        description: >-
          The HA manager has tried to fence {{ $labels.node }} for more than 3 minutes. The node may still run and write
          to shared disks, so its HA guests are not started on other nodes.

      # Above 0 for a guest that is not back after the loss of its node. Guests that run on an online node were started by hand, so they
      # get 0. The online node matters: Proxmox VE shows the guests of a lost node as running for 5 more minutes.
      - record: quorate:ha_failover_awaited
        expr: |
          0 * quorate:ha_guest_condition:seconds{condition=~"lost|failover|disarmed"}
            and on (cluster, id) (quorate:guest_in_question == 1 and on (cluster, node) quorate:node_up == 1)
          or quorate:ha_guest_condition:seconds{condition=~"lost|failover|disarmed"}

      # If HA is disarmed during a failover, the guest may have a new node already, but is not started there. If HA is armed again
      # within a minute, there is nothing to do.
      - record: quorate:ha_failover_disarmed
        expr: quorate:ha_failover_awaited{condition="disarmed"} >= 60 or quorate:ha_failover_awaited{condition="disarmed"} == 0

      - alert: HAFailoverDisarmed
        expr: |
          max by (cluster, id) (
            quorate:ha_failover_disarmed
            or $last_known(quorate:ha_failover_disarmed, 1d) and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 75s)
          ) > 0
          and on (cluster) up{job="proxmox"}
        for: 0s # the limit is in quorate:ha_failover_disarmed
        severity: critical
        about: [id]
        short: 'No failover: HA is disarmed'
        title: HA guest $id($labels.id) is off because HA is disarmed
        end: HA guest $id($labels.id) no longer waits for HA to be armed
        description: >-
          The node of $id($labels.id) was lost, and HA was disarmed before
          the guest ran on another node. The guest stays off until you run "ha-manager crm-command arm-ha".

      # The HA manager marks a lost node "fence" after 60 s.
      - alert: HAServiceFrozenOnDeadNode
        fault: quorate:ha_guest_condition:seconds{condition="unfenced"} >= 120 or quorate:ha_guest_condition:seconds{condition="unfenced"} == 0
        recorded_as: quorate:ha_service_frozen
        steady: true
        hold: 1d
        expr: max by (cluster, id, node) ($firing())
        for: 1m # 3 minutes with the limit in the fault
        severity: critical
        about: [node, id]
        short: The guest is stuck on an offline node
        title: >-
          HA guest $id($labels.id) is stuck on the offline node
          {{ $labels.node }}
        end: HA guest $id($labels.id) is no longer stuck on node {{ $labels.node }}
        description: >-
          {{ $labels.node }} has been offline for at least {{ $value | humanizeDuration }}, and the HA
          manager does not start $id($labels.id) on another node.
          It will not do this later either: you must act.

      # The lock of the old master expires after 120 s, also after an outage; then the next master needs a round of 10 s.
      - alert: HAManagerDead
        fault: quorate:ha_condition:seconds{condition="manager"} >= 165 or quorate:ha_condition:seconds{condition="manager"} == 0
        recorded_as: quorate:ha_manager_dead
        steady: true
        hold: 1d
        expr: max by (cluster) ($firing())
        for: 15s # 3 minutes with the limit in the fault
        severity: critical
        short: No HA master is active
        title: "The HA manager does not work"
        end: the HA manager works again
        description: >-
          No HA master has been active for at least {{ $value | humanizeDuration }}. If a node fails now,
          its HA guests are not restarted.

      # The first master needs a round of 10 s, or 120 s if the lock of a former master must expire first.
      - alert: HANoMaster
        fault: quorate:ha_condition:seconds{condition="no_master"} >= 60 or quorate:ha_condition:seconds{condition="no_master"} == 0
        recorded_as: quorate:ha_no_master
        steady: true
        hold: 1d
        expr: max by (cluster) ($firing())
        for: 1m # 2 minutes with the limit in the fault
        severity: critical
        short: HA has never had a master
        title: "HA has no master"
        end: HA has a master again
        description: >-
          Guests are managed by HA
          {{- with printf "cluster:pve_ha_requested_state_started:count{cluster=%q}" (or $labels.cluster "") | query }}
          (number: {{ . | first | value }}){{ end }}, but no node has become HA master. HA
          does not start these guests, and does not restart them when a node fails.

      # Proxmox VE calls the agent dead after 30 s; if it manages guests, the watchdog resets the node within 60 s more.
      - alert: HALRMDead
        fault: quorate:ha_condition:seconds{condition="agent"} >= 120 or quorate:ha_condition:seconds{condition="agent"} == 0
        recorded_as: quorate:ha_lrm_dead
        steady: true
        hold: 1d
        expr: max by (cluster, node) ($firing())
        for: 1m # 3 minutes with the limit in the fault
        severity: warning
        about: [node]
        short: The HA agent does not report
        title: The HA agent of node {{ $labels.node }} does not work
        end: the HA agent of node {{ $labels.node }} is no longer overdue
        description: >-
          {{ $labels.node }} is online, but its HA agent (pve-ha-lrm) has not reported for at least
          {{ $value | humanizeDuration }}. HA cannot start or stop guests there.

      # 140 s since the loss are usual, 200 s if the HA master was on the lost node. HA must have worked for 2 minutes of that time:
      # it cannot during an outage. Until the node is fenced, HAServiceFrozenOnDeadNode or HAFenceNotConfirmed fires instead.
      - alert: HAFailoverSlow
        fault: |
          quorate:ha_failover:seconds > 240
          and on (cluster, id) quorate:ha_guest_condition:seconds{condition="failover"} >= 120
          unless on (cluster, id) (cluster_id_state:pve_ha_state:max{state="fence"} or quorate:ha_guest_condition:seconds{condition="unfenced"} > 0)
          or max by (cluster, id) (quorate:ha_guest_condition:seconds{condition="failover"} == 0)
        recorded_as: quorate:ha_failover_slow
        steady: true
        hold: 1d
        for: 0s # the limit is in the fault
        severity: warning
        about: [id]
        short: The failover takes too long
        title: Failover of HA guest $id($labels.id)$name_of($labels.id) takes longer than 4 minutes
        end: HA guest $id($labels.id) no longer waits for its failover
        description: >-
          The node of $id($labels.id) was lost
          at least {{ $value | humanizeDuration }} ago, and the guest does not run on another node yet.

      # HA has given up, finds no node, or has needed twice the usual time. The label node is the lost node. An exporter that has
      # restarted may not know that node. It then reports only the condition "failover", with which the alert goes on.
      - alert: HAFailoverFailed
        fault: |
          group by (cluster, id, node) (
            quorate:ha_failover_awaited{condition="lost"} >= 360
            or quorate:ha_failover_awaited{condition="lost"} > 0
            and on (cluster, id) (quorate:ha_guest_condition:seconds{condition="error"} > 0 or quorate:ha_recovery_stuck >= 60)
          )
        recorded_as: quorate:ha_failover_failed:seen
        healthy: |
          $held() and on (cluster) present_over_time(quorate_ha_condition_seconds{condition="manager"}[90s])
          unless on (cluster, id) quorate:ha_failover_awaited > 0
        hold: 14d
        expr: |
          $firing()
          and on (cluster) (present_over_time(quorate:ha_failover_failed:seen[45s]) or present_over_time(up{job="proxmox"}[10m] offset 75s))
        for: 0s # the limits are in the fault: it must not fire later than HAServiceError and HARecoveryStuck, which it suppresses
        severity: critical
        about: [node, id]
        short: The failover has failed
        title: Failover of $id($labels.id)$name_of($labels.id) from {{ $labels.node }} failed
        end: HA guest $id($labels.id) no longer waits for its failover from {{ $labels.node }}
        description: >-
          {{ if $guest_has(error) }}HA could not start it, and has given up. It ignores this guest until you disable it and start it again.
          {{- else if printf "quorate:ha_condition:seconds{cluster=%q, condition=~'manager|no_master'} > 0" (or $labels.cluster "") | query }}The HA manager does not work.
          {{- else if $guest_has(recovery) }}HA finds no online node that may run it.
          {{- else if $guest_has(disarmed) }}HA was disarmed before the guest ran on another node.
          {{- else if $guest_has(unfenced) }}HA has not begun to fence its node.
          {{- else if printf "cluster_id_state:pve_ha_state:max{cluster=%q, id=%q, state='fence'}" (or $labels.cluster "") $labels.id | query -}}
          The fencing of its node is not confirmed.
          {{- else }}No node has reported a successful start.{{ end }}$with_guest_failure(){{ end }}

      # Failovers that were late, but went on before a critical alert fired.
      - alert: HAFailoverLate
        expr: |
          count by (cluster, node) (
            time() - max by (cluster, node, id) (last_over_time(quorate_ha_failover_late_timestamp_seconds[15m])) < 900
          )
        for: 1m # the guests of a node start one after the other
        severity: warning
        about: [node]
        ends_by_itself: it is about the past minutes
        short: HA did not restart guests in time
        title: HA failover of guests of node {{ $labels.node }} was late
        end: no further failover of guests of node {{ $labels.node }} has been late for 15 minutes
        description: >-
          In the last 15 minutes, guests of {{ $labels.node }} were not restarted on another node in time (number: {{ $value }}).

      - alert: HADisarmed
        fault: quorate:ha_disarmed
        steady: true
        hold: 1d
        for: 1h # HA is disarmed for work on the cluster network, which takes less than an hour
        severity: warning
        short: HA is disarmed
        title: "HA has been disarmed for over an hour"
        end: HA is armed again
        description: >-
          HA was disarmed by hand and is not armed again. If a node fails now, its HA guests are not restarted.

      - record: quorate:ha_maintenance
        expr: max by (cluster, node) (cluster_node_state:pve_ha_state:max{state="maintenance"} or 0 * cluster_node_state:pve_ha_state:max)

      # Old values count only while no node has a new one, so the alert of a removed node ends.
      - alert: HAMaintenanceLeftOn
        expr: (quorate:ha_maintenance or on (cluster) $last_known(quorate:ha_maintenance, 1d)) == 1 and on (cluster) up{job="proxmox"}
        for: 8h # a working day
        severity: warning
        about: [node]
        short: Maintenance mode is still on
        title: Node {{ $labels.node }} has been in HA maintenance for over 8 hours
        end: node {{ $labels.node }} is no longer in HA maintenance
        description: >-
          No HA guest runs on {{ $labels.node }} during maintenance. If another node fails, there is less room for its
          guests.

  # The states of each HA guest are recorded in this group.
  - name: quorate-ha-guests
    interval: 30s
    rules:
      # Number of guests that HA must keep running.
      - record: cluster:pve_ha_requested_state_started:count
        expr: count by (cluster) (quorate:ha_requested{state="started"})
