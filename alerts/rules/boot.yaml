# Generated from alerts/source in the repository of Quorate. Do not edit.

# What the journals of the nodes show. The alerts are about events: they fire for an hour, and their end solves nothing. They also
# fire during an outage of the cluster, because they name its cause.
groups:
  - name: quorate-boot
    interval: 15s
    rules:
      # The time of a boot before which the node was not shut down. Without a journal of the boot before, nothing shows that. The
      # label boot makes each boot an alert of its own.
      - record: quorate:boot_unexpected:timestamp_seconds
        expr: |-
          count_values by (cluster, node, reason, before) ("boot",
            max by (cluster, node, reason, before) (quorate_boot_id{journal="read", reason!="orderly", job=~"proxmox|ceph|quorate-ceph"})
          )
          * on (cluster, node, reason, before) group_left ()
          max by (cluster, node, reason, before) (quorate_boot_timestamp_seconds{journal="read", job=~"proxmox|ceph|quorate-ceph"})

      # It goes on if the exporter restarts, or if the node fails again. In the hour, a pager that has failed with the node comes back.
      # If the node did not answer for most of that hour, as with a broken port, the hour begins with its first answer.
      - alert: NodeRebootedUnexpectedly
        expr: |-
          last_over_time(quorate:boot_unexpected:timestamp_seconds[1h]) > time() - 3600
          or
          (
            last_over_time(quorate:boot_unexpected:timestamp_seconds[1h]) > time() - 86400
            unless (last_over_time(quorate:boot_unexpected:timestamp_seconds[2h] offset 1h) or last_over_time(quorate:boot_unexpected:timestamp_seconds:last_1d[2h] offset 1h))
            and on (cluster, node) (quorate_boot_id{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, job, instance) (avg_over_time(up{job="proxmox"}[2h]) < 0.6))
          )
        for: 0s # the journal has the reason already
        labels:
          severity: warning
          subject: boot
        annotations:
          description: '{{ $labels.node }} has booted again. {{- if eq $labels.reason "unknown" }} Its journal shows no reason: a power loss, a reset or a freeze.{{ end }} {{- with $labels.before }} In the last 3 minutes of its journal, {{ if eq . "hardware_error" }}the kernel logged a hardware error {{- else if eq . "network_driver" }}a network driver hung {{- else if eq . "out_of_memory" }}the kernel killed a process for lack of memory {{- else if eq . "disk_errors" }}a disk had I/O errors {{- else if eq . "hung_task" }}a CPU or a task hung {{- else if eq . "shutdown_begun" }}a shutdown had begun {{- else if eq . "corosync_stalled" }}corosync got no CPU time {{- else if eq . "port_down" }}a network port lost its link {{- else if eq . "ha_daemon_died" }}an HA daemon ended without closing its watchdog {{- else if eq . "corosync_no_link" }}corosync had no link to a node {{- else if eq . "corosync_link_down" }}a corosync link went down {{- else if eq . "corosync_token_lost" }}corosync lost its token {{- else if eq . "quorum_lost" }}the node lost quorum {{- else }}there was the fault {{ . }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md
          summary: Node {{ $labels.node }} {{ if eq $labels.reason "ha_watchdog" }}was reset by the HA watchdog {{- else if eq $labels.reason "panic" }}rebooted after a kernel panic {{- else if eq $labels.reason "hardware_error" }}rebooted after a hardware error {{- else }}rebooted without a shutdown{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: WatchdogNearlyExpired
        expr: max by (cluster, node) (last_over_time(quorate_watchdog_near_miss_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[1h])) > time() - 3600
        for: 0s # watchdog-mux has waited for 50 s
        labels:
          severity: warning
          subject: boot
        annotations:
          description: HA did not update the watchdog of {{ $labels.node }} for more than 50 s. After 60 s, the node and its guests are reset. The usual cause is a loss of quorum, or a node that hangs.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/WatchdogNearlyExpired.md
          summary: The HA watchdog nearly reset node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: quorate-guest-failures
    interval: 5s # HAServiceError has it in its first message
    rules:
      # The time at which a guest failed on the node that has it now, unless a start has followed. cause is oom_kill, or the class of
      # the error of its start. The texts of the alerts about guests read it.
      - record: quorate:guest_failure:timestamp_seconds
        expr: |-
          topk by (cluster, id) (1,
            max by (cluster, id, node, cause) (
              quorate_guest_start_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
              or label_replace((quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or on (cluster, id, node) quorate_guest_off_timestamp_seconds{cause="oom_kill", job=~"proxmox|ceph|quorate-ceph"} > 0), "cause", "oom_kill", "", "")
            )
            and on (cluster, id, node) (quorate:guest_in_question or quorate_guest_off_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > 0)
          )
          unless on (cluster, id) max by (cluster, id) (quorate_guest_start_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or (quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or on (cluster, id, node) quorate_guest_off_timestamp_seconds{cause="oom_kill", job=~"proxmox|ceph|quorate-ceph"} > 0)) <= (last_over_time(quorate:guest_failure_outdated:timestamp_seconds[2h]) or last_over_time(quorate:guest_failure_outdated:timestamp_seconds:last_1d[2h]))

  - name: quorate-guest-starts
    interval: 30s
    rules:
      # The time of a failure after which the guest was started, or has run. A start can be refused because the guest runs already.
      - record: quorate:guest_failure_outdated:timestamp_seconds
        expr: |-
          max by (cluster, id) (quorate_guest_start_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or (quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or on (cluster, id, node) quorate_guest_off_timestamp_seconds{cause="oom_kill", job=~"proxmox|ceph|quorate-ceph"} > 0)) < max by (cluster, id) (quorate_guest_start_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          or max by (cluster, id) (quorate_guest_start_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or (quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or on (cluster, id, node) quorate_guest_off_timestamp_seconds{cause="oom_kill", job=~"proxmox|ceph|quorate-ceph"} > 0)) < time() - 120 and on (cluster, id) quorate:guest_runs

      # It also fires if HA restarts the guest before GuestDown can fire.
      - alert: GuestKilledForMemory
        expr: |-
          max by (cluster, node, id) (last_over_time(quorate_guest_oom_kill_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[1h])) > time() - 3600
          unless on (cluster, id) last_over_time(quorate:guest_listed{tags=~"(.*;)?no-alert(;.*)?"}[1h])
        for: 0s # the journal has the kill already
        labels:
          severity: warning
          subject: boot
        annotations:
          description: The guest has lost its unsaved data. This can happen again until the node or the container has more free memory.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestKilledForMemory.md
          summary: The kernel of {{ $labels.node }} killed {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} for lack of memory{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-boot-last-known
    interval: 4m
    rules:
      - record: quorate:boot_unexpected:timestamp_seconds:last_1d
        expr: last_over_time(quorate:boot_unexpected:timestamp_seconds[22h])

      - record: quorate:guest_failure_outdated:timestamp_seconds:last_1d
        expr: last_over_time(quorate:guest_failure_outdated:timestamp_seconds[22h])
