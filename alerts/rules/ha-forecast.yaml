# Generated from alerts/source in the repository of Quorate. Do not edit.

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
        expr: |-
          group by (cluster, id, reason, text) (
            quorate_guest_failover_issue{reason!~"FailoverUnknown|HAAgentDown|HAServiceFrozen", text!~"storage .+ is not active on .+", job=~"proxmox|ceph|quorate-ceph"} == 1
            unless on (cluster, instance, id, reason) (
              count without (target) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, id, target) last_over_time(quorate_guest_failover_blocked{job=~"proxmox|ceph|quorate-ceph"}[1h]) == 0)
              >= max without (target) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"})
            )
          )

      # The forecast of an HA guest: 1 if it stays off or may not start, else 0. The exporter of a lost node may have known more
      # than the others, and its series end up to 45 s before theirs. Ceph and corosync miss a node before Proxmox VE calls it offline,
      # and a forecast of that moment counts the loss twice. So an outcome needs three scrapes, or an age of 45 s if scrapes are rare.
      - record: quorate:guest_failover_risk
        expr: |-
          (
            group by (cluster, id, node) (
              present_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start", job=~"proxmox|ceph|quorate-ceph"}[45s])
              and on (cluster, instance, id) (sum by (cluster, instance, id) (count_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start", job=~"proxmox|ceph|quorate-ceph"}[2m])) >= 3)
              or
              quorate_guest_failover_info{outcome=~"stays-off|may-not-start", job=~"proxmox|ceph|quorate-ceph"}
              and on (cluster, instance, id) quorate_guest_failover_info{outcome=~"stays-off|may-not-start", job=~"proxmox|ceph|quorate-ceph"} offset 45s
            )
            or 0 * group by (cluster, id, node) (quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"})
          )
          and on (cluster, id) quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"}

      # The guests of a lost node have no forecast. This copies their last one, so that no long range reads the samples of all guests.
      - record: quorate:guest_failover_risk:last
        expr: last_over_time(quorate:guest_failover_risk[2m]) unless on (cluster, id) quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"}

      # HA guests that may not start on another node. The last forecast stays for up to a week, for the text of NodeDown.
      - record: quorate:guest_may_stay_off
        expr: group by (cluster, id, node) ((quorate:guest_failover_risk or on (cluster, id) (last_over_time(quorate:guest_failover_risk:last[2h]) or last_over_time(quorate:guest_failover_risk:last:last_7d[2h]))) >= 1)

      # The fault that HAFailoverImpossible reports.
      - record: quorate:failover_impossible:seen
        expr: |-
          group by (cluster, id) (
            quorate:failover_issue{reason=~"LocalDisk|LocalPath"}
            or quorate:failover_issue
            unless on (cluster) (cluster_node_state:pve_ha_state:max{state=~"maintenance|unknown|fence"} or quorate:node_up == 0)
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, HAFailoverImpossible reads the last value.
      - record: quorate:failover_impossible:lasting
        expr: |-
          group without () (quorate:failover_impossible:seen and present_over_time(quorate:failover_impossible:seen[1m15s])) and quorate:failover_impossible:seen offset 4m and quorate:failover_impossible:seen offset 8m
          or 0 * (
            ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster, id) (
              quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"}
              unless on (cluster, instance, id) (quorate_guest_failover_issue{job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"})
              unless on (cluster, instance, id) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id, target) quorate_guest_failover_blocked{job=~"proxmox|ceph|quorate-ceph"})
            )
            unless on (cluster, id) quorate:failover_issue
            unless on (cluster) pve_ha_disarmed{job=~"proxmox|ceph|quorate-ceph"} == 1
            or ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster) quorate:ha_read unless on (cluster, id) quorate:ha_requested{state="started"}
          ) unless (quorate:failover_impossible:seen and present_over_time(quorate:failover_impossible:seen[1m15s]))

      # While a node is offline or in maintenance mode, rules, memory and replicas are short because of that. It does not explain a
      # local disk.
      # An exporter has a forecast without an open issue, or HA no longer has to run the guest. While HA is disarmed, the forecast does not
      # look for issues. What only another exporter checks is not open, if that exporter has answered.
      - alert: HAFailoverImpossible
        expr: |-
          quorate:failover_impossible:seen and present_over_time(quorate:failover_impossible:seen[1m15s])
          or ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 8m # an ISO image can be in a guest for some minutes; the exporter needs up to 5 minutes to notice a change on another node
        labels:
          severity: warning
          subject: ha
        annotations:
          description: 'If the node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~''|(VM |CT)[1-9][0-9][0-9]+'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} fails, HA cannot be relied on to start it {{- range printf "quorate:failover_issue{cluster=%q,id=%q}" $labels.cluster $labels.id | query | sortByLabel "reason" }}: {{ .Labels.text }} ({{ .Labels.reason }}){{ end }}. `quorate what-if` shows the forecast.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} may not start on another node{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ha-forecast-last-known
    interval: 4m
    rules:
      - record: quorate:guest_failover_risk:last:last_7d
        expr: last_over_time(quorate:guest_failover_risk:last[6d22h])

      - record: quorate:failover_impossible:lasting:last_7d
        expr: last_over_time(quorate:failover_impossible:lasting[6d22h])
