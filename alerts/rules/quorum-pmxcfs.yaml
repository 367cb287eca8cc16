# Generated from alerts/source in the repository of Quorate. Do not edit.

# A node that runs without pmxcfs, the service pve-cluster. Its corosync still votes, and its guests run on, but none can start.
groups:
  - name: quorate-pmxcfs
    interval: 5s # the message should leave before the watchdog resets a node with HA guests
    rules:
      # 1 if pve-cluster does not work on a node, 0 if its own exporter reads it. Only the last scrape of each target counts, because the
      # other nodes export no 0.
      - record: quorate:node_pmxcfs_down
        expr: |-
          max by (cluster, node) (
            quorate_node_pmxcfs_down{job=~"proxmox|ceph|quorate-ceph"}
            unless timestamp(quorate_node_pmxcfs_down{job=~"proxmox|ceph|quorate-ceph"}) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~"proxmox|ceph|quorate-ceph"}))
            unless on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"} == 0
          )

      # 1 for a node on which pve-cluster has not worked since the boot, so all its guests are off.
      - record: quorate:node_without_pmxcfs_since_boot
        expr: quorate:node_pmxcfs_down == 1 and on (cluster, node) quorate_node_not_joined{job=~"proxmox|ceph|quorate-ceph"} == 1

      # The fault that NodeClusterServiceDown reports.
      - record: quorate:node_pmxcfs_down:seen
        expr: |-
          quorate:node_pmxcfs_down == 1
          and on (cluster, node) (quorate_node_pmxcfs_down{job=~"proxmox|ceph|quorate-ceph"} == 1 and idelta(quorate_node_pmxcfs_down{job=~"proxmox|ceph|quorate-ceph"}[135s]) == 0)
          and on (cluster) (last_over_time(quorate:watched[1m]) == 1 or quorate:evaluated_slowly)
          unless quorate:node_up == 0
          or 0 * quorate:node_pmxcfs_down

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeClusterServiceDown reads the last value.
      - record: quorate:node_pmxcfs_down:lasting
        expr: |-
          quorate:node_pmxcfs_down:seen and quorate:node_pmxcfs_down:seen offset 15s > 0 and min_over_time(quorate:node_pmxcfs_down:seen[15s]) > 0
          or 0 * (
            ((last_over_time(quorate:node_pmxcfs_down:lasting[2h]) or last_over_time(quorate:node_pmxcfs_down:lasting:last_1d[2h])) > 0) and (
              quorate:node_pmxcfs_down == 0
              or changes(quorate:node_uptime:seconds[31s]) > 0 and quorate:node_online == 1 unless max_over_time(quorate:node_pmxcfs_down[1m]) == 1
            )
            or ((last_over_time(quorate:node_pmxcfs_down:lasting[2h]) or last_over_time(quorate:node_pmxcfs_down:lasting:last_1d[2h])) > 0) and on (cluster) quorate:node_up unless quorate:node_up
          )

      # A node that has left corosync is in NodeDown, or shuts down. One exporter must report the fault in two scrapes in a row.
      # The repair is often a reboot, which also restarts the pager on that node. The 0 then replaces the value from before the reboot.
      # The node's exporter reads pmxcfs, or the node was removed. Without that exporter, new values from the node count, because a
      # pmxcfs that hangs stays online.
      # With the second scrape, these are 30 s. A restart of pve-cluster, or its connection to a new corosync, takes up to 15 s.
      - alert: NodeClusterServiceDown
        expr: |-
          quorate:node_pmxcfs_down:seen > 0
          or ((last_over_time(quorate:node_pmxcfs_down:lasting[2h]) or last_over_time(quorate:node_pmxcfs_down:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15s
        labels:
          severity: critical
          subject: quorum
        annotations:
          description: '{{ $of := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }} {{- $ran := printf "quorate:guest_ran{%s, name!=''''} or on (id) quorate:guest_ran{%[1]s}" $of -}} No guest can start on {{ $labels.node }}. {{- if printf "quorate:node_without_pmxcfs_since_boot{%s}" $of | query }} {{- with printf "group by (id, name) (%s or on (id) quorate:guest_listed{%s})" $ran $of | query | sortByLabel "id" }} {{ len . }} {{ if eq (len .) 1 }}guest has{{ else }}guests have{{ end }} not started since the boot: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }} {{- else }} {{- with printf "group by (id, name) (%s)" $ran | query | sortByLabel "id" }} Proxmox VE cannot manage {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }} A node with active HA guests resets itself 60 s after pve-cluster fails. {{- end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md
          summary: pve-cluster does not work on node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-quorum-pmxcfs-last-known
    interval: 4m
    rules:
      - record: quorate:node_pmxcfs_down:lasting:last_1d
        expr: last_over_time(quorate:node_pmxcfs_down:lasting[22h])
