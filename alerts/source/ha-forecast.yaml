# HA guests that would not start on another node. The exporters make this forecast in each scrape.
groups:
  - name: quorate-ha-forecast
    interval: 30s
    rules:
      # The known reasons that are not accepted. One exporter is enough: some needs of guests are seen only on the node itself.
      # An HA agent that does not work and a storage that is not active have their own alerts.
      # An exporter whose node lacks a device does not see whether the next nodes have it. Their exporters can disprove the
      # issue, and their last answer counts for an hour.
      - record: quorate:failover_issue
        expr: |
          group by (cluster, id, reason, text) (
            quorate_guest_failover_issue{reason!~"FailoverUnknown|HAAgentDown|HAServiceFrozen", text!~"storage .+ is not active on .+"} == 1
            unless on (cluster, instance, id, reason) (
              count without (target) (quorate_guest_failover_targets_needed and on (cluster, id, target) last_over_time(quorate_guest_failover_blocked[1h]) == 0)
              >= max without (target) (quorate_guest_failover_targets_needed)
            )
          )

      # The forecast of an HA guest: 1 if it stays off or may not start, else 0. The exporter of a lost node may have known more
      # than the others, and its series end up to 45 s before theirs. Ceph and corosync miss a node before Proxmox VE calls it offline,
      # and a forecast of that moment counts the loss twice. So an outcome needs three scrapes, or an age of 45 s if scrapes are rare.
      - record: quorate:guest_failover_risk
        expr: |
          (
            group by (cluster, id, node) (
              present_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}[45s])
              and on (cluster, instance, id) (sum by (cluster, instance, id) (count_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}[2m])) >= 3)
              or
              quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}
              and on (cluster, instance, id) quorate_guest_failover_info{outcome=~"stays-off|may-not-start"} offset 45s
            )
            or 0 * group by (cluster, id, node) (quorate_guest_failover_info)
          )
          and on (cluster, id) quorate_guest_failover_info

      # The guests of a lost node have no forecast. This copies their last one, so that no long range reads the samples of all guests.
      - record: quorate:guest_failover_risk:last
        expr: last_over_time(quorate:guest_failover_risk[2m]) unless on (cluster, id) quorate_guest_failover_info

      # HA guests that may not start on another node. The last forecast stays for up to a week, for the text of NodeDown.
      - record: quorate:guest_may_stay_off
        expr: group by (cluster, id, node) ((quorate:guest_failover_risk or on (cluster, id) $last_known(quorate:guest_failover_risk:last, 7d)) >= 1)

      # While a node is offline or in maintenance mode, rules, memory and replicas are short because of that. It does not explain a
      # local disk.
      - alert: HAFailoverImpossible
        fault: |
          group by (cluster, id) (
            quorate:failover_issue{reason=~"LocalDisk|LocalPath"}
            or quorate:failover_issue
            unless on (cluster) (cluster_node_state:pve_ha_state:max{state=~"maintenance|unknown|fence"} or quorate:node_up == 0)
          )
        recorded_as: quorate:failover_impossible:seen
        # An exporter has a forecast without an open issue, or HA no longer has to run the guest. While HA is disarmed, the forecast does not
        # look for issues. What only another exporter checks is not open, if that exporter has answered.
        healthy: |
          $held() and on (cluster, id) (
            quorate_guest_failover_info
            unless on (cluster, instance, id) (quorate_guest_failover_issue == 1 unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed)
            unless on (cluster, instance, id) (quorate_guest_failover_targets_needed unless on (cluster, id, target) quorate_guest_failover_blocked)
          )
          unless on (cluster, id) quorate:failover_issue
          unless on (cluster) pve_ha_disarmed == 1
          or $held() and on (cluster) quorate:ha_read unless on (cluster, id) quorate:ha_requested{state="started"}
        hold: 7d
        for: 8m # an ISO image can be in a guest for some minutes; the exporter needs up to 5 minutes to notice a change on another node
        severity: warning
        about: [id]
        short: A failover of the guest may fail
        title: Guest $id($labels.id) may not start on another node
        end: the failover of guest $id($labels.id) is no longer reported as a risk
        description: >-
          If the node of $id($labels.id)$name_of($labels.id)
          fails, HA cannot be relied on to start it
          {{- range printf "quorate:failover_issue{cluster=%q,id=%q}" $labels.cluster $labels.id | query | sortByLabel "reason" }}: {{ .Labels.text }} ({{ .Labels.reason }}){{ end }}.
          `quorate what-if` shows the forecast.
