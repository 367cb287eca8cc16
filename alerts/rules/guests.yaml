# Generated from alerts/source in the repository of Quorate. Do not edit.

# Guests that do not run although they should.
#
# The exporters decide that: their tracker knows the tasks, the locks and the requests of HA. The rules add only how long it has lasted.
#
# This is the only group of less than 30 s that may read a series of each guest: at 30 s, GuestDown comes late, and can name the node that
# the guest has just left. The other fast groups read quorate:guest_in_question.
groups:
  - name: quorate-guests
    interval: 15s
    rules:
      # The requested state of each HA guest.
      - record: quorate:ha_requested
        expr: group by (cluster, id, state) (pve_ha_requested_state{job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0))

      # Exists if these requests were read. They can be empty.
      - record: quorate:ha_read
        expr: group by (cluster) (pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0))

      # 1 if a guest runs, 0 if not. Absent if that is unknown: Proxmox VE repeats the last status of a lost node for 5 minutes.
      # If pvestatd is dead or hangs, the guest's own node reports the process. That counts from its second scrape, because Proxmox VE is
      # also some seconds late at each start and stop.
      - record: quorate:guest_up
        expr: |-
          max by (cluster, id, node, name) (
            quorate_guest_process_up{job=~"proxmox|ceph|quorate-ceph"} and count_over_time(quorate_guest_process_up{job=~"proxmox|ceph|quorate-ceph"}[150s]) > 1
            unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0)
            or on (cluster, id, node)
            (max by (cluster, job, instance, id) (pve_up{id=~"(qemu|lxc)/.+", job=~"proxmox|ceph|quorate-ceph"}) * on (cluster, job, instance, id) group_right () pve_guest_info{template!="1", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))
            unless on (cluster, instance, node) label_replace(pve_up{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} == 0, "node", "$1", "id", "node/(.+)")
          )
          unless on (cluster, node) quorate:node_up == 0

      # Each guest that exists, without templates.
      - record: quorate:guest_listed
        expr: |-
          group by (cluster, id, node, name, tags) (pve_guest_info{template!="1", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1) and on (cluster) pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 1
          ))

      # The guests that a backup has locked.
      - record: quorate:guest_in_backup
        expr: |-
          group by (cluster, id) (pve_lock_state{state="backup", job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))

      # The guests that a migration has locked.
      - record: quorate:guest_in_migration
        expr: |-
          group by (cluster, id) (pve_lock_state{state="migrate", job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))

      # Absent for a node whose pvestatd reports nothing.
      - record: quorate:node_uptime:seconds
        expr: |-
          max by (cluster, node) (label_replace((pve_uptime_seconds{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          )), "node", "$1", "id", "node/(.+)"))

      # 1 if Proxmox VE lists a node as online, else 0. Unlike quorate:node_up, it includes nodes that belong to no cluster. It is the last
      # state of its group, so it shows other groups that the guests were read.
      - record: quorate:node_online
        expr: |-
          max by (cluster, node) (label_replace((pve_up{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          )), "node", "$1", "id", "node/(.+)"))

      # Guests that are known to run. A node that has just come back can still have the status from before its loss. A backup starts a
      # stopped VM in paused mode.
      - record: quorate:guest_runs
        expr: |-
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
        expr: (quorate:guest_up or on (cluster, id) (last_over_time(quorate:guest_up:last[2h]) or last_over_time(quorate:guest_up:last:last_1d[2h])) and on (cluster, id, node) quorate:guest_listed) == 1

      # Guests that need not run. The request of HA counts before the tasks and options of the guest.
      - record: quorate:guest_excused
        expr: |-
          group by (cluster, id) (
            quorate:guest_listed{tags=~"(.*;)?no-alert(;.*)?"}
            or quorate:ha_requested{state=~"stopped|disabled"}
            or quorate_guest_should_run{job=~"proxmox|ceph|quorate-ceph"} == 0 and on (cluster, id, node) quorate:guest_up
            unless on (cluster, id) quorate:ha_requested{state="started"}
          )

      - record: quorate:guest_fine
        expr: quorate:guest_runs or quorate:guest_excused

      # Guests that an exporter reports as off, although they should run. 90 s bridge its restart. The cause node_lost counts only on the own
      # node of the guest, after a failed start there.
      - record: quorate:guest_reported_off
        expr: |-
          group by (cluster, id, cause) (
            (
              last_over_time(quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost", job=~"proxmox|ceph|quorate-ceph"}[90s])
              or quorate_guest_off_timestamp_seconds{cause="node_lost", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance, node) quorate_node_info{job=~"proxmox|ceph|quorate-ceph"}
            ) > 0
          )

      # Those of them whose node is online, and reports their status. Guests of a node that is off are in NodeDown. HA has its own alerts
      # while it moves a guest, or has given up.
      - record: quorate:guest_missing
        expr: |-
          group by (cluster, id, node, name) (quorate:guest_up{name!=""} == 0)
          and on (cluster, id) quorate:guest_reported_off
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_excused or cluster_id_state:pve_ha_state:max{state!~"started|freeze"})

      # 1 for those of them that ran when their node failed, and that nothing starts. 0 for other guests that were missing lately.
      - record: quorate:guest_interrupted
        expr: |-
          quorate:guest_missing and present_over_time(quorate:guest_missing[45s]) and on (cluster, id) quorate:guest_reported_off{cause="interrupted"}
          or 0 * last_over_time(quorate:guest_missing[15m])

      # The time of the boot of the node of a missing guest, in the first 15 minutes after it. The node's exporter counts first,
      # because the uptime stands still without pvestatd.
      - record: quorate:guest_boot_timestamp_seconds
        expr: |-
          max by (cluster, id) (
            quorate:guest_missing * on (cluster, node) group_left ()
            ((max by (cluster, node) (quorate_boot_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}) or time() - quorate:node_uptime:seconds) >= time() - 900)
          )

      # The missing guests that were not interrupted. After a boot, guests start one after the other, so a guest counts when its start was
      # tried, or after 15 minutes; 90 s allow for clocks that differ. Nothing starts one that HA has frozen, or whose HA agent or manager is dead.
      # When HA is armed again, its guests have no state until a manager runs, so a frozen one stays frozen for that time.
      - record: quorate:guest_down:seen
        expr: |-
          quorate:guest_missing
          unless on (cluster, id) quorate:guest_reported_off{cause="interrupted"}
          unless on (cluster, id)
          (
            quorate:guest_boot_timestamp_seconds
            unless quorate:guest_boot_timestamp_seconds - 90 < max by (cluster, id) (quorate_guest_start_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            unless on (cluster, id)
            (last_over_time(cluster_id_state:pve_ha_state:max{state="freeze"}[3m]) unless on (cluster, id) cluster_id_state:pve_ha_state:max{state!="freeze"})
            unless on (cluster, id) (quorate_guest_off_timestamp_seconds{cause="ha", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, node) quorate_ha_condition_seconds{condition="agent", job=~"proxmox|ceph|quorate-ceph"} > 60)
            unless on (cluster, id)
            (quorate_guest_off_timestamp_seconds{cause="ha", job=~"proxmox|ceph|quorate-ceph"} and on (cluster) quorate_ha_condition_seconds{condition=~"manager|no_master", job=~"proxmox|ceph|quorate-ceph"} > 120)
          )

      # Guests without HA that ran when their node failed, and that do not run again yet.
      - record: quorate:guest_lost
        expr: |-
          group by (cluster, id, node, name) (
            quorate:guest_of_absent_node{outcome="no-ha"} unless on (cluster, node) (quorate:node_left or quorate:node_alive == 1)
            or quorate:guest_interrupted > 0
          )

      # The fault that GuestDown reports.
      - record: quorate:guest_down
        expr: |-
          quorate:guest_down:seen and present_over_time(quorate:guest_missing[45s])
          or on (cluster, id)
          last_over_time(quorate:guest_down:seen[6m])
          and on (cluster, node) quorate:node_left
          and on (cluster, id, node) last_over_time(quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[6m]) > 0
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_of_absent_node)
          or 0 * last_over_time(quorate:guest_down:seen[15m])

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestDown reads the last value.
      - record: quorate:guest_down:lasting
        expr: |-
          quorate:guest_down and quorate:guest_down offset 3m > 0 and min_over_time(quorate:guest_down[3m]) > 0
          or 0 * (
            ((last_over_time(quorate:guest_down:lasting[2h]) or last_over_time(quorate:guest_down:lasting:last_14d[2h])) > 0) and on (cluster) (quorate:node_online or quorate:guest_listed)
          unless on (cluster, node) (quorate:instance_node unless on (cluster, node) (quorate:node_online) unless on (cluster) quorate:node_up)
          unless on (cluster, id) (quorate:guest_listed unless on (cluster, id) quorate:guest_fine)
          )

      # The shutdown of a node explains only the guests that it has stopped. One that was down before has no status now, and stays down
      # unless HA moves it. The ranges last until the alert is held.
      # The alert keeps its labels if the guest moves, or gets another name.
      - alert: GuestDown
        expr: ((last_over_time(quorate:guest_down:lasting[2h]) or last_over_time(quorate:guest_down:lasting:last_14d[2h])) > 0) and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_down > 0
        for: 3m # a guest that restarts, or that moves without HA, is off for less
        labels:
          severity: critical
          subject: guests
        annotations:
          description: '{{ if printf "quorate_shutdown_timestamp_seconds{cluster=%q, job=''pager'', state=''off''}" (or $labels.cluster "") | query -}} `quorate shutdown` has stopped it, and the start of the cluster is not complete. `quorate status` shows what is missing. {{- else -}} It should run on {{ with printf "quorate:guest_up{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }} {{- . | first | label "node" }}{{ else }}{{ $labels.node }}{{ end }}, and no task has stopped it.{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed{{ if ne .Labels.cause "other" }}, class of the error: {{ .Labels.cause }}{{ end }}. `quorate status` shows the error.{{ end }}{{ end }} {{- else }}{{ with printf "quorate:ha_condition:seconds{condition=''agent''} > 60 and on (cluster, node) quorate_guest_off_timestamp_seconds{cluster=%q, id=%q, cause=''ha'', job=~''proxmox|ceph|quorate-ceph''} > 0" (or $labels.cluster "") $labels.id | query }} The HA agent (pve-ha-lrm) of {{ . | first | label "node" }} does not report, so HA cannot start it. {{- else }} It crashed, was killed for lack of memory, did not start, or was shut down from inside.{{ end }}{{ end }} {{- end }}{{ with printf "quorate:problem{cluster=%q, alertname=~''.+Down|Migration.+'', alertname!=''GuestDown''}" (or $labels.cluster "") | query | sortByLabel "what" }} {{ len . }} {{ if eq (len .) 1 }}other alert{{ else }}other alerts{{ end }}, firing or pending: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.alertname }} ({{ .Labels.what }}){{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} does not run{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestStillDown reads the last value.
      - record: quorate:guest_interrupted:lasting
        expr: |-
          quorate:guest_interrupted and quorate:guest_interrupted offset 2m > 0 and min_over_time(quorate:guest_interrupted[2m]) > 0
          or 0 * (
            ((last_over_time(quorate:guest_interrupted:lasting[2h]) or last_over_time(quorate:guest_interrupted:lasting:last_14d[2h])) > 0) and on (cluster) (quorate:node_online or quorate:guest_listed)
          unless on (cluster, node) (quorate:instance_node unless on (cluster, node) (quorate:node_online) unless on (cluster) quorate:node_up)
          unless on (cluster, id) (quorate:guest_listed unless on (cluster, id) quorate:guest_fine)
          )

      - alert: GuestStillDown
        expr: ((last_over_time(quorate:guest_interrupted:lasting[2h]) or last_over_time(quorate:guest_interrupted:lasting:last_14d[2h])) > 0) and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_interrupted > 0
        for: 2m # nothing starts this guest, so this is only the time in which the node's services and its exporter start
        labels:
          severity: warning
          subject: guests
        annotations:
          description: 'It ran when the node failed. The node is back, but the guest does not start at boot.{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed{{ if ne .Labels.cause "other" }}, class of the error: {{ .Labels.cause }}{{ end }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStillDown.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} is still off after the failure of {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # HA starts the guest again within seconds, so GuestDown does not fire.
      # The second condition finds rarer crashes, and has the value 0. It needs one restart less than the threshold, but at least two.
      - alert: GuestRestartLoop
        expr: |-
          (
            max by (cluster, id) (changes(quorate_guest_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[30m])) >= 3
            or 0 * (quorate:guest_restarts:count1d > 1 >= 3 - 1)
          )
          and on (cluster, id) last_over_time(quorate:ha_requested{state="started"}[2m])
          unless on (cluster, id) quorate:guest_excused
        for: 0s # the value already covers 30 minutes
        labels:
          severity: warning
          subject: guests
        annotations:
          description: It has ended at least {{ with $value }}{{ . }} times in 30 minutes{{ else }}twice in about a day{{ end }}, although no task has stopped it. HA started it again each time. {{- with printf "quorate_guest_oom_kill_timestamp_seconds{cluster=%q, id=%q, job=~'proxmox|ceph|quorate-ceph'} > time() - 1800" (or $labels.cluster "") $labels.id | query }} The kernel of {{ . | first | label "node" }} killed it for lack of memory.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
          summary: HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} ends again and again{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The node and the name of each guest that has a fault, or had one lately. The value is 1 if it runs, else 0.
      - record: quorate:guest_in_question
        expr: |-
          max by (cluster, id, node, name) (
            (quorate:guest_up or on (cluster, id, node) 0 * quorate:guest_listed)
            and on (cluster, id) (
              label_replace(ALERTS{subject=~"guests|ha|backups|migration"} or qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}, "id", "qemu/$1", "vmid", "(.+)")
              or (last_over_time(quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:guest_off_timestamp_seconds:last_1d[2h]))
              or quorate_guest_lost_info{job=~"proxmox|ceph|quorate-ceph"}
              or quorate_ha_condition_seconds{id!="", job=~"proxmox|ceph|quorate-ceph"}
              or quorate_guest_start_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
              or quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            )
          )

      # Those of them that need not run.
      - record: quorate:guest_in_question:excused
        expr: quorate:guest_excused and present_over_time(quorate:guest_excused[90s]) and on (cluster, id) quorate:guest_in_question

      # The time at which a guest went off, or was last seen before the watchdog resets its node. In the first 30 s, a lost node can
      # still turn out to run.
      - record: quorate:guest_went_off
        expr: |-
          min by (cluster, id, node, name) (
            (quorate:guest_not_running or quorate:guest_node_lost) < time() - 30
            or timestamp(quorate_guest_affected_info{effect="reset", job=~"proxmox|ceph|quorate-ceph"})
          )

      # The same, but 0 with evidence that the guest runs, need not run, or was removed. After a new start, the status counts at once.
      # A node with corosync but without pmxcfs keeps its old status. The excuse of a silent exporter can be from before its reset.
      - record: quorate:guest_went_off:state
        expr: |-
          0 * (
            (last_over_time(quorate:guest_went_off[2h]) or last_over_time(quorate:guest_went_off:last_1d[2h]))
            and on (cluster, id) (
              quorate:guest_runs unless on (cluster, id) (quorate:guest_up and on (cluster, node) quorate:node_online == 0)
              or quorate:guest_excused and present_over_time(quorate:guest_excused[90s]) unless on (cluster, id) (quorate_guest_should_run{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"} == 0)
            )
            or
            (last_over_time(quorate:guest_went_off[2h]) or last_over_time(quorate:guest_went_off:last_1d[2h])) < on (cluster, id) group_left () max by (cluster, id) (quorate_guest_start_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            and on (cluster, id) quorate:guest_up == 1
            or
            (last_over_time(quorate:guest_went_off[2h]) or last_over_time(quorate:guest_went_off:last_1d[2h])) and on (cluster) quorate:node_online unless on (cluster, id) quorate:guest_listed
          )
          or quorate:guest_went_off

      # Its last value. The return of a node is no evidence about its guests, and the exporters need time to report them again.
      - record: quorate:guest_went_off:held
        expr: (last_over_time(quorate:guest_went_off:state[2h]) or last_over_time(quorate:guest_went_off:state:last_1d[2h])) and on (cluster) up{job="proxmox"}

  - name: quorate-guest-restarts
    interval: 30s
    rules:
      # The time of the last start of a guest after a crash, on any node, for 30 minutes.
      - record: quorate:guest_restarted:timestamp_seconds
        expr: max by (cluster, id) (last_over_time(quorate_guest_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[30m])) > time() - 1800

      # For these guests, the number of such starts in a day. It reaches back 30 minutes further, so it includes a crash in each night.
      - record: quorate:guest_restarts:count1d
        expr: changes(quorate:guest_restarted:timestamp_seconds[1d]) + 1 and quorate:guest_restarted:timestamp_seconds

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-guests-last-known
    interval: 4m
    rules:
      - record: quorate:guest_up:last:last_1d
        expr: last_over_time(quorate:guest_up:last[22h])

      - record: quorate:guest_down:lasting:last_14d
        expr: last_over_time(quorate:guest_down:lasting[13d22h])

      - record: quorate:guest_interrupted:lasting:last_14d
        expr: last_over_time(quorate:guest_interrupted:lasting[13d22h])

      - record: quorate:guest_went_off:last_1d
        expr: last_over_time(quorate:guest_went_off[22h])

      - record: quorate:guest_went_off:state:last_1d
        expr: last_over_time(quorate:guest_went_off:state[22h])
