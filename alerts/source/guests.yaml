# Guests that do not run although they should.
#
# The exporters decide that: their tracker knows the tasks, the locks and the requests of HA. The rules add only how long it has lasted.
#
# This is the only group of less than 30 s that may read a series of each guest: at 30 s, GuestDown comes late, and can name the node that
# the guest has just left. The other fast groups read quorate:guest_in_question.
macros:
  # The guests that an alert holds, and that run again, need not run, or were removed.
  - name: guest_is_back
    text: |
      $held() and on (cluster) (quorate:node_online or quorate:guest_listed)
      unless on (cluster, node) $unlisted(quorate:node_online)
      unless on (cluster, id) (quorate:guest_listed unless on (cluster, id) quorate:guest_fine)

  # Keeps only the GUESTS that were missing in the last 45 s. A restarted Prometheus finds its old records for 5 minutes, even if the
  # guest runs again. The range is longer than one interval, because some rule engines store their results late.
  - name: still_missing
    parameters: [GUESTS]
    text: GUESTS and present_over_time(quorate:guest_missing[45s])

  # The guests that need not run, without records that are older than 90 s. After a reset of Prometheus's own node, an old excuse would
  # hide a guest that the reset has stopped. The range is long enough for a ruler that evaluates once a minute.
  - name: excused_now
    text: quorate:guest_excused and present_over_time(quorate:guest_excused[90s])

groups:
  - name: quorate-guests
    interval: 15s
    rules:
      # Guests that are known to run. A node that has just come back can still have the status from before its loss. A backup starts a
      # stopped VM in paused mode.
      - record: quorate:guest_runs
        expr: |
          max by (cluster, id) (
            quorate:guest_up == 1
            unless on (cluster, node) min_over_time(quorate:node_up[45s]) == 0
            unless on (cluster) max_over_time(quorate:outage[45s])
            unless on (cluster, id) present_over_time(quorate:guest_in_backup[2m])
          )

      # The last status of a guest, in the first minutes without one. So no long range reads the samples of all guests.
      - record: quorate:guest_up:last
        expr: last_over_time(quorate:guest_up[2m]) unless on (cluster, id) quorate:guest_up

      # Guests that ran when their status was last known. A storage that hangs also stops pvestatd.
      - record: quorate:guest_ran
        expr: (quorate:guest_up or on (cluster, id) $last_known(quorate:guest_up:last, 1d) and on (cluster, id, node) quorate:guest_listed) == 1

      # Guests that need not run. The request of HA counts before the tasks and options of the guest.
      - record: quorate:guest_excused
        expr: |
          group by (cluster, id) (
            quorate:guest_listed{tags=~"(.*;)?no-alert(;.*)?"}
            or quorate:ha_requested{state=~"stopped|disabled"}
            or quorate_guest_should_run == 0 and on (cluster, id, node) quorate:guest_up
            unless on (cluster, id) quorate:ha_requested{state="started"}
          )

      - record: quorate:guest_fine
        expr: quorate:guest_runs or quorate:guest_excused

      # Guests that an exporter reports as off, although they should run. 90 s bridge its restart. The cause node_lost counts only on the own
      # node of the guest, after a failed start there.
      - record: quorate:guest_reported_off
        expr: |
          group by (cluster, id, cause) (
            (
              last_over_time(quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost"}[90s])
              or quorate_guest_off_timestamp_seconds{cause="node_lost"} and on (cluster, instance, node) quorate_node_info
            ) > 0
          )

      # Those of them whose node is online, and reports their status. Guests of a node that is off are in NodeDown. HA has its own alerts
      # while it moves a guest, or has given up.
      - record: quorate:guest_missing
        expr: |
          group by (cluster, id, node, name) (quorate:guest_up{name!=""} == 0)
          and on (cluster, id) quorate:guest_reported_off
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_excused or cluster_id_state:pve_ha_state:max{state!~"started|freeze"})

      # 1 for those of them that ran when their node failed, and that nothing starts. 0 for other guests that were missing lately.
      - record: quorate:guest_interrupted
        expr: |
          $still_missing(quorate:guest_missing) and on (cluster, id) quorate:guest_reported_off{cause="interrupted"}
          or 0 * last_over_time(quorate:guest_missing[15m])

      # The time of the boot of the node of a missing guest, in the first 15 minutes after it. The node's exporter counts first,
      # because the uptime stands still without pvestatd.
      - record: quorate:guest_boot_timestamp_seconds
        expr: |
          max by (cluster, id) (
            quorate:guest_missing * on (cluster, node) group_left ()
            ((max by (cluster, node) (quorate_boot_timestamp_seconds) or time() - quorate:node_uptime:seconds) >= time() - 900)
          )

      # The missing guests that were not interrupted. After a boot, guests start one after the other, so a guest counts when its start was
      # tried, or after 15 minutes; 90 s allow for clocks that differ. Nothing starts one that HA has frozen, or whose HA agent or manager is dead.
      # When HA is armed again, its guests have no state until a manager runs, so a frozen one stays frozen for that time.
      - record: quorate:guest_down:seen
        expr: |
          quorate:guest_missing
          unless on (cluster, id) quorate:guest_reported_off{cause="interrupted"}
          unless on (cluster, id)
          (
            quorate:guest_boot_timestamp_seconds
            unless quorate:guest_boot_timestamp_seconds - 90 < max by (cluster, id) (quorate_guest_start_timestamp_seconds)
            unless on (cluster, id)
            (last_over_time(cluster_id_state:pve_ha_state:max{state="freeze"}[3m]) unless on (cluster, id) cluster_id_state:pve_ha_state:max{state!="freeze"})
            unless on (cluster, id) (quorate_guest_off_timestamp_seconds{cause="ha"} and on (cluster, node) quorate_ha_condition_seconds{condition="agent"} > 60)
            unless on (cluster, id)
            (quorate_guest_off_timestamp_seconds{cause="ha"} and on (cluster) quorate_ha_condition_seconds{condition=~"manager|no_master"} > 120)
          )

      # Guests without HA that ran when their node failed, and that do not run again yet.
      - record: quorate:guest_lost
        expr: |
          group by (cluster, id, node, name) (
            quorate:guest_of_absent_node{outcome="no-ha"} unless on (cluster, node) (quorate:node_left or quorate:node_alive == 1)
            or quorate:guest_interrupted > 0
          )

      # The shutdown of a node explains only the guests that it has stopped. One that was down before has no status now, and stays down
      # unless HA moves it. The ranges last until the alert is held.
      - alert: GuestDown
        fault: |
          $still_missing(quorate:guest_down:seen)
          or on (cluster, id)
          last_over_time(quorate:guest_down:seen[$twice_for()])
          and on (cluster, node) quorate:node_left
          and on (cluster, id, node) last_over_time(quorate_guest_off_timestamp_seconds[$twice_for()]) > 0
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_of_absent_node)
          or 0 * last_over_time(quorate:guest_down:seen[15m])
        recorded_as: quorate:guest_down
        zero_without_fault: true
        healthy: $guest_is_back()
        hold: 14d
        # The alert keeps its labels if the guest moves, or gets another name.
        expr: $held() and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_down > 0
        for: 3m # a guest that restarts, or that moves without HA, is off for less
        severity: critical
        about: [node, id]
        short: The guest does not run
        title: Guest $guest($labels) does not run
        end: guest $guest($labels) runs again
        end_if: $shows(quorate:guest_up, id)
        description: >-
          {{ if printf "quorate_shutdown_timestamp_seconds{cluster=%q, job='pager', state='off'}" (or $labels.cluster "") | query -}}
          `quorate shutdown` has stopped it, and the start of the cluster is not complete. `quorate status` shows what is missing.
          {{- else -}}
          It should run on {{ with printf "quorate:guest_up{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}
          {{- . | first | label "node" }}{{ else }}{{ $labels.node }}{{ end }}, and no task has stopped it.$with_guest_failure()
          {{- else }}{{ with printf "quorate:ha_condition:seconds{condition='agent'} > 60 and on (cluster, node) quorate_guest_off_timestamp_seconds{cluster=%q, id=%q, cause='ha'} > 0" (or $labels.cluster "") $labels.id | query }}
          The HA agent (pve-ha-lrm) of {{ . | first | label "node" }} does not report, so HA cannot start it.
          {{- else }} It crashed, was killed for lack of memory, did not start, or was shut down from inside.{{ end }}{{ end }}
          {{- end }}$other_alerts(GuestDown)

      - alert: GuestStillDown
        fault: quorate:guest_interrupted
        zero_without_fault: true
        healthy: $guest_is_back()
        hold: 14d
        expr: $held() and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_interrupted > 0
        for: 2m # nothing starts this guest, so this is only the time in which the node's services and its exporter start
        severity: warning
        about: [node, id]
        short: The guest is still off
        title: Guest $guest($labels) is still off after the failure of {{ $labels.node }}
        end: guest $guest($labels) runs again
        end_if: $shows(quorate:guest_up, id)
        description: >-
          It ran when the node failed. The node is back, but the guest does not start at boot.$with_guest_failure(){{ end }}

      - alert: GuestRestartLoop
        # HA starts the guest again within seconds, so GuestDown does not fire.
        # The second condition finds rarer crashes, and has the value 0. It needs one restart less than the threshold, but at least two.
        expr: |
          (
            max by (cluster, id) (changes(quorate_guest_restart_timestamp_seconds[30m])) >= $threshold(GuestRestartLoop)
            or 0 * (quorate:guest_restarts:count1d > 1 >= $threshold(GuestRestartLoop) - 1)
          )
          and on (cluster, id) last_over_time(quorate:ha_requested{state="started"}[2m])
          unless on (cluster, id) quorate:guest_excused
        for: 0s # the value already covers 30 minutes
        threshold: {value: 3, min: 1, max: 100, meaning: 'restarts in 30 minutes; in a day, one less'}
        severity: warning
        about: [id]
        ends_by_itself: it counts the restarts of the last 30 minutes
        short: HA restarts the guest repeatedly
        title: HA guest $id($labels.id)$name_of($labels.id) ends again and again
        end: HA guest $id($labels.id) no longer ends again and again
        description: >-
          It has ended at least {{ with $value }}{{ . }} times in 30 minutes{{ else }}twice in about a day{{ end }}, although no task has stopped it. HA started it again each time.
          {{- with printf "quorate_guest_oom_kill_timestamp_seconds{cluster=%q, id=%q} > time() - 1800" (or $labels.cluster "") $labels.id | query }}
          The kernel of {{ . | first | label "node" }} killed it for lack of memory.{{ end }}

      # The node and the name of each guest that has a fault, or had one lately. The value is 1 if it runs, else 0.
      - record: quorate:guest_in_question
        expr: |
          max by (cluster, id, node, name) (
            (quorate:guest_up or on (cluster, id, node) 0 * quorate:guest_listed)
            and on (cluster, id) (
              label_replace(ALERTS{subject=~"guests|ha|backups|migration"} or qemu_paused_after_migration_seconds, "id", "qemu/$1", "vmid", "(.+)")
              or $last_known(quorate_guest_off_timestamp_seconds, 1d)
              or quorate_guest_lost_info
              or quorate_ha_condition_seconds{id!=""}
              or quorate_guest_start_failed_timestamp_seconds
              or quorate_guest_oom_kill_timestamp_seconds
            )
          )

      # Those of them that need not run.
      - record: quorate:guest_in_question:excused
        expr: $excused_now() and on (cluster, id) quorate:guest_in_question

      # The time at which a guest went off, or was last seen before the watchdog resets its node. In the first 30 s, a lost node can
      # still turn out to run.
      - record: quorate:guest_went_off
        expr: |
          min by (cluster, id, node, name) (
            (quorate:guest_not_running or quorate:guest_node_lost) < time() - 30
            or timestamp(quorate_guest_affected_info{effect="reset"})
          )

      # The same, but 0 with evidence that the guest runs, need not run, or was removed. After a new start, the status counts at once.
      # A node with corosync but without pmxcfs keeps its old status. The excuse of a silent exporter can be from before its reset.
      - record: quorate:guest_went_off:state
        expr: |
          0 * (
            $last_known(quorate:guest_went_off, 1d)
            and on (cluster, id) (
              quorate:guest_runs unless on (cluster, id) (quorate:guest_up and on (cluster, node) quorate:node_online == 0)
              or $excused_now() unless on (cluster, id) (quorate_guest_should_run and on (cluster, job, instance) up == 0)
            )
            or
            $last_known(quorate:guest_went_off, 1d) < on (cluster, id) group_left () max by (cluster, id) (quorate_guest_start_timestamp_seconds)
            and on (cluster, id) quorate:guest_up == 1
            or
            $last_known(quorate:guest_went_off, 1d) and on (cluster) quorate:node_online unless on (cluster, id) quorate:guest_listed
          )
          or quorate:guest_went_off

      # Its last value. The return of a node is no evidence about its guests, and the exporters need time to report them again.
      - record: quorate:guest_went_off:held
        expr: $last_known(quorate:guest_went_off:state, 1d) and on (cluster) up{job="proxmox"}

  - name: quorate-guest-restarts
    interval: 30s
    rules:
      # The time of the last start of a guest after a crash, on any node, for 30 minutes.
      - record: quorate:guest_restarted:timestamp_seconds
        expr: max by (cluster, id) (last_over_time(quorate_guest_restart_timestamp_seconds[30m])) > time() - 1800

      # For these guests, the number of such starts in a day. It reaches back 30 minutes further, so it includes a crash in each night.
      - record: quorate:guest_restarts:count1d
        expr: changes(quorate:guest_restarted:timestamp_seconds[1d]) + 1 and quorate:guest_restarted:timestamp_seconds
