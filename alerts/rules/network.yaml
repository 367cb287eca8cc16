# Generated from alerts/source in the repository of Quorate. Do not edit.

# The ports of the nodes, and the networks of Ceph. Each node reports its own ports, and which other nodes it reaches. Only its
# own report can blame a node, so a node that is off, or whose exporter does not report this, is never blamed.
#
# A series that ends during a restart of Prometheus stays for 5 minutes. So a rule that reads a fault also reads a series that has a
# value for health, such as quorate:ceph_network_works. The metrics node_* count only together with quorate_network_port_up of the
# same target, so those of node_exporter do not.
groups:
  - name: quorate-network
    interval: 15s
    rules:
      # 1 if the exporter of the node answers, else 0. Other jobs can have several targets with the same instance.
      - record: quorate:network_reports
        expr: |-
          max by (cluster, node) (
            present_over_time(quorate_network_read{job=~"proxmox|ceph|quorate-ceph"}[10m]) * on (cluster, job, instance) group_left () max by (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"})
          )

      # 1 if what is not reported of a node does not exist: the node was removed, its exporter knows all networks, or the collector is off.
      - record: quorate:network_known
        expr: |-
          group by (cluster, node) (last_over_time(quorate:node_up[2h]) or last_over_time(quorate:node_up:last_1d[2h])) and on (cluster) quorate:node_up unless quorate:node_up
          or max by (cluster, node) (quorate_network_read{job=~"proxmox|ceph|quorate-ceph"} * on (cluster, job, instance) group_left () max by (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"}))
          or max by (cluster, node) (quorate:instance_node * on (cluster, instance) group_left () up{job="proxmox"})

      # The networks that a node uses: 0 if no port works, else 1, also if the ports are unknown.
      - record: quorate:network_up
        expr: |-
          min by (cluster, node, network) (last_over_time(quorate_network_up{job=~"proxmox|ceph|quorate-ceph"}[90s]) or last_over_time(quorate_network_info{job=~"proxmox|ceph|quorate-ceph"}[90s]))
          and on (cluster, node) quorate:network_reports == 1

      # The same for the networks of Ceph, and for members of a cluster with quorum.
      - record: quorate:ceph_network_member
        expr: |-
          quorate:network_up{network=~"ceph-.+"}
          and on (cluster, node) quorate:node_up * quorate:network_reports == 1
          and on (cluster) count by (cluster) (quorate:node_up) > 1

      # The MTU of each node. It stays for a day while the node is off, so that the majority does not change.
      - record: quorate:ceph_network_mtu
        expr: |-
          max by (cluster, node, network) (
            quorate_network_mtu_bytes{network=~"ceph-.+", job=~"proxmox|ceph|quorate-ceph"}
            or (last_over_time(quorate_network_mtu_bytes{network=~"ceph-.+", job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:network_mtu_bytes:last_1d{network=~"ceph-.+"}[2h])) and on (cluster, node) quorate:network_known == 0
          )

      # The window bridges the seconds that the probes need after the start of an exporter.
      - record: quorate:ceph_network_peer_state
        expr: |-
          max by (cluster, node, network, peer) (last_over_time(quorate_ceph_network_peer_state{job=~"proxmox|ceph|quorate-ceph"}[90s]))
          and on (cluster, node) quorate:network_reports == 1

      # 1 if the path to a peer works, else 0. Small packets are enough if the peer has a smaller MTU: TCP adapts to that, but not to
      # the MTU of a switch. sgn does not work here: on VictoriaMetrics, it gives 0 for a series that a comparison has removed.
      - record: quorate:ceph_network_path_up
        expr: |-
          (
            clamp_max(quorate:ceph_network_peer_state < 3, 1)
            or
            clamp_max(quorate:ceph_network_peer_state, 1) * on (cluster, node, network) group_left () quorate:ceph_network_mtu
            > bool on (cluster, network, peer) group_left () label_replace(quorate:ceph_network_mtu, "peer", "$1", "node", "(.+)")
            or 0 * quorate:ceph_network_peer_state
          )
          and on (cluster, node) quorate:network_reports == 1

      # Paths that lose only full-size packets. No rule reads the value.
      - record: quorate:ceph_network_small_only
        expr: quorate:ceph_network_peer_state == 3 and quorate:ceph_network_path_up == 0

      # 1 if a node has a working port and reaches another node, else 0. If it has had no probes for a minute, the port decides.
      - record: quorate:ceph_network_works
        expr: |-
          (
            quorate:network_up * max by (cluster, node, network) (quorate:ceph_network_path_up)
            or quorate:network_up{network=~"ceph-.+"} == 0
            or quorate:network_up{network=~"ceph-.+"} and present_over_time(quorate:network_up[1m] offset 1m)
          )
          and on (cluster, node) quorate:network_reports == 1

      # 1 if the network does not work on a node while it works between others, or its ports are down and those of another are not.
      - record: quorate:ceph_network_alone
        expr: |-
          1 - quorate:ceph_network_works and on (cluster, network) (quorate:ceph_network_path_up == 1 and on (cluster, node) quorate:network_reports == 1)
          or 1 - (quorate:ceph_network_member == 0) and on (cluster, network) quorate:ceph_network_member == 1

      # 1 if that has lasted for a minute. If no two nodes reach each other later, the last value shows which one failed first.
      - record: quorate:ceph_network_first
        expr: quorate:ceph_network_alone == 0 or quorate:ceph_network_alone * quorate:ceph_network_alone offset 1m

      - record: quorate:ceph_network_failed_first
        expr: (last_over_time(quorate:ceph_network_first[2h]) or last_over_time(quorate:ceph_network_first:last_1d[2h])) == 1

      # Nodes that lose full-size packets, and on which Ceph does not work. A firewall can drop only large probes.
      - record: quorate:ceph_network_harmed
        expr: |-
          group by (cluster, node) (quorate:ceph_network_small_only)
          and on (cluster, node)
          (
            quorate:instance_node and on (cluster, instance) (min_over_time(quorate_source_up{source="ceph", job=~".+"}[90s]) == 0)
            or max by (cluster, node) (ceph_daemon:ceph_osd_up:max) == 0
            or changes(ceph_daemon:ceph_osd_up:max[10m]) > 2
          )

      # Paths that Ceph cannot use, between members whose ports work.
      - record: quorate:ceph_network_bad_path
        expr: |-
          group by (cluster, node, network, peer) (
            quorate:ceph_network_peer_state == 0 or quorate:ceph_network_path_up == 0 and on (cluster, node) quorate:ceph_network_harmed
          )
          and on (cluster, node, network) quorate:ceph_network_member == 1
          and on (cluster, peer, network) label_replace(quorate:ceph_network_member == 1, "peer", "$1", "node", "(.+)")

      # Members that have no working port, or reach no other node. A peer that has failed first proves nothing.
      - record: quorate:ceph_network_down
        expr: |-
          group by (cluster, node, network) (
            quorate:ceph_network_member == 0
            or quorate:ceph_network_bad_path
            unless on (cluster, peer, network) label_replace(quorate:ceph_network_failed_first, "peer", "$1", "node", "(.+)")
          )
          and quorate:ceph_network_works == 0

      # 1 if a network is down on all nodes that report it, fewer members report nothing, and at least two have failed together.
      - record: quorate:ceph_network_outage
        expr: |-
          group by (cluster, network) (
            count by (cluster, network) (quorate:ceph_network_down)
            > on (cluster) group_left ()
            sum by (cluster) (quorate:node_up unless quorate:network_known * quorate:network_reports == 1 or 0 * quorate:node_up)
            and count by (cluster, network) (quorate:ceph_network_down unless quorate:ceph_network_failed_first) > 1
            unless on (cluster, network) (
              quorate:ceph_network_member and on (cluster, node) quorate:network_reports == 1
              unless (quorate:ceph_network_down and quorate:ceph_network_works == 0)
            )
          )
          or 0 * group by (cluster, network) (quorate:ceph_network_works)

      # 1 from the first sign of an outage until 2 minutes after it. The daemons connect again in this time, and their alerts end.
      - record: quorate:ceph_network_out
        expr: |-
          quorate:ceph_network_outage == 1
          or max_over_time(quorate:ceph_network_outage:lasting[2m])
          or (last_over_time(quorate:ceph_network_outage:lasting[2h]) or last_over_time(quorate:ceph_network_outage:lasting:last_7d[2h]))
          or quorate:ceph_network_outage

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNetworkOutage reads the last value.
      - record: quorate:ceph_network_outage:lasting
        expr: |-
          quorate:ceph_network_outage and quorate:ceph_network_outage offset 30s > 0 and min_over_time(quorate:ceph_network_outage[30s]) > 0
          or 0 * (
            ((last_over_time(quorate:ceph_network_outage:lasting[2h]) or last_over_time(quorate:ceph_network_outage:lasting:last_7d[2h])) > 0) and on (cluster, network) quorate:ceph_network_works == 1
            or ((last_over_time(quorate:ceph_network_outage:lasting[2h]) or last_over_time(quorate:ceph_network_outage:lasting:last_7d[2h])) > 0) and on (cluster) min by (cluster) (quorate:network_known) == 1 unless on (cluster, network) quorate:network_up
          )

      # If both networks fail, the alert is about the public one.
      # It is over if the network works on one node, or no node uses it.
      # Longer than the reports of the nodes differ (one scrape, and 10 s of probes), and shorter than for CephMonitorsUnreachable.
      - alert: CephNetworkOutage
        expr: |-
          (quorate:ceph_network_out{network="ceph-public"} == 1 or on (cluster) quorate:ceph_network_out == 1)
          and on (cluster) up{job="proxmox"}
        for: 30s
        labels:
          severity: critical
          subject: network
        annotations:
          description: '{{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }} {{- with printf "topk by (node) (1, timestamp(quorate_network_fault_info{%s, job=~''proxmox|ceph|quorate-ceph''}))" $in | query | sortByLabel "node" }}{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ .Labels.node }}: {{ .Labels.text }}. {{ else if eq $i 5 }}{{ slice $listed 5 | len | printf "… and %d more. " }}{{ end }}{{ end }}{{ else }}No node reaches another one. {{ end }}Guests with disks in Ceph hang. They continue when the network is back. HA does not react to this.{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} Storage does not work for {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkOutage.md
          summary: 'The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network is down on all nodes: {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }} {{- if printf "quorate:ceph_network_small_only{%s}" $in | query }}it loses full-size packets {{- else if printf "quorate_network_info{%s, unknown=''routed'', job=~''proxmox|ceph|quorate-ceph''}" $in | query }}probably its routing has failed {{- else if printf "min_over_time(quorate_network_up{%s, job=~''proxmox|ceph|quorate-ceph''}[5m]) == 0" $in | query }}probably its switch has failed {{- else }}probably its switch has failed, or a firewall blocks it{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that CephNetworkDown reports.
      - record: quorate:ceph_network_cut
        expr: |-
          (quorate:ceph_network_down{network="ceph-public"} or on (cluster, node) quorate:ceph_network_down)
          and quorate:ceph_network_works == 0
          unless on (cluster, network) (quorate:ceph_network_outage == 1 or (last_over_time(quorate:ceph_network_outage:lasting[2h]) or last_over_time(quorate:ceph_network_outage:lasting:last_7d[2h])) == 1)
          unless on (cluster, network) (last_over_time(quorate:ceph_network_outage:lasting[2h] offset 30s) or last_over_time(quorate:ceph_network_outage:lasting:last_7d[2h] offset 30s)) == 1 # the nodes report its end one by one
          unless on (cluster, node) (min_over_time(quorate:node_up[45s]) == 0 or quorate:network_reports == 0)
          or 0 * last_over_time(quorate:ceph_network_works[5m])

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNetworkDown reads the last value.
      - record: quorate:ceph_network_cut:lasting
        expr: |-
          quorate:ceph_network_cut and quorate:ceph_network_cut offset 1m > 0 and min_over_time(quorate:ceph_network_cut[1m]) > 0
          or 0 * (
            ((last_over_time(quorate:ceph_network_cut:lasting[2h]) or last_over_time(quorate:ceph_network_cut:lasting:last_7d[2h])) > 0) and on (cluster, node) quorate:network_known == 1
            unless (quorate:network_up unless quorate:ceph_network_works == 1)
          )

      # 1 if the network of a node is down, and no outage explains it. After a boot, a port needs up to a minute. If both networks
      # fail, only the public one counts.
      # It ends 2 minutes after the repair, as the alert about an outage does.
      # In this time all nodes are scraped, which shows an outage, and a port negotiates again. CephNodeCutOff, an effect, needs 90 s.
      - alert: CephNetworkDown
        expr: |-
          (quorate:ceph_network_cut > 0
          or ((last_over_time(quorate:ceph_network_cut:lasting[2h]) or last_over_time(quorate:ceph_network_cut:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}) or max_over_time(quorate:ceph_network_cut:lasting[2m]) == 1 and on (cluster) up{job="proxmox"}
        for: 1m
        labels:
          severity: critical
          subject: network
        annotations:
          description: '{{ $on := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }} {{- if eq $labels.network "ceph-cluster" }}The OSDs of {{ $labels.node }} cannot reach the others, so Ceph marks them as down. {{- else }}Guests on {{ $labels.node }} with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.{{ end }} {{- range printf "quorate_network_info{%s, network=%q, unknown!='''', job=~''proxmox|ceph|quorate-ceph''}" $on $labels.network | query }} {{- if eq .Labels.unknown "lacp" }} No port below {{ .Labels.device }} gets an LACP answer. {{- else }} The ports below {{ .Labels.device }} are unknown ({{ .Labels.unknown }}).{{ end }}{{ end }} {{- range printf "quorate:link_shares_fault{%s}" $on | query | sortByLabel "link" }} Corosync link {{ .Labels.link }} is down too.{{ end }}{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} Storage does not work for {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md
          summary: 'The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network of {{ $labels.node }} is down {{- $in := printf "cluster=%q, node=%q, network=%q" (or $labels.cluster "") $labels.node $labels.network }} {{- with printf "topk(1, timestamp(quorate_network_fault_info{%s, job=~''proxmox|ceph|quorate-ceph''}))" $in | query }}: {{ . | first | label "text" }} {{- else }}{{ if printf "quorate:ceph_network_small_only{%s}" $in | query }}: it loses full-size packets, so an MTU is wrong {{- else if printf "quorate:ceph_network_bad_path{%s}" $in | query }}: no other node answers{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # 1 from the message until 2 minutes after the repair, as for an outage.
      - record: quorate:ceph_network_lost
        expr: max_over_time(quorate:ceph_network_cut:lasting[2m]) or (last_over_time(quorate:ceph_network_cut:lasting[2h]) or last_over_time(quorate:ceph_network_cut:lasting:last_7d[2h]))

      # Corosync links that are down for the same reason as a network of Ceph.
      - record: quorate:link_shares_fault
        expr: |-
          group by (cluster, node, link) (
            label_replace(quorate_network_fault_info{network=~"corosync.+", job=~"proxmox|ceph|quorate-ceph"}, "link", "$1", "network", "corosync(.+)")
            and on (cluster, node, text) quorate_network_fault_info{network=~"ceph-.+", job=~"proxmox|ceph|quorate-ceph"}
          )

      # No message is sent for this alert. It fires for one more minute, so that the alert that it suppresses ends first.
      - alert: CorosyncLinkSharesFault
        expr: max_over_time(quorate:link_shares_fault[1m])
        for: 0s # at once, because the alert that it suppresses must not fire earlier
        labels:
          severity: info
          subject: network
        annotations:
          description: Both use the same ports, so only the message about Ceph is sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkSharesFault.md
          summary: Corosync link {{ $labels.link }} of {{ $labels.node }} is down together with a network of Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Paths whose peer reaches the node. Each probe needs both directions.
      - record: quorate:ceph_network_way_back
        expr: |-
          group by (cluster, node, network, peer) (
            label_replace(label_replace(label_replace(
              quorate:ceph_network_peer_state == 1, "from", "$1", "node", "(.+)"), "node", "$1", "peer", "(.+)"), "peer", "$1", "from", "(.+)")
          )

      # The fault that CephNetworkPartial reports.
      - record: quorate:ceph_network_split
        expr: |-
          1 - (quorate:ceph_network_path_up == 1)
          or quorate:ceph_network_bad_path
          and on (cluster, node, network) quorate:ceph_network_works == 1
          and on (cluster, peer, network) label_replace(quorate:ceph_network_works == 1, "peer", "$1", "node", "(.+)")
          and on (cluster, peer) label_replace(quorate:network_reports == 1, "peer", "$1", "node", "(.+)")

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNetworkPartial reads the last value.
      - record: quorate:ceph_network_split:lasting
        expr: |-
          quorate:ceph_network_split and quorate:ceph_network_split offset 1m30s > 0 and min_over_time(quorate:ceph_network_split[1m30s]) > 0
          or 0 * (
            ((last_over_time(quorate:ceph_network_split:lasting[2h]) or last_over_time(quorate:ceph_network_split:lasting:last_7d[2h])) > 0) and (quorate:ceph_network_split == 0 or quorate:ceph_network_way_back unless quorate:ceph_network_peer_state)
            or ((last_over_time(quorate:ceph_network_split:lasting[2h]) or last_over_time(quorate:ceph_network_split:lasting:last_7d[2h])) > 0) unless quorate:ceph_network_path_up
            and on (cluster, node) (min_over_time(quorate:network_known[2m]) == 1 and quorate:network_known offset 2m)
          )

      # 1 for bad paths between nodes that reach others, as in a mesh. 0 for paths that work.
      # The peer decides for a node that does not report. A path is removed if its node has reported for 2 minutes without it.
      - alert: CephNetworkPartial
        expr: |-
          group by (cluster, network) (quorate:ceph_network_split == 1 and present_over_time(quorate:ceph_network_split[1m]) or ((last_over_time(quorate:ceph_network_split:lasting[2h]) or last_over_time(quorate:ceph_network_split:lasting:last_7d[2h])) > 0))
          and on (cluster) up{job="proxmox"}
        for: 90s # a routing protocol finds another way within 40 s, and the scrapes of both ends are added
        labels:
          severity: critical
          subject: network
        annotations:
          description: '{{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }} {{- with printf "label_join((quorate:ceph_network_split{%s} or (last_over_time(quorate:ceph_network_split:lasting{%[1]s}[2h]) or last_over_time(quorate:ceph_network_split:lasting:last_7d{%[1]s}[2h]))) == 1, ''path'', '' to '', ''node'', ''peer'')" $in | query | sortByLabel "path" }}{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}No way from {{ .Labels.path }}. {{ else if eq $i 5 }}{{ slice $listed 5 | len | printf "… and %d more. " }}{{ end }}{{ end }}{{ end }} {{- with printf "quorate_network_port_up{job=~''proxmox|ceph|quorate-ceph''} == 0 and on (cluster, node, device) quorate_network_port_info{%s, job=~''proxmox|ceph|quorate-ceph''}" $in | query | sortByLabel "node" }}{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}Port {{ .Labels.device }} of {{ .Labels.node }} is down. {{ else if eq $i 5 }}{{ slice $listed 5 | len | printf "… and %d more. " }}{{ end }}{{ end }}{{ end }}OSDs can go down and come back again and again, and guests can hang.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkPartial.md
          summary: Some nodes do not reach each other on the Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Members that lose full-size packets to all others. If there is none: those that lose them to some. Not while a worse alert
      # reports the loss.
      - record: quorate:ceph_network_drops_large
        expr: |-
          group by (cluster, node, network) (
            quorate:ceph_network_small_only and on (cluster, node, network) quorate:ceph_network_works == 0
            unless on (cluster, peer, network) label_replace(quorate:ceph_network_failed_first, "peer", "$1", "node", "(.+)")
            or on (cluster, network)
            quorate:ceph_network_small_only
            and on (cluster, peer, network) label_replace(quorate:ceph_network_works == 1, "peer", "$1", "node", "(.+)")
          )
          and quorate:ceph_network_member
          unless on (cluster, node) (quorate:ceph_network_down or quorate:ceph_network_lost == 1)
          unless on (cluster) (quorate:ceph_network_out == 1 or quorate:ceph_network_split == 1)

      # 1 if a port has a lower MTU than the interface with the address, else 0.
      - record: quorate:network_mtu_fault
        expr: |-
          max by (cluster, node, network) (last_over_time(quorate_network_mtu_fault{job=~"proxmox|ceph|quorate-ceph"}[90s]))
          and on (cluster, node) quorate:network_reports == 1

      # The fault that CephNetworkMTUWrong reports.
      - record: quorate:ceph_network_mtu_wrong
        expr: |-
          group by (cluster, node, network) (
            quorate:ceph_network_mtu != on (cluster, network) group_left () quantile by (cluster, network) (0.5, quorate:ceph_network_mtu)
            or quorate:ceph_network_drops_large and on (cluster, node, network) quorate:ceph_network_peer_state == 3
            or quorate:network_mtu_fault{network=~"ceph-.+"} == 1
          )
          and on (cluster, node) quorate:network_reports == 1
          or 0 * (
            quorate:ceph_network_works == 1
            or changes(quorate:ceph_network_mtu[2m]) > 0 and on (cluster, node) quorate:network_reports == 1
            unless (last_over_time(quorate:ceph_network_drops_large[2h]) or last_over_time(quorate:ceph_network_drops_large:last_1d[2h]))
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNetworkMTUWrong reads the last value.
      - record: quorate:ceph_network_mtu_wrong:lasting
        expr: |-
          quorate:ceph_network_mtu_wrong and quorate:ceph_network_mtu_wrong offset 2m > 0 and min_over_time(quorate:ceph_network_mtu_wrong[2m]) > 0
          or 0 * (
            ((last_over_time(quorate:ceph_network_mtu_wrong:lasting[2h]) or last_over_time(quorate:ceph_network_mtu_wrong:lasting:last_7d[2h])) > 0) and on (cluster, node) quorate:network_known == 1
            unless (quorate:network_up unless quorate:ceph_network_mtu_wrong == 0)
          )

      # 1 if the MTU of a node is wrong, 0 if it is right and the network works, or if only the setting was wrong and is corrected.
      # The MTU of most nodes is the median.
      - alert: CephNetworkMTUWrong
        expr: |-
          quorate:ceph_network_mtu_wrong > 0
          or ((last_over_time(quorate:ceph_network_mtu_wrong:lasting[2h]) or last_over_time(quorate:ceph_network_mtu_wrong:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 2m # if Ceph fails because of it, CephNetworkDown fires before
        labels:
          severity: warning
          subject: network
        annotations:
          description: '{{ with printf "quorate:ceph_network_mtu{cluster=%q, network=%q}" (or $labels.cluster "") $labels.network | query | sortByLabel "node" }}{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }} {{- .Labels.node }} has {{ .Value }}. {{ else if eq $i 5 }}{{ slice $listed 5 | len | printf "… and %d more. " }}{{ end }}{{ end }}{{ end }}All nodes need the same MTU, and the switch at least as much. Else connections of Ceph can hang, although ping works. {{- if printf "(ceph_healthcheck_slow_ops{cluster=%q, job=~''.+''} unless (ceph_healthcheck_slow_ops{job!~''proxmox|ceph|quorate-ceph''} unless on (cluster, job, instance) quorate_source_up{job!~''proxmox|ceph|quorate-ceph''})) > 0" (or $labels.cluster "") | query }} Requests to Ceph hang now.{{ end }} {{- if printf "ceph_daemon:ceph_mon_quorum_status:max{cluster=%q, node=%q} == 0" (or $labels.cluster "") $labels.node | query }} The monitor of {{ $labels.node }} is not in quorum.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md
          summary: 'The MTU of {{ $labels.node }} on the Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network is wrong: {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }} {{- $own := printf "quorate:ceph_network_mtu{%s, node=%q}" $in $labels.node }} {{- with printf "topk(1, timestamp(quorate_network_mtu_fault_info{cluster=%q, node=%q, network=%q, job=~''proxmox|ceph|quorate-ceph''}))" (or $labels.cluster "") $labels.node $labels.network | query }}{{ . | first | label "text" }}{{ else }} {{- with printf "%s != on () quantile(0.5, quorate:ceph_network_mtu{%s})" $own $in | query }}{{ . | first | value }} differs from other nodes {{- else }}full-size packets are lost{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that NetworkPortMTUWrong reports.
      - record: quorate:port_mtu_wrong
        expr: quorate:network_mtu_fault{network!~"ceph-.+"}

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NetworkPortMTUWrong reads the last value.
      - record: quorate:port_mtu_wrong:lasting
        expr: |-
          quorate:port_mtu_wrong and quorate:port_mtu_wrong offset 2m > 0 and min_over_time(quorate:port_mtu_wrong[2m]) > 0
          or 0 * (
            ((last_over_time(quorate:port_mtu_wrong:lasting[2h]) or last_over_time(quorate:port_mtu_wrong:lasting:last_7d[2h])) > 0) and on (cluster, node) quorate:network_known == 1
            unless (quorate:network_up == 0 or quorate:network_mtu_fault == 1)
          )

      # On a network of Ceph, CephNetworkMTUWrong names the port.
      # Without an address the MTUs are unknown, so a network that is down ends nothing.
      - alert: NetworkPortMTUWrong
        expr: |-
          quorate:port_mtu_wrong > 0
          or ((last_over_time(quorate:port_mtu_wrong:lasting[2h]) or last_over_time(quorate:port_mtu_wrong:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 2m # time to change the MTUs of several interfaces by hand
        labels:
          severity: warning
          subject: network
        annotations:
          description: Large packets can be lost on this node, so connections can hang although ping works.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMTUWrong.md
          summary: 'The MTU of {{ $labels.node }} on the network {{ $labels.network }} is wrong {{- with printf "topk(1, timestamp(quorate_network_mtu_fault_info{cluster=%q, node=%q, network=%q, job=~''proxmox|ceph|quorate-ceph''}))" (or $labels.cluster "") $labels.node $labels.network | query }}: {{ . | first | label "text" }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # 1 if the port works, else 0.
      - record: quorate:port_up
        expr: |-
          min by (cluster, node, device) (quorate_network_port_up{job=~"proxmox|ceph|quorate-ceph"} and present_over_time(quorate_network_port_up{job=~"proxmox|ceph|quorate-ceph"}[90s]))
          and on (cluster, node) quorate:network_reports == 1

      # Ports of a mesh whose cable can end at a node that is off, or that another alert is about. With two nodes, each single port
      # can have such a cable.
      - record: quorate:port_explained
        expr: |-
          group by (cluster, node, device) (
            (quorate_network_port_direct{job=~"proxmox|ceph|quorate-ceph"} or quorate_network_port_up{bond="", job=~"proxmox|ceph|quorate-ceph"} and on (cluster) count by (cluster) (quorate:node_up) == 2)
            and on (cluster) (quorate:node_up == 0 or quorate:ceph_network_peer_state == 0)
          )

      # Such a port gets the alert NetworkPortFlapping. Its next failure gets a message of its own only after 5 minutes.
      - record: quorate:port_unstable:up
        expr: quorate:port_up == 1 and on (cluster, node, device) quorate_port_failure_periods{job=~"proxmox|ceph|quorate-ceph"} >= 4

      # The fault that NetworkPortDown reports.
      - record: quorate:port_down
        expr: |-
          1 - (quorate:port_up == 1)
          or 1 - quorate:port_up
          and on (cluster, node, device)
          (
            quorate_network_port_up{bond!="", job=~"proxmox|ceph|quorate-ceph"}
            or quorate_network_port_direct{job=~"proxmox|ceph|quorate-ceph"}
            or quorate_network_port_info{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, node, network) quorate:network_up == 0
          )
          unless on (cluster, node, device) (quorate_network_port_info{network!="migration", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, node, network) quorate:network_up == 0)
          unless on (cluster, node) quorate:node_up == 0
          unless quorate:port_explained

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NetworkPortDown reads the last value.
      - record: quorate:port_down:lasting
        expr: |-
          quorate:port_down and quorate:port_down offset 2m > 0 and min_over_time(quorate:port_down[2m]) > 0
          or 0 * (
            ((last_over_time(quorate:port_down:lasting[2h]) or last_over_time(quorate:port_down:lasting:last_7d[2h])) > 0) and on (cluster, node) quorate:network_known == 1 unless quorate:port_up == 0
          )

      # 1 if a port is down that is needed, 0 if it works. Bridges can have ports without a cable on purpose. If corosync or Ceph has
      # no port left, their alerts name the ports.
      - alert: NetworkPortDown
        expr: |-
          (quorate:port_down > 0
          or ((last_over_time(quorate:port_down:lasting[2h]) or last_over_time(quorate:port_down:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}) unless present_over_time(quorate:port_unstable:up[3m])
        for: 2m # after a boot or a change, a port needs up to a minute for its carrier and for LACP
        labels:
          severity: warning
          subject: network
        annotations:
          description: '{{ $of := printf "cluster=%q" (or $labels.cluster "") }} {{- $uses := printf "quorate_network_port_info{%s, node=%q, device=%q, job=~''proxmox|ceph|quorate-ceph''}" $of $labels.node $labels.device }} {{- range printf "quorate:network_up and on (cluster, node, network) %s" $uses | query | sortByLabel "network" }}Network {{ .Labels.network }} {{ if printf "quorate_network_info{%s, node=%q, network=%q, unknown!='''', job=~''proxmox|ceph|quorate-ceph''}" $of $labels.node .Labels.network | query }}may be down, because no other port is known to work {{- else if .Value }}works through another port{{ else }}is down on this node{{ end }}. {{ end }} {{- if printf "quorate_network_port_lacp_up{%s, node=%q, device=%q, job=~''proxmox|ceph|quorate-ceph''}" $of $labels.node $labels.device | query }}The port has a carrier, so check the LACP group on the switch. {{- else if printf "quorate_network_port_direct{%s, node=%q, device=%q, job=~''proxmox|ceph|quorate-ceph''}" $of $labels.node $labels.device | query }}Check the cable to the other node. {{- else if printf "count(group by (node) (quorate_network_port_up{%s, bond!='''', job=~''proxmox|ceph|quorate-ceph''} == 0)) > 1" $of | query }}Bonds of other nodes have lost a port too, so check whether they use the same switch.{{ else }}Check the cable and the port of the switch.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md
          summary: '{{ $port := printf "cluster=%q, node=%q, device=%q" (or $labels.cluster "") $labels.node $labels.device }} {{- if printf "quorate_network_port_lacp_up{%s, job=~''proxmox|ceph|quorate-ceph''} == 0" $port | query }}Port {{ $labels.device }} of {{ $labels.node }} gets no LACP answer from the switch{{ else }} {{- with printf "quorate_network_port_up{%s, bond!='''', job=~''proxmox|ceph|quorate-ceph''}" $port | query }} {{- . | first | label "bond" }} of {{ $labels.node }} has lost its port {{ $labels.device }} {{- else }}Port {{ $labels.device }} of {{ $labels.node }} is down{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - alert: NetworkPortFlapping
        expr: max by (cluster, node, device, link) ((last_over_time(quorate_port_failure_periods{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:port_failure_periods:last_1d[2h])) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) >= 4
        for: 15m # if a corosync link fails with the port, CorosyncLinkFlapping fires before
        labels:
          severity: warning
          subject: network
        annotations:
          description: It failed at least {{ $value }} times. Check the cable and the port at its other end.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortFlapping.md
          summary: Port {{ $labels.device }} of {{ $labels.node }} goes down again and again{{ with $labels.cluster }} ({{ . }}){{ end }}

      # If corosync or Ceph is down because of it, their alerts name the port.
      - record: quorate:port_missing
        expr: |-
          group by (cluster, node, device) (quorate_network_port_missing{job=~"proxmox|ceph|quorate-ceph"} and present_over_time(quorate_network_port_missing{job=~"proxmox|ceph|quorate-ceph"}[90s]))
          unless on (cluster, node) quorate_network_fault_info{network!="migration", text=~".*does not exist.*", job=~"proxmox|ceph|quorate-ceph"}

      # The fault that NetworkPortMissing reports.
      - record: quorate:port_missing:state
        expr: |-
          quorate:port_missing and present_over_time(quorate:port_missing[1m])
          or 0 * (last_over_time(quorate:port_missing[2h]) or last_over_time(quorate:port_missing:last_7d[2h])) and on (cluster, node) quorate:network_known == 1
          unless on (cluster, node, device) (quorate_network_port_missing{job=~"proxmox|ceph|quorate-ceph"} and present_over_time(quorate_network_port_missing{job=~"proxmox|ceph|quorate-ceph"}[90s]))

      - alert: NetworkPortMissing
        expr: ((last_over_time(quorate:port_missing:state[2h]) or last_over_time(quorate:port_missing:state:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 5m # time to correct a typing error in the file
        labels:
          severity: warning
          subject: network
        annotations:
          description: /etc/network/interfaces names it {{- range printf "quorate_network_port_missing{cluster=%q, node=%q, device=%q, of!='', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.node $labels.device | query }} as a port of {{ .Labels.of }}{{ end }}. It may have got another name. What needs this port does not work, at the latest after the next boot.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMissing.md
          summary: Port {{ $labels.device }} of {{ $labels.node }} is configured, but does not exist{{ with $labels.cluster }} ({{ . }}){{ end }}

      # In bits per second.
      - record: quorate:port_speed
        expr: |-
          max by (cluster, node, device) (
            8 * node_network_speed_bytes{job=~"proxmox|ceph|quorate-ceph"} * on (cluster, job, instance, device) group_left (node)
            max by (cluster, job, instance, device, node) (quorate_network_port_up{job=~"proxmox|ceph|quorate-ceph"} == 1)
          )
          and quorate:port_up

      # The fault that NetworkPortSlow reports.
      - record: quorate:port_slow
        expr: |-
          quorate:port_speed < quorate:port_speed:max7d unless quorate:port_explained
          or 0 * (quorate:port_speed >= quorate:port_speed:max7d)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NetworkPortSlow reads the last value.
      - record: quorate:port_slow:lasting
        expr: |-
          quorate:port_slow and quorate:port_slow offset 5m > 0 and min_over_time(quorate:port_slow[5m]) > 0
          or 0 * (
            ((last_over_time(quorate:port_slow:lasting[2h]) or last_over_time(quorate:port_slow:lasting:last_7d[2h])) > 0) and on (cluster, node) quorate:network_known == 1
            unless (quorate:port_up unless quorate:port_slow == 0)
          )

      # The speed if it is lower than before, else 0.
      - alert: NetworkPortSlow
        expr: |-
          quorate:port_slow > 0
          or ((last_over_time(quorate:port_slow:lasting[2h]) or last_over_time(quorate:port_slow:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 5m # a switch that boots can offer a low speed at first
        labels:
          severity: warning
          subject: network
        annotations:
          description: '{{ with $value }}It runs at {{ . | humanize }}bit/s. {{ end }} {{- range printf "quorate:port_speed:max7d{cluster=%q, node=%q, device=%q}" (or $labels.cluster "") $labels.node $labels.device | query }}In the last 7 days it had {{ .Value | humanize }}bit/s. {{ end }}A damaged cable is the usual cause.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortSlow.md
          summary: Port {{ $labels.device }} of {{ $labels.node }} is slower than before{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The errors in 15 minutes, or since a reset of the counter. increase() would extrapolate, and count too many in a new series.
      # Plugging a cable in causes some errors at one time.
      - record: quorate:port_errors
        expr: |-
          max by (cluster, node, device) (
            (
              last_over_time(node_network_receive_crc_errors_total{job=~"proxmox|ceph|quorate-ceph"}[15m]) - min_over_time(node_network_receive_crc_errors_total{job=~"proxmox|ceph|quorate-ceph"}[15m]) >= 10
              and changes(node_network_receive_crc_errors_total{job=~"proxmox|ceph|quorate-ceph"}[15m]) >= 3
            )
            * on (cluster, job, instance, device) group_left (node) group by (cluster, job, instance, device, node) (quorate_network_port_up{job=~"proxmox|ceph|quorate-ceph"})
          )

      # The fault that NetworkPortErrors reports.
      - record: quorate:port_errors:state
        expr: |-
          quorate:port_errors
          or 0 * (last_over_time(quorate:port_errors[2h]) or last_over_time(quorate:port_errors:last_7d[2h])) and on (cluster, node) quorate:network_known == 1
          unless quorate:port_up == 0
          unless on (cluster, node, device)
          (quorate_network_port_up{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, job, instance, device) increase(node_network_receive_crc_errors_total{job=~"proxmox|ceph|quorate-ceph"}[1h]) > 0)

      # It is over after an hour without an error.
      - alert: NetworkPortErrors
        expr: ((last_over_time(quorate:port_errors:state[2h]) or last_over_time(quorate:port_errors:state:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 0s # the value already covers 15 minutes
        labels:
          severity: warning
          subject: network
        annotations:
          description: '{{ with $value }}It had {{ . }} CRC errors in 15 minutes. {{ end }}Each damaged packet must be sent again, so one bad cable or transceiver can slow down the whole cluster.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortErrors.md
          summary: Port {{ $labels.device }} of {{ $labels.node }} receives damaged packets{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Share of the full-size probes that a node loses.
      - record: quorate:ceph_network_loss:ratio
        expr: |-
          max by (cluster, node, network) (
            rate(quorate_ceph_network_probes_lost_total{job=~"proxmox|ceph|quorate-ceph"}[10m]) / (rate(quorate_ceph_network_probes_sent_total{job=~"proxmox|ceph|quorate-ceph"}[10m]) > 0)
          )

      # The fault that CephNetworkLossy reports.
      - record: quorate:ceph_network_lossy
        expr: |-
          group by (cluster, network) (quorate:ceph_network_loss:ratio > 0.01)
          unless on (cluster, network) (quorate_network_port_info{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, node, device) last_over_time(quorate:port_errors:state[1h]) > 0)
          or 0 * (min by (cluster, network) (quorate:ceph_network_works) == 1) unless on (cluster, network) quorate:ceph_network_loss:ratio > 0.005

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNetworkLossy reads the last value.
      - record: quorate:ceph_network_lossy:lasting
        expr: |-
          quorate:ceph_network_lossy and quorate:ceph_network_lossy offset 15m > 0 and min_over_time(quorate:ceph_network_lossy[15m]) > 0
          or 0 * (
            ((last_over_time(quorate:ceph_network_lossy:lasting[2h]) or last_over_time(quorate:ceph_network_lossy:lasting:last_7d[2h])) > 0) and quorate:ceph_network_lossy == 0
            or ((last_over_time(quorate:ceph_network_lossy:lasting[2h]) or last_over_time(quorate:ceph_network_lossy:lasting:last_7d[2h])) > 0) and on (cluster) min by (cluster) (quorate:network_known) == 1 unless on (cluster, network) quorate:network_up
          )

      # 1 above the limit, unless the errors of a port explain the loss. 0 below half of the limit, if the network works on all nodes.
      - alert: CephNetworkLossy
        expr: |-
          quorate:ceph_network_lossy > 0
          or ((last_over_time(quorate:ceph_network_lossy:lasting[2h]) or last_over_time(quorate:ceph_network_lossy:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # the value covers 10 minutes, so a single event of less than 5 minutes is over by then
        labels:
          severity: warning
          subject: network
        annotations:
          description: '{{ range printf "sort_desc(topk(3, quorate:ceph_network_loss:ratio{cluster=%q, network=%q} > 0))" (or $labels.cluster "") $labels.network | query }} {{- .Labels.node }} loses {{ .Value | humanizePercentage }} of its full-size packets. {{ end }}Guests wait longer for their disks. If one node loses the most, check its cable; else check the switch.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkLossy.md
          summary: The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network loses packets{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: quorate-network-speeds
    interval: 4m # the rule reads a week of values
    rules:
      - record: quorate:port_speed:sampled
        expr: quorate:port_speed

      - record: quorate:port_speed:max7d
        expr: max_over_time(quorate:port_speed:sampled[7d])

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-network-last-known
    interval: 4m
    rules:
      - record: quorate:network_mtu_bytes:last_1d
        expr: last_over_time(quorate_network_mtu_bytes{job=~"proxmox|ceph|quorate-ceph"}[22h])

      - record: quorate:ceph_network_first:last_1d
        expr: last_over_time(quorate:ceph_network_first[22h])

      - record: quorate:ceph_network_outage:lasting:last_7d
        expr: last_over_time(quorate:ceph_network_outage:lasting[6d22h])

      - record: quorate:ceph_network_cut:lasting:last_7d
        expr: last_over_time(quorate:ceph_network_cut:lasting[6d22h])

      - record: quorate:ceph_network_split:lasting:last_7d
        expr: last_over_time(quorate:ceph_network_split:lasting[6d22h])

      - record: quorate:ceph_network_drops_large:last_1d
        expr: last_over_time(quorate:ceph_network_drops_large[22h])

      - record: quorate:ceph_network_mtu_wrong:lasting:last_7d
        expr: last_over_time(quorate:ceph_network_mtu_wrong:lasting[6d22h])

      - record: quorate:port_mtu_wrong:lasting:last_7d
        expr: last_over_time(quorate:port_mtu_wrong:lasting[6d22h])

      - record: quorate:port_down:lasting:last_7d
        expr: last_over_time(quorate:port_down:lasting[6d22h])

      - record: quorate:port_failure_periods:last_1d
        expr: last_over_time(quorate_port_failure_periods{job=~"proxmox|ceph|quorate-ceph"}[22h])

      - record: quorate:port_missing:last_7d
        expr: last_over_time(quorate:port_missing[6d22h])

      - record: quorate:port_missing:state:last_7d
        expr: last_over_time(quorate:port_missing:state[6d22h])

      - record: quorate:port_slow:lasting:last_7d
        expr: last_over_time(quorate:port_slow:lasting[6d22h])

      - record: quorate:port_errors:last_7d
        expr: last_over_time(quorate:port_errors[6d22h])

      - record: quorate:port_errors:state:last_7d
        expr: last_over_time(quorate:port_errors:state[6d22h])

      - record: quorate:ceph_network_lossy:lasting:last_7d
        expr: last_over_time(quorate:ceph_network_lossy:lasting[6d22h])
