# Corosync links and the corosync token. Each node reports its links to the other nodes. If the cable of one node is broken,
# all other nodes report this node, and this node reports all others. So an alert names the node whose port is down, or that reaches
# no other one. Else it names the node that most others report.
#
# Only nodes with quorum count as observers, and only links between members of the cluster are checked. A node that is not a
# member is NodeDown, and not a problem of a link.
groups:
  - name: quorate-links-facts
    interval: 15s
    rules:
      # 1 if the node has no working port for the link, else 0.
      - record: quorate:link_port_down
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(1 - quorate_network_up{network=~"corosync.+"}, "link", "$1", "network", "corosync(.+)")
            * on (cluster, job, instance) group_left () max by (cluster, job, instance) (up)
          )

      # 1 if the observer (label instance) does not reach the node on the link.
      - record: quorate:link_down
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(1 - (corosync_link_connected unless corosync_link_enabled == 0), "node", "$1", "peer", "(.+)")
          )
          and on (cluster, instance) (corosync_quorate == 1 unless on (cluster, job, instance) up == 0)
          and on (cluster, instance, node) (corosync_member_up == 1)

      # 1 if the fault is at the observer: it reaches no node, and its port is down, or more than one port of the others is not.
      - record: quorate:link_down:isolated
        expr: |
          min by (cluster, instance, link) (quorate:link_down unless on (cluster, instance) up{job="proxmox"} == 0) == 0
          or
          min by (cluster, instance, link) (quorate:link_down unless on (cluster, instance) up{job="proxmox"} == 0)
          and on (cluster, instance, link)
          (
            quorate:link_port_down == 1
            or count by (cluster, instance, link) (quorate:link_down unless on (cluster, node, link) quorate:link_port_down == 1) > 1
          )

      # The same, if it has lasted. A good node can reach no other one at the moment at which a node fails.
      - record: quorate:link_down:isolated:confirmed
        expr: min_over_time(quorate:link_down:isolated[90s]) and quorate:link_down:isolated

      # If only two nodes are left, both ends of a link look the same. The fault stays where it was before.
      - record: quorate:link_down:own
        expr: |
          quorate:link_down:isolated
          or $last_known(quorate:link_down:isolated:confirmed, 1d) == 1 and on (cluster, instance, link) quorate:link_down

      # Share of the other nodes that do not reach the node. An observer with a fault of its own reports only about itself.
      - record: quorate:link_down:share
        expr: |
          max by (cluster, node, link) (
            quorate:link_down:own * on (cluster, instance) group_left (node) quorate:instance_node
            or
            avg by (cluster, node, link) (
              quorate:link_down and present_over_time(quorate:link_down[1m]) unless on (cluster, instance, link) quorate:link_down:own == 1
            )
          )

      # How often the link went down in 10 minutes, or since a restart of corosync on the observer. increase() would extrapolate: in a new
      # series, it counts one drop as up to 3. An observer that has left the cluster in this time lost all its links with that, and does not count.
      - record: quorate:link_down:increase10m
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(last_over_time(corosync_link_down_total[10m]) - min_over_time(corosync_link_down_total[10m]), "node", "$1", "peer", "(.+)")
          )
          and on (cluster, instance) (max_over_time(corosync_quorate[10m]) == 1)
          unless on (cluster, instance) (quorate:instance_node and on (cluster, node) (min_over_time(quorate:node_up[10m]) == 0))

      # Share of the connections to and from a node that went down more than twice. A restart of corosync at the other end counts
      # once, so 2 can be an update with a reboot. A connection does not count if the port at its other end was down, or the node there away.
      - record: quorate:link_flaps:share
        expr: |
          avg by (cluster, node, link) (
            quorate:link_down:increase10m > bool 2 unless on (cluster, instance, link) max_over_time(quorate:link_port_down[10m]) == 1
            or
            avg by (cluster, instance, link) (
              quorate:link_down:increase10m > bool 2
              unless on (cluster, node, link) max_over_time(quorate:link_port_down[10m]) == 1
              unless on (cluster, node) min_over_time(quorate:node_up[10m]) == 0
            )
            * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # 1 for the nodes with the largest share, else 0.
      - record: quorate:link_flaps:worst
        expr: |
          (quorate:link_flaps:share > bool 0)
          * (quorate:link_flaps:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_flaps:share))

      # 1 if the link to a peer went down between the last two scrapes, else 0.
      - record: quorate:link_fell
        expr: sgn(-idelta(corosync_link_connected[3m]) > 0 or abs(idelta(corosync_link_down_total[3m]))) and corosync_link_connected

      # Share of observers for which the link went down in the last minute.
      - record: quorate:link_fell:share
        expr: |
          avg by (cluster, node, link) (
            label_replace(corosync_link_down_total > bool corosync_link_down_total offset 1m, "node", "$1", "peer", "(.+)")
            and on (cluster, instance) (corosync_quorate == 1)
          )

      # 1 for the nodes with the largest share, else 0. A good node between two bad ones has as many reports in 10 minutes as they
      # have, but not at the same time.
      - record: quorate:link_fell:worst
        expr: |
          (quorate:link_fell:share > bool 0)
          * (quorate:link_fell:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_fell:share))

      # How often the node has lost its link to the peer in 5 minutes.
      - record: quorate:link_drops:seen
        expr: |
          max by (cluster, node, peer, link) (
            (corosync_link_down_total - min_over_time(corosync_link_down_total[5m]) > 0) * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # The number of those peers. It tells the bad node from a good one also if the exporter of a third one does not answer.
      - record: quorate:link_drops:peers
        expr: count by (cluster, node, link) (quorate:link_drops:seen)

      # The drops that both ends have counted, unless the port of the peer explains them. A reboot or a restart of corosync is counted
      # only at the other end.
      - record: quorate:link_drops:mutual
        expr: |
          sum by (cluster, node, link) (
            quorate:link_drops:seen + on (cluster, node, peer, link)
            label_join(label_join(label_join(quorate:link_drops:seen, "swap", "", "node"), "node", "", "peer"), "peer", "", "swap")
            unless on (cluster, peer, link) label_replace(quorate_port_failure_periods > 1, "peer", "$1", "node", "(.+)")
          )

      # The same for the nodes at fault. A good node loses only the bad ones, so it has at most 2/3 of the highest number. In the first minute,
      # not all nodes have been scraped.
      - record: quorate:link_drops:own
        expr: |
          quorate:link_drops:mutual and quorate:link_drops:mutual offset 1m
          and sum_over_time(quorate:link_drops:mutual[3m])
          > on (cluster, link) group_left () 0.75 * max by (cluster, link) (sum_over_time(quorate:link_drops:mutual[3m]))
          unless quorate:link_drops:peers < on (cluster, link) group_left () 0.6 * max by (cluster, link) (quorate:link_drops:peers)

      # A drop that is at least the fourth separate one, or follows an hour of drops. The first one must be 45 minutes before it.
      - record: quorate:link_drops:again
        expr: |
          quorate:link_drops:own and present_over_time(quorate:link_drops:own[3h] offset 50m) and
          (
            count_over_time((quorate:link_drops:own unless quorate:link_drops:own offset 1m)[4h:1m]) >= 4
            or count_over_time(quorate:link_drops:own[4h:1m]) >= 60
          )

      - record: quorate:link_unstable
        expr: present_over_time(quorate:link_drops:again[90m])

      # How often the token was lost in 15 minutes, on the node with the most losses. Losses in a gap of the data do not count,
      # because nodes may have failed in it.
      - record: quorate:token_lost:increase15m
        expr: |
          max by (cluster) (
            (
              sum_over_time(clamp_min(corosync_token_lost_total - last_over_time(corosync_token_lost_total[75s] offset 1m), 0)[15m:1m])
              or 0 * corosync_token_lost_total # in the first minute with data
            )
            and on (cluster, instance) (corosync_quorate == 1)
          )

  - name: quorate-links
    interval: 15s
    rules:
      # The share, for the nodes with the largest one. The link must stay down from one scrape to the next: one that flaps can be
      # down at each scrape.
      - record: quorate:link_broken
        expr: |
          quorate:link_down:share
          * (quorate:link_down:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_down:share))
          and present_over_time(quorate:link_down:share[1m]) # not from before a restart of Prometheus
          unless
          (
            quorate:link_down:share > 0 and on (cluster, node, link)
            (label_replace(quorate:link_fell, "node", "$1", "peer", "(.+)") or quorate:link_fell * on (cluster, instance) group_left (node) quorate:instance_node) == 1
          )

      # Such a link has the alert CorosyncLinkFlapping. Its next failure gets a message of its own only after 5 minutes.
      - record: quorate:link_unstable:up
        expr: quorate:link_unstable and quorate:link_broken == 0

      - alert: CorosyncLinkDown
        fault: quorate:link_broken
        zero_without_fault: true
        healthy: $held() and quorate:link_broken == 0 or $held() and on (cluster) quorate:link_configured unless quorate:link_configured
        hold: 7d
        keeps_value: true
        expr: $firing() unless present_over_time(quorate:link_unstable:up[4m])
        # The links of a dead node go down before corosync removes the node: up to 32 s earlier (token + consensus timeout).
        # Two scrapes of 15 s are added.
        for: 1m
        severity: warning
        about: [node]
        object: [link]
        short: A corosync link is down
        title: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} is down'
        end: corosync link {{ $labels.link }} of node {{ $labels.node }} works again
        end_if: quorate:link_broken{cluster={{ printf "%q" $labels.cluster }}, node={{ printf "%q" $labels.node }}, link={{ printf "%q" $labels.link }}} == 0
        description: '{{ $value | humanizePercentage }} of the other nodes do not reach {{ $labels.node }} on this link. Guests are not affected while another link works. If the last link fails, the cluster loses {{ $labels.node }}{{ if printf "corosync_total_votes - on (cluster, job, instance) corosync_member_votes{cluster=%q, node=%q} < on (cluster, job, instance) corosync_quorum_votes and on (cluster, job, instance) corosync_quorate == 1" (or $labels.cluster "") $labels.node | query }} and its quorum{{ end }}.{{ range printf "topk(1, timestamp(quorate_network_fault_info{cluster=%q, node=%q, network=`corosync%s`}))" (or $labels.cluster "") $labels.node $labels.link | query }} Cause: {{ .Labels.text }}.{{ end }}'

      # A node is named at once if all its connections flap. Otherwise it must have had the largest share for a minute, because the
      # observers are scraped at different times. If it left the cluster, as in a reboot or an outage, its links went down with that.
      # The pager on that node has not seen it leave. If another node leaves, the shares change, so then a new drop is needed.
      - record: quorate:link_flapping:seen
        expr: |
          max by (cluster, node, link) (quorate:link_down:increase10m > 2)
          and (quorate:link_flaps:share == 1 or min_over_time(quorate:link_flaps:worst[1m]) == 1 or max without (instance) (changes(quorate:link_port_down[10m])) > 4)
          unless avg_over_time(quorate:link_fell:worst[10m]) < 0.1
          unless (max_over_time(quorate:link_fell:worst[2m]) == 0 and on (cluster) min_over_time(quorate:node_up[10m]) == 0)
          unless on (cluster, node) min_over_time(quorate:node_up[10m]) == 0
          unless on (cluster, node) quorate:node_uptime:seconds < 600
          unless on (cluster) max_over_time(quorate:outage[10m])

      # A node that was named stays so while any observer counts more than 2, unless that comes from the link of another node.
      # It also stays so for 10 minutes after each drop of its own. The value is 1 for a link that drops seldom, but for long.
      - alert: CorosyncLinkFlapping
        fault: |
          max by (cluster, node, link) (quorate:link_down:increase10m > 2) and quorate:link_flapping:seen
          or quorate:link_unstable
          or 0 * ($last_known(quorate:link_flapping:seen, 7d) or $last_known(quorate:link_drops:again, 7d)) and on (cluster) quorate:node_up
          unless (present_over_time(quorate:link_drops:own[7m]) and on (cluster, node, link) quorate:link_down:increase10m > 0)
          unless
          (
            present_over_time(quorate:link_flapping:seen[10m]) and on (cluster, node, link) quorate:link_down:increase10m > 2
            unless avg_over_time(quorate:link_fell:worst[10m]) < 0.1
          )
          unless on (cluster, node) quorate:node_up == 0
        recorded_as: quorate:link_flapping:state
        steady: true
        hold: 7d
        # The value already covers 10 minutes.
        for: 0s
        severity: warning
        about: [node]
        object: [link]
        short: A corosync link fails repeatedly
        title: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} goes down again and again'
        end: corosync link {{ $labels.link }} of node {{ $labels.node }} no longer goes down again and again
        description: >-
          The link went down {{ if gt $value 1.0 }}{{ $value | humanize }} times in 10 minutes{{ else }}at least 4 times in 4 hours{{ end }}.
          Each time the cluster can stop for some seconds. This does not stop guests.
          {{- range printf "quorate_port_failure_periods{cluster=%q, node=%q, link=%q} > 2" (or $labels.cluster "") $labels.node $labels.link | query }}
          Its port {{ .Labels.device }} went down too.{{ end }}

      - alert: CorosyncTokenLosses
        # The loss of a node explains up to 3 losses of the token, one in each state of the protocol. A single loss without a
        # lost node can be a switch that changed its paths. After a loss of quorum the lost nodes are unknown, and
        # ClusterQuorumLost has already fired.
        expr: |
          quorate:token_lost:increase15m
          > on (cluster)
          (
            1 + 3 * (
              count by (cluster) (min_over_time(quorate:node_up[15m]) == 0)
              or on (cluster)
              0 * max by (cluster) (quorate:node_up)
            )
          )
          unless on (cluster)
          (min_over_time(quorate:cluster_quorate[15m]) == 0)
        # The value already covers 15 minutes. NodeDown suppresses this alert, and needs 2 minutes to fire.
        for: 3m
        severity: warning
        ends_by_itself: it is about the past minutes
        short: Corosync lost its token repeatedly
        title: 'Corosync loses its token again and again'
        end: corosync no longer loses its token again and again
        description: 'Corosync lost its token {{ $value | humanize }} times in 15 minutes. Each time the cluster stops for some seconds. If it stops for longer, nodes with HA guests reset themselves.'

      - alert: CorosyncStarved
        expr: |
          max by (cluster, node) (
            (
              last_over_time(corosync_schedule_miss_last_delay_seconds[10m])
              and time() - last_over_time(corosync_schedule_miss_last_timestamp_seconds[10m]) < 600
            )
            * on (cluster, instance) group_left (node)
            quorate:instance_node
          )
        # At once: corosync reports a wait only if it took most of the token timeout.
        for: 0s
        severity: warning
        about: [node]
        ends_by_itself: it is about the past minutes
        short: Corosync had to wait for a CPU
        title: 'Corosync on node {{ $labels.node }} had to wait for a CPU'
        end: corosync on node {{ $labels.node }} no longer reports waits for a CPU
        description: 'Corosync waited for {{ $value | humanizeDuration }} in the last 10 minutes. The guests on {{ $labels.node }} probably stood still too. If it waits longer, the cluster loses {{ $labels.node }}.'

  # With 20 nodes, each of these metrics has 760 series. Their values cover 5 minutes.
  - name: quorate-links-probes
    interval: 1m
    rules:
      # The links of each node, also of one that is off.
      - record: quorate:link_configured
        expr: |
          group by (cluster, node, link) (
            label_replace(corosync_link_connected unless corosync_link_enabled == 0, "node", "$1", "peer", "(.+)")
            or (corosync_link_connected unless corosync_link_enabled == 0) * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # 95 % of the round trips are faster than this. The second half is for a Prometheus that stores only native histograms.
      - record: quorate:link_rtt:p95
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(
              histogram_quantile(0.95, rate(corosync_link_probe_rtt_seconds_bucket[5m]))
              or histogram_quantile(0.95, rate(corosync_link_probe_rtt_seconds[5m])),
              "node", "$1", "peer", "(.+)"
            )
          )
          unless on (cluster, instance, node, link) (quorate:link_down == 1)
          and on (cluster, instance) (corosync_quorate == 1)
          and on (cluster, node) (quorate:node_up == 1)

      # Share of observers that measure more than 5 ms, which is the limit of Proxmox VE. A round trip is bad from both ends, so the node
      # itself is an observer too, with its best path. One good path then clears it, also if the exporter at the other end does not answer.
      - record: quorate:link_slow:share
        expr: |
          avg by (cluster, node, link) (
            quorate:link_rtt:p95 > bool $threshold(CorosyncLinkSlow)
            or
            min by (cluster, instance, link) (quorate:link_rtt:p95 > bool $threshold(CorosyncLinkSlow)) * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # Share of lost probes. It is unknown if the node was away in this time.
      - record: quorate:link_loss:ratio
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(
              rate(corosync_link_probe_lost_total[5m]) / (rate(corosync_link_probe_sent_total[5m]) > 0),
              "node", "$1", "peer", "(.+)"
            )
          )
          unless on (cluster, instance, node, link) (quorate:link_down == 1)
          and on (cluster, instance) (corosync_quorate == 1)
          and on (cluster, node) (quorate:node_up == 1)
          unless on (cluster, instance, node) (min_over_time(corosync_member_up[5m]) == 0)

      # Share of observers that lose more than 1 %. If nearly all probes are lost, but the heartbeats of corosync are not, the
      # exporter of the other node does not run. The link is good then. The node itself counts as above.
      - record: quorate:link_lossy:share
        expr: |
          avg by (cluster, node, link) (
            (quorate:link_loss:ratio > bool $threshold(CorosyncLinkLossy)) * (quorate:link_loss:ratio < bool 0.95)
            or
            min by (cluster, instance, link) ((quorate:link_loss:ratio > bool $threshold(CorosyncLinkLossy)) * (quorate:link_loss:ratio < bool 0.95))
            * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # The round-trip time, for the nodes with the largest share.
      - alert: CorosyncLinkSlow
        fault: |
          max by (cluster, node, link) (quorate:link_rtt:p95 >= 0)
          * (quorate:link_slow:share > bool 0)
          * (quorate:link_slow:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_slow:share))
        recorded_as: quorate:link_slow
        zero_without_fault: true
        healthy: |
          $held() and on (cluster) quorate:link_configured
          unless (quorate:link_configured and on (cluster) corosync_link_probe_sent_total unless quorate:link_slow == 0)
        hold: 7d
        keeps_value: true
        # The value covers 5 minutes. A migration or a backup that fills the network for a short time is over after 10 more. A
        # slow link is not urgent: a cluster of 3 nodes still works at 800 ms.
        for: 10m
        threshold: {value: 5, min: 0.5, max: 250, scale: 0.001, meaning: 'round-trip time, in ms'}
        severity: warning
        about: [node]
        object: [link]
        short: A corosync link is slow
        title: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} is slow'
        end: corosync link {{ $labels.link }} of node {{ $labels.node }} is no longer slow
        description: '5 % of the round trips to {{ $labels.node }} take {{ with $value }}longer than {{ . | humanizeDuration }}{{ else }}too long{{ end }}. Guests are not affected yet, but the cluster can become unstable.'

      # The loss, for the nodes with the largest share.
      - alert: CorosyncLinkLossy
        fault: |
          max by (cluster, node, link) (quorate:link_loss:ratio >= 0)
          * (quorate:link_lossy:share > bool 0)
          * (quorate:link_lossy:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_lossy:share))
        recorded_as: quorate:link_lossy
        zero_without_fault: true
        healthy: |
          $held() and on (cluster) quorate:link_configured
          unless (quorate:link_configured and on (cluster) corosync_link_probe_sent_total unless quorate:link_lossy == 0)
        hold: 7d
        keeps_value: true
        # The value covers 5 minutes, in which 1 % is 3 of 300 probes. A restart of the exporter on the other node loses as
        # many, but does not count after 10 minutes.
        for: 10m
        threshold: {value: 1, min: 0.1, max: 90, scale: 0.01, meaning: 'lost packets, in percent'}
        severity: warning
        about: [node]
        object: [link]
        short: A corosync link loses packets
        title: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} loses packets'
        end: corosync link {{ $labels.link }} of node {{ $labels.node }} no longer loses packets
        description: '{{ $value | humanizePercentage }} of the packets to {{ $labels.node }} are lost. Guests are not affected yet. If the loss increases, the cluster can lose {{ $labels.node }}.'
