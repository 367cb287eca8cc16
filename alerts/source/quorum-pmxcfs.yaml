# A node that runs without pmxcfs, the service pve-cluster. Its corosync still votes, and its guests run on, but none can start.
groups:
  - name: quorate-pmxcfs
    interval: 5s # the message should leave before the watchdog resets a node with HA guests
    rules:
      # 1 for a node on which pve-cluster has not worked since the boot, so all its guests are off.
      - record: quorate:node_without_pmxcfs_since_boot
        expr: quorate:node_pmxcfs_down == 1 and on (cluster, node) quorate_node_not_joined == 1

      # A node that has left corosync is in NodeDown, or shuts down. One exporter must report the fault in two scrapes in a row.
      # The repair is often a reboot, which also restarts the pager on that node. The 0 then replaces the value from before the reboot.
      - alert: NodeClusterServiceDown
        fault: |
          quorate:node_pmxcfs_down == 1
          and on (cluster, node) (quorate_node_pmxcfs_down == 1 and idelta(quorate_node_pmxcfs_down[135s]) == 0)
          and on (cluster) $watched()
          unless quorate:node_up == 0
          or 0 * quorate:node_pmxcfs_down
        recorded_as: quorate:node_pmxcfs_down:seen
        zero_without_fault: true
        # The node's exporter reads pmxcfs, or the node was removed. Without that exporter, new values from the node count, because a
        # pmxcfs that hangs stays online.
        healthy: |
          $held() and (
            quorate:node_pmxcfs_down == 0
            or changes(quorate:node_uptime:seconds[31s]) > 0 and quorate:node_online == 1 unless max_over_time(quorate:node_pmxcfs_down[1m]) == 1
          )
          or $held() and on (cluster) quorate:node_up unless quorate:node_up
        hold: 1d
        # With the second scrape, these are 30 s. A restart of pve-cluster, or its connection to a new corosync, takes up to 15 s.
        for: 15s
        severity: critical
        about: [node]
        short: pve-cluster is stopped or hangs
        title: 'pve-cluster does not work on node {{ $labels.node }}'
        end: pve-cluster no longer fails on node {{ $labels.node }}
        description: >-
          {{ $of := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
          {{- $ran := printf "quorate:guest_ran{%s, name!=''} or on (id) quorate:guest_ran{%[1]s}" $of -}}
          No guest can start on {{ $labels.node }}.
          {{- if printf "quorate:node_without_pmxcfs_since_boot{%s}" $of | query }}
          {{- with printf "group by (id, name) (%s or on (id) quorate:guest_listed{%s})" $ran $of | query | sortByLabel "id" }}
          $counted(guest has, guests have) not started since the boot: $guests().{{ end }}
          {{- else }}
          {{- with printf "group by (id, name) (%s)" $ran | query | sortByLabel "id" }}
          Proxmox VE cannot manage $counted(guest, guests): $guests().{{ end }}
          A node with active HA guests resets itself 60 s after pve-cluster fails.
          {{- end }}
