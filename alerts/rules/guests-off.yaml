# Guests that are off although nobody asked for it, for the dashboards and the status page. No alert reads these series.
groups:
  - name: quorate-guests-off
    interval: 5s # people look at this list in the first minute
    rules:
      # Nodes whose guests do not run: the cluster has lost them, or it has no quorum and their exporter does not answer. A node that
      # was shut down has stopped its guests before, and one on which only corosync has stopped still runs them.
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
          unless on (cluster, node) quorate:node_left
          unless on (cluster, node) quorate:node_corosync_down

      # The time at which a running guest lost its node. Proxmox VE shows it as running for five more minutes, and then forgets its
      # name. It stays here until it runs again, is stopped on purpose or is removed, and for at most a day after its node is back.
      - record: quorate:guest_node_lost
        expr: |
          (
            quorate:guest_node_lost
            unless on (cluster, id) (
              (
                pve_up == 1
                or pve_ha_requested_state{state=~"stopped|disabled"} == 1
                or pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
                or quorate:guest_node_lost < time() - 86400
                or quorate:guest_node_lost < on (cluster, id) max by (cluster, id) (quorate_guest_stop_timestamp_seconds)
              )
              and on (cluster, id) (pve_guest_info and on (cluster, node) (quorate:node_up == 1))
              unless on (cluster, id) pve_ha_failover_in_progress_seconds
            )
            unless on (cluster, node) quorate:node_left
            unless (quorate:guest_node_lost > time() - 120 and on (cluster, node) quorate:node_corosync_down)
            unless on (cluster, id) (quorate:guest_node_lost and on (cluster) pve_node_info unless on (cluster, id) pve_guest_info)
            unless on (cluster) quorate:cluster_removed
          )
          or on (cluster, id)
          (
            topk by (cluster, id) (1, max by (cluster, id, node, name) (pve_guest_info{template!="1"} and on (cluster, node) quorate:node_off))
            and on (cluster, id) (pve_up == 1 or pve_ha_requested_state{state="started"} == 1)
            or on (cluster, id)
            (quorate:guest_ran and on (cluster, node) quorate:node_off)
          ) * 0 + time()

      # The time since which a guest does not run on a node that is online, although it should. It stays here if that node fails.
      - record: quorate:guest_not_running
        expr: |
          (
            quorate:guest_not_running and on (cluster, id) quorate:guest_listed
            or on (cluster, id)
            topk by (cluster, id) (1, max by (cluster, id, node, name) (ALERTS_FOR_STATE{alertname="GuestDown"}))
            or on (cluster, id)
            (
              topk by (cluster, id) (1, quorate:guest_up == 0) + time()
              and on (cluster, id) (cluster_id_state:pve_ha_state:max{state=~"started|migrate|relocate|error"} == 1)
              unless on (cluster, id) (quorate:guest_locked or quorate:guest_boot_timestamp_seconds > time() - 120)
            )
          )
          unless on (cluster, id)
          (
            quorate:guest_runs
            or pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"}
            or pve_ha_requested_state{state=~"stopped|disabled"} == 1 unless on (cluster, instance) (pve_ha_quorate == 0)
            or (quorate:guest_stopped or pve_onboot_status == 0) unless on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
          )

      # The time since which a guest is off or does not answer, for any reason. A container that moves is off for a moment.
      - record: quorate:guest_off
        expr: |
          quorate:guest_node_lost
          or on (cluster, id)
          min by (cluster, id) (
            quorate:guest_not_running < time() - 30
            or ALERTS_FOR_STATE{alertname=~"GuestDown|GuestStillDown"} < time() - 30
            or (ALERTS_FOR_STATE{alertname=~"HAServiceError|HARecoveryStuck"} unless on (cluster, id) (pve_up == 1))
            or label_replace(ALERTS_FOR_STATE{alertname=~"VMStoppedByError|VMPausedAfterMigration"}, "id", "qemu/$1", "vmid", "(.+)")
          )
          * on (cluster, id) group_left (node, name)
          topk by (cluster, id) (1,
            group by (cluster, id, node, name) (
              pve_guest_info{name!=""} or on (cluster, id) quorate:guest_not_running or on (cluster, id) quorate:guest_ran
              or on (cluster, id) pve_guest_info{name=""}
            )
          )

      # The time in which HA usually restarts a guest of a lost node: 140 s after the loss, 200 s if the node was the HA master.
      # Prometheus sees the loss about 10 s after it. Absent if HA does not restart the guest, or is late as in HAFailoverSlow.
      - record: quorate:guest_restart:seconds
        expr: |
          clamp_min(
            (
              (quorate:guest_node_lost and on (cluster, node) max_over_time(pve_ha_manager_info[4m])) + 190
              or quorate:guest_node_lost + 130
            ) - time(),
            0
          )
          and on (cluster, id) (quorate:guest_node_lost > time() - 240)
          and on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
          and on (cluster) (quorate:cluster_quorate == 1)
          unless on (cluster, id) (pve_ha_state{state=~"error|freeze"} == 1)
          unless on (cluster) (pve_ha_disarmed == 1)
