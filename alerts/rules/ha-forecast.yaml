# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-ha-forecast
    interval: 30s
    rules:
      - record: quorate:failover_issue
        expr: |-
          group by (cluster, id, reason, text) (
            quorate_guest_failover_issue{reason!~"FailoverUnknown|HAAgentDown|HAServiceFrozen", text!~"storage .+ is not active on .+", job=~"proxmox|ceph|quorate-ceph"} == 1
            unless on (cluster, instance, id, reason) (
              count without (target) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, id, target) last_over_time(quorate_guest_failover_blocked{job=~"proxmox|ceph|quorate-ceph"}[1h]) == 0)
              >= max without (target) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"})
            )
          )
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
      - record: quorate:guest_failover_risk:last
        expr: last_over_time(quorate:guest_failover_risk[2m]) unless on (cluster, id) quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"}
      - record: quorate:guest_may_stay_off
        expr: group by (cluster, id, node) ((quorate:guest_failover_risk or on (cluster, id) (last_over_time(quorate:guest_failover_risk:last[2h]) or last_over_time(quorate:guest_failover_risk:last:last_7d[2h]))) >= 1)
      - record: quorate:failover_impossible:seen
        expr: |-
          group by (cluster, id) (
            quorate:failover_issue{reason=~"LocalDisk|LocalPath"}
            or quorate:failover_issue
            unless on (cluster) (cluster_node_state:pve_ha_state:max{state=~"maintenance|unknown|fence"} or quorate:node_up == 0)
          )
      - record: quorate:failover_impossible:lasting
        expr: |-
          group without () (quorate:failover_impossible:seen) and quorate:failover_impossible:seen offset 4m and quorate:failover_impossible:seen offset 8m
          or 0 * (
            ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster, id) (
              quorate_guest_failover_info{job=~"proxmox|ceph|quorate-ceph"}
              unless on (cluster, instance, id) (quorate_guest_failover_issue{job=~"proxmox|ceph|quorate-ceph"} == 1 unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"})
              unless on (cluster, instance, id) (quorate_guest_failover_targets_needed{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id, target) quorate_guest_failover_blocked{job=~"proxmox|ceph|quorate-ceph"})
            )
            unless on (cluster, id) quorate:failover_issue
            unless on (cluster) pve_ha_disarmed{job=~"proxmox|ceph|quorate-ceph"} == 1
            or ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster) quorate:ha_read unless on (cluster, id) quorate:ha_requested{state="started"}
          ) unless quorate:failover_impossible:seen
      - alert: HAFailoverImpossible
        expr: |-
          quorate:failover_impossible:seen
          or ((last_over_time(quorate:failover_impossible:lasting[2h]) or last_over_time(quorate:failover_impossible:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 8m
        labels:
          severity: warning
          subject: ha
        annotations:
          description: 'If the node of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~''|(VM |CT)[1-9][0-9][0-9]+'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.id | query }} ({{ . | first | label "name" }}){{ end }} fails, HA cannot be relied on to start it {{- range printf "quorate:failover_issue{cluster=%q,id=%q}" $labels.cluster $labels.id | query | sortByLabel "reason" }}: {{ .Labels.text }} ({{ .Labels.reason }}){{ end }}. `quorate what-if` shows the forecast.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} may not start on another node{{ with $labels.cluster }} ({{ . }}){{ end }}
  - name: quorate-ha-forecast-last-known
    interval: 4m
    rules:
      - record: quorate:guest_failover_risk:last:last_7d
        expr: last_over_time(quorate:guest_failover_risk:last[6d22h])
      - record: quorate:failover_impossible:lasting:last_7d
        expr: last_over_time(quorate:failover_impossible:lasting[6d22h])
