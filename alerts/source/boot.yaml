# What the journals of the nodes show. The alerts are about events: they fire for an hour, and their end solves nothing. They also
# fire during an outage of the cluster, because they name its cause.
macros:
  # The time of the last kill of a guest. The journal shows only this boot, but the exporter remembers the cause while the guest stays off.
  - name: last_kill
    text: (quorate_guest_oom_kill_timestamp_seconds or on (cluster, id, node) quorate_guest_off_timestamp_seconds{cause="oom_kill"} > 0)

  - name: last_failure
    text: max by (cluster, id) (quorate_guest_start_failed_timestamp_seconds or $last_kill())

groups:
  - name: quorate-boot
    interval: 15s
    rules:
      # The time of a boot before which the node was not shut down. Without a journal of the boot before, nothing shows that. The
      # label boot makes each boot an alert of its own.
      - record: quorate:boot_unexpected:timestamp_seconds
        expr: |
          count_values by (cluster, node, reason, before) ("boot",
            max by (cluster, node, reason, before) (quorate_boot_id{journal="read", reason!="orderly"})
          )
          * on (cluster, node, reason, before) group_left ()
          max by (cluster, node, reason, before) (quorate_boot_timestamp_seconds{journal="read"})

      - alert: NodeRebootedUnexpectedly
        # It goes on if the exporter restarts, or if the node fails again. In the hour, a pager that has failed with the node comes back.
        # If the node did not answer for most of that hour, as with a broken port, the hour begins with its first answer.
        expr: |
          last_over_time(quorate:boot_unexpected:timestamp_seconds[1h]) > time() - 3600
          or
          (
            last_over_time(quorate:boot_unexpected:timestamp_seconds[1h]) > time() - 86400
            unless $last_known(quorate:boot_unexpected:timestamp_seconds, 1d, offset 1h)
            and on (cluster, node) (quorate_boot_id and on (cluster, job, instance) (avg_over_time(up{job="proxmox"}[2h]) < 0.6))
          )
        for: 0s # the journal has the reason already
        severity: warning
        about: [node]
        object: [boot]
        ends_by_itself: it is about the past hour
        short: The node rebooted unexpectedly
        title: >-
          Node {{ $labels.node }}
          {{ if eq $labels.reason "ha_watchdog" }}was reset by the HA watchdog
          {{- else if eq $labels.reason "panic" }}rebooted after a kernel panic
          {{- else if eq $labels.reason "hardware_error" }}rebooted after a hardware error
          {{- else }}rebooted without a shutdown{{ end }}
        description: >-
          {{ $labels.node }} has booted again.
          {{- if eq $labels.reason "unknown" }} Its journal shows no reason: a power loss, a reset or a freeze.{{ end }}
          {{- with $labels.before }} In the last 3 minutes of its journal,
          {{ if eq . "hardware_error" }}the kernel logged a hardware error
          {{- else if eq . "network_driver" }}a network driver hung
          {{- else if eq . "out_of_memory" }}the kernel killed a process for lack of memory
          {{- else if eq . "disk_errors" }}a disk had I/O errors
          {{- else if eq . "hung_task" }}a CPU or a task hung
          {{- else if eq . "shutdown_begun" }}a shutdown had begun
          {{- else if eq . "corosync_stalled" }}corosync got no CPU time
          {{- else if eq . "port_down" }}a network port lost its link
          {{- else if eq . "ha_daemon_died" }}an HA daemon ended without closing its watchdog
          {{- else if eq . "corosync_no_link" }}corosync had no link to a node
          {{- else if eq . "corosync_link_down" }}a corosync link went down
          {{- else if eq . "corosync_token_lost" }}corosync lost its token
          {{- else if eq . "quorum_lost" }}the node lost quorum
          {{- else }}there was the fault {{ . }}{{ end }}.{{ end }}

      - alert: WatchdogNearlyExpired
        expr: max by (cluster, node) (last_over_time(quorate_watchdog_near_miss_timestamp_seconds[1h])) > time() - 3600
        for: 0s # watchdog-mux has waited for 50 s
        severity: warning
        about: [node]
        ends_by_itself: it is about the past hour
        short: The HA watchdog nearly expired
        title: 'The HA watchdog nearly reset node {{ $labels.node }}'
        description: 'HA did not update the watchdog of {{ $labels.node }} for more than 50 s. After 60 s, the node and its guests are reset. The usual cause is a loss of quorum, or a node that hangs.'

  - name: quorate-guest-failures
    interval: 5s # HAServiceError has it in its first message
    rules:
      # The time at which a guest failed on the node that has it now, unless a start has followed. cause is oom_kill, or the class of
      # the error of its start. The texts of the alerts about guests read it.
      - record: quorate:guest_failure:timestamp_seconds
        expr: |
          topk by (cluster, id) (1,
            max by (cluster, id, node, cause) (
              quorate_guest_start_failed_timestamp_seconds
              or label_replace($last_kill(), "cause", "oom_kill", "", "")
            )
            and on (cluster, id, node) (quorate:guest_in_question or quorate_guest_off_timestamp_seconds > 0)
          )
          unless on (cluster, id) $last_failure() <= $last_known(quorate:guest_failure_outdated:timestamp_seconds, 1d)

  - name: quorate-guest-starts
    interval: 30s
    rules:
      # The time of a failure after which the guest was started, or has run. A start can be refused because the guest runs already.
      - record: quorate:guest_failure_outdated:timestamp_seconds
        expr: |
          $last_failure() < max by (cluster, id) (quorate_guest_start_timestamp_seconds)
          or $last_failure() < time() - 120 and on (cluster, id) quorate:guest_runs

      # It also fires if HA restarts the guest before GuestDown can fire.
      - alert: GuestKilledForMemory
        expr: |
          max by (cluster, node, id) (last_over_time(quorate_guest_oom_kill_timestamp_seconds[1h])) > time() - 3600
          unless on (cluster, id) last_over_time(quorate:guest_listed{tags=~"(.*;)?no-alert(;.*)?"}[1h])
        for: 0s # the journal has the kill already
        severity: warning
        about: [node, id]
        ends_by_itself: it is about the past hour
        short: The guest was killed for memory
        title: The kernel of {{ $labels.node }} killed $id($labels.id)$name_of($labels.id) for lack of memory
        description: The guest has lost its unsaved data. This can happen again until the node or the container has more free memory.
