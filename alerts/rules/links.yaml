# Corosync links and the corosync token. Each node reports its links to the other nodes. If the cable of one node is broken,
# all other nodes report this node, and this node reports all others. So an alert names the node that most others report.
#
# Only nodes with quorum count as observers, and only links between members of the cluster are checked. A node that is not a
# member is NodeDown, and not a problem of a link.
groups:
  - name: quorate-links-facts
    interval: 15s
    rules:
      # 1 if the observer (label instance) does not reach the node on the link.
      - record: quorate:link_down
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(1 - (corosync_link_connected unless corosync_link_enabled == 0), "node", "$1", "peer", "(.+)")
          )
          and on (cluster, instance)
          (corosync_quorate == 1 unless on (cluster, job, instance) (up == 0 or quorate_source_up{source="corosync"} == 0))
          and on (cluster, node) (quorate:node_up == 1)

      - record: quorate:link_down:share
        expr: avg by (cluster, node, link) (last_over_time(quorate:link_down[10s]))

      # 0 if the node itself reaches another one on the link.
      - record: quorate:link_down:own
        expr: |
          min by (cluster, node, link) (
            min by (cluster, instance, link) (quorate:link_down) * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # 1 for the nodes that the largest share of the observers does not reach, else 0.
      - record: quorate:link_down:worst
        expr: |
          (quorate:link_down:share > bool 0)
          * (quorate:link_down:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_down:share))

      # How often the link went down in 10 minutes. increase() extrapolates, so the result is rounded. An observer that has
      # left the cluster in this time lost all its links with that, and does not count.
      - record: quorate:link_down:increase10m
        expr: |
          max by (cluster, instance, node, link) (
            label_replace(round(increase(corosync_link_down_total[10m])), "node", "$1", "peer", "(.+)")
          )
          and on (cluster, instance) (max_over_time(corosync_quorate[10m]) == 1)
          unless on (cluster, instance) (quorate:instance_node and on (cluster, node) (min_over_time(quorate:node_up[10m]) == 0))

      # The same for the best link of the node itself. A link to a node that has been away is not stable: it could not go down.
      - record: quorate:link_down:increase10m:own
        expr: |
          min by (cluster, node, link) (
            min by (cluster, instance, link) (quorate:link_down:increase10m unless on (cluster, node) (min_over_time(quorate:node_up[10m]) == 0))
            * on (cluster, instance) group_left (node) quorate:instance_node
          )

      # Share of observers for which the link went down more than twice. A restart of corosync on the observer or on the other node
      # counts once each, so 2 can be a restart of all nodes, one after the other.
      - record: quorate:link_flaps:share
        expr: avg by (cluster, node, link) (quorate:link_down:increase10m > bool 2)

      # 1 for the nodes with the largest share, else 0.
      - record: quorate:link_flaps:worst
        expr: |
          (quorate:link_flaps:share > bool 0)
          * (quorate:link_flaps:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_flaps:share))

      # Share of observers for which the link went down in the last minute.
      - record: quorate:link_fell:share
        expr: |
          avg by (cluster, node, link) (
            label_replace(changes(corosync_link_down_total[1m]) > bool 0, "node", "$1", "peer", "(.+)")
            and on (cluster, instance) (corosync_quorate == 1)
          )

      # 1 for the nodes with the largest share, else 0. A good node between two bad ones has as many reports in 10 minutes as they
      # have, but not at the same time.
      - record: quorate:link_fell:worst
        expr: |
          (quorate:link_fell:share > bool 0)
          * (quorate:link_fell:share == bool on (cluster, link) group_left () max by (cluster, link) (quorate:link_fell:share))

      # 95 % of the round trips are faster than this. The second half is for a Prometheus that stores only native histograms.
      - record: quorate:link_rtt:p95
        expr: |
          (
            histogram_quantile(0.95, sum by (cluster, instance, node, link, le) (
              label_replace(rate(corosync_link_probe_rtt_seconds_bucket[5m]), "node", "$1", "peer", "(.+)")
            ))
            or
            histogram_quantile(0.95, sum by (cluster, instance, node, link) (
              label_replace(rate(corosync_link_probe_rtt_seconds[5m]), "node", "$1", "peer", "(.+)")
            ))
          )
          unless on (cluster, instance, node, link) (quorate:link_down == 1)
          and on (cluster, instance) (corosync_quorate == 1)
          and on (cluster, node) (quorate:node_up == 1)

      # Share of observers that measure more than 5 ms, which is the limit of Proxmox VE.
      - record: quorate:link_slow:share
        expr: avg by (cluster, node, link) (quorate:link_rtt:p95 > bool 0.005)

      # Share of lost probes.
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

      # Share of observers that lose more than 1 %. If nearly all probes are lost, but the heartbeats of corosync are not, the
      # exporter of the other node does not run. The link is good then.
      - record: quorate:link_lossy:share
        expr: avg by (cluster, node, link) ((quorate:link_loss:ratio > bool 0.01) * (quorate:link_loss:ratio < bool 0.95))

      # How often the token was lost in 15 minutes, on the node with the most losses.
      - record: quorate:token_lost:increase15m
        expr: max by (cluster) (round(increase(corosync_token_lost_total[15m])) and on (cluster, instance) (corosync_quorate == 1))

  - name: quorate-links
    interval: 15s
    rules:
      # Alerts that continue to fire, with the value 0, because their state is unknown: no node has quorum, the node in the
      # alert is down, or no other node reports its link.
      - record: quorate:links:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", subject="links"})
          unless on (cluster)
          (group by (cluster) (corosync_quorate == 1 unless (up == 0)) and on (cluster) (corosync_quorate offset 1m == 1))
          unless on (cluster) quorate:cluster_removed
          or
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", subject="links"})
          and on (cluster, node) (quorate:node_up == 0)
          or
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname="CorosyncLinkDown"})
          and on (cluster, node) quorate:node_up
          and on (cluster, link) (corosync_link_connected unless corosync_link_enabled == 0)
          unless on (cluster, node, link) (quorate:link_down:share and present_over_time(quorate:link_down:share[20s]))

      - alert: CorosyncLinkDown
        # If few exporters run, a good node can have as many reports as the broken one. But it reaches a third node. A link that
        # goes down again and again can be down at each scrape; CorosyncLinkFlapping is for that.
        expr: |
          quorate:link_down:share and (quorate:link_down:worst == 1)
          unless (quorate:link_down:own == 0 and on (cluster, link) (quorate:link_down:worst == 1 unless quorate:link_down:own == 0))
          unless on (cluster, node, link)
          (
            label_replace(min by (cluster, peer, link) (changes(corosync_link_down_total[1m])) > 1, "node", "$1", "peer", "(.+)")
            unless on (cluster, node, link) ALERTS{alertname="CorosyncLinkDown", alertstate="firing"}
          )
          unless on (cluster, node) (quorate:node_up == 0)
          and present_over_time(quorate:link_down:share[30s]) # after a restart, Prometheus still has the share from before
          or on (cluster, node, link) last_over_time(quorate:links:stays{alertname="CorosyncLinkDown"}[10s])
        # The links of a dead node go down before corosync removes the node: up to 32 s earlier (token + consensus timeout).
        # Two scrapes of 15 s are added.
        for: 1m
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} is down{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ with $value }}{{ . | humanizePercentage }} of the other{{ else }}Other{{ end }} nodes do not reach {{ $labels.node }} on this link. Guests are not affected while another link works. If the last link fails, the cluster loses {{ $labels.node }}.{{ range printf "topk(1, timestamp(quorate_network_fault_info{cluster=%q, node=%q, network=`corosync%s`}))" (or $labels.cluster "") $labels.node $labels.link | query }} Cause: {{ .Labels.text }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md

      - alert: CorosyncLinkFlapping
        # A node is named at once if all observers report it, and it has no stable link itself. Otherwise it must have had the most
        # reports for a minute, because the observers are scraped at different times. If the node left the cluster in this time, as
        # in a reboot or an outage, its links went down too and do not count.
        expr: |
          max by (cluster, node, link) (quorate:link_down:increase10m > 2)
          and
          (
            (quorate:link_flaps:share == 1 unless quorate:link_down:increase10m:own <= 2)
            or
            (
              min_over_time(quorate:link_flaps:worst[1m]) == 1
              unless
              (
                quorate:link_down:increase10m:own <= 2
                and on (cluster, link) (quorate:link_flaps:worst == 1 unless quorate:link_down:increase10m:own <= 2)
              )
            )
            or max by (cluster, node, link) (ALERTS{alertname="CorosyncLinkFlapping", alertstate="firing"})
          )
          unless
          (
            avg_over_time(quorate:link_fell:worst[10m]) < 0.1
            unless on (cluster, node, link) ALERTS{alertname="CorosyncLinkFlapping", alertstate="firing"}
          )
          unless on (cluster, node) (changes(quorate:node_up[10m]) > 0)
          unless on (cluster) max_over_time(quorate:outage[10m])
          or on (cluster, node, link) last_over_time(quorate:links:stays{alertname="CorosyncLinkFlapping"}[10s])
        # The value already covers 10 minutes.
        for: 0s
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} goes down again and again{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'The link went down {{ with $value }}{{ . | humanize }}{{ else }}several{{ end }} times in 10 minutes. Each time the cluster can stop for some seconds. This does not stop guests.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkFlapping.md

      - alert: CorosyncLinkSlow
        expr: |
          max by (cluster, node, link) (quorate:link_rtt:p95)
          and on (cluster, node, link)
          (
            (quorate:link_slow:share > 0)
            == on (cluster, link) group_left ()
            max by (cluster, link) (quorate:link_slow:share)
          )
          or on (cluster, node, link) last_over_time(quorate:links:stays{alertname="CorosyncLinkSlow"}[10s])
        # The value covers 5 minutes. A migration or a backup that fills the network for a short time is over after 10 more. A
        # slow link is not urgent: a cluster of 3 nodes still works at 800 ms.
        for: 10m
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} is slow{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '5 % of the round trips to {{ $labels.node }} take longer than {{ with $value }}{{ . | humanizeDuration }}. The limit is {{ end }}5 ms. Guests are not affected yet, but the cluster can become unstable.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkSlow.md

      - alert: CorosyncLinkLossy
        expr: |
          max by (cluster, node, link) (quorate:link_loss:ratio)
          and on (cluster, node, link)
          (
            (quorate:link_lossy:share > 0)
            == on (cluster, link) group_left ()
            max by (cluster, link) (quorate:link_lossy:share)
          )
          or on (cluster, node, link) last_over_time(quorate:links:stays{alertname="CorosyncLinkLossy"}[10s])
        # The value covers 5 minutes, in which 1 % is 3 of 300 probes. A restart of the exporter on the other node loses as
        # many, but does not count after 10 minutes.
        for: 10m
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync link {{ $labels.link }} of node {{ $labels.node }} loses packets{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ with $value }}{{ . | humanizePercentage }} of the{{ else }}Some{{ end }} packets to {{ $labels.node }} are lost. Guests are not affected yet. If the loss increases, the cluster can lose {{ $labels.node }}.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkLossy.md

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
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync loses its token again and again{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'Corosync lost its token {{ $value | humanize }} times in 15 minutes, although no node failed. Each time the cluster stops for some seconds. If it stops for longer, nodes with HA guests reset themselves.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncTokenLosses.md

      - alert: CorosyncStarved
        expr: |
          max by (cluster, node) (
            (corosync_schedule_miss_last_delay_seconds and (time() - corosync_schedule_miss_last_timestamp_seconds < 600))
            * on (cluster, instance) group_left (node)
            quorate:instance_node
          )
        # At once: corosync reports a wait only if it took most of the token timeout.
        for: 0s
        labels:
          severity: warning
          subject: links
        annotations:
          summary: 'Corosync on node {{ $labels.node }} had to wait for a CPU{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'Corosync waited for {{ $value | humanizeDuration }} in the last 10 minutes. The guests on {{ $labels.node }} probably stood still too. If it waits longer, the cluster loses {{ $labels.node }}.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncStarved.md
