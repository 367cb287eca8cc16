# Guests that do not run although they should.
#
# Some rules read their own last value, so they remember what Proxmox VE forgets. That survives a restart of Prometheus of up to 5 minutes.
groups:
  - name: quorate-guests
    interval: 15s
    rules:
      # 1 if a guest runs, 0 if not. Absent if that is unknown: Proxmox VE repeats the last status of a lost node for 5 minutes,
      # and a node without quorum has old values of all others.
      - record: quorate:guest_up
        expr: |
          max by (cluster, id, node, name) (
            (
              pve_guest_info{template!="1"} and on (cluster, instance, id) (pve_up{id=~"(qemu|lxc)/.+"} == 1)
              or 0 * pve_guest_info{template!="1"} and on (cluster, instance, id) (pve_up{id=~"(qemu|lxc)/.+"} == 0)
            )
            unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0 or quorate_source_up{source="pve"} == 0)
            unless on (cluster, job, instance) (quorate_scrape_copies_omitted == 1)
          )
          unless on (cluster, node) (quorate:node_up == 0)

      # Guests that are known to run. A node that has just come back can still have the status from before its loss. A backup starts a
      # stopped VM in paused mode.
      - record: quorate:guest_runs
        expr: |
          max by (cluster, id) (
            quorate:guest_up == 1
            unless on (cluster, node) (min_over_time(quorate:node_up[45s]) == 0)
            unless on (cluster) max_over_time(quorate:outage[45s])
            unless on (cluster, id) (max_over_time(pve_lock_state{state="backup"}[2m]) == 1)
          )

      # The time of the boot of a guest's node, in the first 15 minutes after it. A node without quorum has old uptimes of the others.
      - record: quorate:guest_boot_timestamp_seconds
        expr: |
          max by (cluster, id) (
            group by (cluster, id, node) (quorate:guest_up)
            * on (cluster, node) group_left ()
            min by (cluster, node) (
              label_replace(time() - (pve_uptime_seconds{id=~"node/.+"} <= 900), "node", "$1", "id", "node/(.+)")
              unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0)
            )
          )

      # Guests that were created, cloned or restored, and were not started since. They can have the option to start at boot.
      - record: quorate:guest_new
        expr: |
          (
            group by (cluster, id) (quorate:guest_up == 0) and on (cluster) quorate:guest_listed unless on (cluster, id) quorate:guest_listed
            or quorate:guest_new and on (cluster, id) quorate:guest_listed
          )
          unless on (cluster, id) (quorate:guest_runs or quorate_guest_start_timestamp_seconds)

      # All guests. While the API answers no exporter, they stay. A few old series from before a restart of Prometheus are no answer.
      - record: quorate:guest_listed
        expr: |
          group by (cluster, id) (pve_guest_info)
          or quorate:guest_listed
          unless on (cluster) ((pve_node_info or pve_guest_info) unless on (cluster, instance) (up{job="proxmox"} == 0) or quorate:cluster_removed)

      # Guests that ran when their status was last known, with their node and name. The texts of NodeDown and ClusterQuorumLost list them.
      # A guest must be off in two evaluations, because quorate:node_up can be one behind. HA restarts its guests faster than that.
      # The second part is for a node that was lost right after it got an HA guest: the last value still has the node before. The last
      # part is for a node that was lost while Prometheus was off for more than 5 minutes.
      - record: quorate:guest_ran
        expr: |
          quorate:guest_up == 1
          or on (cluster, id)
          topk by (cluster, id) (1,
            group by (cluster, id, node, name) (
              pve_guest_info
              and on (cluster, node) (quorate:node_up == 0 or quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0))
              and on (cluster, instance, id) (pve_ha_state{state="started"} == 1)
              and on (cluster, instance) (pve_ha_quorate == 1 unless up == 0)
            )
          )
          or on (cluster, id)
          (
            quorate:guest_ran and on (cluster, id) quorate:guest_listed
            unless on (cluster, id)
            (
              quorate:guest_up and on (cluster, id) (quorate:guest_up offset 10s == 0)
              unless on (cluster, id, node) (quorate:guest_ran and on (cluster, id) (pve_ha_state{state="started"} == 1))
            )
          )
          or on (cluster, id)
          (
            last_over_time(quorate:guest_up[15m]) == 1 and on (cluster, node) (quorate:node_up == 0)
            and on (cluster, id, node) pve_guest_info
          )

      # The time of a stop after which the guest was started, or ran again for two minutes: not each start is a task. A backup starts a
      # stopped VM in paused mode, so the time with a lock does not count. The value stays if the node of the start fails.
      - record: quorate:guest_stop_outdated
        expr: |
          (
            max by (cluster, id) (quorate_guest_stop_timestamp_seconds)
            == max by (cluster, id) (quorate_guest_stop_timestamp_seconds offset 2m)
            and on (cluster, id) min by (cluster, id) (min_over_time(pve_up{id=~"(qemu|lxc)/.+"}[2m])) == 1
            unless on (cluster, id) max_over_time(pve_lock_state[2m]) == 1
          )
          or max by (cluster, id) (quorate_guest_stop_timestamp_seconds) < max by (cluster, id) (quorate_guest_start_timestamp_seconds)
          or on (cluster, id)
          (
            last_over_time(quorate:guest_stop_outdated[1h]) and on (cluster, id) quorate_guest_stop_timestamp_seconds
            or quorate:guest_stop_outdated and on (cluster, id) quorate:guest_listed and on (cluster) (up{job="proxmox"} == 0)
          )

      # The time of the task that stopped a guest, until the guest starts or its node boots. A shutdown inside the guest is no task. The
      # value stays if the exporter no longer has it: the task lists of a busy node rotate.
      - record: quorate:guest_stopped
        expr: |
          (
            max by (cluster, id) (quorate_guest_stop_timestamp_seconds)
            or
            (
              quorate:guest_stopped and on (cluster, id) quorate:guest_listed
              unless on (cluster, id) (quorate:guest_runs or quorate:guest_boot_timestamp_seconds > quorate:guest_stopped)
            )
          )
          unless on (cluster, id)
          (
            max by (cluster, id) (quorate_guest_start_timestamp_seconds)
            > on (cluster, id) (max by (cluster, id) (quorate_guest_stop_timestamp_seconds) or quorate:guest_stopped)
          )
          unless on (cluster, id)
          (quorate:guest_stop_outdated >= on (cluster, id) max by (cluster, id) (quorate_guest_stop_timestamp_seconds))

      # 1 for a guest that should run: it starts when its node boots, or HA keeps it running, and it is not off on purpose. HA has its
      # own alerts while it moves or restarts a guest.
      - record: quorate:guest_wanted
        expr: |
          (
            max by (cluster, id) (pve_onboot_status) == 1
            or on (cluster, id)
            max by (cluster, id) (pve_ha_requested_state{id!~"node/.+", state="started"} unless on (cluster, instance) (pve_ha_quorate == 0)) == 1
          )
          unless on (cluster, id) (quorate:guest_stopped or quorate:guest_new)
          unless on (cluster, id) (pve_ha_state{id!~"node/.+", state!="started"} == 1 unless on (cluster, instance) (pve_ha_quorate == 0))

      # Guests with a lock that has a reason. The lock of a task that has died stays, also after a boot, and prevents each start. A
      # backup can take all night, and explains only its own lock.
      - record: quorate:guest_locked
        expr: |
          group by (cluster, id) (pve_lock_state{state!="suspended"} == 1)
          unless on (cluster, id) (quorate:guest_up and on (cluster, node) (sum by (cluster, node) (quorate_guest_tasks_running) == 0))
          unless on (cluster, id)
          (
            quorate:guest_up and on (cluster, node) (quorate_guest_tasks_running{kind="other"} == 0)
            unless on (cluster, id) (pve_lock_state{state="backup"} == 1)
          )
          or group by (cluster, id) (pve_lock_state{state="suspended"} == 1)

      # Guests that Prometheus has seen off since they last ran, other than after a boot of their node.
      - record: quorate:guest_seen_off
        expr: |
          (
            quorate:guest_seen_off and on (cluster, id) quorate:guest_listed
            or group by (cluster, id) (quorate:guest_up == 0) unless on (cluster, id) quorate:guest_boot_timestamp_seconds
          )
          unless on (cluster, id) quorate:guest_runs

      # Guests without HA that ran when their node failed, and that do not run again yet. Without quorum, a node counts as failed if its
      # exporter does not answer. After a day, a guest that is still off no longer counts. If Prometheus has failed with the node, as in
      # a power cut, only the tasks of the node show which guests ran.
      - record: quorate:guest_lost
        expr: |
          (
            quorate:guest_ran
            and on (cluster, node)
            (
              quorate:node_up == 0
              or quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0)
              unless on (cluster, instance) quorate:standalone
              unless on (cluster) quorate:node_up
            )
            unless on (cluster, node) quorate:node_left
            unless on (cluster, id) (pve_ha_requested_state or quorate:guest_stopped)
            unless on (cluster, id, node) (quorate_guest_interrupted == 0)
            or on (cluster, id)
            (
              quorate:guest_lost and on (cluster, id) quorate:guest_listed
              unless on (cluster, id) (quorate:guest_runs or quorate:guest_stopped or pve_ha_requested_state)
              unless on (cluster, id, node) (quorate_guest_interrupted == 0)
              and on (cluster, node)
              (
                min_over_time(quorate:node_up[1d]) == 0
                or quorate:instance_node and on (cluster, instance) (min_over_time(up{job="proxmox"}[1d]) == 0)
                or quorate_guest_interrupted
              )
            )
            or on (cluster, id)
            (
              (quorate:guest_up == 0) + 1
              and on (cluster, id, node) (quorate_guest_interrupted == 1)
              and on (cluster, id) quorate:guest_boot_timestamp_seconds
              unless on (cluster, id) (quorate:guest_seen_off or quorate:guest_stopped or pve_ha_requested_state or pve_onboot_status == 1)
            )
          )

      - alert: GuestDown
        # Guests of a node that is off are in NodeDown. After a boot, guests start one after the other, so a guest counts when its start
        # was tried, or after 15 minutes; 90 s allow for clocks that differ. A lock means that Proxmox VE works on the guest.
        #
        # Once the alert fires, it keeps its labels. It ends only when the guest runs, or no longer has to.
        expr: |
          (
            max by (cluster, id, node, name) (ALERTS{alertname="GuestDown", alertstate="firing"})
            unless on (cluster, id)
            (
              quorate:guest_runs
              or quorate:guest_stopped
              or pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
              or pve_ha_requested_state{state=~"stopped|disabled"} == 1
              or pve_onboot_status == 0 unless on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
              or ALERTS{alertname="GuestDown"} and on (cluster) (pve_node_info or quorate:cluster_removed) unless on (cluster, id) pve_guest_info
            )
          )
          or on (cluster, id)
          (
            quorate:guest_up == 0
            and on (cluster, id) last_over_time(quorate:guest_wanted[10s])
            unless on (cluster, id) (quorate:guest_up == 1 or last_over_time(quorate:guest_locked[10s]) or pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"})
            unless on (cluster, id)
            (
              quorate:guest_boot_timestamp_seconds
              unless quorate:guest_boot_timestamp_seconds - 90 < max by (cluster, id) (quorate_guest_start_timestamp_seconds)
            )
            unless on (cluster) (quorate:outage unless on (cluster) (quorate:cluster_quorate == 1))
          )
        for: 3m # a guest that restarts, or that moves without HA, is off for less
        labels:
          severity: critical
          subject: guests
        annotations:
          summary: >-
            Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} does not run{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ if printf "quorate_shutdown_timestamp_seconds{cluster=%q, state='off'}" (or $labels.cluster "") | query -}}
            `quorate shutdown` has stopped it, and the start of the cluster is not complete. `quorate status` shows what is missing.
            {{- else -}}
            It should run on {{ $labels.node }}, and no task has stopped it.
            {{- with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }}
            {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory.
            {{- else }}Its start on {{ .Labels.node }} failed, class of the error: {{ .Labels.cause }}. `quorate status` shows the error.{{ end }}{{ end }}
            {{- else }} It crashed, was killed for lack of memory, did not start, or was shut down from inside.{{ end }}
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

      - alert: GuestStillDown
        # GuestDown is for guests that start at boot. The alert does not end if the node fails again.
        expr: |
          quorate:guest_lost
          and on (cluster, id)
          (
            quorate:guest_up == 0 unless on (cluster, id) (pve_onboot_status == 1)
            or ALERTS{alertname="GuestStillDown", alertstate="firing"}
          )
          unless on (cluster, id) pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
        for: 2m # nothing starts this guest, so this is only the time in which the node's services and its exporter start
        labels:
          severity: warning
          subject: guests
        annotations:
          summary: >-
            Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} is still off after the failure of {{ $labels.node }}
            {{- with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            It ran when the node failed. The node is back, but the guest does not start at boot.
            {{- with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }}
            {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory.
            {{- else }}Its start on {{ .Labels.node }} failed, class of the error: {{ .Labels.cause }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStillDown.md

      - alert: GuestRestartLoop
        # HA starts the guest again within seconds, so GuestDown does not fire.
        expr: |
          max by (cluster, id) (changes(quorate_guest_restart_timestamp_seconds[30m])) >= 3
          and on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
          unless on (cluster, id) pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
        for: 0s # the value already covers 30 minutes
        labels:
          severity: warning
          subject: guests
        annotations:
          summary: >-
            HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+'}" (or $labels.cluster "") $labels.id | query }}
            ({{ . | first | label "name" }}){{ end }} ends again and again{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            It has ended at least {{ $value }} times in 30 minutes, although no task has stopped it. HA started it again each time.
            {{- with printf "quorate_guest_oom_kill_timestamp_seconds{cluster=%q, id=%q} > time() - 1800" (or $labels.cluster "") $labels.id | query }}
            The kernel of {{ . | first | label "node" }} killed it for lack of memory.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
