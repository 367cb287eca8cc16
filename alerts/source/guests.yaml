# Guests that do not run although they should.
#
# The exporter on the node of a guest remembers whether it should run. Any exporter with quorum knows whether it does.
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
            unless on (cluster, id) (
              max_over_time(pve_lock_state{state="backup"}[2m]) == 1
              unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0)
            )
          )

      # The last status of a guest, in the first minutes without one. So no long range reads the samples of all guests.
      - record: quorate:guest_up:last
        expr: last_over_time(quorate:guest_up[2m]) unless on (cluster, id) quorate:guest_up

      # Guests that ran when their status was last known. A storage that hangs also stops pvestatd.
      - record: quorate:guest_ran
        expr: (quorate:guest_up or on (cluster, id) last_over_time(quorate:guest_up:last[1d]) and on (cluster, id, node) pve_guest_info) == 1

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

      # 1 for a guest that should run, 0 for one that need not. The request of HA counts before the tasks and options of the guest.
      # 90 s bridge a restart of its exporter.
      - record: quorate:guest_should_run
        expr: |
          0 * group by (cluster, id) (
            pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
            unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0)
          )
          or max by (cluster, id) (
            (pve_ha_requested_state{state="started"} == 1 or 0 * (pve_ha_requested_state{state=~"stopped|disabled"} == 1))
            unless on (cluster, instance) (pve_ha_quorate == 0 or up{job="proxmox"} == 0)
          )
          or max by (cluster, id) (last_over_time(quorate_guest_should_run[90s]) and on (cluster, id, node) quorate:guest_up)

      # The guests that should run now. HA has its own alerts while it moves or restarts a guest. If it has frozen one, only the exporters
      # know whether a task has stopped that.
      - record: quorate:guest_wanted
        expr: |
          quorate:guest_should_run == 1
          unless on (cluster, id) (
            (
              pve_ha_state{id!~"node/.+", state!~"started|freeze"} == 1
              or pve_ha_state{state="freeze"} == 1 unless on (cluster, id) quorate_guest_off_timestamp_seconds > 0
            )
            unless on (cluster, instance) (pve_ha_quorate == 0 or up{job="proxmox"} == 0)
          )

      # The locks of guests. A node without quorum has those from the time of its loss.
      - record: quorate:guest_lock
        expr: group by (cluster, id, state) (pve_lock_state == 1 unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0))

      # Guests with a lock that has a reason. The lock of a task that has died stays, also after a boot, and prevents each start. A
      # backup can take all night, and explains only its own lock.
      - record: quorate:guest_locked
        expr: |
          group by (cluster, id) (quorate:guest_lock{state!="suspended"})
          unless on (cluster, id) (quorate:guest_up and on (cluster, node) (sum by (cluster, node) (quorate_guest_tasks_running) == 0))
          unless on (cluster, id)
          (
            quorate:guest_up and on (cluster, node) (quorate_guest_tasks_running{kind="other"} == 0)
            unless on (cluster, id) quorate:guest_lock{state="backup"}
          )
          or group by (cluster, id) (quorate:guest_lock{state="suspended"})

      # Guests that should run now, and do not. Guests of a node that is off are in NodeDown. A lock means that Proxmox VE works on the guest.
      # One without a name has no status yet.
      - record: quorate:guest_missing
        expr: |
          (quorate:guest_up{name!=""} == 0) + 1
          and on (cluster, id) quorate:guest_wanted
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_locked)

      # Those of them that ran when their node failed, and that nothing starts.
      - record: quorate:guest_interrupted
        expr: quorate:guest_missing and on (cluster, id) last_over_time(quorate_guest_off_timestamp_seconds{cause="interrupted"}[90s]) > 0

      # The others. After a boot, guests start one after the other, so a guest counts when its start was tried, or after 15 minutes;
      # 90 s allow for clocks that differ. Nothing starts one that HA has frozen.
      - record: quorate:guest_down:seen
        expr: |
          quorate:guest_missing unless quorate:guest_interrupted
          unless on (cluster, id)
          (
            quorate:guest_boot_timestamp_seconds
            unless quorate:guest_boot_timestamp_seconds - 90 < max by (cluster, id) (quorate_guest_start_timestamp_seconds)
            unless on (cluster, id) (pve_ha_state{state="freeze"} == 1 unless on (cluster, instance) (pve_ha_quorate == 0 or up{job="proxmox"} == 0))
          )

      # The shutdown of a node explains only the guests that it has stopped. One that was down before has no status now, and stays down
      # unless HA moves it. The ranges only have to reach quorate:guest_down:lasting.
      - record: quorate:guest_down
        expr: |
          quorate:guest_down:seen
          or on (cluster, id)
          last_over_time(quorate:guest_down:seen[6m])
          and on (cluster, node) quorate:node_left
          and on (cluster, id, node) last_over_time(quorate_guest_off_timestamp_seconds[6m]) > 0
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_of_absent_node)

      # 0 for a guest that was missing, and that runs again, no longer has to, or was removed. A node without a cluster lists only its own.
      - record: quorate:guest_back
        expr: |
          0 * last_over_time(quorate:guest_missing[14d])
          and on (cluster) (pve_node_info or pve_guest_info)
          unless on (cluster, node) (quorate:instance_node and on (cluster, instance) quorate:standalone unless on (cluster, instance) pve_node_info)
          unless on (cluster, id) (pve_guest_info unless on (cluster, id) (quorate:guest_runs or quorate:guest_should_run == 0))

      # These two are 1 if the fault has lasted for the `for` of its alert. Then the alert ends only when the guest is back. Only the first
      # zeros are written, so that a long range stays cheap.
      - record: quorate:guest_down:lasting
        expr: |
          quorate:guest_back unless quorate:guest_back offset 2m
          or quorate:guest_down and quorate:guest_down offset 3m unless (quorate:guest_back or max_over_time(quorate:guest_up[3m]) == 1)
      - record: quorate:guest_interrupted:lasting
        expr: |
          quorate:guest_back unless quorate:guest_back offset 2m
          or quorate:guest_interrupted and quorate:guest_interrupted offset 2m unless quorate:guest_back

      # Guests without HA that ran when their node failed, and that do not run again yet.
      - record: quorate:guest_lost
        expr: |
          group by (cluster, id, node, name) (
            quorate:guest_of_absent_node{outcome="no-ha"} unless on (cluster, node) (quorate:node_left or quorate:node_alive == 1)
            or quorate:guest_interrupted
          )

      - alert: GuestDown
        expr: |
          (last_over_time(quorate:guest_down:lasting[14d]) == 1 and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_down)
          unless quorate:guest_back
        for: 3m # a guest that restarts, or that moves without HA, is off for less
        severity: critical
        title: >-
          Guest $guest($labels) does not run
        end: Guest $guest($labels) runs again
        description: >-
          {{ if printf "quorate_shutdown_timestamp_seconds{cluster=%q, job='pager', state='off'}" (or $labels.cluster "") | query -}}
          `quorate shutdown` has stopped it, and the start of the cluster is not complete. `quorate status` shows what is missing.
          {{- else -}}
          It should run on {{ with printf "quorate:guest_up{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}
          {{- . | first | label "node" }}{{ else }}{{ $labels.node }}{{ end }}, and no task has stopped it.$with_guest_failure(){{ else }} It crashed, was killed for lack of memory, did not start, or was shut down from inside.{{ end }}
          {{- end }}

      - alert: GuestStillDown
        expr: |
          (last_over_time(quorate:guest_interrupted:lasting[14d]) == 1 and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_interrupted)
          unless quorate:guest_back
        for: 2m # nothing starts this guest, so this is only the time in which the node's services and its exporter start
        severity: warning
        title: >-
          Guest $guest($labels) is still off after the failure of {{ $labels.node }}
        end: Guest $guest($labels) runs again
        description: >-
          It ran when the node failed. The node is back, but the guest does not start at boot.$with_guest_failure(){{ end }}

      - alert: GuestRestartLoop
        # HA starts the guest again within seconds, so GuestDown does not fire.
        expr: |
          max by (cluster, id) (changes(quorate_guest_restart_timestamp_seconds[30m])) >= $threshold(GuestRestartLoop)
          and on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
          unless on (cluster, id) (
            pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
            unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 and on (cluster) pve_up{id=~"cluster/.+"} == 1 or up{job="proxmox"} == 0)
          )
        for: 0s # the value already covers 30 minutes
        threshold: {value: 3, min: 1, max: 100, meaning: 'restarts in 30 minutes'}
        severity: warning
        title: >-
          HA guest $id($labels.id)
          {{- with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+'}" (or $labels.cluster "") $labels.id | query }}
          ({{ . | first | label "name" }}){{ end }} ends again and again
        description: >-
          It has ended at least {{ $value }} times in 30 minutes, although no task has stopped it. HA started it again each time.
          {{- with printf "quorate_guest_oom_kill_timestamp_seconds{cluster=%q, id=%q} > time() - 1800" (or $labels.cluster "") $labels.id | query }}
          The kernel of {{ . | first | label "node" }} killed it for lack of memory.{{ end }}
