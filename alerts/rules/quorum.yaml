# Quorum and membership. Each exporter reports what its own node sees. The rules use what the nodes with quorum report.
#
# Corosync needs some time to give up a dead node (token + consensus timeout): 8 s with 3 nodes, 12 s with 20 nodes of a
# new cluster (token_coefficient 125), and 32 s with 20 nodes of an older one. The metrics change only after that, so `for`
# does not include this time. Prometheus sees a change with the next scrape, up to 15 s later, and not from all nodes at the
# same time.
#
# If an exporter ends while Prometheus restarts, its last values stay for 5 minutes. So rules leave out targets with up == 0.
groups:
  # The outage of a whole cluster. HA resets the nodes 60 s after the loss of quorum. If Prometheus runs on the nodes, the
  # message must leave before that, so this group is evaluated every 5 s. Its alerts fire until a node has quorum again: if
  # no node answers, the outage is not over.
  #
  # From the loss to the message: 8 s for corosync, up to 15 s until the next scrape, up to 10 s for the scrape, 5 s here.
  - name: quorate-outage
    interval: 5s
    rules:
      # 1 if a node that answers has quorum, 0 if none has. A 0 only counts if the exporter already answered a minute ago.
      # Otherwise its node boots, or Prometheus itself has just started and still has the values from before. For the same
      # reason, values do not count if their target does not answer. A node that has long been outside of the cluster knows nothing
      # about the others, so its 0 counts only after they have missed two scrapes: their exporter may be restarting.
      - record: quorate:cluster_quorate
        expr: |
          max by (cluster) (pve_cluster_quorum == 1 unless on (cluster, instance) (up{job="proxmox"} == 0))
          or on (cluster)
          max by (cluster) (
            pve_cluster_quorum
            and present_over_time(pve_cluster_quorum[1m] offset 30s)
            unless on (cluster, instance) (min_over_time(up{job="proxmox"}[1m]) == 0)
            unless on (cluster, instance) (
              max_over_time(pve_cluster_quorum[1m]) == 0 and on (cluster) (max_over_time(pve_cluster_quorum[38s]) == 1)
            )
          )
          or on (cluster)
          (max by (cluster) (pve_up{id=~"cluster/.+"}) unless on (cluster) pve_cluster_quorum)

      # Exists for 10 minutes after all targets of a cluster were removed from Prometheus. It ends the alerts of the cluster.
      - record: quorate:cluster_removed
        expr: |
          group by (cluster) (max_over_time(up{job="proxmox"}[10m])) unless on (cluster) up{job="proxmox"}

      - alert: ClusterQuorumLost
        # No node that answers has quorum. If only one node has none, NodeDown fires. Values older than a minute are from before
        # a reset of Prometheus, and do not count.
        expr: |
          (
            (quorate:cluster_quorate == 0 and present_over_time(quorate:cluster_quorate[1m]))
            or on (cluster)
            max by (cluster) (
              ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}
              and present_over_time(ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}[1m])
            )
          )
          unless on (cluster) (quorate:cluster_quorate == 1)
          unless on (cluster) quorate:cluster_removed
          unless on (cluster)
          (ALERTS{alertname="ClusterUnreachable", alertstate="firing"} unless on (cluster) ALERTS{alertname="ClusterQuorumLost", alertstate="firing"})
        # At once, because the message must leave before HA resets the last node.
        for: 0s
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'The cluster has no quorum{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            {{ $silent := printf "quorate:instance_node{cluster=%q} and on (cluster, instance) (up{job='proxmox'} == 0)" (or $labels.cluster "") }}
            {{- with query $silent | sortByLabel "node" }}Nodes that do not answer:
            {{ range $i, $n := . }}{{ if $i }}, {{ end }}{{ $n.Labels.node }}{{ end }}.
            {{ with printf "quorate:guest_ran and on (cluster, node) (%s)" $silent | query | sortByLabel "id" }}Their guests are probably off:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.
            {{ end }}Guests on other nodes run while they can use their disks{{ else }}Guests continue to run{{ end }}, but you cannot
            start, change or migrate them. Nodes with active HA guests reset themselves 60 s after the loss.
            {{- $faults := printf "group by (node, text) (quorate_network_fault_info{cluster=%q, network=~'corosync.+'})" (or $labels.cluster "") }}
            {{- range query $faults | sortByLabel "node" }} On {{ .Labels.node }}, {{ .Labels.text }}.{{ end }}
            {{- if printf "count(group by (node) (%s)) > 1" $faults | query }} A switch has probably failed.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

      - alert: ClusterUnreachable
        # One outage is one alert: ClusterQuorumLost if an exporter reported the loss of quorum, otherwise this one. Both fire if
        # guests have run on without quorum, and their nodes fail later.
        expr: |
          (
            max by (cluster) (up{job="proxmox"}) == 0
            and on (cluster)
            (
              count by (cluster) (up{job="proxmox"}) > 1
              or on (cluster)
              max by (cluster) (max_over_time(up{job="proxmox"}[10m])) == 0
            )
            or on (cluster)
            max by (cluster) (ALERTS{alertname="ClusterUnreachable", alertstate="firing"})
          )
          unless on (cluster) (last_over_time(quorate:cluster_quorate[10s]) == 1)
          unless on (cluster) (up{job="proxmox"} == 1 unless on (cluster) (pve_cluster_quorum or pve_up{id!~"(qemu|lxc)/.+"}))
          unless on (cluster) quorate:cluster_removed
          unless on (cluster)
          (
            ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}
            unless on (cluster) (quorate:guest_up_without_quorum == 1 or ALERTS{alertname="ClusterUnreachable", alertstate="firing"})
          )
        # 8 scrapes. A router between Prometheus and the cluster can restart in this time. With a single target, a planned
        # reboot looks the same as a failure, so the expression waits 10 minutes, in which servers boot.
        for: 2m
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'No node of the cluster answers{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'All nodes are down, or Prometheus cannot reach them. The state of the guests is unknown. No other alert of this cluster can fire.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md

      # Exists while one of the two alerts fires. If one ends during a restart of Prometheus, its series stays for 5 minutes, and so
      # does this one. Alerts that wait for the end of an outage therefore also read the quorum.
      - record: quorate:outage
        expr: |
          group by (cluster) (ALERTS{alertname=~"ClusterQuorumLost|ClusterUnreachable", alertstate="firing"})
          unless on (cluster) (quorate:cluster_quorate == 1)

  # One group, so that alerts use new values at once: groups are evaluated up to 15 s after each other.
  - name: quorate-quorum
    interval: 15s
    rules:
      # The node of an exporter is the member to which it has no corosync link.
      - record: quorate:instance_node:seen
        expr: |
          group by (cluster, instance, node) (
              corosync_member_up
            unless on (cluster, instance, node)
              label_replace(corosync_link_connected, "node", "$1", "peer", "(.+)")
          )

      # The node on which the exporter of a target runs: as corosync reports it, or last reported it. If corosync never
      # did, it is the host in the address of the target, without its domain.
      - record: quorate:instance_node
        expr: |
          (quorate:instance_node:seen and on (cluster, instance) (count by (cluster, instance) (quorate:instance_node:seen) == 1))
          or on (cluster, instance)
          (quorate:instance_node and on (cluster, instance) up)
          or on (cluster, instance)
          group by (cluster, instance, node) (
            label_replace(
              label_replace(up{job="proxmox"} or quorate_build_info, "node", "$1", "instance", "(.+?)(?::[0-9]+)?"),
              "node", "$1", "node", "([a-zA-Z][^.]*)[.].*"
            )
          )

      # Exporters on nodes that belong to no cluster.
      - record: quorate:standalone
        expr: |
          group by (cluster, instance) (
            pve_cluster_quorum == 1
            and on (cluster, instance) (pve_up{id=~"node/.+"} or pve_vm_migrate_total)
            unless on (cluster, instance) (quorate_source_up{source="corosync"} or corosync_quorate or pve_up{id=~"cluster/.+"})
          )
          or on (cluster, instance)
          (quorate:standalone and on (cluster, instance) (up{job="proxmox"} == 0))

      # 1 if the node is a member of the partition with quorum, 0 if not. Absent while no partition has quorum. If no
      # exporter can read corosync, the value comes from the API of Proxmox VE. After a restart, Prometheus still has the
      # last values of a node that failed in the meantime; they do not count.
      - record: quorate:node_up
        expr: |
          max by (cluster, node) (
            corosync_member_up
            and on (cluster, instance) (corosync_quorate == 1)
            unless on (cluster, instance) (up{job="proxmox"} == 0 or quorate_source_up{source="corosync"} == 0)
          )
          or on (cluster, node)
          (
              max by (cluster, node) (
                label_replace(
                  pve_up{id=~"node/.+"} and on (cluster, instance) (pve_up{id=~"cluster/.+"} == 1),
                  "node", "$1", "id", "node/(.+)"
                )
              )
            unless on (cluster)
              corosync_member_up
          )

      # Nodes that the cluster lost because corosync does not answer there. Their exporter does, which can reach
      # Prometheus on another network. The value is the time in seconds for which corosync hangs, 0 if it does not run.
      - record: quorate:node_corosync_down
        expr: |
          max by (cluster, node) (
            (
              quorate_source_stuck_seconds{source="corosync"}
              and on (cluster, instance) (quorate_source_up{source="corosync"} == 0)
            )
            * on (cluster, instance) group_left (node)
            quorate:instance_node
          )
          and on (cluster, node) (quorate:node_up == 0)

      # Nodes on which only corosync has stopped. In a shutdown, the guests stop before it, and the exporter at about the same time. The
      # watchdog can reset such a node before NodeCorosyncDown fires.
      - record: quorate:node_stayed
        expr: |
          group by (cluster, node) (
            count_over_time(quorate:node_corosync_down[2m]) > 1 and on (cluster, node) quorate:guest_ran
            or count_over_time(quorate:node_corosync_down[2m]) > 2
            or ALERTS{alertname="NodeCorosyncDown", alertstate="firing"}
          )

      # Nodes that have come back in the last 5 minutes. If that was during a restart of Prometheus, the series about their absence
      # have not ended. So rules take their own last value only if it is new, and others take only values of this evaluation.
      - record: quorate:node_returned
        expr: changes(quorate:node_up[5m]) > resets(quorate:node_up[5m])

      # For a node that is not a member: the number of members.
      - record: quorate:node_survivors
        expr: (quorate:node_up == 0) + on (cluster) group_left () sum by (cluster) (quorate:node_up)

      # Exporters with quorum whose corosync has neither lost the token nor restarted in the last 135 s. Each of their answers in
      # this time had the counters.
      - record: quorate:token_kept
        expr: |
          group by (cluster, instance) (
            changes(corosync_token_lost_total[135s]) + changes(corosync_consensus_timeouts_total[135s]) == 0
            and count_over_time(corosync_token_lost_total[135s]) == count_over_time(corosync_quorate[135s])
            and (corosync_quorate == 1 unless up == 0)
            unless resets(corosync_membership_changes_total[135s]) > 0
          )

      # The same for 75 s, so that a node counts soon after its own reboot. These are two scrapes before another node leaves, and up
      # to 40 s until the rules see that.
      - record: quorate:token_kept:lately
        expr: |
          group by (cluster, instance) (
            changes(corosync_token_lost_total[75s]) + changes(corosync_consensus_timeouts_total[75s]) == 0
            and count_over_time(corosync_token_lost_total[75s]) == count_over_time(corosync_quorate[75s])
            and (corosync_quorate == 1 unless up == 0)
            unless resets(corosync_membership_changes_total[75s]) > 0
          )

      # 1 for a node that left the cluster in good order, as in a shutdown or reboot. Often only one survivor counts a lost token. So
      # each survivor must have been read before and after, and have kept the token. Without this evidence a node counts as dead.
      # "Before" is two scrapes, because corosync counts the loss before it drops the member. An exporter that was away for more than
      # two scrapes does not count: its node can have booted, with new counters. The 135 s bridge a restart of Prometheus.
      # Of several exporters on a node, one counts.
      #
      # The value stays until the node is back. While no node has quorum, it stays until the node has booted. A node on which only
      # corosync stopped has not left.
      - record: quorate:node_left
        expr: |
          (
            (quorate:node_up == 0) + 1
            and on (cluster, node)
            (
              count by (cluster, node) (
                group by (cluster, instance, node) (
                  corosync_member_up == 0
                  and
                  (
                    sum_over_time(corosync_member_up[135s]) > 1 and on (cluster, instance) last_over_time(quorate:token_kept[10s])
                    or
                    sum_over_time(corosync_member_up[75s]) > 1 and on (cluster, instance) last_over_time(quorate:token_kept:lately[10s])
                  )
                  unless on (cluster, instance) (quorate:instance_node unless topk by (cluster, node) (1, quorate:instance_node))
                  unless
                  (
                    max_over_time(corosync_member_up[45s]) == 0
                    and on (cluster, instance) (avg_over_time(up{job="proxmox"}[135s]) < 0.75 or changes(process_start_time_seconds[135s]) > 0)
                  )
                )
              )
              >= max_over_time(quorate:node_survivors[135s])
            )
          )
          unless on (cluster, node) quorate:node_stayed
          or on (cluster, node)
          (
            quorate:node_left and on (cluster, node) (quorate:node_up == 0)
            unless (quorate:node_returned unless present_over_time(quorate:node_left[20s]))
            unless on (cluster, node) quorate:node_stayed
          )
          or on (cluster, node)
          (
            quorate:node_left unless on (cluster) (quorate:node_up or quorate:cluster_removed)
            unless on (cluster, node) (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 1 and up offset 30s == 0))
          )

      # The number of guests that run on a node. While the node is offline or the state of its guests is unknown, the last value stays.
      - record: quorate:node_guests_running
        expr: |
          (
            count by (cluster, node) (
              max by (cluster, id, node) (pve_guest_info)
              and on (cluster, id) (max_over_time(pve_up{id=~"(qemu|lxc)/.+"}[1m]) == 1)
            )
            or on (cluster, node)
            (
              0 * quorate:node_up and on (cluster) pve_node_info
              unless on (cluster, node) (pve_guest_info{template!="1"} unless on (cluster, id) pve_up)
            )
          )
          and on (cluster, node) (quorate:node_up == 1)
          or on (cluster, node)
          (last_over_time(quorate:node_guests_running[1d]) and on (cluster, node) quorate:node_up)

      # 1 for a node in maintenance mode: enabled by a command, or by a shutdown with the policy "migrate". HA keeps this
      # state while the node is off, also after a failure. So it does not count for a node that was lost with running guests.
      - record: quorate:node_maintenance
        expr: |
          (
            max by (cluster, node) (
              label_replace(
                (pve_ha_state{id=~"node/.+", state="maintenance"} == 1) and on (cluster, instance) (pve_ha_quorate == 1),
                "node", "$1", "id", "node/(.+)"
              )
            )
            or on (cluster, node)
            (quorate:node_maintenance unless on (cluster) (pve_ha_quorate == 1 or quorate:cluster_removed))
          )
          unless on (cluster, node)
          (
            quorate:node_guests_running > 0
            and on (cluster, node) (quorate:node_up == 0)
            unless on (cluster, node) last_over_time(quorate:node_left[10s])
          )

      # 1 for a node that has not been online since the end of an outage of the whole cluster. Servers boot within 10 minutes,
      # and not all at the same time. A node for which NodeDown already fired is not included, nor one that has booted
      # and does not join, also if its watchdog resets it then.
      - record: quorate:node_boots
        expr: |
          (
            (quorate:node_up == 0) + 1
            and on (cluster) max_over_time(quorate:outage[1m])
            unless on (cluster, node) (quorate:node_up offset 30s == 0)
            or on (cluster, node)
            (quorate:node_boots and on (cluster, node) (quorate:node_up == 0))
          )
          and on (cluster) max_over_time(quorate:outage[10m])
          unless on (cluster, node)
          (quorate:instance_node and on (cluster, instance) (min_over_time(up{job="proxmox"}[3m]) == 1 and up offset 3m == 1))
          unless on (cluster, node) ALERTS{alertname="NodeDown", alertstate="firing"}

      # Alerts that fired when the last node lost quorum. They continue to fire, with the value 0, until a node has quorum.
      - record: quorate:quorum:stays
        expr: |
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", subject="quorum", alertname!~"Cluster(QuorumLost|Unreachable)"}
          )
          unless on (cluster)
          (
            group by (cluster) ((pve_cluster_quorum == 1 or pve_up{id=~"cluster/.+"} == 1) unless on (cluster, job, instance) (up == 0))
            and on (cluster)
            (pve_cluster_quorum offset 1m == 1 or pve_up{id=~"cluster/.+"} offset 1m == 1)
          )
          unless on (cluster) quorate:cluster_removed

      # 0 for a node that was lost with running guests, and whose exporter did not answer either. It stays until the node is back.
      # ALERTS cannot be the memory for that: Prometheus does not write it in the first two evaluations after its start.
      - record: quorate:node_lost_with_guests
        expr: |
          (
            quorate:node_up == 0
            and on (cluster, node) quorate:guest_ran
            unless on (cluster, node) ((up{job="proxmox"} == 1) * on (cluster, instance) group_left (node) quorate:instance_node)
            unless on (cluster, node) last_over_time(quorate:node_left[10s])
            unless on (cluster, node) last_over_time(quorate:node_boots[10s])
            unless on (cluster, node) quorate:node_lost_without_quorum
          )
          or
          (
            quorate:node_up == 0 and quorate:node_lost_with_guests
            or quorate:node_lost_with_guests unless on (cluster) (quorate:node_up or quorate:cluster_removed)
          )
          unless (quorate:node_returned unless present_over_time(quorate:node_lost_with_guests[20s]))

      # 1 for a guest that runs without quorum, 0 if it no longer does, as its own node last reported. It begins 90 s after the loss of
      # quorum, when the nodes with active HA guests have reset themselves.
      - record: quorate:guest_up_without_quorum
        expr: |
          (
            max by (cluster, id, node) (
              (
                pve_up{id=~"(qemu|lxc)/.+"}
                and on (cluster) (ALERTS_FOR_STATE{alertname="ClusterQuorumLost"} < time() - 90)
                unless on (cluster, instance) (up{job="proxmox"} == 0)
              )
              * on (cluster, instance) group_left (node) topk by (cluster, instance) (1, quorate:instance_node)
            )
            and on (cluster, id, node) quorate:guest_ran
            or quorate:guest_up_without_quorum
          )
          and on (cluster) quorate:outage

      # 0 for a node with such guests that has missed two scrapes, and that no other node reaches. It stays until the node is in a
      # cluster with quorum, or is removed. If no node answers, ClusterUnreachable fires instead.
      - record: quorate:node_lost_without_quorum
        expr: |
          0 * group by (cluster, node) (quorate:guest_up_without_quorum == 1)
          and on (cluster, node)
          (
            quorate:instance_node
            and on (cluster, instance) (up{job="proxmox"} == 0 and count_over_time(up[44s]) - sum_over_time(up[44s]) > 1)
          )
          and on (cluster) (min_over_time(up{job="proxmox"}[1m]) == 1)
          unless on (cluster) ALERTS{alertname="ClusterUnreachable"}
          unless on (cluster, node) (corosync_member_up == 1 unless on (cluster, job, instance) (up == 0))
          unless on (cluster, node) quorate:node_lost_with_guests
          or
          (
            quorate:node_up == 0 and quorate:node_lost_without_quorum
            or quorate:node_lost_without_quorum unless on (cluster) (quorate:node_up or quorate:cluster_removed)
          )
          unless (quorate:node_returned unless present_over_time(quorate:node_lost_without_quorum[20s]))

      - alert: ClusterQuorumAtRisk
        # Votes are missing, and the loss of the node with the most votes or of the quorum device would end the quorum. With
        # an odd number of nodes the device has as many votes as all nodes but one. A complete cluster that is too small to
        # lose a node gives no alert. Nor does one in which only nodes in maintenance mode are missing.
        expr: |
          min by (cluster) (
            corosync_total_votes
            and (corosync_quorate == 1 unless on (cluster, job, instance) (up == 0))
            and (corosync_total_votes < corosync_configured_votes)
            and (
              corosync_total_votes
                - max without (node, node_id) (corosync_member_votes * corosync_member_up)
                - corosync_quorum_votes
              < 0
              or
              corosync_total_votes
                - (corosync_configured_votes - sum without (node, node_id) (corosync_member_votes)) * corosync_qdevice_cast_vote
                - corosync_quorum_votes
              < 0
            )
          )
          unless on (cluster)
          (
            (quorate:node_up == 0 and on (cluster, node) quorate:node_maintenance)
            unless on (cluster) (quorate:node_up == 0 unless on (cluster, node) quorate:node_maintenance)
            unless on (cluster) (corosync_qdevice_configured == 1 and corosync_quorate == 1 unless corosync_qdevice_cast_vote == 1)
            unless on (cluster) ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"}
          )
          or on (cluster) last_over_time(quorate:quorum:stays{alertname="ClusterQuorumAtRisk"}[10s])
        # While one of three nodes reboots, quorum is at risk. A big server needs up to 10 minutes for that, and 5 minutes are
        # a reserve. If a node fails, NodeDown fires earlier.
        for: 15m
        labels:
          severity: warning
          subject: quorum
        annotations:
          summary: 'The cluster loses quorum with the next failure{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'Votes are missing. If one more node or the quorum device fails, all nodes lose quorum. Then you cannot start or change guests, and nodes with HA guests reset themselves.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumAtRisk.md

      - alert: ClusterSplitView
        expr: |
          count by (cluster) (
            count_values by (cluster) ("leader",
              corosync_ring_leader_node_id and (corosync_quorate == 1)
              unless on (cluster, job, instance) (up == 0 or quorate_source_up{source="corosync"} == 0)
            )
          ) > 1
          or on (cluster) last_over_time(quorate:quorum:stays{alertname="ClusterSplitView"}[10s])
        # After a change of membership, Prometheus has old values of some nodes and new values of others for one scrape of
        # 15 s, or for two if a scrape failed. A third one confirms the alert.
        for: 45s
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'Split brain: several parts of the cluster have quorum{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'The cluster has split into {{ with $value }}{{ . | humanize }} {{ end }}parts, and each has quorum. Each part can start the same guests and destroy their disks.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterSplitView.md

      - alert: CorosyncExpectedVotesForced
        # Compared with the votes of the nodes, without the quorum device: corosync leaves out the votes of the device when it
        # starts or reloads its configuration while a node is off. After a restart, Prometheus can still have the votes of a removed node.
        expr: |
          min by (cluster) (
            corosync_expected_votes < sum without (node, node_id) (corosync_member_votes)
            unless corosync_expected_votes >= corosync_configured_votes
          )
          unless on (cluster) (corosync_last_man_standing == 1)
          or on (cluster) last_over_time(quorate:quorum:stays{alertname="CorosyncExpectedVotesForced"}[10s])
        # When a node joins or is removed, the configuration and the expected votes change within seconds. Two scrapes of
        # 15 s see both, two more confirm the alert.
        for: 1m
        labels:
          severity: warning
          subject: quorum
        annotations:
          summary: 'The cluster needs fewer votes for quorum than configured{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'The expected votes were lowered{{ with $value }} to {{ . | humanize }}{{ end }}, normally with pvecm expected. If the missing nodes still run, both sides can have quorum and start the same guests.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncExpectedVotesForced.md

      - alert: CorosyncQdeviceLost
        # Only nodes with quorum count. Without quorum it is correct that the device votes for the other nodes.
        expr: |
          count by (cluster) (
            (corosync_qdevice_configured == 1) and (corosync_quorate == 1) unless (corosync_qdevice_cast_vote == 1)
            unless on (cluster, job, instance) (up == 0)
          )
          or on (cluster) last_over_time(quorate:quorum:stays{alertname="CorosyncQdeviceLost"}[10s])
        # The server of the device can reboot in about 4 minutes. corosync-qdevice then connects again within 8 s.
        for: 5m
        labels:
          severity: warning
          subject: quorum
        annotations:
          summary: 'The quorum device does not vote{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ with $value }}Nodes without its vote: {{ . | humanize }}. {{ end }}Guests are not affected now, but the next failure of a node can end the quorum.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceLost.md

      - alert: CorosyncConfigDiffers
        expr: |
          max by (cluster) (corosync_config_version and (corosync_quorate == 1))
            - min by (cluster) (corosync_config_version and (corosync_quorate == 1))
          > 0
          or on (cluster) last_over_time(quorate:quorum:stays{alertname="CorosyncConfigDiffers"}[10s])
        # pmxcfs writes a new corosync.conf to all nodes and loads it within seconds. While a node joins, the versions can
        # differ for one or two minutes.
        for: 5m
        labels:
          severity: warning
          subject: quorum
        annotations:
          summary: 'Nodes use different versions of corosync.conf{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'Some nodes use an older corosync.conf than others. The cluster still works, but these nodes may not find the others after their next restart.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncConfigDiffers.md

      - alert: NodeCorosyncDown
        # It ends only when the node is back. If the node stops answering before, NodeDown suppresses it.
        expr: |
          (last_over_time(quorate:node_corosync_down[10s]) unless on (cluster, node) last_over_time(quorate:node_maintenance[10s]))
          or on (cluster, node)
          (quorate:node_up == 0 and on (cluster, node) ALERTS{alertname="NodeCorosyncDown", alertstate="firing"})
          or on (cluster, node) (last_over_time(quorate:quorum:stays{alertname="NodeCorosyncDown"}[10s]) unless on (cluster, node) (quorate:node_up == 1))
        # A node with active HA guests resets itself 60 s after it lost the cluster, and is NodeDown then. That is over
        # after 90 s, and NodeDown, which this alert replaces, does not fire before 2 minutes.
        for: 90s
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'Corosync {{ if gt $value 0.0 }}hangs{{ else }}does not run{{ end }} on node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'The cluster lost {{ $labels.node }}, because corosync {{ if gt $value 0.0 }}hangs{{ else }}does not run{{ end }} there. Guests on {{ $labels.node }} still run, but Proxmox VE cannot manage them. Do not reset {{ $labels.node }}: {{ if gt $value 0.0 }}re{{ end }}start corosync.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCorosyncDown.md

      - alert: NodeDown
        # The value is 1 if the node's exporter answered all the time: then the node runs, and only its network is cut.
        # A node in maintenance mode is away on purpose, unless it was lost with running guests. Once the alert
        # fires, it ends only when the node is back.
        expr: |
          (
            max by (cluster, node) (
              (min_over_time(up{job="proxmox"}[2m]) == 1) * on (cluster, instance) group_left (node) quorate:instance_node
            )
            and on (cluster, node) (quorate:node_up == 0)
            or on (cluster, node) quorate:node_up == 0
          )
          unless on (cluster, node)
          last_over_time(quorate:node_left[10s])
          unless on (cluster, node)
          last_over_time(quorate:node_maintenance[10s])
          unless on (cluster, node)
          last_over_time(quorate:node_boots[10s])
          unless on (cluster, node)
          (last_over_time(quorate:node_corosync_down[10s]) and on (cluster, node) ALERTS{alertname="NodeCorosyncDown", alertstate="firing"})
          unless on (cluster, node)
          (quorate:node_lost_with_guests or quorate:node_lost_without_quorum)
          or on (cluster, node)
          (quorate:node_up == 0 and on (cluster, node) ALERTS{alertname="NodeDown", guests="", alertstate="firing"})
          or on (cluster, node) (last_over_time(quorate:quorum:stays{alertname="NodeDown", guests=""}[10s]) unless on (cluster, node) (quorate:node_up == 1))
        # HA fences a dead node and starts its guests elsewhere within 140 s, without help. A node that resets itself
        # can be back by then.
        for: 2m
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'Node {{ $labels.node }} is {{ if eq $value 1.0 }}cut off from the cluster{{ else }}down{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            {{ if eq $value 1.0 }}{{ $labels.node }} still answers Prometheus, but the other nodes do not reach it.
            Its guests may still run, so do not reset it. Check its corosync network.
            {{- else }}The cluster lost contact with {{ $labels.node }} more than 2 minutes ago. HA starts its HA guests on other nodes.
            Its other guests are off, unless {{ $labels.node }} still runs.
            {{- with printf "quorate:guest_lost{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query }} Guests without HA:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      - alert: NodeDown
        # The same at once, if guests ran on the node and its exporter does not answer either. The value is 0.
        expr: last_over_time(quorate:node_lost_with_guests[10s])
        # Corosync has waited already, and an orderly shutdown is known when the node leaves. From the loss to the message: up
        # to 25 s until the scrape of the node has failed, 15 s until this rule, and 5 s in Alertmanager.
        for: 0s
        labels:
          severity: critical
          subject: quorum
          guests: 'off'
        annotations:
          summary: 'Node {{ $labels.node }} is down{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            {{ $in := printf "cluster=%q" (or $labels.cluster "") }}
            {{- $ran := printf "quorate:guest_ran{%s, node=%q}" $in $labels.node -}}
            The cluster lost contact with {{ $labels.node }}, and it does not answer Prometheus.
            {{- with printf "%s and on (cluster, id) (pve_ha_requested_state{state='started'} == 1) unless on (cluster, id, node) quorate:guest_may_stay_off" $ran | query | sortByLabel "id" }}
            {{ if printf "pve_ha_disarmed{%s} == 1" $in | query }}HA is disarmed, and does not restart
            {{- else if printf "pve_ha_manager_info{%s, node=%q}" $in $labels.node | query }}Another node becomes HA master. About 3
            minutes after the loss, HA restarts{{ else }}About 2 minutes after the loss, HA restarts{{ end }}
            {{ len . }} guest{{ if gt (len .) 1 }}s{{ end }}:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}
            {{- with printf "%s and on (cluster, id) (pve_ha_requested_state{state='started'} == 1) and on (cluster, id, node) quorate:guest_stays_off" $ran | query | sortByLabel "id" }}
            {{ len . }} HA guest{{ if gt (len .) 1 }}s{{ end }} cannot start on another node:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}
            {{- with printf "%s and on (cluster, id) (pve_ha_requested_state{state='started'} == 1) and on (cluster, id, node) quorate:guest_may_stay_off unless on (cluster, id, node) quorate:guest_stays_off" $ran | query | sortByLabel "id" }}
            {{ len . }} HA guest{{ if gt (len .) 1 }}s{{ end }} may not start on another node:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}
            {{- with printf "%s unless on (cluster, id) (pve_ha_requested_state{state='started'} == 1)" $ran | query | sortByLabel "id" }}
            {{ len . }} guest{{ if gt (len .) 1 }}s without HA stay{{ else }} without HA stays{{ end }} off:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}
            {{- if printf "last_over_time(quorate:ceph_third_copy_needs{%s, node=%q}[1m])" $in $labels.node | query }} Ceph has no place for a third copy
            until the node is back.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      - alert: NodeDown
        # The same while the cluster has no quorum. ClusterQuorumLost has said that the guests of this node run, and does not suppress it.
        expr: last_over_time(quorate:node_lost_without_quorum[10s])
        for: 0s # the expression waits for two scrapes, in which an exporter restarts
        labels:
          severity: critical
          subject: quorum
          guests: 'off'
          quorum: lost
        annotations:
          summary: 'Node {{ $labels.node }} went down during the loss of quorum{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            {{ $ran := printf "quorate:guest_ran{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node -}}
            {{ $labels.node }} stopped answering Prometheus while the cluster had no quorum, and no other node reaches it.
            {{- with printf "%s unless on (cluster, id) (quorate:guest_up_without_quorum == 0)" $ran | query | sortByLabel "id" }}
            Its guests are probably off:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      - alert: StandaloneNodeDown
        # If no target answers, ClusterUnreachable fires.
        expr: |
          max by (cluster, node) (
            (up{job="proxmox"} == 0 and on (cluster, instance) quorate:standalone)
            * on (cluster, instance) group_left (node) quorate:instance_node
          )
          unless on (cluster) (max by (cluster) (up{job="proxmox"}) == 0 or (quorate:outage unless on (cluster) (quorate:cluster_quorate == 1)))
        # No other node can tell whether it was shut down. A big server needs up to 10 minutes for a reboot.
        for: 10m
        labels:
          severity: critical
          subject: quorum
        annotations:
          summary: 'Node {{ $labels.node }} does not answer{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ $labels.node }} belongs to no cluster, and has not answered Prometheus for 10 minutes. It is off or cannot be reached, or its exporter does not run.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StandaloneNodeDown.md

      - alert: NodeNotBack
        expr: |
          (last_over_time(quorate:node_left[10s]) == 1)
          unless on (cluster, node)
          last_over_time(quorate:node_maintenance[10s])
          or on (cluster, node)
          (quorate:node_up == 0 and on (cluster, node) ALERTS{alertname="NodeNotBack", alertstate="firing"})
          or on (cluster, node) (last_over_time(quorate:quorum:stays{alertname="NodeNotBack"}[10s]) unless on (cluster, node) (quorate:node_up == 1))
        # A big server needs up to 10 minutes for a reboot: firmware, memory test, boot. 5 minutes are a reserve.
        for: 15m
        labels:
          severity: warning
          subject: quorum
        annotations:
          summary: 'Node {{ $labels.node }} was shut down and is not back{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ $labels.node }} was shut down or rebooted more than 15 minutes ago. Its guests are off, unless they were moved to other nodes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotBack.md

      # No message is sent for this alert. It suppresses the alerts that follow from a node that is away on purpose, or is not
      # back yet after an outage. In the second case it fires until NodeDown can fire. After a node is back, its OSDs and
      # its monitor need up to two minutes to start. Maintenance mode explains no fault of a node that is online. A node that was
      # removed counts for another minute, in which the alerts about its daemons end.
      - alert: NodeAway
        expr: |
          last_over_time(quorate:node_left[10s])
          or on (cluster, node) (last_over_time(quorate:node_maintenance[10s]) unless on (cluster, node) (quorate:node_up == 1))
          or on (cluster, node) (max_over_time(quorate:node_boots[3m]) and on (cluster, node) (quorate:node_up == 0))
          or on (cluster, node) (quorate:node_up == 1 and min_over_time(quorate:node_up[2m]) == 0)
          or on (cluster, node)
          (
            quorate:node_up == 1 and on (cluster) max_over_time(quorate:outage[2m])
            and on (cluster, node)
            (
              max_over_time(ALERTS{alertname=~"NodeDown|NodeNotBack|NodeAway", alertstate="firing"}[2m])
              or quorate:instance_node and on (cluster, instance) (min_over_time(up{job="proxmox"}[2m]) == 0)
            )
          )
          or on (cluster, node) (min_over_time(quorate:node_up[1m]) == 0 and on (cluster) quorate:node_up unless quorate:node_up)
          or on (cluster, node) (last_over_time(quorate:quorum:stays{alertname="NodeAway"}[10s]) unless on (cluster) quorate:node_up)
        # At once, because the alerts that it suppresses must not fire earlier.
        for: 0s
        labels:
          severity: info
          subject: quorum
        annotations:
          summary: 'Node {{ $labels.node }} is away on purpose or still boots{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: '{{ $labels.node }} is in maintenance mode, was shut down or rebooted, or is not back yet after an outage of the cluster. Alerts that follow from this are not sent.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeAway.md
