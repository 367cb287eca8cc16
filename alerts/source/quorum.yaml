# Quorum and membership. Each exporter reports what its own node sees. The rules use what the nodes with quorum report.
#
# Corosync needs some time to give up a dead node (token + consensus timeout): 8 s with 3 nodes, 12 s with 20 nodes of a
# new cluster (token_coefficient 125), and 32 s with 20 nodes of an older one. The metrics change only after that, so `for`
# does not include this time. Prometheus sees a change with the next scrape, up to 15 s later, and not from all nodes at the
# same time.
#
# If an exporter ends while Prometheus restarts, its last values stay for 5 minutes. So rules leave out targets with up == 0.
macros:
  # For other groups: the clusters whose last values are not from before a long pause of Prometheus.
  - name: watched
    text: (last_over_time(quorate:watched[1m]) == 1 or quorate:evaluated_slowly)

  # For texts: whether the node of the alert is a member of corosync whose pve-cluster does not work, and the sentence for that case.
  - name: is_only_in_corosync
    text: printf "quorate_node_pmxcfs_down{cluster=%q, node=%q} == 1 and on (cluster, node) quorate:node_up == 1" (or $labels.cluster "") $labels.node | query

  - name: not_back
    text: '{{ $labels.node }} has joined corosync again, but pve-cluster does not work there.'

  # The expected votes of each cluster in which a person has lowered them. They are compared with the votes of the nodes, without the quorum
  # device: corosync leaves out the votes of the device when it starts or reloads its configuration while a node is off. After a restart,
  # Prometheus can still have the votes of a removed node.
  - name: lowered_votes
    text: |
      (min by (cluster) (
        corosync_expected_votes < sum without (node, node_id) (corosync_member_votes)
        unless corosync_expected_votes >= corosync_configured_votes
      )
      unless on (cluster) (corosync_last_man_standing == 1))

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

      # The number of targets of a cluster.
      - record: quorate:targets
        expr: count by (cluster) (up{job="proxmox"})

      # Exists if Prometheus has scraped without a pause for 3 minutes, but evaluates this group less often than every 15 s. It is overloaded,
      # or it is a ruler with a shortest interval.
      - record: quorate:evaluated_slowly
        expr: |
          group by (cluster) (count_over_time(present_over_time(up{job="proxmox"}[75s])[3m:15s]) >= 12)
          and count_over_time(quorate:targets[3m]) < 12 and quorate:targets

      # 1 if Prometheus has run for half of the last minute, and has scraped all targets: one of them twice. Before that, its last values
      # can be from before a long pause.
      - record: quorate:watched
        expr: |
          quorate:evaluated_slowly
          or count_over_time(present_over_time(quorate:targets[16s])[1m:5s]) >= bool 6 and on (cluster) count_over_time(up{job="proxmox"}[135s]) > 1
          or 0 * quorate:targets

      # 1 while no node answers. With a single target, a planned reboot looks the same as a failure, so that needs 10 minutes. One outage is
      # one alert: after a loss of quorum, this counts only if guests have run on.
      - record: quorate:cluster_silent
        expr: |
          max by (cluster) (up{job="proxmox"}) == bool 0 and on (cluster) count_over_time(up{job="proxmox"}[135s]) > 1
          and (quorate:targets > 1 or max by (cluster) (max_over_time(up{job="proxmox"}[10m])) == 0)
          unless ($last_known(quorate:cluster_quorate, 1d) == 0 unless on (cluster) $last_known(quorate:guests_without_quorum, 1d) > 0)
          or 0 * quorate:targets

      - alert: ClusterUnreachable
        fault: quorate:cluster_silent
        zero_without_fault: true
        # It is over when a node has quorum, or answers without a source for the quorum.
        healthy: |
          $held() and on (cluster) up{job="proxmox"} == 1
          unless on (cluster) ((pve_cluster_quorum or pve_up{id=~"(cluster|node|storage)/.+"}) unless on (cluster) quorate:cluster_quorate == 1)
        hold: 1d
        while: quorate:targets
        # 8 scrapes. A router between Prometheus and the cluster can restart in this time.
        for: 2m
        severity: critical
        short: No node answers Prometheus
        title: 'No node of the cluster answers'
        end: the nodes answer again
        description: 'All nodes are down, or Prometheus cannot reach them, or it lacks their current CA or password. The state of the guests is unknown. No other alert of this cluster can fire.'

      # 1 if no node that answers has quorum, unless the outage has begun with the silence of all nodes.
      - record: quorate:quorum_lost
        expr: (1 - quorate:cluster_quorate) unless (quorate:cluster_quorate == 0 and $last_known(quorate:cluster_silent:lasting, 1d) == 1)

      # Exists if the nodes that do not answer have enough votes for a quorum of their own. If no exporter can read the votes, each node counts
      # as one. With a tie breaker, half of the votes can be enough.
      - record: quorate:quorum_elsewhere
        expr: |
          max by (cluster) (ceil(corosync_configured_votes / 2) and corosync_tie_breaker_node_id or corosync_configured_votes - corosync_quorum_votes)
          >= sum by (cluster) (
            max by (cluster, node) (corosync_member_votes)
            and on (cluster, node) (quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 1)
          )
          or avg by (cluster) (up{job="proxmox"}) <= 0.5
          and max by (cluster) (quorate_source_up{source="corosync"} and on (cluster, job, instance) up == 1) == 0

      - alert: ClusterQuorumLost
        # If a node that answers has quorum, NodeDown fires for the others.
        fault: quorate:quorum_lost
        steady: true
        hold: 1d
        while: quorate:watched == 1
        # At once, because the message must leave before HA resets the last node.
        for: 0s
        severity: critical
        short: The cluster has no quorum
        title: >-
          {{ $in := printf "cluster=%q" (or $labels.cluster "") }}
          {{- $answers := printf "group by (node) (quorate:instance_node{%s} and on (cluster, instance) up{job='proxmox'} == 1)" $in }}
          {{- $others := printf "group by (node) (corosync_member_up{%s} or on () quorate:instance_node{%[1]s}) unless %s" $in $answers }}
          {{- if printf "quorate:quorum_elsewhere{%s}" $in | query }}No quorum on {{ with query $answers | sortByLabel "node" }}$nodes(){{ end }}:
          {{ with printf "(%s) and on (node) quorate:node_alive{%s} == 1" $others $in | query | sortByLabel "node" }}cut off from $nodes()
          {{- else }}no answer from {{ with query $others | sortByLabel "node" }}$nodes(){{ end }}{{ end }}
          {{- else }}The cluster has no quorum{{ end }}
        end: the cluster has quorum again
        description: >-
          {{ $in := printf "cluster=%q" (or $labels.cluster "") }}
          {{- $silent := printf "quorate:instance_node{%s} and on (cluster, instance) (up{job='proxmox'} == 0)" $in }}
          {{- $alive := printf "quorate_node_alive{%s} == 1 and on (cluster, instance) up{job='proxmox'} == 1" $in }}
          {{- $reached := printf "corosync_member_up{%s} == 1 and on (cluster, instance) up{job='proxmox'} > corosync_quorate" $in }}
          {{- with query $silent | sortByLabel "node" }}$counted(node does, nodes do) not answer:
          $nodes().
          {{ with printf "%s and on (node) (%s)" $silent $alive | query | sortByLabel "node" }}$counted(node still answers, nodes still answer) in Ceph:
          $nodes().
          {{ with printf "group by (id, name) ((quorate_guest_lost_info or on (cluster) quorate:guest_ran) and on (cluster, node) (%s) and on (node) (%s))" $silent $alive | query | sortByLabel "id" }}$counted(guest, guests) there may still run:
          $guests().
          {{ end }}{{ end }}
          {{- with printf "group by (id, name) ((quorate_guest_lost_info or on (cluster) quorate:guest_ran) and on (cluster, node) (%s) unless on (node) (%s or %s))" $silent $alive $reached | query | sortByLabel "id" }}$counted(guest, guests) may be off:
          $guests().
          {{ end }}{{ end }}You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss.
          {{- "" }}$affected_guests(reset, That stops $counted(guest, guests))
          {{- $faults := printf "group by (node, text) (quorate_network_fault_info{cluster=%q, network=~'corosync.+'})" (or $labels.cluster "") }}
          {{- with query $faults | sortByLabel "node" }}$first_five() On {{ .Labels.node }}, {{ .Labels.text }}.$rest(" … and %d more."){{ end }}
          {{- if printf "count(group by (node) (%s)) > 1" $faults | query }} A switch has probably failed.{{ end }}

      # Exists while the cluster has no quorum, or does not answer.
      - record: quorate:outage
        expr: ($last_known(quorate:quorum_lost, 1d) == 1 or $last_known(quorate:cluster_silent:lasting, 1d) == 1) and quorate:targets

  - name: quorate-pause
    interval: 30s
    rules:
      # Exists for 10 minutes after a long pause of Prometheus that has begun without quorum, as in a shutdown of the cluster. The quorum
      # can be back before the group with the last known values has run.
      - record: quorate:outage_before_pause
        expr: |
          last_over_time(quorate:quorum_lost[1d] offset 10m) == 1
          unless present_over_time(quorate:targets[2h] offset 10m)

  # Seldom, so that a range of weeks is cheap.
  - name: quorate-targets
    interval: 4m
    rules:
      - record: quorate:instance_node:seen_at
        expr: timestamp(quorate:instance_node:seen)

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
          and on (cluster, instance)
          count by (cluster, instance) (
            corosync_member_up unless on (cluster, instance, node) label_replace(corosync_link_connected, "node", "$1", "peer", "(.+)")
          ) == 1

      # The node on which the exporter of a target runs: as corosync reports it, or last reported it. If corosync never
      # did, it is the host in the address of the target, without its domain.
      - record: quorate:instance_node
        expr: |
          group by (cluster, instance, node) (
            topk by (cluster, instance) (1,
              timestamp(quorate:instance_node:seen)
              or $last_known(quorate:instance_node:seen_at, 30d)
              or last_over_time(quorate:instance_node:seen[1h])
            )
            and on (cluster, instance) (up or quorate:instance_node:seen)
          )
          or on (cluster, instance)
          group by (cluster, instance, node) (
            label_replace(
              label_replace(up{job="proxmox"} or quorate_build_info, "node", "$1", "instance", "(.+?)(?::[0-9]+)?"),
              "node", "$1", "node", "([a-zA-Z][^.]*)[.].*"
            )
          )

      # Exporters on nodes that belong to no cluster.
      - record: quorate:standalone:seen
        expr: |
          group by (cluster, instance) (
            pve_cluster_quorum == 1
            and on (cluster, instance) (pve_up{id=~"node/.+"} or pve_vm_migrate_total)
            unless on (cluster, instance) (quorate_source_up{source="corosync"} or corosync_quorate or pve_up{id=~"cluster/.+"})
          )

      # The same, also while they do not answer.
      - record: quorate:standalone
        expr: |
          quorate:standalone:seen
          or $last_known(quorate:standalone:seen, 7d) and on (cluster, instance) up{job="proxmox"} == 0
          unless on (cluster, instance) $last_known(quorate:instance_node:seen_at, 7d)

      # Nodes that the cluster lost because corosync does not answer there. Their exporter does, which can reach
      # Prometheus on another network. The value is the time in seconds for which corosync hangs, 0 if it does not run.
      - record: quorate:node_corosync_down
        expr: |
          max by (cluster, node) (
            (
              quorate_source_stuck_seconds{source="corosync"}
              and on (cluster, instance) (quorate_source_up{source="corosync"} == 0)
              unless on (cluster, instance) up{job="proxmox"} == 0
            )
            * on (cluster, instance) group_left (node)
            quorate:instance_node
          )
          and on (cluster, node) (quorate:node_up == 0)

      # 0 for a node that is a member, or was removed from the cluster. Else 1.
      - record: quorate:node_absent
        expr: 1 - quorate:node_up or 0 * $last_known(quorate:node_up, 1d) and on (cluster) quorate:node_up

      # 0 for such a node, unless its pve-cluster does not work. That ends each alert about its absence.
      # An absent node has 1, because Prometheus would keep an old 0 for 5 minutes after its restart.
      - record: quorate:node_back
        expr: quorate:node_absent == 1 or quorate:node_absent unless on (cluster, node) quorate_node_pmxcfs_down == 1

      # For a node that is not a member: 1 if an exporter saw it fail, 0 if it was shut down. Absent if none saw it leave.
      - record: quorate:node_failed
        expr: max by (cluster, node) (quorate_node_failed and ignoring (node_id) corosync_member_up == 0 unless on (cluster, job, instance) up == 0)

      # For a node that is not a member: 1 if it answers Prometheus, a node without quorum or in Ceph, 0 if Ceph has lost it too.
      - record: quorate:node_alive
        expr: |
          max by (cluster, node) (
            (
              quorate_node_alive unless timestamp(quorate_node_alive) < on (cluster, job, instance) group_left () timestamp(up)
              or quorate:instance_node and on (cluster, instance) (pve_cluster_quorum or quorate_source_up{source="corosync"})
              or corosync_member_up == 1 and on (cluster, instance) corosync_quorate == 0
            )
            unless on (cluster, instance) up{job="proxmox"} == 0
          )
          unless quorate:node_up == 1

      # 1 for a node whose exporter has run on without corosync. In a shutdown, the exporter stops first or at about the same time.
      - record: quorate:node_stayed
        expr: quorate:node_absent == 0 or group by (cluster, node) (quorate:node_corosync_down and quorate:node_corosync_down offset 30s)

      # The last value says whether the node was shut down, also while the exporters that saw that do not answer.
      - record: quorate:node_shut_down
        expr: 1 - quorate:node_failed or quorate:node_absent == 0

      # 1 for a node that was shut down or rebooted.
      - record: quorate:node_left
        expr: |
          (1 - quorate:node_failed or $last_known(quorate:node_shut_down, 1d)) == 1 and on (cluster) up{job="proxmox"}
          unless $last_known(quorate:node_stayed, 1d) == 1

      # The guests that ran on a node that is not a member. Exporters that saw the node leave know them best.
      - record: quorate:guest_of_absent_node
        expr: |
          group by (cluster, node, id, name, outcome) (
            (
              quorate_guest_lost_info and on (cluster, instance, node) quorate_node_failed
              or on (cluster, node) quorate_guest_lost_info
            )
            unless on (cluster, job, instance) (up == 0 or pve_cluster_quorum == 0 and on (cluster) quorate:node_up)
          )
          unless on (cluster, node) quorate:node_up == 1

      # The same with one outcome for each guest: the worst one. Before the loss, the exporter on its node can have known more than the others.
      - record: quorate:guest_outlook
        expr: |
          quorate:guest_of_absent_node{outcome=~"no-ha|disarmed"}
          or on (cluster, id) quorate:guest_of_absent_node{outcome="stays-off"}
          or on (cluster, id) label_replace(
            group without (outcome) (quorate:guest_of_absent_node{outcome!="starts"} or quorate:guest_of_absent_node and on (cluster, node, id) quorate:guest_may_stay_off),
            "outcome", "may-not-start", "", ""
          )
          or on (cluster, id) quorate:guest_of_absent_node

      # The time from the loss of a node until HA has restarted its guests. It is longer if the HA master was there, or if quorum was lost too.
      - record: quorate:failover:minutes
        expr: |
          round((
            max by (cluster, node) (quorate:guest_outlook * on (cluster, id) group_left () max by (cluster, id) (quorate_guest_expected_restart_timestamp_seconds))
            - max by (cluster, node) (quorate_node_absent_timestamp_seconds)
          ) / 60) >= 2
          or 3 * quorate:ha_master and quorate:node_up == 0

      # 1 for a node in maintenance mode: enabled by a command, or by a shutdown with the policy "migrate". HA keeps this
      # state while the node is off, also after a failure. So it does not count for a node that was lost with running guests.
      - record: quorate:node_maintenance
        expr: |
          max by (cluster, node) (cluster_node_state:pve_ha_state:max{state="maintenance"})
          unless on (cluster, node) (quorate:guest_of_absent_node unless on (cluster, node) quorate:node_left)

      # 1 for a node that has not been online since an outage of the whole cluster. Servers boot within 10 minutes, and not all at the
      # same time. One that has booted and does not join is not included. Nor is any node after `pvecm expected`: a person lowers the
      # votes because the missing nodes do not come back.
      - record: quorate:node_boots
        expr: |
          quorate:node_absent == 1
          and on (cluster) (max_over_time(quorate:outage[10m]) or quorate:outage_before_pause)
          unless (quorate:node_failed or min_over_time(quorate:node_alive[3m]) == 1 and quorate:node_alive offset 3m == 1)
          unless on (cluster) $lowered_votes()

      # 1 for a node that is away on purpose or still boots, else 0.
      - record: quorate:node_excused
        expr: |
          (quorate:node_left or quorate:node_maintenance or quorate:node_boots and present_over_time(quorate:node_boots[1m]))
          and quorate:node_up == 0
          or 0 * quorate:node_absent

      # The number of guests that run on a node without quorum. After 90 s, the nodes with active HA guests have reset themselves.
      - record: quorate:guests_without_quorum
        expr: |
          0 * quorate:node_absent
          or max by (cluster, node) (quorate_guests_running unless on (cluster, job, instance) up == 0)
          and on (cluster) max_over_time(quorate:cluster_quorate[90s]) == 0

      # 1 for a node with such guests that has missed two scrapes, and that no other node reaches. If no node answers, ClusterUnreachable
      # fires instead.
      - record: quorate:node_lost_without_quorum
        expr: |
          quorate:node_back == 0
          or group by (cluster, node) (
            quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0 and up offset 15s == 0)
            and on (cluster, node) last_over_time(quorate:guests_without_quorum[3m]) > 0
            and on (cluster) min_over_time(up{job="proxmox"}[1m]) == 1
            unless on (cluster, node) quorate:node_alive == 1
            unless on (cluster) max_over_time(quorate:cluster_silent[3m]) == 1
          )

      # 1 for a node that has booted since its loss, and has not joined. It answers, but its guests are off.
      - record: quorate:node_reset
        expr: group by (cluster, node) (quorate_node_not_joined == 1) unless quorate:node_up == 1

      # 1 for a node that was lost with running guests, and shows no sign of life, was reset or is about to be. If its exporter has
      # reported the loss of the cluster, it must miss two scrapes: it can be restarting. A node with HA guests is about to be reset after
      # 30 s outside of the cluster. That is longer than a restart of corosync, and than the last scrape counts as a sign of life.
      - record: quorate:node_lost_with_guests
        expr: |
          quorate:node_back == 0
          or group by (cluster, node) (quorate:guest_of_absent_node or quorate_node_lost_guests > 0) and quorate:node_absent == 1 and quorate:node_excused == 0
          unless on (cluster, node) (
            (quorate:node_alive == 1 or quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 1 or last_over_time(pve_cluster_quorum[31s]) == 0))
            unless on (cluster, node) (
              quorate:node_reset
              or max by (cluster, node) (quorate_node_absent_timestamp_seconds) < time() - 30
              and on (cluster, node) quorate:guest_of_absent_node{outcome!~"no-ha|disarmed"}
            )
          )
          unless (quorate:node_left or $last_known(quorate:node_lost_without_quorum, 1d) == 1)

      # 0 for a cluster in which a node with quorum answers. Only then is it known that a fault of its votes is over.
      - record: quorate:votes_read
        expr: 0 * group by (cluster) (corosync_quorate == 1 unless up == 0)

      # Votes are missing, and the loss of a node or of the quorum device would end the quorum. A complete cluster that is too
      # small to lose a node does not count. Nor does one in which only nodes in maintenance mode are missing.
      - alert: ClusterQuorumAtRisk
        fault: |
          group by (cluster) (
            (corosync_quorate == 1 unless on (cluster, job, instance) (up == 0))
            and (corosync_total_votes < corosync_configured_votes)
            and corosync_quorum_at_risk == 1
          )
          unless on (cluster)
          (
            (quorate:node_up == 0 and on (cluster, node) quorate:node_maintenance)
            unless on (cluster) (quorate:node_up == 0 unless on (cluster, node) quorate:node_maintenance)
            unless on (cluster) (corosync_qdevice_configured == 1 and corosync_quorate == 1 unless corosync_qdevice_cast_vote == 1)
          )
          or quorate:votes_read
        recorded_as: quorate:quorum_at_risk
        steady: true
        hold: 1d
        # While one of three nodes reboots, quorum is at risk. A big server needs up to 10 minutes for that, and 5 minutes are
        # a reserve. If a node fails, NodeDown fires earlier.
        for: 15m
        severity: warning
        short: One more failure ends quorum
        title: 'The cluster loses quorum with the next failure'
        end: missing votes no longer put the quorum at risk
        description: 'Votes are missing. If one more node or the quorum device fails, all nodes lose quorum. Then you cannot start or change guests, and nodes with HA guests reset themselves.'

      # The number of partitions that have quorum. Two of them cannot both have a majority: then their values are from different times.
      - record: quorate:quorate_partitions
        expr: |
          group by (cluster) (
            2 * min by (cluster) (corosync_total_votes and corosync_quorate == 1 unless up == 0) > max by (cluster) (corosync_configured_votes)
          )
          or count by (cluster) (
            count_values by (cluster) ("leader",
              corosync_ring_leader_node_id and (corosync_quorate == 1)
              unless on (cluster, job, instance) (up == 0 or quorate_source_up{source="corosync"} == 0)
            )
          )
          or 0 * group by (cluster) (up{job="proxmox"})

      - alert: ClusterSplitView
        fault: quorate:quorate_partitions > 1 or 0 * quorate:quorate_partitions
        recorded_as: quorate:split_partitions
        zero_without_fault: true
        healthy: $held() and quorate:quorate_partitions == 1
        hold: 1d
        keeps_value: true
        # After a change of membership, Prometheus has old values of some nodes and new values of others for one scrape, which can
        # take a minute.
        for: 75s
        severity: critical
        short: The cluster has a split brain
        title: 'Split brain: several parts of the cluster have quorum'
        end: among the nodes that answer, only one part has quorum
        description: 'The cluster has split into {{ with $value }}{{ . | humanize }} {{ end }}parts, and each has quorum. Each part can start the same guests and destroy their disks.'

      # The expected votes if they were lowered, else 0.
      - alert: CorosyncExpectedVotesForced
        fault: |
          $lowered_votes()
          or quorate:votes_read
        recorded_as: quorate:forced_votes
        steady: true
        hold: 1d
        # When a node joins or is removed, the configuration and the expected votes change within seconds. Two scrapes of
        # 15 s see both, two more confirm the alert.
        for: 1m
        severity: warning
        short: The expected votes were lowered
        title: 'The cluster needs fewer votes for quorum than configured'
        end: no node that answers has lowered expected votes
        description: 'The expected votes were lowered{{ with $value }} to {{ . | humanize }}{{ end }}, normally with pvecm expected. If the missing nodes still run, both sides can have quorum and start the same guests.'

      # The nodes with quorum for which the device does not vote. Without a majority it is correct that it votes for the other nodes.
      - record: quorate:instance_without_qdevice
        expr: |
          group by (cluster, instance) (
            (corosync_qdevice_configured == 1) and (corosync_quorate == 1) unless (corosync_qdevice_cast_vote == 1 or up == 0)
            unless (2 * corosync_total_votes <= corosync_configured_votes and on (cluster) corosync_qdevice_cast_vote == 1)
          )

      - alert: CorosyncQdeviceLost
        fault: count by (cluster) (quorate:instance_without_qdevice) or quorate:votes_read
        recorded_as: quorate:nodes_without_qdevice
        steady: true
        hold: 1d
        # The server of the device can reboot in about 4 minutes. corosync-qdevice then connects again within 8 s.
        for: 5m
        severity: warning
        short: The QDevice vote is missing
        title: 'The quorum device does not vote'
        end: the quorum device votes again, or is no longer used
        description: >-
          {{ $in := printf "cluster=%q" (or $labels.cluster "") }}
          {{- with printf "quorate:instance_node and on (cluster, instance) quorate:instance_without_qdevice{%s}" $in | query | sortByLabel "node" -}}
          $counted(node lacks, nodes lack) its vote: $nodes().
          {{ if printf "corosync_qdevice_cast_vote{%s} == 1 unless up == 0" $in | query -}}
          It votes for another node, so check the service corosync-qdevice on these nodes. {{ end }}{{ end -}}
          Guests are not affected now, but the next failure of a node can end the quorum.

      - alert: CorosyncQdeviceFlapping
        expr: max by (cluster) ($last_known(quorate_service_failure_periods{daemon="corosync-qdevice"}, 1d) and on (cluster, instance) up) >= 4
        for: 0s # the value already covers 45 minutes
        severity: warning
        short: The QDevice vote is lost repeatedly
        title: The vote of the quorum device is lost again and again
        end: the vote of the quorum device is no longer lost again and again
        description: >-
          {{ with printf "max by (node) (quorate_service_failure_periods{cluster=%q, daemon='corosync-qdevice'}) > 1" (or $labels.cluster "") | query | sortByLabel "node" }}$first_five()
          {{- .Labels.node }} lost it at least {{ .Value }} times. $rest("… and %d more. "){{ end }}If a node fails at such a time, the cluster can lose quorum.

      # 1 if a node with quorum has an older corosync.conf than another one has, or last had while it answered.
      - alert: CorosyncConfigDiffers
        fault: |
          min by (cluster) (corosync_config_version and corosync_quorate == 1)
          < bool max by (cluster) ($last_known(corosync_config_version, 1d) and up)
        recorded_as: quorate:config_outdated
        steady: true
        hold: 1d
        # pmxcfs writes a new corosync.conf to all nodes and loads it within seconds. While a node joins, the versions can
        # differ for one or two minutes.
        for: 5m
        severity: warning
        short: corosync.conf differs between nodes
        title: 'Nodes use different versions of corosync.conf'
        end: no node that answers and has quorum uses an older corosync.conf
        description: 'Some nodes use an older corosync.conf than others. The cluster still works, but these nodes may not find the others after their next restart.'

      - alert: NodeCorosyncDown
        # If the node stops answering, NodeDown suppresses it.
        fault: quorate:node_corosync_down unless quorate:node_maintenance
        recorded_as: quorate:node_corosync_down:seen
        healthy: $held() and quorate:node_absent == 0
        hold: 1d
        expr: $firing() unless quorate:node_absent == 0
        # A node with active HA guests resets itself 60 s after it lost the cluster, and is NodeDown then. That is over
        # after 90 s, and NodeDown, which this alert replaces, does not fire before 2 minutes.
        for: 90s
        severity: critical
        about: [node]
        short: Corosync is stopped or hangs
        title: 'Corosync {{ if gt $value 0.0 }}hangs{{ else }}does not run{{ end }} on node {{ $labels.node }}'
        end: corosync runs again on node {{ $labels.node }}
        description: >-
          The cluster lost {{ $labels.node }}, because corosync {{ if gt $value 0.0 }}hangs{{ else }}does not run{{ end }} there.
          {{ if printf "quorate:node_reset{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query -}}
          No guest has started on {{ $labels.node }} since its boot.
          {{- else }}Guests on {{ $labels.node }} still run, but Proxmox VE cannot manage them.{{ end }}
          Do not reset {{ $labels.node }}: {{ if gt $value 0.0 }}re{{ end }}start corosync.

      - alert: NodeServiceFlapping
        expr: max by (cluster, node, daemon) ($last_known(quorate_service_failure_periods{daemon!="corosync-qdevice"}, 1d) and on (cluster, instance) up) >= 4
        for: 0s # the value already covers 45 minutes
        severity: warning
        about: [node]
        object: [daemon]
        short: A service fails repeatedly
        title: Service {{ $labels.daemon }} of node {{ $labels.node }} fails again and again
        end: service {{ $labels.daemon }} of node {{ $labels.node }} no longer fails again and again
        description: It failed at least {{ $value }} times. Read its journal on {{ $labels.node }}.

      # 1 for a node that is not a member, has no excuse, and no alert that says more.
      - alert: NodeDown
        fault: |
          quorate:node_absent == 1 and quorate:node_excused == 0
          unless (quorate:node_corosync_down and quorate:node_corosync_down offset 75s)
          unless ($last_known(quorate:node_lost_with_guests, 1d) == 1 or $last_known(quorate:node_lost_without_quorum, 1d) == 1)
          or 0 * quorate:node_absent
        recorded_as: quorate:node_missing
        zero_without_fault: true
        healthy: $held() and quorate:node_back == 0
        hold: 1d
        # HA fences a dead node and starts its guests elsewhere within 140 s, without help. A node that resets itself
        # can be back by then.
        for: 2m
        severity: critical
        about: [node]
        short: The cluster lost contact with the node
        title: $lost_node(does not answer)
        end: node {{ $labels.node }} is back
        description: >-
          {{ $of := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
          {{- if $is_only_in_corosync() }}$not_back()
          {{- else if printf "quorate:node_alive{%s} == 1" $of | query }}{{ $labels.node }} still answers, but corosync on the other nodes does not reach it.
          {{ if printf "quorate:node_reset{%s}" $of | query }}{{ $labels.node }} has booted again, without quorum.{{ else }}Its guests may still run, so do not reset it.{{ end }} Check its corosync network.
          {{- range printf "group by (text) (quorate_network_fault_info{%s, network=~'corosync.+'})" $of | query | sortByLabel "text" }}
          On {{ $labels.node }}, {{ .Labels.text }}.{{ end }}
          {{- else }}The cluster lost contact with {{ $labels.node }} more than 2 minutes ago.
          Guests that HA has not moved are off, unless {{ $labels.node }} still runs.{{ end }}$storage_guests()$other_alerts(NodeDown)

      - alert: NodeDown
        # The same at once, if guests ran on the node and it shows no sign of life, or is about to reset itself.
        fault: quorate:node_lost_with_guests
        steady: true
        hold: 1d
        while: on (cluster) $watched()
        # Corosync has waited already, and an orderly shutdown is known when the node leaves. From the loss to the message: up
        # to 25 s until the scrape of the node has failed, 15 s until this rule, and 5 s in Alertmanager.
        for: 0s
        severity: critical
        labels: {guests: 'off'}
        title: $lost_node(does not answer)
        end: node {{ $labels.node }} is back
        description: >-
          {{ define "guests" }}{{ with sortByLabel "id" . }}$guests(){{ end }}.{{ end }}
          {{- $of := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
          {{- $lost := "quorate:guest_outlook{%s, outcome=%q}" -}}
          {{- $runs := printf "quorate:node_alive{%s} == 1" $of | query -}}
          {{ if $is_only_in_corosync() }}$not_back()
          {{- else }}The cluster lost contact with {{ $labels.node }}{{ if not $runs }}, and it does not answer Prometheus{{ end }}.{{ end }}
          {{- if printf "quorate:node_reset{%s}" $of | query }} {{ $labels.node }} has booted again, without quorum.{{ end }}
          {{- with printf $lost $of "starts" | query }}{{ if printf "quorate:ha_master{%s}" $of | query }} Another node becomes HA master.{{ end }}
          About {{ printf "quorate:failover:minutes{%s} or on () vector(2)" $of | query | first | value }} minutes after the loss, HA restarts {{ len . }} guest{{ if gt (len .) 1 }}s{{ end }}: {{ template "guests" . }}{{ end }}
          {{- with printf $lost $of "disarmed" | query }} HA is disarmed, and does not restart {{ len . }} guest{{ if gt (len .) 1 }}s{{ end }}: {{ template "guests" . }}{{ end }}
          {{- with printf $lost $of "stays-off" | query }} {{ len . }} HA guest{{ if gt (len .) 1 }}s{{ end }} cannot start on another node: {{ template "guests" . }}{{ end }}
          {{- with printf $lost $of "may-not-start" | query }} {{ len . }} HA guest{{ if gt (len .) 1 }}s{{ end }} may not start on another node: {{ template "guests" . }}{{ end }}
          {{- if printf "quorate:guest_outlook{%s, outcome=~'starts|may-not-start'}" $of | query }} If a restart by HA fails, you get another message.{{ end }}
          {{- with printf $lost $of "no-ha" | query }} {{ len . }} guest{{ if gt (len .) 1 }}s without HA stay{{ else }} without HA stays{{ end }} off
          {{- if not (printf "quorate:node_alive{%s} == 0 or quorate:node_reset{%[1]s}" $of | query) }}
          {{- if $runs }} if the watchdog resets {{ $labels.node }}{{ else }}, unless {{ $labels.node }} still runs{{ end }}{{ end }}: {{ template "guests" . }}{{ end }}
          {{- "" }}$storage_guests()$other_alerts(NodeDown)

      - alert: NodeDown
        # The same while the cluster has no quorum. ClusterQuorumLost has said that the guests of this node run, and does not suppress it.
        fault: quorate:node_lost_without_quorum
        steady: true
        hold: 1d
        while: on (cluster) $watched()
        for: 0s # the expression waits for two scrapes, in which an exporter restarts
        severity: critical
        labels: {guests: 'off', quorum: lost}
        title: $lost_node(stopped answering during the loss of quorum)
        end: node {{ $labels.node }} is back
        description: >-
          {{ $ran := printf "group by (id, name) (quorate:guest_of_absent_node{cluster=%q, node=%q} or on (node) quorate:guest_ran{cluster=%[1]q, node=%[2]q})" (or $labels.cluster "") $labels.node -}}
          {{ if $is_only_in_corosync() }}$not_back()
          {{- else }}{{ $labels.node }} stopped answering Prometheus while the cluster had no quorum, and no other node reaches it.{{ end }}
          {{- with query $ran | sortByLabel "id" }}
          The state of $counted(guest, guests) is unknown:
          $guests().
          {{- end }}

      - alert: StandaloneNodeDown
        # If no target answers, ClusterUnreachable fires.
        expr: |
          max by (cluster, node) (
            (
              up{job="proxmox"} == 0 and on (cluster, instance) quorate:standalone
              $unless_for_is_changed(and max_over_time(up{job="proxmox"}[8m]) == 0 and last_over_time(up{job="proxmox"}[1h] offset 8m) == 0)
            )
            * on (cluster, instance) group_left (node) quorate:instance_node
          )
          unless on (cluster) (max by (cluster) (up{job="proxmox"}) == 0 or (quorate:outage unless on (cluster) (quorate:cluster_quorate == 1)))
        # No other node can tell whether it was shut down. A big server needs up to 10 minutes for a reboot.
        # The expression has 8 of them, because a restart of Prometheus can begin this wait again.
        for: 2m
        severity: critical
        about: [node]
        no_problem: 'without the node there is no state: the page does not load, and status fails'
        ends_by_itself: up is there as long as the target is
        short: The node does not answer
        title: 'Node {{ $labels.node }} does not answer'
        end: node {{ $labels.node }} answers again
        description: '{{ $labels.node }} belongs to no cluster, and has not answered Prometheus for 10 minutes. It is off or cannot be reached, or its exporter does not run.'

      - alert: NodeNotBack
        fault: quorate:node_left and quorate:node_up == 0 unless quorate:node_maintenance
        recorded_as: quorate:node_left:seen
        healthy: $held() and quorate:node_back == 0
        hold: 1d
        expr: $firing() unless quorate:node_back == 0
        # A big server needs up to 10 minutes for a reboot: firmware, memory test, boot. 5 minutes are a reserve.
        for: 15m
        severity: warning
        about: [node]
        short: The node is not back yet
        title: 'Node {{ $labels.node }} was shut down and is not back'
        end: node {{ $labels.node }} is back
        description: '{{ $labels.node }} was shut down or rebooted more than 15 minutes ago. Its guests are off, unless they were moved to other nodes.'

      # No message is sent for this alert. It suppresses the alerts that follow from a node that is away on purpose, or is not
      # back yet after an outage. In the second case it fires until NodeDown can fire. After a node is back, its OSDs and
      # its monitor need up to two minutes to start. Maintenance mode explains no fault of a node that is online. A node that was
      # removed counts for two more minutes, in which the alerts about its daemons end.
      - alert: NodeAway
        expr: |
          $last_known(quorate:node_excused, 1d) == 1 and on (cluster) up{job="proxmox"}
          or max_over_time(quorate:node_boots[3m]) and quorate:node_up == 0
          or quorate:node_absent == 0 and (min_over_time(quorate:node_up[2m]) == 0 or quorate:node_up and $last_known(quorate:node_up, 1d, offset 2m) == 0)
          unless quorate:node_up == 0
          or quorate:node_up == 1 and on (cluster) max_over_time(quorate:outage[2m])
          and on (cluster, node) (quorate:instance_node and on (cluster, instance) min_over_time(up{job="proxmox"}[2m]) == 0)
        # At once, because the alerts that it suppresses must not fire earlier.
        for: 0s
        severity: info
        about: [node]
        ends_by_itself: it sends no message
        short: The node is away on purpose or boots
        title: 'Node {{ $labels.node }} is away on purpose or still boots'
        description: '{{ $labels.node }} is in maintenance mode, was shut down or rebooted, or is not back yet after an outage of the cluster. Alerts that follow from this are not sent.'
