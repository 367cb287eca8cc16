# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-guests
    interval: 15s
    rules:
      - record: quorate:guest_up
        expr: |-
          max by (cluster, id, node, name) (
            (
              pve_guest_info{template!="1", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance, id) (pve_up{id=~"(qemu|lxc)/.+", job=~"proxmox|ceph|quorate-ceph"} == 1)
              or 0 * pve_guest_info{template!="1", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance, id) (pve_up{id=~"(qemu|lxc)/.+", job=~"proxmox|ceph|quorate-ceph"} == 0)
            )
            unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0)
            unless on (cluster, job, instance) (quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1)
          )
          unless on (cluster, node) (quorate:node_up == 0)
      - record: quorate:guest_runs
        expr: |-
          max by (cluster, id) (
            quorate:guest_up == 1
            unless on (cluster, node) (min_over_time(quorate:node_up[45s]) == 0)
            unless on (cluster) max_over_time(quorate:outage[45s])
            unless on (cluster, id) (
              max_over_time(pve_lock_state{state="backup", job=~"proxmox|ceph|quorate-ceph"}[2m]) == 1
              unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0)
            )
          )
      - record: quorate:guest_up:last
        expr: last_over_time(quorate:guest_up[2m]) unless on (cluster, id) quorate:guest_up
      - record: quorate:guest_ran
        expr: (quorate:guest_up or on (cluster, id) last_over_time(quorate:guest_up:last[1d]) and on (cluster, id, node) pve_guest_info{job=~"proxmox|ceph|quorate-ceph"}) == 1
      - record: quorate:guest_boot_timestamp_seconds
        expr: |-
          max by (cluster, id) (
            group by (cluster, id, node) (quorate:guest_up)
            * on (cluster, node) group_left ()
            min by (cluster, node) (
              label_replace(time() - (pve_uptime_seconds{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} <= 900), "node", "$1", "id", "node/(.+)")
              unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0)
            )
          )
      - record: quorate:guest_should_run
        expr: |-
          0 * group by (cluster, id) (
            pve_guest_info{tags=~"(.*;)?no-alert(;.*)?", job=~"proxmox|ceph|quorate-ceph"}
            unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0)
          )
          or max by (cluster, id) (
            (pve_ha_requested_state{state="started", job=~"proxmox|ceph|quorate-ceph"} == 1 or 0 * (pve_ha_requested_state{state=~"stopped|disabled", job=~"proxmox|ceph|quorate-ceph"} == 1))
            unless on (cluster, instance) (pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0)
          )
          or max by (cluster, id) (last_over_time(quorate_guest_should_run{job=~"proxmox|ceph|quorate-ceph"}[90s]) and on (cluster, id, node) quorate:guest_up)
      - record: quorate:guest_wanted
        expr: |-
          quorate:guest_should_run == 1
          unless on (cluster, id) (
            (
              pve_ha_state{id!~"node/.+", state!~"started|freeze", job=~"proxmox|ceph|quorate-ceph"} == 1
              or pve_ha_state{state="freeze", job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, id) quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > 0
            )
            unless on (cluster, instance) (pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0)
          )
      - record: quorate:guest_lock
        expr: group by (cluster, id, state) (pve_lock_state{job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0))
      - record: quorate:guest_locked
        expr: |-
          group by (cluster, id) (quorate:guest_lock{state!="suspended"})
          unless on (cluster, id) (quorate:guest_up and on (cluster, node) (sum by (cluster, node) (quorate_guest_tasks_running{job=~"proxmox|ceph|quorate-ceph"}) == 0))
          unless on (cluster, id)
          (
            quorate:guest_up and on (cluster, node) (quorate_guest_tasks_running{kind="other", job=~"proxmox|ceph|quorate-ceph"} == 0)
            unless on (cluster, id) quorate:guest_lock{state="backup"}
          )
          or group by (cluster, id) (quorate:guest_lock{state="suspended"})
      - record: quorate:guest_missing
        expr: |-
          (quorate:guest_up{name!=""} == 0) + 1
          and on (cluster, id) quorate:guest_wanted
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_locked)
      - record: quorate:guest_interrupted
        expr: quorate:guest_missing and on (cluster, id) last_over_time(quorate_guest_off_timestamp_seconds{cause="interrupted", job=~"proxmox|ceph|quorate-ceph"}[90s]) > 0
      - record: quorate:guest_down:seen
        expr: |-
          quorate:guest_missing unless quorate:guest_interrupted
          unless on (cluster, id)
          (
            quorate:guest_boot_timestamp_seconds
            unless quorate:guest_boot_timestamp_seconds - 90 < max by (cluster, id) (quorate_guest_start_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            unless on (cluster, id) (pve_ha_state{state="freeze", job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, instance) (pve_ha_quorate{job=~"proxmox|ceph|quorate-ceph"} == 0 or up{job="proxmox"} == 0))
          )
      - record: quorate:guest_down
        expr: |-
          quorate:guest_down:seen
          or on (cluster, id)
          last_over_time(quorate:guest_down:seen[6m])
          and on (cluster, node) quorate:node_left
          and on (cluster, id, node) last_over_time(quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[6m]) > 0
          unless on (cluster, id) (quorate:guest_up == 1 or quorate:guest_of_absent_node)
      - record: quorate:guest_back
        expr: |-
          0 * last_over_time(quorate:guest_missing[14d])
          and on (cluster) (pve_node_info{job=~"proxmox|ceph|quorate-ceph"} or pve_guest_info{job=~"proxmox|ceph|quorate-ceph"})
          unless on (cluster, node) (quorate:instance_node and on (cluster, instance) quorate:standalone unless on (cluster, instance) pve_node_info{job=~"proxmox|ceph|quorate-ceph"})
          unless on (cluster, id) (pve_guest_info{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id) (quorate:guest_runs or quorate:guest_should_run == 0))
      - record: quorate:guest_down:lasting
        expr: |-
          quorate:guest_back unless quorate:guest_back offset 2m
          or quorate:guest_down and quorate:guest_down offset 3m unless (quorate:guest_back or max_over_time(quorate:guest_up[3m]) == 1)
      - record: quorate:guest_interrupted:lasting
        expr: |-
          quorate:guest_back unless quorate:guest_back offset 2m
          or quorate:guest_interrupted and quorate:guest_interrupted offset 2m unless quorate:guest_back
      - record: quorate:guest_lost
        expr: |-
          group by (cluster, id, node, name) (
            quorate:guest_of_absent_node{outcome="no-ha"} unless on (cluster, node) (quorate:node_left or quorate:node_alive == 1)
            or quorate:guest_interrupted
          )
      - alert: GuestDown
        expr: |-
          (last_over_time(quorate:guest_down:lasting[14d]) == 1 and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_down)
          unless quorate:guest_back
        for: 3m
        labels:
          severity: critical
          subject: guests
        annotations:
          description: '{{ if printf "quorate_shutdown_timestamp_seconds{cluster=%q, job=''pager'', state=''off''}" (or $labels.cluster "") | query -}} `quorate shutdown` has stopped it, and the start of the cluster is not complete. `quorate status` shows what is missing. {{- else -}} It should run on {{ with printf "quorate:guest_up{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }} {{- . | first | label "node" }}{{ else }}{{ $labels.node }}{{ end }}, and no task has stopped it.{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed, class of the error: {{ .Labels.cause }}. `quorate status` shows the error.{{ end }}{{ end }}{{ else }} It crashed, was killed for lack of memory, did not start, or was shut down from inside.{{ end }} {{- end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} does not run{{ with $labels.cluster }} ({{ . }}){{ end }}
      - alert: GuestStillDown
        expr: |-
          (last_over_time(quorate:guest_interrupted:lasting[14d]) == 1 and on (cluster) up{job="proxmox"} or on (cluster, id) quorate:guest_interrupted)
          unless quorate:guest_back
        for: 2m
        labels:
          severity: warning
          subject: guests
        annotations:
          description: 'It ran when the node failed. The node is back, but the guest does not start at boot.{{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory. {{- else }}Its start on {{ .Labels.node }} failed, class of the error: {{ .Labels.cause }}. `quorate status` shows the error.{{ end }}{{ end }}{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStillDown.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} is still off after the failure of {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}
      - alert: GuestRestartLoop
        expr: |-
          max by (cluster, id) (changes(quorate_guest_restart_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[30m])) >= 3
          and on (cluster, id) (pve_ha_requested_state{state="started", job=~"proxmox|ceph|quorate-ceph"} == 1)
          unless on (cluster, id) (
            pve_guest_info{tags=~"(.*;)?no-alert(;.*)?", job=~"proxmox|ceph|quorate-ceph"}
            unless on (cluster, instance) (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 and on (cluster) pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 1 or up{job="proxmox"} == 0)
          )
        for: 0s
        labels:
          severity: warning
          subject: guests
        annotations:
          description: It has ended at least {{ $value }} times in 30 minutes, although no task has stopped it. HA started it again each time. {{- with printf "quorate_guest_oom_kill_timestamp_seconds{cluster=%q, id=%q, job=~'proxmox|ceph|quorate-ceph'} > time() - 1800" (or $labels.cluster "") $labels.id | query }} The kernel of {{ . | first | label "node" }} killed it for lack of memory.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md
          summary: HA guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} {{- with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} ends again and again{{ with $labels.cluster }} ({{ . }}){{ end }}
