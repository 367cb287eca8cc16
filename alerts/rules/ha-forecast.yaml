# HA guests that would not start on another node. The exporters make this forecast in each scrape.
groups:
  - name: quorate-ha-forecast
    interval: 15s
    rules:
      # The known reasons that are not accepted. One exporter is enough: some needs of guests are seen only on the node itself.
      # An HA agent that does not work has its own alerts.
      - record: quorate:failover_issue
        expr: |
          group by (cluster, id, reason, text) (
            quorate_guest_failover_issue{reason!~"FailoverUnknown|HAAgentDown|HAServiceFrozen"} == 1
          )

      # HA guests that start on no other node. A lost node has no forecast, so the last one stays for the text of
      # NodeDown. The exporter of the lost node may have known more than the others, and its series end up to 45 s before theirs.
      # Ceph and corosync miss a node before Proxmox VE calls it offline, and a forecast of that moment counts the loss twice. So an
      # outcome needs three scrapes, or an age of 45 s if scrapes are rare.
      - record: quorate:guest_stays_off
        expr: |
          group by (cluster, id, node) (
            present_over_time(quorate_guest_failover_info{outcome="stays-off"}[45s])
            and on (cluster, instance, id) (sum by (cluster, instance, id) (count_over_time(quorate_guest_failover_info{outcome="stays-off"}[2m])) >= 3)
            or
            quorate_guest_failover_info{outcome="stays-off"}
            and on (cluster, instance, id) quorate_guest_failover_info{outcome="stays-off"} offset 45s
            or
            quorate:guest_stays_off and on (cluster, id, node) quorate:guest_ran unless on (cluster, id) quorate_guest_failover_info
          )

      # The same with the guests that may not start.
      - record: quorate:guest_may_stay_off
        expr: |
          group by (cluster, id, node) (
            present_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}[45s])
            and on (cluster, instance, id) (sum by (cluster, instance, id) (count_over_time(quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}[2m])) >= 3)
            or
            quorate_guest_failover_info{outcome=~"stays-off|may-not-start"}
            and on (cluster, instance, id) quorate_guest_failover_info{outcome=~"stays-off|may-not-start"} offset 45s
            or
            quorate:guest_may_stay_off and on (cluster, id, node) quorate:guest_ran unless on (cluster, id) quorate_guest_failover_info
          )

      # While a node is offline or in maintenance mode, rules, memory and replicas are short because of that. It does not explain a
      # local disk. The alert ends if an exporter has a forecast without an open issue, or if HA no longer has to run the guest.
      - alert: HAFailoverImpossible
        expr: |
          group by (cluster, id) (
            quorate:failover_issue{reason=~"LocalDisk|LocalPath"}
            or
            quorate:failover_issue
            unless on (cluster) (
              pve_ha_state{id=~"node/.+", state=~"maintenance|unknown|fence"} == 1 or corosync_member_up == 0
            )
          )
          or on (cluster, id)
          (
            group by (cluster, id) (ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})
            unless on (cluster, id) (
              (quorate_guest_failover_info unless on (cluster, instance, id) (quorate_guest_failover_issue == 1))
              unless on (cluster, id) quorate:failover_issue
            )
            unless on (cluster, id) (
              ALERTS{alertname="HAFailoverImpossible", alertstate="firing"} and on (cluster) (pve_ha_quorate == 1)
              unless on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
            )
            unless on (cluster) quorate:cluster_removed
          )
        for: 8m # an ISO image can be in a guest for some minutes; the exporter needs up to 5 minutes to notice a change on another node
        labels:
          severity: warning
          subject: ha
        annotations:
          summary: >-
            Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} may not start on another node
            {{- with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            If the node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with printf "pve_guest_info{cluster=%q,id=%q,name!~'|(VM |CT)[1-9][0-9][0-9]+'}" $labels.cluster $labels.id | query }}
            ({{ . | first | label "name" }}){{ end }}
            fails, HA cannot be relied on to start it
            {{- range printf "quorate:failover_issue{cluster=%q,id=%q}" $labels.cluster $labels.id | query | sortByLabel "reason" }}: {{ .Labels.text }} ({{ .Labels.reason }}){{ end }}.
            `quorate what-if` shows the forecast.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md
