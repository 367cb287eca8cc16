# Guests that are off although nobody asked for it, for the dashboards, the status page and the end of an outage. No alert reads these series.
groups:
  - name: quorate-guests-off
    interval: 5s # people look at this list in the first minute
    rules:
      # Nodes whose guests do not run: the cluster has lost them, or it has no quorum and their exporter does not answer. A node that
      # was shut down has stopped its guests before, and one that still answers can still run them, unless it has been off.
      - record: quorate:node_off
        expr: |
          group by (cluster, node) (
            quorate:node_up == 0
            or
            (
              quorate:instance_node
              and on (cluster, instance) (up{job="proxmox"} == 0)
              and on (cluster) (quorate:cluster_quorate == 0)
            )
          )
          unless quorate:node_left
          unless (
            quorate:node_alive == 1
            unless (max by (cluster, node) (quorate_guests_running) or 1 - $last_known(quorate:node_lost_with_guests, 1d)) == 0
          )

      # The guests in question that run. That series is up to 15 s old, so the loss of their node counts before it. After a restart of
      # Prometheus, quorate:node_off can outlive the loss by 5 minutes.
      - record: quorate:guest_runs_again
        expr: quorate:guest_in_question == 1 unless on (cluster, node) (quorate:node_up == 0 or quorate:node_off unless quorate:node_up)

      # The time at which a running guest lost its node.
      - record: quorate:guest_node_lost
        expr: |
          topk by (cluster, id) (1, group by (cluster, id, node, name) (quorate:guest_of_absent_node and on (cluster, node) quorate:node_off))
          * on (cluster, node) group_left () (quorate:node_offline:since or time() * quorate:node_off)

      # The time at which a node without quorum runs guests.
      - record: quorate:node_runs_apart:at
        expr: max by (cluster, node) (timestamp(quorate_guests_running) and quorate_guests_running > 0 and on (cluster, instance) pve_cluster_quorum == 0)

      # The time since which a guest does not run on its node, as the exporters report it. Of the losses of its node, the last one counts.
      # If the node ran on after that, its own report is the better one.
      - record: quorate:guest_not_running
        expr: |
          min by (cluster, id, node, name) (
            quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost"} > 0 unless on (cluster, job, instance) up == 0
            or topk by (cluster, id) (1, quorate_guest_off_timestamp_seconds{cause="node_lost"} > 0 unless on (cluster, job, instance) up == 0)
            unless (
              quorate_guest_off_timestamp_seconds < on (cluster, node) group_left () $last_known(quorate:node_runs_apart:at, 14d)
              and on (cluster, id) (quorate_guest_off_timestamp_seconds{cause!~"ended|node_lost"} > 0 unless on (cluster, job, instance) up == 0)
            )
            or on (cluster, id)
            $last_known(quorate_guest_off_timestamp_seconds{cause=~"onboot|oom_kill|interrupted"}, 1d) > 0 and on (cluster, node) quorate:node_offline:since
            and on (cluster, id, node) quorate:guest_in_question unless on (cluster, id) quorate:guest_of_absent_node{outcome="no-ha"}
          )
          unless on (cluster, id) (quorate:guest_runs_again or quorate:guest_in_question:excused)

      # The guests that went off, and that nobody has seen running since. A node that runs guests and has not booted since then has
      # kept its guests, or reports them itself. After a reset, a node reports the time of its boot for its guests.
      - record: quorate:guest_not_back
        expr: |
          quorate:guest_went_off:held > 0
          unless on (cluster, node) (quorate_guests_running > 0 unless on (cluster, job, instance) up == 0)
          or (quorate:guest_went_off:held > 0) <= on (cluster, node) group_left () max by (cluster, node) (quorate_boot_timestamp_seconds)

      # The time since which a guest is off or does not answer, for any reason. A container that moves is off for a moment, so a
      # guest counts after 30 s. Right after an outage or a boot it counts at once, because it was off before the time that is reported.
      - record: quorate:guest_off
        expr: |
          (
            bottomk by (cluster, id) (1,
              quorate:guest_not_running < time() - 30
              or quorate:guest_not_running and on (cluster) max_over_time(quorate:outage[1m])
              or quorate:guest_not_running and on (cluster, node) quorate_boot_timestamp_seconds > time() - 60
            )
            or on (cluster, id) quorate:guest_node_lost
          )
          unless on (cluster, id) quorate:guest_runs_again
          or on (cluster, id)
          min by (cluster, id) (
            quorate:alert:since{alertname=~"GuestDown|GuestStillDown|HAServiceError"} unless on (cluster, id) quorate:guest_runs_again
            or label_replace(quorate:alert:since{alertname=~"VMStoppedByError|VMPausedAfterMigration"}, "id", "qemu/$1", "vmid", "(.+)")
          )
          * on (cluster, id) group_left (node, name)
          topk by (cluster, id) (1, group by (cluster, id, node, name) (quorate:guest_in_question{name!=""} or on (cluster, id) quorate:guest_in_question))
          or on (cluster, id) bottomk by (cluster, id) (1, quorate:guest_not_back unless quorate:guest_went_off:held == 0)

      # The time in which HA restarts a guest of a lost node. Absent if the exporters do not expect that.
      - record: quorate:guest_restart:seconds
        expr: |
          clamp_min(
            0 * quorate:guest_node_lost + on (cluster, id) group_left () max by (cluster, id) (quorate_guest_expected_restart_timestamp_seconds) - time(),
            0
          )
          unless on (cluster, id) quorate:guest_outlook{outcome!="starts"}
