# HA guests that would not start on another node. The exporters make this forecast in each scrape.
groups:
  - name: quorate-ha-forecast
    interval: 15s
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
        expr: group by (cluster, id, node) ((quorate:guest_failover_risk or on (cluster, id) last_over_time(quorate:guest_failover_risk:last[7d])) >= 1)

      # While a node is offline or in maintenance mode, rules, memory and replicas are short because of that. It does not explain a
      # local disk.
      - record: quorate:failover_impossible:seen
        expr: |
          group by (cluster, id) (
            quorate:failover_issue{reason=~"LocalDisk|LocalPath"}
            or
            quorate:failover_issue
            unless on (cluster) (
              (pve_ha_state{id=~"node/.+", state=~"maintenance|unknown|fence"} == 1 or corosync_member_up == 0)
              unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 or up{job="proxmox"} == 0)
            )
          )

      # Only an issue that has lasted continues without a forecast. One of the moment in which a node fails must not.
      - record: quorate:failover_impossible:lasting
        expr: quorate:failover_impossible:seen and count_over_time(quorate:failover_impossible:seen[8m:1m]) >= 8

      # 0 if an exporter has a forecast without an open issue, or if HA no longer has to run the guest. While HA is disarmed, the
      # forecast does not look for issues. What only another exporter checks is not open, if that exporter has answered.
      - record: quorate:failover_impossible
        expr: |
          quorate:failover_impossible:lasting
          or 0 * (last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting_hourly[7d]))
            and on (cluster, id) (
              quorate_guest_failover_info
              unless on (cluster, instance, id) (quorate_guest_failover_issue == 1 unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed)
              unless on (cluster, instance, id) (quorate_guest_failover_targets_needed unless on (cluster, id, target) quorate_guest_failover_blocked)
            )
            unless on (cluster, id) quorate:failover_issue
            unless on (cluster) pve_ha_disarmed == 1
          or 0 * (last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting_hourly[7d]))
            and on (cluster) pve_ha_quorate == 1
            unless on (cluster, id) pve_ha_requested_state{state="started"} == 1

      # It continues for up to a week while a node or the forecast is missing.
      - alert: HAFailoverImpossible
        expr: |
          quorate:failover_impossible:seen
          or (last_over_time(quorate:failover_impossible[2h]) or last_over_time(quorate:failover_impossible:hourly[7d])) == 1
          and on (cluster) up{job="proxmox"}
        for: 8m # an ISO image can be in a guest for some minutes; the exporter needs up to 5 minutes to notice a change on another node
        severity: warning
        title: >-
          Guest $id($labels.id) may not start on another node
        end: Guest $id($labels.id) can start on another node
        description: >-
          If the node of $id($labels.id)
          {{- with printf "pve_guest_info{cluster=%q,id=%q,name!~'|(VM |CT)[1-9][0-9][0-9]+'}" $labels.cluster $labels.id | query }}
          ({{ . | first | label "name" }}){{ end }}
          fails, HA cannot be relied on to start it
          {{- range printf "quorate:failover_issue{cluster=%q,id=%q}" $labels.cluster $labels.id | query | sortByLabel "reason" }}: {{ .Labels.text }} ({{ .Labels.reason }}){{ end }}.
          `quorate what-if` shows the forecast.

  # Many guests can have an issue. The ranges of days read these copies, which have one sample in an hour.
  - name: quorate-ha-forecast-hours
    interval: 1h
    rules:
      - record: quorate:failover_impossible:lasting_hourly
        expr: last_over_time(quorate:failover_impossible:lasting[2h])

      - record: quorate:failover_impossible:hourly
        expr: last_over_time(quorate:failover_impossible[2h])
