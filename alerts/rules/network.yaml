# The ports of the nodes, and the networks of Ceph. Each node reports its own ports, and which other nodes it reaches. Only its
# own report can blame a node, so a node that is off, or whose exporter does not report this, is never blamed.
#
# Values of exporters are read with last_over_time(…[1m]). That bridges the seconds that the probes need after the start of an
# exporter, and ends the values from before a restart of Prometheus. The metrics node_* count only together with
# quorate_network_port_up of the same target, so those of node_exporter do not.
groups:
  - name: quorate-network
    interval: 15s
    rules:
      # 1 if the exporter of the node knows all its networks, else 0. Absent if it does not answer.
      - record: quorate:network_read
        expr: max by (cluster, node) (quorate_network_read unless on (cluster, job, instance) (up == 0))

      # Nodes with an alert whose end cannot be seen now. Not those that were removed, or whose collector is off.
      - record: quorate:network_unknown
        expr: |
          group by (cluster, node) (ALERTS{alertstate="firing", subject="network", node!=""})
          unless on (cluster, node) (last_over_time(quorate:network_read[10s]) == 1)
          unless on (cluster, node)
          (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 1 unless on (cluster, instance) quorate_network_read))
          unless on (cluster, node) (ALERTS{subject="network"} and on (cluster) quorate:node_up unless on (cluster, node) quorate:node_up)
          unless on (cluster) quorate:cluster_removed

      # The networks that a node uses: 0 if no port works, else 1, also if the ports are unknown.
      - record: quorate:network_up
        expr: |
          min by (cluster, node, network) (last_over_time(quorate_network_up[1m]) or last_over_time(quorate_network_info[1m]))
          and on (cluster, node) last_over_time(quorate:network_read[10s])

      # The same for the networks of Ceph, and for members of a cluster with quorum.
      - record: quorate:ceph_network_member
        expr: |
          last_over_time(quorate:network_up{network=~"ceph-.+"}[10s])
          and on (cluster, node) (quorate:node_up == 1)
          and on (cluster) (count by (cluster) (quorate:node_up) > 1)

      # The MTU of each node. It stays while the node is off, so that the majority does not change.
      - record: quorate:ceph_network_mtu
        expr: |
          max by (cluster, node, network) (quorate_network_mtu_bytes{network=~"ceph-.+"} and on (cluster, node) last_over_time(quorate:network_read[10s]))
          or
          (
            quorate:ceph_network_mtu
            unless on (cluster, node) (last_over_time(quorate:network_read[10s]) == 1)
            unless on (cluster, node) (quorate:ceph_network_mtu and on (cluster) quorate:node_up unless on (cluster, node) quorate:node_up)
            unless on (cluster) quorate:cluster_removed
          )

      # Paths that lose only full-size packets, although the peer has no smaller MTU. TCP adapts to the MTU of the peer, but not to
      # that of a switch.
      - record: quorate:ceph_network_small_only
        expr: |
          group by (cluster, node, network, peer) (
            last_over_time(quorate_ceph_network_peer_state[1m]) == 3
            and on (cluster, node) last_over_time(quorate:network_read[10s])
          )
          unless
          (
            max by (cluster, node, network, peer) (last_over_time(quorate_ceph_network_peer_state[1m]) == bool 3)
            * on (cluster, node, network) group_left () last_over_time(quorate:ceph_network_mtu[10s])
            > on (cluster, network, peer) group_left ()
            label_replace(last_over_time(quorate:ceph_network_mtu[10s]), "peer", "$1", "node", "(.+)")
          )

      # Nodes that reach another one.
      - record: quorate:ceph_network_reaches
        expr: |
          group by (cluster, node, network) (
            last_over_time(quorate_ceph_network_peer_state[1m]) > 0
            unless on (cluster, node, network, peer) last_over_time(quorate:ceph_network_small_only[10s])
          )
          and on (cluster, node, network) (last_over_time(quorate:network_up[10s]) == 1)

      # Nodes that lose full-size packets, and on which Ceph does not work. A firewall can drop only large probes.
      - record: quorate:ceph_network_harmed
        expr: |
          group by (cluster, node) (last_over_time(quorate:ceph_network_small_only[10s]))
          and on (cluster, node)
          (
            quorate:instance_node and on (cluster, instance) (min_over_time(quorate_source_up{source="ceph"}[1m]) == 0)
            or max by (cluster, node) (ceph_daemon:ceph_osd_up:max) == 0
            or changes(ceph_daemon:ceph_osd_up:max[10m]) > 2
          )

      # Paths that Ceph cannot use, between members whose ports work.
      - record: quorate:ceph_network_bad_path
        expr: |
          group by (cluster, node, network, peer) (
            last_over_time(quorate_ceph_network_peer_state[1m]) == 0
            or last_over_time(quorate:ceph_network_small_only[10s]) and on (cluster, node) last_over_time(quorate:ceph_network_harmed[10s])
          )
          and on (cluster, node, network) (last_over_time(quorate:ceph_network_member[10s]) == 1)
          and on (cluster, peer, network) label_replace(last_over_time(quorate:ceph_network_member[10s]) == 1, "peer", "$1", "node", "(.+)")

      # Members that have no working port, or reach no other node. A peer that is known to be cut off proves nothing.
      - record: quorate:ceph_network_down
        expr: |
          group by (cluster, node, network) (
            last_over_time(quorate:ceph_network_member[10s]) == 0
            or last_over_time(quorate:ceph_network_bad_path[10s]) unless on (cluster, node, network) last_over_time(quorate:ceph_network_reaches[10s])
            unless on (cluster, peer) label_replace(ALERTS{alertname="CephNetworkDown", alertstate="firing"}, "peer", "$1", "node", "(.+)")
          )

      # Nodes that use a network of Ceph, and of which nothing shows that it works. If there are no probes, a port shows it.
      - record: quorate:ceph_network_unproven
        expr: |
          last_over_time(quorate:network_up{network=~"ceph-.+"}[10s]) == 0
          or
          (
            last_over_time(quorate:network_up[10s])
            and on (cluster, node, network) last_over_time(quorate_ceph_network_peer_state[1m])
            unless last_over_time(quorate:ceph_network_reaches[10s])
          )

      # Alerts about a whole network that continue to fire, with the value 0, because no exporter reports that network.
      - record: quorate:network:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", subject="network", node=""})
          and on (cluster) (up{job="proxmox"} == 0 or last_over_time(quorate:network_read[10s]) == 0)
          unless on (cluster, network) last_over_time(quorate:network_up[10s])

      # Networks that are down on all nodes that report them, if fewer members report nothing. Nodes whose own alert fires have failed
      # earlier, so two others are needed. It stays until the network works on one node.
      - record: quorate:ceph_network_outage
        expr: |
          group by (cluster, network) (
            count by (cluster, network) (last_over_time(quorate:ceph_network_down[10s]))
            > on (cluster) group_left ()
            sum by (cluster) (quorate:node_up unless on (cluster, node) (last_over_time(quorate:network_read[10s]) == 1) or 0 * quorate:node_up)
            and
            count by (cluster, network) (
              last_over_time(quorate:ceph_network_down[10s]) unless on (cluster, node) ALERTS{alertname="CephNetworkDown", alertstate="firing"}
            ) > 1
            unless on (cluster, network) (last_over_time(quorate:ceph_network_member[10s]) unless last_over_time(quorate:ceph_network_down[10s]))
            or
            (
              ALERTS{alertname="CephNetworkOutage", alertstate="firing"}
              and on (cluster, network) last_over_time(quorate:network_up[10s])
              unless on (cluster, network) (last_over_time(quorate:network_up[10s]) unless last_over_time(quorate:ceph_network_unproven[10s]))
            )
            or last_over_time(quorate:network:stays{alertname="CephNetworkOutage"}[10s])
          )

      # If both networks fail, the alert is about the public one. It fires for 2 more minutes, in which the daemons connect again and
      # the alerts that it suppresses end.
      - alert: CephNetworkOutage
        expr: |
          group by (cluster, network) (
            (last_over_time(quorate:ceph_network_outage{network="ceph-public"}[10s]) or on (cluster) last_over_time(quorate:ceph_network_outage[10s]))
            or ALERTS{alertname="CephNetworkOutage", alertstate="firing"} and on (cluster, network) present_over_time(quorate:ceph_network_outage[2m])
          )
        # Longer than the reports of the nodes differ (one scrape, and 10 s of probes), and shorter than for CephMonitorsUnreachable.
        for: 30s
        labels: {severity: critical, subject: network}
        annotations:
          summary: >-
            The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network is down on all nodes:
            {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }}
            {{- if printf "quorate:ceph_network_small_only{%s}" $in | query }}it loses full-size packets
            {{- else if printf "quorate_network_info{%s, unknown='routed'}" $in | query }}probably its routing has failed
            {{- else }}probably its switch has failed{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }}
            {{- range printf "topk by (node) (1, timestamp(quorate_network_fault_info{%s}))" $in | query | sortByLabel "node" }}{{ .Labels.node }}:
            {{ .Labels.text }}. {{ else }}No node reaches another one. {{ end }}Guests with disks in Ceph hang. They continue when the
            network is back. HA does not react to this.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkOutage.md

      # Nodes whose network is down, until it is seen to work. After a boot, a port needs up to a minute.
      - record: quorate:ceph_network_lost
        expr: |
          group by (cluster, node, network) (
            last_over_time(quorate:ceph_network_down[10s]) unless on (cluster, network) last_over_time(quorate:ceph_network_outage[10s])
            unless on (cluster, node) (min_over_time(quorate:node_up[45s]) == 0)
            or ALERTS{alertname="CephNetworkDown", alertstate="firing"} and on (cluster, node, network) last_over_time(quorate:ceph_network_unproven[10s])
            or ALERTS{alertname="CephNetworkDown", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
          )

      # Two networks, and the 2 more minutes, are as in CephNetworkOutage.
      - alert: CephNetworkDown
        expr: |
          group by (cluster, node, network) (
            (last_over_time(quorate:ceph_network_lost{network="ceph-public"}[10s]) or on (cluster, node) last_over_time(quorate:ceph_network_lost[10s]))
            or ALERTS{alertname="CephNetworkDown", alertstate="firing"} and on (cluster, node, network) present_over_time(quorate:ceph_network_lost[2m])
          )
        # Longer than for CephNetworkOutage, and than a port needs to negotiate again. CephNodeCutOff, an effect, needs 2 minutes.
        for: 45s
        labels: {severity: critical, subject: network}
        annotations:
          summary: >-
            The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network of {{ $labels.node }} is down
            {{- $in := printf "cluster=%q, node=%q, network=%q" (or $labels.cluster "") $labels.node $labels.network }}
            {{- with printf "topk(1, timestamp(quorate_network_fault_info{%s}))" $in | query }}: {{ . | first | label "text" }}
            {{- else }}{{ if printf "quorate:ceph_network_small_only{%s}" $in | query }}: it loses full-size packets, so an MTU is wrong
            {{- else if printf "quorate:ceph_network_bad_path{%s}" $in | query }}: no other node answers{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $on := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
            {{- if eq $labels.network "ceph-cluster" }}The OSDs of {{ $labels.node }} cannot reach the others, so Ceph marks them as down.
            {{- else }}Guests on {{ $labels.node }} with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.{{ end }}
            {{- range printf "quorate_network_info{%s, network=%q, unknown!=''}" $on $labels.network | query }} The ports below
            {{ .Labels.device }} are unknown ({{ .Labels.unknown }}).{{ end }}
            {{- range printf "quorate:link_shares_fault{%s}" $on | query | sortByLabel "link" }} Corosync link {{ .Labels.link }} is down too.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md

      # The kinds of daemons whose loss that alert explains, for CephDaemonsAway. Only OSDs use the cluster network.
      - record: quorate:ceph_daemons_cut_off
        expr: |
          group by (cluster, node, daemon) (
            quorate:ceph_daemon_missing and on (cluster, node) ALERTS{alertname="CephNetworkDown", alertstate="firing", network="ceph-public"}
            or quorate:ceph_daemon_missing{daemon="osd"} and on (cluster, node) ALERTS{alertname="CephNetworkDown", alertstate="firing"}
          )

      # Corosync links that are down for the same reason as a network of Ceph that has an alert.
      - record: quorate:link_shares_fault
        expr: |
          group by (cluster, node, link) (
            label_replace(quorate_network_fault_info{network=~"corosync.+"}, "link", "$1", "network", "corosync(.+)")
            and on (cluster, node, text)
            (
              quorate_network_fault_info and on (cluster, node, network) ALERTS{alertname="CephNetworkDown"}
              or quorate_network_fault_info and on (cluster, network) ALERTS{alertname="CephNetworkOutage"}
            )
          )

      # No message is sent for this alert. It fires for one more minute, so that the alert that it suppresses ends first.
      - alert: CorosyncLinkSharesFault
        expr: max_over_time(quorate:link_shares_fault[1m])
        for: 0s # at once, because the alert that it suppresses must not fire earlier
        labels: {severity: info, subject: network}
        annotations:
          summary: Corosync link {{ $labels.link }} of {{ $labels.node }} is down together with a network of Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: Both use the same ports, so only the message about Ceph is sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkSharesFault.md

      # Bad paths between nodes that reach others, as in a mesh. While their alert fires, they stay until they work or are removed.
      - record: quorate:ceph_network_split
        expr: |
          (
            last_over_time(quorate:ceph_network_bad_path[10s])
            and on (cluster, node, network) last_over_time(quorate:ceph_network_reaches[10s])
            and on (cluster, peer, network) label_replace(last_over_time(quorate:ceph_network_reaches[10s]), "peer", "$1", "node", "(.+)")
          )
          or
          (
            quorate:ceph_network_split and on (cluster, network) ALERTS{alertname="CephNetworkPartial", alertstate="firing"}
            unless on (cluster, node, network, peer) (
              last_over_time(quorate_ceph_network_peer_state[1m]) > 0
              unless on (cluster, node, network, peer) last_over_time(quorate:ceph_network_small_only[10s])
            )
            unless (
              quorate:ceph_network_split and on (cluster, node) (min_over_time(quorate:network_read[2m]) == 1 and quorate:network_read offset 2m)
              unless on (cluster, node, network, peer) last_over_time(quorate_ceph_network_peer_state[1m])
            )
            unless (quorate:ceph_network_split and on (cluster) quorate:node_up unless on (cluster, node) quorate:node_up)
            unless on (cluster) quorate:cluster_removed
          )

      - alert: CephNetworkPartial
        expr: |
          group by (cluster, network) (
            last_over_time(quorate:ceph_network_split[10s]) or last_over_time(quorate:network:stays{alertname="CephNetworkPartial"}[10s])
          )
        for: 90s # a routing protocol finds another way within 40 s, and the scrapes of both ends are added
        labels: {severity: critical, subject: network}
        annotations:
          summary: >-
            Some nodes do not reach each other on the Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }}
            {{- range printf "label_join(quorate:ceph_network_split{%s}, 'path', ' to ', 'node', 'peer')" $in | query | sortByLabel "path" }}No way from
            {{ .Labels.path }}. {{ end }}
            {{- range printf "quorate_network_port_up == 0 and on (cluster, node, device) quorate_network_port_info{%s}" $in | query | sortByLabel "node" }}Port
            {{ .Labels.device }} of {{ .Labels.node }} is down. {{ end }}OSDs can go down and come back again and again, and guests can hang.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkPartial.md

      # Nodes that lose full-size packets to all others. If there is none: those that lose them to some.
      - record: quorate:ceph_network_drops_large
        expr: |
          group by (cluster, node, network) (
            (
              last_over_time(quorate:ceph_network_small_only[10s]) unless on (cluster, node, network) last_over_time(quorate:ceph_network_reaches[10s])
              unless on (cluster, peer, network) label_replace(ALERTS{alertname="CephNetworkMTUWrong", alertstate="firing"}, "peer", "$1", "node", "(.+)")
            )
            or on (cluster, network)
            (
              last_over_time(quorate:ceph_network_small_only[10s])
              and on (cluster, peer, network) label_replace(last_over_time(quorate:ceph_network_reaches[10s]), "peer", "$1", "node", "(.+)")
            )
          )

      # The MTU of most nodes is the median. It does not begin while a worse alert reports the loss of the packets.
      - alert: CephNetworkMTUWrong
        expr: |
          group by (cluster, node, network) (
            (
              (
                last_over_time(quorate:ceph_network_mtu[10s]) != on (cluster, network) group_left ()
                quantile by (cluster, network) (0.5, last_over_time(quorate:ceph_network_mtu[10s]))
                or
                last_over_time(quorate:ceph_network_drops_large[10s])
                unless on (cluster, node) ALERTS{alertname="CephNetworkDown"}
                unless on (cluster) ALERTS{alertname=~"CephNetworkOutage|CephNetworkPartial"}
              )
              and on (cluster, node, network) (last_over_time(quorate:ceph_network_member[10s]) or ALERTS{alertname="CephNetworkMTUWrong", alertstate="firing"})
            )
            or ALERTS{alertname="CephNetworkMTUWrong", alertstate="firing"} and on (cluster, node, network) last_over_time(quorate:ceph_network_unproven[10s])
            or ALERTS{alertname="CephNetworkMTUWrong", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
          )
        for: 2m # if Ceph fails because of it, CephNetworkDown fires before
        labels: {severity: warning, subject: network}
        annotations:
          summary: >-
            The MTU of {{ $labels.node }} on the Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network is wrong:
            {{ $in := printf "cluster=%q, network=%q" (or $labels.cluster "") $labels.network }}
            {{- $own := printf "quorate:ceph_network_mtu{%s, node=%q}" $in $labels.node }}
            {{- with printf "%s != on () quantile(0.5, quorate:ceph_network_mtu{%s})" $own $in | query }}{{ . | first | value }} differs from other nodes
            {{- else }}full-size packets are lost{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ range printf "quorate:ceph_network_mtu{cluster=%q, network=%q}" (or $labels.cluster "") $labels.network | query | sortByLabel "node" }}
            {{- .Labels.node }} has {{ .Value }}. {{ end }}All nodes need the same MTU, and the switch at least as much. Else connections of
            Ceph can hang, although ping works.
            {{- if printf "ceph_healthcheck_slow_ops{cluster=%q} > 0" (or $labels.cluster "") | query }} Requests to Ceph hang now.{{ end }}
            {{- if printf "ceph_daemon:ceph_mon_quorum_status:max{cluster=%q, node=%q} == 0" (or $labels.cluster "") $labels.node | query }} The
            monitor of {{ $labels.node }} is not in quorum.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md

      # Connections that were open before an MTU changed hang until they time out, which takes Ceph 15 minutes. So in this time
      # CephSlowOps does not begin, nor CephMonDown for that node. The critical alerts about these effects do. After an outage,
      # the monitors have slow requests for some minutes too.
      - record: quorate:ceph_network_unsettled
        expr: |
          group by (cluster, node) (ALERTS_FOR_STATE{alertname="CephNetworkMTUWrong"} > time() - 900)
          or group by (cluster) (present_over_time(ALERTS{alertname="CephNetworkOutage", alertstate="firing"}[10m]))

      # 1 if the port works, else 0.
      - record: quorate:port_up
        expr: |
          min by (cluster, node, device) (quorate_network_port_up and present_over_time(quorate_network_port_up[1m]))
          and on (cluster, node) last_over_time(quorate:network_read[10s])

      # Ports of a mesh whose cable can end at a node that is off, or that another alert is about.
      - record: quorate:port_explained
        expr: |
          group by (cluster, node, device) (
            quorate_network_port_direct and on (cluster) (quorate:node_up == 0 or ALERTS{alertname=~"CephNetwork(Down|Partial)"})
          )

      # Bridges can have ports without a cable on purpose. If corosync or Ceph has no port left, their alerts name the ports.
      - alert: NetworkPortDown
        expr: |
          group by (cluster, node, device) (
            (
              last_over_time(quorate:port_up[10s]) == 0
              and on (cluster, node, device)
              (
                quorate_network_port_up{bond!=""}
                or quorate_network_port_direct
                or quorate_network_port_info and on (cluster, node, network) (last_over_time(quorate:network_up[10s]) == 0)
              )
              unless on (cluster, node, device)
              (quorate_network_port_info{network!="migration"} and on (cluster, node, network) (last_over_time(quorate:network_up[10s]) == 0))
              unless on (cluster, node) (quorate:node_up == 0)
              unless on (cluster, node, device) last_over_time(quorate:port_explained[10s])
            )
            or ALERTS{alertname="NetworkPortDown", alertstate="firing"} and on (cluster, node, device) (last_over_time(quorate:port_up[10s]) == 0)
            or ALERTS{alertname="NetworkPortDown", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
          )
        for: 2m # after a boot or a change, a port needs up to a minute for its carrier and for LACP
        labels: {severity: warning, subject: network}
        annotations:
          summary: >-
            {{ with printf "quorate_network_port_up{cluster=%q, node=%q, device=%q, bond!=''}" (or $labels.cluster "") $labels.node $labels.device | query }}
            {{- . | first | label "bond" }} of {{ $labels.node }} has lost its port {{ $labels.device }}
            {{- else }}Port {{ $labels.device }} of {{ $labels.node }} is down{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $of := printf "cluster=%q" (or $labels.cluster "") }}
            {{- $uses := printf "quorate_network_port_info{%s, node=%q, device=%q}" $of $labels.node $labels.device }}
            {{- range printf "quorate:network_up and on (cluster, node, network) %s" $uses | query | sortByLabel "network" }}Network {{ .Labels.network }}
            {{ if .Value }}works through another port{{ else }}is down on this node{{ end }}. {{ end }}
            {{- if printf "quorate_network_port_direct{%s, node=%q, device=%q}" $of $labels.node $labels.device | query }}Check the cable to the other node.
            {{- else if printf "count(group by (node) (quorate_network_port_up{%s, bond!=''} == 0)) > 1" $of | query }}Bonds of other nodes have lost a
            port too, so a switch has probably failed.{{ else }}Check the cable and the port of the switch.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md

      # If corosync or Ceph is down because of it, their alerts name the port.
      - alert: NetworkPortMissing
        expr: |
          group by (cluster, node, device) (
            (
              quorate_network_port_missing and present_over_time(quorate_network_port_missing[1m])
              unless on (cluster, job, instance) (up == 0)
              unless on (cluster, node, device) (
                quorate_network_port_missing and on (cluster, node) quorate_network_fault_info{network!="migration", text=~".*does not exist.*"}
                unless on (cluster, node, device) ALERTS{alertname="NetworkPortMissing", alertstate="firing"}
              )
            )
            or ALERTS{alertname="NetworkPortMissing", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
          )
        for: 5m # time to correct a typing error in the file
        labels: {severity: warning, subject: network}
        annotations:
          summary: Port {{ $labels.device }} of {{ $labels.node }} is configured, but does not exist{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            /etc/network/interfaces names it
            {{- range printf "quorate_network_port_missing{cluster=%q, node=%q, device=%q, of!=''}" (or $labels.cluster "") $labels.node $labels.device | query }}
            as a port of {{ .Labels.of }}{{ end }}. It may have got another name. What needs this port does not work, at the latest after the next boot.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMissing.md

      # In bits per second.
      - record: quorate:port_speed
        expr: |
          max by (cluster, node, device) (
            8 * node_network_speed_bytes * on (cluster, job, instance, device) group_left (node)
            max by (cluster, job, instance, device, node) (quorate_network_port_up == 1)
          )
          and last_over_time(quorate:port_up[10s])

      - alert: NetworkPortSlow
        expr: |
          last_over_time(quorate:port_speed[10s]) < quorate:port_speed:max7d unless last_over_time(quorate:port_explained[10s])
          or on (cluster, node, device)
          0 * group by (cluster, node, device) (
            ALERTS{alertname="NetworkPortSlow", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
            or
            (
              ALERTS{alertname="NetworkPortSlow", alertstate="firing"} and on (cluster, node, device) last_over_time(quorate:port_up[10s])
              unless on (cluster, node, device) (last_over_time(quorate:port_speed[10s]) >= quorate:port_speed:max7d)
            )
          )
        for: 5m # a switch that boots can offer a low speed at first
        labels: {severity: warning, subject: network}
        annotations:
          summary: Port {{ $labels.device }} of {{ $labels.node }} is slower than before{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $value }}It runs at {{ . | humanize }}bit/s. {{ end }}
            {{- range printf "quorate:port_speed:max7d{cluster=%q, node=%q, device=%q}" (or $labels.cluster "") $labels.node $labels.device | query }}In the
            last 7 days it had {{ .Value | humanize }}bit/s. {{ end }}A damaged cable is the usual cause.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortSlow.md

      # Plugging a cable in causes some errors at one time. The alert ends after an hour without an error.
      - alert: NetworkPortErrors
        expr: |
          max by (cluster, node, device) (
            (round(increase(node_network_receive_crc_errors_total[15m])) >= 10 and changes(node_network_receive_crc_errors_total[15m]) >= 3)
            * on (cluster, job, instance, device) group_left (node) group by (cluster, job, instance, device, node) (quorate_network_port_up)
          )
          or
          0 * group by (cluster, node, device) (
            ALERTS{alertname="NetworkPortErrors", alertstate="firing"} and on (cluster, node) last_over_time(quorate:network_unknown[10s])
            or
            ALERTS{alertname="NetworkPortErrors", alertstate="firing"} and on (cluster, node, device)
            (
              last_over_time(quorate:port_up[10s]) == 0
              or quorate_network_port_up and on (cluster, job, instance, device) (increase(node_network_receive_crc_errors_total[1h]) > 0)
            )
          )
        for: 0s # the value already covers 15 minutes
        labels: {severity: warning, subject: network}
        annotations:
          summary: Port {{ $labels.device }} of {{ $labels.node }} receives damaged packets{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $value }}It had {{ . }} CRC errors in 15 minutes. {{ end }}Each damaged packet must be sent again, so one bad cable or
            transceiver can slow down the whole cluster.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortErrors.md

      # Share of the full-size probes that a node loses.
      - record: quorate:ceph_network_loss:ratio
        expr: |
          max by (cluster, node, network) (
            rate(quorate_ceph_network_probes_lost_total[10m]) / (rate(quorate_ceph_network_probes_sent_total[10m]) > 0)
          )

      # It does not begin if the errors of a port already explain the loss. It ends below half of the limit.
      - alert: CephNetworkLossy
        expr: |
          max by (cluster, network) (last_over_time(quorate:ceph_network_loss:ratio[10s])) > 0.01
          unless on (cluster, network) (quorate_network_port_info and on (cluster, node, device) ALERTS{alertname="NetworkPortErrors"})
          or
          (
            max by (cluster, network) (last_over_time(quorate:ceph_network_loss:ratio[10s])) > 0.005
            and on (cluster, network) ALERTS{alertname="CephNetworkLossy", alertstate="firing"}
          )
          or
          0 * group by (cluster, network) (
            last_over_time(quorate:network:stays{alertname="CephNetworkLossy"}[10s])
            or ALERTS{alertname="CephNetworkLossy", alertstate="firing"} and on (cluster, network) last_over_time(quorate:ceph_network_unproven[10s])
          )
        for: 15m # the value covers 10 minutes, so a single event of less than 5 minutes is over by then
        labels: {severity: warning, subject: network}
        annotations:
          summary: The Ceph {{ if eq $labels.network "ceph-cluster" }}cluster {{ end }}network loses packets{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ range printf "sort_desc(topk(3, quorate:ceph_network_loss:ratio{cluster=%q, network=%q} > 0))" (or $labels.cluster "") $labels.network | query }}
            {{- .Labels.node }} loses {{ .Value | humanizePercentage }} of its full-size packets. {{ end }}Guests wait longer for their disks. If one
            node loses the most, check its cable; else check the switch.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkLossy.md

  - name: quorate-network-speeds
    interval: 4m # the rule reads a week of values
    rules:
      - record: quorate:port_speed:sampled
        expr: quorate:port_speed

      - record: quorate:port_speed:max7d
        expr: max_over_time(quorate:port_speed:sampled[7d])
