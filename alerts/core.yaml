# The core alerts of Quorate, for Prometheus 2.42 or newer. Copy this file to the directory of prometheus.yml, and add the scrape job
# - for an API token: https://github.com/quorate/quorate/blob/main/docs/01-token.md
# - for the package:  https://github.com/quorate/quorate/blob/main/docs/04-prometheus.md
#
# You need not edit this file. Thresholds, exceptions and spare nodes belong in the exporter's alerts.yaml, which no upgrade replaces:
# https://github.com/quorate/quorate/blob/main/docs/guides/change-alerts.md
# The exporter applies that file to quorate_alert_value, and to quorate_alert_fault, which has the values that are beyond their limits.
#
# You can change "for" and the texts. You can also add labels, and delete a whole alert. Keep:
# - the names and the labels of the alerts, especially subject. The dashboards and core-inhibit-rules.yml find an alert by them.
# - "First step: " in each description. By these words, Quorate's templates for Alertmanager recognise its alerts.
# - "by (cluster, ...)", which makes one alert of the reports of several exporters, and the times in [brackets], which bridge gaps.
#
# Load either this file or the full set of rules, not both. Upgrade the exporters before this file.
# Without data, an alert that fires goes on for the longest time in its [brackets], or about 2 minutes. With ALERTS in a rule, such an old
# value can at most complete a wait. "Resolved" proves no repair while ClusterQuorumLost or an alert of quorate-core-missing-data fires.
#
# How to read the rules: https://github.com/quorate/quorate/blob/main/docs/dev/alerts.md#the-core
# The metrics: https://github.com/quorate/quorate/blob/main/docs/reference/metrics.md
groups:
  - name: quorate-core-cluster
    interval: 15s
    rules:
      # None of the nodes that answer had quorum at its last reading. There is no wait, because HA resets such nodes after 60 s.
      - alert: ClusterQuorumLost
        expr: last_over_time(max by (cluster) (last_over_time(pve_cluster_quorum[2m]) and on (cluster, job, instance) up == 1)[35m:15s]) == 0
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: No node that answers has quorum
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $inRing := printf "max by (node) (corosync_member_up{cluster=%q})" $cluster -}}
            {{ $listed := printf "pve_up{cluster=%q, id=~'node/.+'} and on (job) quorate_source_up" $cluster -}}
            {{ $missing := printf "(%s or max by (node) (label_replace(%s, 'node', '$1', 'id', 'node/(.+)'))) == 0" $inRing $listed -}}
            The cluster has no quorum on any node that answers. These nodes cannot start guests, and those with active HA guests reset themselves.
            {{- with query $missing | sortByLabel "node" }} Missing: {{ range $i, $n := . }}{{ if $i }}, {{ end }}{{ .Labels.node }}{{ end }}.{{ end }}
            First step: Find out which nodes are off (ping, IPMI), and start them. If all nodes run, repair the corosync network.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

      # The vote of a node or of the quorum device is missing, and one more failure can end the quorum.
      - alert: ClusterQuorumAtRisk
        expr: |
          max by (cluster) (last_over_time(quorate_alert_value{alert="ClusterQuorumAtRisk"}[90s])
            or on (cluster) last_over_time(quorate_alert_value{alert="ClusterQuorumAtRisk"}[35m]) and on (cluster) ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"}) == 1
        for: 15m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: The cluster can lose quorum with the next failure
          description: >-
            The cluster can lose quorum with the next failure, because a node or the quorum device does not vote. Do not reboot another node.
            First step: Start the missing node, or repair the quorum device, before you do any other work on the cluster.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumAtRisk.md

      # A node with quorum does not get the vote of the quorum device. The server of the device can reboot in about 4 minutes.
      # The vote has been missing for 5 of the last 10 minutes.
      - alert: CorosyncQdeviceLost
        expr: |
          count_over_time(group by (cluster) (quorate_alert_value{alert="CorosyncQdeviceLost"})[10m:15s]) > 18
          and on (cluster) max_over_time(quorate_alert_value{alert="CorosyncQdeviceLost"}[90s])
        for: 30s
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: The quorum device does not vote
          description: >-
            The vote of the quorum device is missing, so the next failure of a node can end the quorum.
            First step: Run `corosync-qdevice-tool -s` on each node, and check that the server of the device runs.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceLost.md

      # The nodes with quorum have lost a node, and it was not shut down. An exporter that has seen how the node left overrules the others.
      # A node whose exporter answers, but whose corosync does not, counts too. The value is the number of its guests, or 0 if that is unknown.
      # After three answers with the fault, a lost scrape does not begin the wait again.
      - alert: NodeDown
        expr: |
          max by (cluster, node) (quorate_node_down{departure!=""} or on (cluster, node) quorate_node_down or quorate_node_corosync_down
          or last_over_time(quorate_node_down[35m]) and on (cluster, node)
            (ALERTS{alertname="NodeDown", alertstate="firing"} or count_over_time(quorate_node_down[2m]) > 2)
          unless on (cluster) pve_cluster_quorum == 1) - 1 >= 0
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} is offline in the cluster
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $lost := "group by (id, name) (quorate_guest_lost_info{cluster=%q, node=%q, outcome=~%q})" -}}
            {{ $cluster := or $labels.cluster "" -}}
            Node {{ $labels.node }} has failed or is cut off, or its corosync does not work.
            {{ if gt $value 0.0 }}{{ $value }} guest{{ if gt $value 1.0 }}s{{ end }} ran there.{{ else }}Its guests may be off.{{ end }}
            {{- with printf $lost $cluster $labels.node "starts" | query | sortByLabel "id" }}
            HA restarts {{ template "five" . }} on another node.{{ end }}
            {{- with printf $lost $cluster $labels.node "may-not-start|unknown" | query | sortByLabel "id" }}
            HA may fail to restart {{ template "five" . }}.{{ end }}
            {{- if printf $lost $cluster $labels.node "starts|may-not-start|unknown" | query }}
            If a restart by HA fails, you get another message.{{ end }}
            {{- with printf $lost $cluster $labels.node "no-ha|stays-off|disarmed" | query | sortByLabel "id" }}
            Nothing restarts {{ template "five" . }} while the node is offline.{{ end }}
            First step: Find out if the node still runs: try ping, SSH and its console. If it runs, do not reset it: check corosync.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      # The service pve-cluster (pmxcfs) of a node is dead or hangs for 30 s. Corosync can still count that node as a member.
      # A node that was just shut down does not count, because a quick reboot has that state at both ends.
      - alert: NodeClusterServiceDown
        expr: |
          count_over_time(group by (cluster, node) (quorate_alert_value{alert="NodeClusterServiceDown"})[110s:15s]) > 2
          unless on (cluster, node) last_over_time(quorate_node_failed[2m]) == 0
        for: 0s
        keep_firing_for: 1m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: pve-cluster does not work on node {{ $labels.node }}
          description: >-
            Node {{ $labels.node }} cannot start guests, because pve-cluster does not work. If it has active HA guests, it resets itself.
            First step: On {{ $labels.node }}, run `systemctl restart pve-cluster`. This stops no guest.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md

      # A node left the cluster in an orderly way, as in a shutdown or a reboot, and has not joined again.
      - alert: NodeNotBack
        expr: |
          last_over_time(max by (cluster, node) (
            quorate_alert_value{alert="NodeNotBack"} unless on (cluster, instance) pve_cluster_quorum == 0)[80s:15s]) == 0
        for: 15m
        keep_firing_for: 1m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} has left the cluster and is not back
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $off := printf "group by (id, name) (quorate_guest_off_with_node_info{cluster=%q, node=%q})" (or $labels.cluster "") $labels.node -}}
            Node {{ $labels.node }} was shut down, or its corosync was stopped, and it is not back.
            {{ with query $off | sortByLabel "id" }}Guests with "Start at boot" went down with it: {{ template "five" . }}.
            {{- else }}Guests that stayed on it may be off.{{ end }}
            This alert also ends if the cluster loses quorum, so "resolved" is no proof.
            First step: Find out if the node is off on purpose. If not, look at its console (IPMI), and start it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotBack.md

      # A node has booted in the last hour, and its journal or its tasks show no shutdown.
      # The label boot makes each boot an alert of its own. The value is an uptime, so that a step of a clock does not change it.
      - alert: NodeRebootedUnexpectedly
        expr: max by (cluster, node, reason, boot) (last_over_time(quorate_alert_value{alert="NodeRebootedUnexpectedly"}[1h])) < 3600
        for: 0s
        labels: {severity: warning, subject: boot}
        annotations:
          summary: Node {{ $labels.node }} rebooted without a shutdown
          description: >-
            Node {{ $labels.node }} has booted without a shutdown, so the guests that ran there have crashed. The reason is {{ $labels.reason }}.
            If one of them does not start again, or if the node is reset again, you get another message.
            First step: On {{ $labels.node }}, read the end of the previous boot: `journalctl -b -1 -n 200`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md

      # A corosync link between two nodes is down for a minute, while another link between them works.
      - alert: CorosyncLinkDown
        expr: |
          count_over_time(group by (cluster, link) (
            quorate_alert_value{alert="CorosyncLinkDown"} and on (cluster, instance, peer) corosync_link_connected == 1)[140s:15s]) > 4
        for: 0s
        labels: {severity: warning, subject: links}
        annotations:
          summary: Corosync link {{ $labels.link }} is down between some nodes
          description: >-
            Corosync link {{ $labels.link }} is down between some nodes, which now use another link.
            The query `corosync_link_connected == 0` shows the nodes.
            First step: On these nodes, check the ports of this link with `ip -br link`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md

  - name: quorate-core-ceph
    interval: 15s
    rules:
      # A monitor is not in the quorum of Ceph's monitors. The alert also ends if the monitor was removed.
      - alert: CephMonDown
        expr: |
          min by (cluster, ceph_daemon) (min_over_time(quorate_alert_value{alert="CephMonDown"}[80s])
            or on (cluster) last_over_time(quorate_alert_value{alert="CephMonDown"}[35m])
              and on (cluster, ceph_daemon) ALERTS{alertname="CephMonDown", alertstate="firing"}) == 0
        for: 15m
        labels: {severity: warning, subject: ceph, node: '{{ $labels.ceph_daemon | reReplaceAll "^mon[.]" "" }}'}
        annotations:
          summary: Ceph monitor {{ $labels.ceph_daemon }} is not in quorum
          description: >-
            {{ $unit := $labels.ceph_daemon | reReplaceAll "^mon[.]" "ceph-mon@" -}}
            Ceph monitor {{ $labels.ceph_daemon }} is not in quorum. Ceph stops if it loses half of its monitors.
            First step: If its node is up, run there: `systemctl reset-failed {{ $unit }}; systemctl start {{ $unit }}`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md

      # An OSD has been down for 90 s, also if Ceph has marked it out. The exporter has this wait, and a longer one for planned work.
      # In that time the value is 2, and "< 2" keeps the previous state. So a reboot can take 15 minutes.
      - alert: CephOSDDown
        expr: |
          last_over_time((max by (cluster, ceph_daemon, hostname) (label_replace(quorate_alert_value{alert="CephOSDDown"} > 0
            or on (cluster, ceph_daemon) 0 * last_over_time(quorate_osd_down[35m]) and on (cluster) quorate_osds_known,
            "hostname", "$1", "osd_host", "(.*)")) < 2)[35m:15s]) > 0
        for: 0s
        labels: {severity: warning, subject: ceph, node: '{{ or $labels.hostname "unknown" }}'}
        annotations:
          summary: Ceph daemon {{ $labels.ceph_daemon }}{{ with $labels.hostname }} on {{ . }}{{ end }} is down
          description: >-
            {{ $unit := $labels.ceph_daemon | reReplaceAll "^osd[.]" "ceph-osd@" -}}
            Ceph daemon {{ $labels.ceph_daemon }}{{ with $labels.hostname }} on {{ . }}{{ end }} is down, so its copies of the data are not available.
            {{- if not $labels.hostname }} On any node, `ceph osd tree down` shows where it is.{{ end }}
            First step: If its node is up, look for disk errors there with `dmesg -T`.
            If there are none, run `systemctl reset-failed {{ $unit }}; systemctl start {{ $unit }}`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md

      # An OSD of a host went down three times, and was never up for 15 minutes in between. A reboot of its node does not count.
      - alert: CephOSDFlapping
        expr: |
          last_over_time(max by (cluster, hostname) (
            label_replace(quorate_alert_value{alert="CephOSDFlapping"}, "hostname", "$1", "osd_host", "(.*)"))[35m:15s]) > 0
        for: 0s
        labels: {severity: warning, subject: ceph, node: '{{ or $labels.hostname "unknown" }}'}
        annotations:
          summary: OSDs{{ with $labels.hostname }} on {{ . }}{{ end }} go down again and again
          description: >-
            {{ $flapping := "group by (ceph_daemon) (quorate_osd_flapping{cluster=%q, osd_host=%q} > 0)" -}}
            {{ range $i, $osd := printf $flapping (or $labels.cluster "") (or $labels.hostname "") | query | sortByLabel "ceph_daemon" -}}
            {{ if $i }}, {{ end }}{{ .Labels.ceph_daemon }}{{ else }}OSDs{{ end }}{{ with $labels.hostname }} on {{ . }}{{ end }} went down
            up to {{ $value }} times in a row. Each time, guests can hang for some seconds. The cause is usually a network card, a cable or a disk.
            First step: On that node, look for errors with `dmesg -T`, `ip -s link` and `journalctl -e -u 'ceph-osd@*'`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFlapping.md

      # Some placement groups (PGs) are not active, or are stale: no OSD reports on them. The stop of an OSD does that for some seconds.
      # The exporter leaves out those that peer one after another, as in a split or a merge. The count is for OSDs that flap, and for lost scrapes.
      - alert: CephPGsInactive
        expr: |
          group by (cluster) (quorate_alert_value{alert="CephPGsInactive"} > 0)
          or count_over_time(group by (cluster) (quorate_alert_value{alert="CephPGsInactive"} > 0)[140s:15s]) > 4
        for: 30s
        keep_firing_for: 90s
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Guests cannot read or write some of the data in Ceph
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $hit := "group by (id, name) (quorate_guest_affected_info{cluster=%q, cause=~'pgs_inactive|too_few_osds'})" -}}
            Some placement groups in Ceph are inactive. A guest hangs when it uses one of them.
            {{- with printf $hit (or $labels.cluster "") | query | sortByLabel "id" }} These have disks in Ceph: {{ template "five" . }}.{{ end }}
            This alert also ends if Ceph stops answering, so "resolved" is no proof.
            First step: On a node, run `ceph osd tree down`, and start the nodes and OSDs that it shows. If there are none, read `ceph health detail`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md

      # The OSD flag pause has been set for 3 minutes. A planned shutdown of the whole cluster with this flag is usually over by then.
      - alert: CephIOPaused
        expr: count_over_time(group by (cluster) (quorate_alert_value{alert="CephIOPaused"})[320s:15s]) > 12
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Reads and writes in Ceph are paused
          description: >-
            The OSD flag "pause" is set, so all guests with disks in Ceph hang.
            First step: Unless the cluster is being shut down, run `ceph osd unset pause` on a node. The guests continue at once.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephIOPaused.md

      # Some PGs lack a copy of their data. Ceph calls them degraded, or only undersized if they are empty.
      - alert: CephPGsDegraded
        expr: |
          sum by (cluster) (max by (cluster, pool_id) (last_over_time(quorate_alert_value{alert="CephPGsDegraded"}[90s])
            or on (cluster) last_over_time(quorate_alert_value{alert="CephPGsDegraded"}[35m]) and on (cluster) ALERTS{alertname="CephPGsDegraded", alertstate="firing"})) > 0
        for: 20m
        keep_firing_for: 1m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Placement groups in Ceph are degraded
          description: >-
            In Ceph, {{ $value }} placement {{ if gt $value 1.0 }}groups lack a copy of their{{ else }}group lacks a copy of its{{ end }} data.
            Do not stop another OSD or node.
            First step: On a node, run `ceph osd tree down` to see the OSDs that are down, and `ceph -s` to see if Ceph restores the copies.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md

      # An OSD is above one of Ceph's limits for used space. By default, the lowest one is 85 %.
      - alert: CephOSDNearFull
        expr: last_over_time(group by (cluster) (quorate_alert_value{alert="CephOSDNearFull"})[80s:15s])
        for: 5m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: An OSD is full or nearly full
          description: >-
            An OSD of Ceph is full or nearly full. Ceph refuses writes when one OSD is full.
            First step: On a node, compare the used space of the OSDs with `ceph osd df`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md

      # In two scrapes, a pool refuses writes, because it has reached its quota or an OSD is full. Ceph calls that only a warning.
      - alert: CephPoolFull
        expr: count_over_time(group by (cluster) (quorate_alert_value{alert="CephPoolFull"})[95s:15s]) > 1
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Guests hang when they write to a full Ceph pool
          description: >-
            A pool in Ceph has reached its quota, or one of its OSDs is full. Guests with disks in this pool cannot write.
            First step: On a node, run `ceph health detail`, which names the pool. If `ceph df` shows free space, raise its quota.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolFull.md

      # No OSD that is up has the newest version of some objects. Ceph finds them again when a restarted OSD is back.
      - alert: CephObjectsUnfound
        expr: last_over_time(group by (cluster) (quorate_alert_value{alert="CephObjectsUnfound"})[80s:15s])
        for: 5m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph cannot find some of its data
          description: >-
            No OSD that is up has the newest version of some objects. Guests that use them hang.
            First step: On a node, run `ceph osd tree down`, and start each OSD that it shows. Do not destroy any OSD.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephObjectsUnfound.md

      # Without a manager, nothing reports inactive PGs. Many clusters have only one, so the wait is longer than the reboot of its node.
      - alert: CephNoActiveMgr
        expr: last_over_time(group by (cluster) (quorate_alert_value{alert="CephNoActiveMgr"})[95s:15s])
        for: 15m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: No Ceph manager is active
          description: >-
            No Ceph manager is active. This does not stop guests, but the alerts about unavailable data and full pools cannot fire.
            First step: On each node with a manager, run `systemctl reset-failed 'ceph-mgr@*'; systemctl restart ceph-mgr.target`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNoActiveMgr.md

      # A health check of Ceph reports an error, such as OSD_FULL, for a minute, and is not muted. Insecure keys do not count,
      # and a failed module of the manager is only a warning.
      - alert: CephHealthError
        expr: count_over_time(group by (cluster, name) (quorate_alert_value{alert="CephHealthError", name!~"AUTH_INSECURE_.+"})[140s:15s]) > 4
        for: 0s
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph reports the error {{ $labels.name }}
          description: >-
            Ceph reports the error {{ $labels.name }}. Data can be blocked or damaged.
            First step: On a node, run `ceph health detail`. It names the daemons, pools or PGs with the problem.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md

      # A health check of Ceph reports a warning, such as SLOW_OPS, and is not muted. The exporter leaves out what the rules above report.
      - alert: CephHealthWarning
        expr: last_over_time(group by (cluster, name) (quorate_alert_value{alert="CephHealthWarning"})[80s:15s])
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph reports {{ $labels.name }}
          description: >-
            Ceph reports the warning {{ $labels.name }}.
            First step: On a node, run `ceph health detail`, and look up the check on docs.ceph.com, page "Health checks".
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthWarning.md

  - name: quorate-core-guests
    interval: 15s
    rules:
      # There are HA guests, but no HA manager has worked for 150 s. Another node normally takes over within 130 s.
      # That time begins again when a node joins or leaves, so the end is delayed. Once the exporter has seen the whole wait, one scrape may be lost.
      - alert: HAManagerDead
        expr: max by (cluster) (quorate_alert_value{alert="HAManagerDead"} >= 150 or last_over_time(quorate_alert_value{alert="HAManagerDead"}[25s]) >= 180)
        for: 30s
        keep_firing_for: 5m
        labels: {severity: critical, subject: ha}
        annotations:
          summary: The HA manager does not work
          description: >-
            No HA manager has worked for at least {{ $value | humanizeDuration }}. If a node fails now, its HA guests do not start on another node.
            First step: On every node, run `systemctl start watchdog-mux pve-ha-crm`. A node becomes HA master within two minutes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md

      # An HA guest has not run since the loss of its node, and either 330 s have passed or HA has given up (state error).
      # A failover normally takes 2 to 3 minutes. The alert ends only when the state of HA is known, and the guest has no condition of HA at all.
      - alert: HAFailoverFailed
        expr: |
          last_over_time(max by (cluster, node, id, name, tags, resource_pool) (quorate_alert_value{alert="HAFailoverFailed"}
            or 0 * last_over_time(quorate_alert_value{alert="HAFailoverFailed"}[35m])
              and on (cluster) quorate_ha_condition_seconds{condition="manager"}
              unless on (cluster, id) quorate_ha_condition_seconds{id!=""} > 0)[35m:15s]) > 0
        for: 0s
        labels: {severity: critical, subject: ha}
        annotations:
          summary: Failover of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} from {{ $labels.node }} failed
          description: >-
            {{ $sid := $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" -}}
            {{ $cluster := or $labels.cluster "" -}}
            {{ $off := printf "last_over_time(quorate_guest_off_timestamp_seconds{cluster=%q, id=%q}[90s]) > 0" $cluster $labels.id | query -}}
            {{ $error := printf "last_over_time(quorate_ha_condition_seconds{cluster=%q, id=%q, condition='error'}[90s])" $cluster $labels.id -}}
            {{ $inError := printf "%s > 0" $error | query -}}
            {{ $lost := printf "quorate_guest_lost_info{cluster=%q, id=%q}" $cluster $labels.id | query -}}
            Guest {{ $sid }}{{ with or $off $lost }}{{ with . | first | label "name" }} ({{ . }}){{ end }}{{ end }} was lost with node {{ $labels.node }}.
            {{ if $inError }}HA could not start it{{ with $off }} on {{ . | first | label "node" }}{{ end }}, and has given up (state error).
            {{- else }}HA has not started it on another node.{{ end }}
            First step: {{ if $inError }}Remove the cause, which the status page or the log of its last failed task shows. Then run
            {{- else }}Open the exporter's status page, which shows why. Or run `ha-manager status`.
            If it has the HA state error, remove the cause, run{{ end }}
            `ha-manager set {{ $sid }} --state disabled`, wait until `ha-manager status` shows that state,
            and run `ha-manager set {{ $sid }} --state started`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

      # A guest is off, but no task has stopped it. It counts if it is under HA, has "Start at boot", was killed for lack of memory, or ran when
      # its node failed and that node is back. The exporter reports a failed start at once, a crash after 30 s, and other cases after 150 s.
      # It excuses a guest with the tag no-alert, one that waits for "Start all", and one in a failover, which HAFailoverFailed reports.
      # The range of 90 s drops the value from before a pause of this machine. After three answers with the fault, a lost scrape does not begin the wait again.
      - alert: GuestDown
        expr: |
          max by (cluster, id, name, tags, resource_pool) (quorate_alert_value{alert="GuestDown"} and last_over_time(quorate_alert_value{alert="GuestDown"}[90s])
            or on (cluster, id) last_over_time(quorate_alert_value{alert="GuestDown"}[35m]) and on (cluster, id)
              (ALERTS{alertname="GuestDown", alertstate="firing"} or count_over_time((quorate_alert_value{alert="GuestDown"} > 0)[2m:15s]) > 2)
              unless on (cluster, instance) pve_cluster_quorum == 1) > 0
          unless on (cluster, id) quorate_guest_excused
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: guests}
        annotations:
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name }} ({{ . }}){{ end }} does not run
          description: >-
            {{ $sid := $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" -}}
            {{ $cluster := or $labels.cluster "" -}}
            {{ $off := printf "last_over_time(quorate_guest_off_timestamp_seconds{cluster=%q, id=%q}[90s]) > 0" $cluster $labels.id | query -}}
            {{ $error := printf "last_over_time(quorate_ha_condition_seconds{cluster=%q, id=%q, condition='error'}[90s])" $cluster $labels.id -}}
            {{ $inError := printf "%s > 0" $error | query -}}
            Guest {{ $sid }}{{ with $labels.name }} ({{ . }}){{ end }}{{ with $off }} on {{ . | first | label "node" }}{{ end }} should run, but
            {{ if $inError }}HA has given up on it (state error). Proxmox VE refuses to start it in that state.
            {{- else }}has crashed, was shut down from inside, or has not started.{{ end }}
            {{ $withoutHA := false }}{{ range $off }}{{ $withoutHA = ne .Labels.cause "ha" }}{{ end -}}
            First step: {{ if and $withoutHA (not $inError) -}}
            Start it in the web interface of Proxmox VE. If that fails, the log of the task has the reason.
            If it is off on purpose, turn off its option "Start at boot", or give it the tag no-alert.
            {{- else }}{{ if $inError }}Remove the cause, which the status page or the log of its last failed task shows. Then run
            {{- else }}{{ if $off }}On a node, run `ha-manager status`. Only the HA agent (lrm) of its node can start it.
            {{- else }}Start it in the web interface of Proxmox VE.{{ end }} If it has the HA state error, remove the cause, run{{ end }}
            `ha-manager set {{ $sid }} --state disabled`, wait until `ha-manager status` shows that state,
            and run `ha-manager set {{ $sid }} --state started`.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

      # A guest has not crashed, and does not work. The exporter has waited. The range bridges its restart.
      - alert: GuestStuck
        expr: group by (cluster, node, reason, id, name, tags, resource_pool) (last_over_time(quorate_alert_value{alert="GuestStuck"}[4m]))
        for: 0s
        labels: {severity: critical, subject: guests}
        annotations:
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name }} ({{ . }}){{ end }} is stuck
          description: >-
            Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name }} ({{ . }}){{ end }} on {{ $labels.node }}
            {{ if eq $labels.reason "frozen" }}cannot write: its file systems were frozen and not thawed.
            First step: On {{ $labels.node }}, run `qm guest cmd {{ $labels.id | reReplaceAll "qemu/" "" }} fsfreeze-thaw`.
            {{- else if eq $labels.reason "lock" }}has a lock, and has not worked for far longer than usual.
            First step: Read the log of its running task in the web interface, and check the storage of that task.
            {{- else if eq $labels.reason "asleep" }}should run, but has gone to sleep.
            First step: Resume it in the web interface, and turn off sleep in its operating system.
            {{- else }}seems to hang: it neither uses its disks nor sends, and its agent no longer answers.
            First step: Look at its console in the web interface before you reset it.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md

      # For 3 minutes, running guests have a disk on a storage that does not work on their node. A shared storage also counts if
      # pvestatd runs but reports nothing, or has stopped reporting on several nodes together: the storage is then only the probable cause.
      # A fault of Ceph has its own alert. The range allows a gap of 2 minutes, because a new exporter first has to read the disks of the guests.
      # The subject is "backups", as for all storage alerts.
      - alert: GuestStorageLost
        expr: count by (cluster) (count_over_time(group by (cluster, id) (quorate_alert_value{alert="GuestStorageLost"})[320s:15s]) > 12)
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: backups}
        annotations:
          summary: Running guests have lost a storage, or it probably hangs
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }} on {{ .Labels.node }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $cluster := or $labels.cluster "" -}}
            {{ $hit := printf "quorate_guest_affected_info{cluster=%q, effect='storage', cause=''}" $cluster -}}
            {{ $lost := printf "quorate_storage_unavailable{cluster=%q} == 1 and on (node) %s" $cluster $hit -}}
            {{ $hangs := printf "group by (storage) (quorate_storage_probably_hangs{cluster=%q})" $cluster | query | sortByLabel "storage" -}}
            {{ $local := printf "label_replace(pve_storage_shared{cluster=%q} == 0, 'storage', '$1', 'id', 'storage/.+/(.+)')" $cluster -}}
            {{ $isShared := or $hangs (printf "%s unless on (job, storage) %s" $lost $local | query) -}}
            {{ $onLocal := printf "%s and on (job, storage) %s" $lost $local | query | sortByLabel "node" -}}
            {{ $value }} running guest{{ if gt $value 1.0 }}s{{ end }} can hang, because a storage is lost or probably hangs
            {{- with printf "group by (id, name, node) (%s)" $hit | query | sortByLabel "id" }}: {{ template "five" . }}{{ end }}.
            {{- range printf "group by (storage) (%s)" $lost | query | sortByLabel "storage" }}
            Storage {{ .Labels.storage }} is not available.{{ end }}
            {{- range $hangs }} Storage {{ .Labels.storage }} probably hangs.{{ end }}
            {{- if $hangs }} The only sign is that pvestatd reports nothing.{{ end }} HA does not move these guests.
            First step: {{ if and $onLocal (not $isShared) }}On {{ $onLocal | first | label "node" }}, run `pvesm status`, which prints the error.
            The storage is local: look for its disks there with `lsblk` and `zpool status`.
            {{- else if $hangs }}Check that the server of the storage runs, and whether such a guest still works.
            If it does, look for another storage that hangs on its node, such as one for backups.
            {{- else }}Check that the server of the storage runs. On the node of such a guest, `pvesm status` prints the error, or hangs too.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStorageLost.md

      # For 30 s, QEMU has halted a VM without a request, as after an error of its disk. Or QEMU has not answered for 10 minutes.
      # The subject is "migration", as for all alerts from QEMU.
      - alert: VMStoppedByError
        expr: |
          count_over_time(group by (cluster, vmid, status, id, name, tags, resource_pool) (
            quorate_alert_value{alert="VMStoppedByError"})[110s:15s]) > 2
        for: 0s
        keep_firing_for: 1m
        labels: {severity: critical, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} was stopped by an error, or hangs
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id='qemu/%s'} and on (job) quorate_source_up)" $cluster $labels.vmid | query -}}
            VM {{ $labels.vmid }}{{ range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }} on {{ .Labels.node }}{{ end }} is halted or hangs:
            QEMU {{ with $labels.status }}reports the status {{ . }}{{ else }}does not answer{{ end }}.
            First step: {{ if eq $labels.status "io-error" }}Make space on its storage or repair it, then resume the VM in the web interface.
            {{- else }}Look at its console in the web interface before you reset it.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md

      # A VM is still paused 30 s after its migration. A VM that was already paused before a migration is left out for a week.
      # An exporter with only a token counts from the end of the task.
      - alert: VMPausedAfterMigration
        expr: |
          max by (cluster, vmid, id, name, tags, resource_pool) (quorate_alert_value{alert="VMPausedAfterMigration"} > 30)
            unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[1w])
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} has been paused since its migration
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id='qemu/%s'} and on (job) quorate_source_up)" $cluster $labels.vmid | query -}}
            {{ $newest := printf "topk(1, quorate_migration_start_timestamp_seconds{cluster=%q, vmid=%q})" $cluster $labels.vmid | query -}}
            VM {{ $labels.vmid }}{{ range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }}{{ end }}
            has been paused for {{ $value | humanizeDuration }}, since its migration
            {{- range $newest }} from {{ .Labels.node }}{{ with .Labels.target }} to {{ . }}{{ end }}{{ end }}.
            It does not continue by itself.{{ range $guest }} Proxmox VE lists it on {{ .Labels.node }}.{{ end }}
            First step: Check that it does not run on another node before you resume it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md

      # Three minutes after its first pass over the memory, a live migration still runs. It has made no progress for much of the
      # last 4 minutes, and also in the last one. That has held for 30 s. Proxmox VE can force its end with a long pause after 4.5 minutes.
      - alert: MigrationNotConverging
        expr: |
          count_over_time(group by (cluster, vmid, id, name, tags, resource_pool) (quorate_alert_value{alert="MigrationNotConverging"}
            and on (cluster, instance, vmid) (last_over_time(quorate_vm_converging[1m] offset 150s)
              and avg_over_time(quorate_vm_converging[4m]) < 0.6 and min_over_time(quorate_vm_converging[1m]) == 0))[110s:15s]) > 2
        for: 0s
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of VM {{ $labels.vmid }} makes no progress
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id='qemu/%s'} and on (job) quorate_source_up)" $cluster $labels.vmid | query -}}
            {{ $newest := printf "topk(1, quorate_migration_start_timestamp_seconds{cluster=%q, vmid=%q})" $cluster $labels.vmid | query -}}
            The migration of VM {{ $labels.vmid }}{{ range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }}{{ end }}
            {{- range $newest }} from {{ .Labels.node }}{{ with .Labels.target }} to {{ . }}{{ end }}{{ end }} makes no progress:
            the VM changes its memory as fast as QEMU sends it, or nothing is sent.
            First step: If a long freeze is a problem for this VM, stop the migration task now.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md

      # The migration of a guest, with or without HA, has failed in the last 10 minutes. One that a user has stopped does not count.
      - alert: HAMigrationFailed
        expr: group by (cluster, node, target, id, name, tags, resource_pool) (quorate_alert_value{alert="HAMigrationFailed"})
        for: 0s
        keep_firing_for: 90s
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} failed
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id=%q} and on (job) quorate_source_up)" $cluster $labels.id | query -}}
            The migration of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }}{{ end }}
            from {{ $labels.node }}{{ with $labels.target }} to {{ . }}{{ end }} has failed. The guest usually stays on {{ $labels.node }}.
            First step: Open the failed task of the node in the web interface. The last lines of its log show the reason.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md

      # A live migration of the last 10 minutes has paused a running VM for too long. Up to about 1 s is normal.
      # A token shows only the downtime in the task log, which is the first part of the pause.
      - alert: MigrationLongPause
        expr: |
          max by (cluster, vmid, id, name, tags, resource_pool) (quorate_alert_fault{alert="MigrationLongPause"}) > 0
          unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[10m])
        for: 30s
        keep_firing_for: 90s
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of VM {{ $labels.vmid }} paused it for at least {{ $value | humanizeDuration }}
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id='qemu/%s'} and on (job) quorate_source_up)" $cluster $labels.vmid | query -}}
            {{ $starts := printf "quorate_migration_start_timestamp_seconds{cluster=%q, vmid=%q}" $cluster $labels.vmid -}}
            {{ $recent := printf "group by (node, target) (%s + quorate_migration_duration_seconds > time() - 720)" $starts | query -}}
            VM {{ $labels.vmid }}{{ range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }}{{ end }}
            was paused for at least {{ $value | humanizeDuration }} by its migration
            {{- range $i, $_ := sortByLabel "node" $recent }}{{ if $i }} or{{ end }} from {{ .Labels.node }}{{ with .Labels.target }} to {{ . }}{{ end }}{{ end }}.
            Clients may have lost their connections.
            First step: Open the log of the migration task. If it contains "auto-increased downtime", the VM wrote to its memory too fast.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md

  # The subject of the storage alerts is "backups". Keep it: routes, inhibitions and dashboards match it.
  - name: quorate-core-storage
    interval: 15s
    rules:
      # A storage for guests or backups has little free space. Thick LVM is left out: its disks have all their space.
      # A shared storage has no node, so it fires only one alert. The root file system of a node is the storage "/".
      - alert: StorageNearFull
        expr: max by (cluster, node, storage) (label_replace(last_over_time(quorate_alert_fault{alert="StorageNearFull"}[80s]), "node", "$1", "storage_node", "(.*)")) > 0
        for: 15m
        keep_firing_for: 1m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: >-
            {{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}
            {{- with $labels.node }} on {{ . }}{{ end }} is nearly full
          description: >-
            {{ if eq $labels.storage "/" -}}
            The root file system on {{ $labels.node }} is {{ $value | humanizePercentage }} full. If the rest is used up, services of the node fail.
            First step: On {{ $labels.node }}, find the largest directories: `du -xh --max-depth=3 / | sort -h | tail`.
            {{- else -}}
            Storage {{ $labels.storage }}{{ with $labels.node }} on {{ . }}{{ end }} is {{ $value | humanizePercentage }} full.
            If the rest is used up, guests with disks there can stop, and backups to it fail.
            First step: Open the storage in the web interface of Proxmox VE, and find out what needs the space.
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md

      # A storage for the disks of guests, or a root file system, has almost no free space.
      - alert: StorageFull
        expr: max by (cluster, node, storage) (label_replace(quorate_alert_fault{alert="StorageFull"}, "node", "$1", "storage_node", "(.*)")) > 0
        for: 15s
        keep_firing_for: 3m
        labels: {severity: critical, subject: backups}
        annotations:
          summary: >-
            {{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}
            {{- with $labels.node }} on {{ . }}{{ end }} is full
          description: >-
            {{ if eq $labels.storage "/" -}}
            The root file system on {{ $labels.node }} is {{ $value | humanizePercentage }} full. Services of the node can fail, and guests with disks there.
            First step: On {{ $labels.node }}, find the largest directories with `du -xh --max-depth=3 / | sort -h | tail`, and make space.
            {{- else -}}
            Storage {{ $labels.storage }}{{ with $labels.node }} on {{ . }}{{ end }} is {{ $value | humanizePercentage }} full.
            Guests with disks there can stop, and lose data. On ZFS without thin provisioning, the space may only be reserved.
            First step: Delete what is not needed: old snapshots, backups, ISO images and unused disks of guests.
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageFull.md

      # The root disk of a running container has almost no space that it can use. On ext4, that is so from 93 %.
      # A full disk often has a little for a moment, so the end is delayed.
      - alert: ContainerDiskFull
        expr: last_over_time(max by (cluster, node, id, name, tags, resource_pool) (quorate_alert_value{alert="ContainerDiskFull"})[80s:15s])
        for: 5m
        keep_firing_for: 5m
        labels: {severity: critical, subject: guests}
        annotations:
          summary: The root disk of {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) is full
          description: >-
            The root disk of container {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) on {{ $labels.node }} is
            {{ $value | humanizePercentage }} full. Its programs can fail, and lose data.
            First step: Enlarge the disk (container > Resources > Volume Action > Resize), or delete what it does not need. This needs no restart.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskFull.md

      # The agent of a VM reports a full file system. It does not wait, because the next reading is minutes away. The range delays the end.
      - alert: VMDiskFull
        expr: max by (cluster, mountpoint, id, name, tags, resource_pool) (last_over_time(quorate_alert_fault{alert="VMDiskFull"}[5m])) > 0
        for: 0s
        labels: {severity: critical, subject: guests}
        annotations:
          summary: File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" }}{{ with $labels.name }} ({{ . }}){{ end }} is full
          description: >-
            File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" }}{{ with $labels.name }} ({{ . }}){{ end }} is
            {{ $value | humanizePercentage }} full. The programs of that VM can fail, and lose data.
            First step: Delete what it does not need there, or enlarge its disk (VM > Hardware > Disk Action > Resize) and then the file system.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskFull.md

      # A ZFS pool is suspended, faulted or unavailable. With only a token, this and the next one are read every few minutes.
      - alert: ZFSPoolUnavailable
        expr: max by (cluster, node, pool) (last_over_time(quorate_alert_value{alert="ZFSPoolUnavailable"}[35m])) > 1
        for: 0s
        keep_firing_for: 90s
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is not available
          description: >-
            ZFS pool {{ $labels.pool }} on {{ $labels.node }} has lost too many disks. Guests with disks there hang, and HA does not move them.
            First step: Check the cables and the controller of the disks. When `lsblk` shows them again, run `zpool clear {{ $labels.pool }}`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolUnavailable.md

      # The metadata of an LVM thin pool has almost no free space. Only the package sees that a pool has failed.
      - alert: ThinPoolMetadataFull
        expr: max by (cluster, node, pool) (last_over_time(quorate_alert_fault{alert="ThinPoolMetadataFull"}[35m])) > 0
        for: 0s
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: Thin pool {{ $labels.pool }} on {{ $labels.node }} has failed, or its metadata is full
          description: >-
            Thin pool {{ $labels.pool }} on {{ $labels.node }} has
            {{ if lt $value 1.0 }}used {{ $value | humanizePercentage }} of its metadata{{ else }}failed, or its metadata is full{{ end }}.
            Writes of guests with disks there fail now or soon, even if the storage shows free space.
            First step: On {{ $labels.node }}, run `dmsetup status --target thin-pool --noflush`. If it shows rw, and `pvs` shows all disks,
            run `lvextend --poolmetadatasize +1G {{ $labels.pool }}`. Otherwise stop the guests in the pool, and follow the runbook.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataFull.md

      # A storage is not available on a node that is online. The wait is longer than the reboot of a file server or a backup server.
      - alert: StorageUnavailable
        expr: sum by (cluster, storage) (max_over_time(quorate_alert_value{alert="StorageUnavailable"}[90s])) > 0
        for: 15m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Storage {{ $labels.storage }} is not available
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $lacks := printf "last_over_time(quorate_storage_unavailable{cluster=%q, storage=%q}[90s]) == 1" $cluster $labels.storage -}}
            {{ $shared := printf "last_over_time(pve_storage_shared{cluster=%q, id=~'storage/.+/%s'}[90s])" $cluster $labels.storage -}}
            {{ $nodes := printf "group by (node) (%s)" $lacks | query | sortByLabel "node" -}}
            Storage {{ $labels.storage }} is not available on
            {{ range $i, $node := $nodes }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.node }}{{ end }}
            {{- else }}{{ $value }} node{{ if gt $value 1.0 }}s{{ end }}{{ end }}{{ if gt (len $nodes) 5 }} and {{ slice $nodes 5 | len }} more{{ end }}.
            Guests with disks there cannot start, and backups to it fail.
            First step: On {{ with $nodes }}{{ . | first | label "node" }}{{ else }}such a node{{ end }}, run `pvesm status`, which prints the error.
            {{ if printf "%s == 0 and on (job) %s" $shared $lacks | query -}}
            The storage is local: look for its disks there with `lsblk` and `zpool status`.
            If that node should not have it, choose its nodes in Datacenter > Storage.
            {{- else }}Check that the server of the storage runs.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageUnavailable.md

      # A backup task has failed, and a guest has not been saved since. If its guests are unknown, the alert is about its node.
      - alert: BackupFailed
        expr: group by (cluster, node, id, name, tags, resource_pool) (quorate_alert_value{alert="BackupFailed"})
        for: 0s
        keep_firing_for: 90s
        labels: {severity: warning, subject: backups}
        annotations:
          summary: A backup on node {{ $labels.node }} failed
          description: >-
            A backup on node {{ $labels.node }} has failed, so
            {{ with $labels.id }}there is no new backup of {{ . | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $labels.name }} ({{ . }}){{ end }}.{{ else }}some of its guests may have no new backup.{{ end }}
            First step: Open the log of the task in the web interface (node > Task History). It shows the error of each guest.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md

      # A backup job was due twice since it last saved a running guest, and the first of these runs is at least a day ago.
      - alert: GuestBackupOld
        expr: |
          max by (cluster, storage, id, name, tags, resource_pool) (last_over_time(quorate_alert_value{alert="GuestBackupOld"}[90s])
            or on (cluster, id) last_over_time(quorate_alert_value{alert="GuestBackupOld"}[20m])
            and on (cluster, id) ALERTS{alertname="GuestBackupOld", alertstate="firing"}) == 1
        for: 30m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: The backup of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} to {{ $labels.storage }} is overdue
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id=%q} and on (job) quorate_source_up)" $cluster $labels.id | query -}}
            The last two scheduled runs of a backup job have not saved {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }} on {{ .Labels.node }}{{ end }} to {{ $labels.storage }}.
            If its data is lost, you can restore only an old state, or none.
            First step: In the web interface, check that pvescheduler runs on the node of the guest (node > System).
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md

      # Proxmox Backup Server lacks the backup of a task that was OK, or most backups of a guest have disappeared at once.
      # A second reading confirms that during the wait, and a person who deletes a guest can begin with its backups.
      - alert: GuestBackupMissing
        expr: |
          max by (cluster, storage, id, name, tags, resource_pool) (last_over_time(quorate_alert_value{alert="GuestBackupMissing"}[90s])
            or last_over_time(quorate_alert_value{alert="GuestBackupMissing"}[35m])
            and on (cluster, id, storage) ALERTS{alertname="GuestBackupMissing", alertstate="firing"}) == 1
        for: 15m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Backups of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} are missing on {{ $labels.storage }}
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" -}}
            {{ with $labels.name }}{{ $guest = printf "%s (%s)" $guest . }}{{ end -}}
            {{ with printf "quorate_guest_backups_lost{cluster=%q, id=%q, storage=%q}" $cluster $labels.id $labels.storage | query -}}
            {{ first . | value }} backups of {{ $guest }} have disappeared from {{ $labels.storage }} at once, which was most of its history.
            {{- else -}}
            The last task that saved {{ $guest }} to {{ $labels.storage }} was OK, but its backup is not there.{{ end }}
            {{- with printf "quorate_guest_backups_stored{cluster=%q, id=%q, storage=%q}" $cluster $labels.id $labels.storage | query }}
            Backups left there: {{ first . | value }}
            {{- with printf "round((time() - quorate_guest_backup_newest_timestamp_seconds{cluster=%q, id=%q, storage=%q}) / 3600)" $cluster $labels.id $labels.storage | query -}}
            , the newest {{ first . | value }} h old{{ end }}.{{ end }}
            First step: Back the guest up now, and check the prune jobs of the server and the namespace of the storage.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupMissing.md

      # The newest backup of a guest on Proxmox Backup Server has failed its verification, or has a damaged manifest.
      - alert: GuestBackupCorrupt
        expr: |
          max by (cluster, storage, id, name, tags, resource_pool) (last_over_time(quorate_alert_value{alert="GuestBackupCorrupt"}[90s])
            or last_over_time(quorate_alert_value{alert="GuestBackupCorrupt"}[35m])
            and on (cluster, id, storage) ALERTS{alertname="GuestBackupCorrupt", alertstate="firing"}) == 1
        for: 15m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: The newest backup of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} on {{ $labels.storage }} is corrupt
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" -}}
            {{ with $labels.name }}{{ $guest = printf "%s (%s)" $guest . }}{{ end -}}
            The newest backup of {{ $guest }} on {{ $labels.storage }} has failed its verification, or its manifest is damaged.
            {{- with printf "round((time() - quorate_guest_backup_verified_timestamp_seconds{cluster=%q, id=%q, storage=%q}) / 3600)" $cluster $labels.id $labels.storage | query }}
            The last verified one is {{ first . | value }} h old.{{ end }}
            First step: Back the guest up now, and verify the new backup in the web interface of the server.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupCorrupt.md

      # An enabled replication job has failed twice in a row, or is more than an hour behind its schedule.
      # Proxmox VE tries again after 5, 10 and 15 minutes.
      - alert: ReplicationFailed
        expr: |
          max by (cluster, id, name, tags, resource_pool) (last_over_time(quorate_alert_value{alert="ReplicationFailed"}[90s])
            or on (cluster, id) last_over_time(quorate_alert_value{alert="ReplicationFailed"}[20m])
            and on (cluster, id) ALERTS{alertname="ReplicationFailed", alertstate="firing"}) == 1
        for: 30m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Replication job {{ $labels.id }} fails
          description: >-
            {{ $vmid := $labels.id | reReplaceAll "-.*" "" -}}
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guest := printf "topk(1, pve_guest_info{cluster=%q, id=~'.+/%s'} and on (job) quorate_source_up)" $cluster $vmid | query -}}
            Replication job {{ $labels.id }} of guest {{ $vmid }}{{ range $guest }}{{ with .Labels.name }} ({{ . }}){{ end }} on {{ .Labels.node }}{{ end }}
            fails, or is more than an hour behind its schedule.
            If the node of the guest fails, all data since the last successful run is lost.
            First step: Open the job in the web interface (guest > Replication), and read its log. If it shows no error, check that pvescheduler runs.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ReplicationFailed.md

  # Warnings that come while a person can still prevent the outage. Each is one comparison.
  - name: quorate-core-early-warnings
    interval: 15s
    rules:
      # The cache of ZFS does not count. The alert goes on for half an hour, so that a value near the threshold does not send one message
      # after another. Unlike with keep_firing_for, a higher limit still ends it at once.
      - alert: NodeMemoryLow
        expr: |
          max by (cluster, node) (
            last_over_time(quorate_alert_fault{alert="NodeMemoryLow"}[90s])
            or last_over_time(quorate_alert_fault{alert="NodeMemoryLow"}[31m]) and on (cluster, node) ALERTS{alertname="NodeMemoryLow", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: Node {{ $labels.node }} is short of memory
          description: >-
            Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory, without caches. The kernel kills a guest when none is left.
            First step: Migrate a guest to a node with free memory, or shut down one that is not needed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeMemoryLow.md

      # The file cache does not count. The exporter leaves out containers below 0.5, also for the next alert.
      - alert: ContainerMemoryLow
        expr: |
          max by (cluster, node, id, name, tags, resource_pool) (
            last_over_time(quorate_alert_fault{alert="ContainerMemoryLow"}[90s])
            or last_over_time(quorate_alert_fault{alert="ContainerMemoryLow"}[31m]) and on (cluster, id) ALERTS{alertname="ContainerMemoryLow", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: guests}
        annotations:
          summary: Container {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) is short of memory
          description: >-
            Container {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) on {{ $labels.node }} uses
            {{ $value | humanizePercentage }} of its memory, without its file cache. At its limit, it becomes slow, and the kernel kills its processes.
            First step: Give it more memory in the web interface (container > Resources). This needs no restart.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerMemoryLow.md

      # Proxmox VE reports only the root disk of a container.
      - alert: ContainerDiskNearFull
        expr: |
          max by (cluster, node, id, name, tags, resource_pool) (
            last_over_time(quorate_alert_fault{alert="ContainerDiskNearFull"}[90s])
            or last_over_time(quorate_alert_fault{alert="ContainerDiskNearFull"}[31m]) and on (cluster, id) ALERTS{alertname="ContainerDiskNearFull", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: guests}
        annotations:
          summary: The root disk of {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) is nearly full
          description: >-
            The root disk of container {{ $labels.id | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) on {{ $labels.node }} is
            {{ $value | humanizePercentage }} full. Its programs fail when no space is left.
            First step: Delete what it does not need, or enlarge the disk (container > Resources > Volume Action > Resize). This needs no restart.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskNearFull.md

      # The agent of a VM reports a nearly full file system. A second reading falls within the wait.
      - alert: VMDiskNearFull
        expr: |
          max by (cluster, mountpoint, id, name, tags, resource_pool) (
            last_over_time(quorate_alert_fault{alert="VMDiskNearFull"}[90s])
            or last_over_time(quorate_alert_fault{alert="VMDiskNearFull"}[31m]) and on (cluster, id, mountpoint) ALERTS{alertname="VMDiskNearFull", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: guests}
        annotations:
          summary: File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" }}{{ with $labels.name }} ({{ . }}){{ end }} is nearly full
          description: >-
            File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" }}{{ with $labels.name }} ({{ . }}){{ end }} is
            {{ $value | humanizePercentage }} full. The programs of that VM fail when no space is left.
            First step: Delete what it does not need there, or enlarge its disk (VM > Hardware > Disk Action > Resize) and then the file system.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskNearFull.md

      # A pool without a storage in Proxmox VE, such as one for Kubernetes. StorageNearFull names the others.
      - alert: CephPoolNearFull
        expr: |
          max by (cluster, pool) (
            last_over_time(quorate_alert_fault{alert="CephPoolNearFull"}[90s])
            or on (cluster, pool) last_over_time(quorate_alert_fault{alert="CephPoolNearFull"}[31m]) and on (cluster, pool) ALERTS{alertname="CephPoolNearFull", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph pool {{ $labels.pool }} is nearly full
          description: >-
            Ceph pool {{ $labels.pool }} is {{ $value | humanizePercentage }} full. Its clients hang when no space is left.
            First step: On a node, run `ceph df` to see which pools need the space. Delete what is not needed, or add disks.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolNearFull.md

      # A node is online, but its HA agent writes no status. A restarted exporter counts from 0 again, so the end is delayed,
      # but not after an exception, which has the value -1.
      - alert: HALRMDead
        expr: |
          max by (cluster, node) (quorate_alert_value{alert="HALRMDead"} >= 120
            or max_over_time(quorate_alert_value{alert="HALRMDead"}[4m]) >= 120 and on (cluster, node) ALERTS{alertname="HALRMDead", alertstate="firing"}
              unless quorate_alert_value{alert="HALRMDead"} < 0)
        for: 1m
        labels: {severity: warning, subject: ha}
        annotations:
          summary: The HA agent of node {{ $labels.node }} does not work
          description: >-
            Node {{ $labels.node }} is online, but its HA agent has not reported for at least {{ $value | humanizeDuration }}.
            HA cannot start guests there, and may not restart its guests elsewhere if the node fails.
            First step: On {{ $labels.node }}, run `systemctl start pve-ha-lrm`. If it runs already, check that `ls /etc/pve` does not hang.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HALRMDead.md

      # One alert for all running guests that no enabled job saves. The exporter gives a new guest a day to get one.
      # The end is delayed, because such a guest is off while its node reboots. An exception ends it at once.
      - alert: GuestNotBackedUp
        expr: |
          count by (cluster) (group by (cluster, id) (last_over_time(quorate_guest_not_backed_up_info[90s])
            or last_over_time(quorate_guest_not_backed_up_info[30m]) and on (cluster) ALERTS{alertname="GuestNotBackedUp", alertstate="firing"})
          unless on (cluster, id) quorate_guest_backup_excused)
        for: 1h
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Running guests are in no backup job
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ $guests := printf "group by (id, name) (quorate_guest_not_backed_up_info{cluster=%q})" $cluster | query | sortByLabel "id" -}}
            No enabled backup job saves {{ $value }} running guest{{ if gt $value 1.0 }}s{{ end }}
            {{- range $i, $guest := $guests }}{{ if lt $i 5 }}{{ if $i }},{{ else }}:{{ end }}
            {{ .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len $guests) 5 }} and {{ slice $guests 5 | len }} more{{ end }}.
            Data without a backup cannot be restored.
            First step: Add each guest to an enabled job (Datacenter > Backup), and turn on "Backup" for its disks.
            If one needs no backup, give it the tag no-backup.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestNotBackedUp.md

      # The certificate of a node's web interface expires within two weeks. One that Proxmox VE is about to renew does not count.
      - alert: NodeCertificateExpires
        expr: |
          min by (cluster, node) ((last_over_time(quorate_alert_fault{alert="NodeCertificateExpires"}[90s])
            or last_over_time(quorate_alert_fault{alert="NodeCertificateExpires"}[31m])
              and on (cluster, node) ALERTS{alertname="NodeCertificateExpires", alertstate="firing"}) > 0) - time()
        for: 15m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: A certificate for node {{ $labels.node }} {{ if gt $value 0.0 }}expires soon{{ else }}has expired{{ end }}
          description: >-
            {{ $isCA := printf "quorate_trusted_ca_expires{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query -}}
            The {{ if $isCA }}exporter's CA certificate for{{ else }}certificate of{{ end }} node {{ $labels.node }}
            {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.
            {{ if $isCA }}After that, the exporter refuses the node.
            First step: Copy /etc/pve/pve-root-ca.pem from a node, or your own CA, to the file of --pve.ca-file again, and restart the exporter.
            {{- else }}Browsers and clients of the API refuse an expired certificate, and so can the exporter.
            First step: Renew it in the web interface (node > System > Certificates). With ACME, the failed task of the node shows the reason.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCertificateExpires.md

      # With only a token, the next five are read every 5 minutes to 12 hours. The exporter repeats a fault while it cannot ask the node.
      # The alert of a pool or disk that was removed ends after the time in [brackets].
      # A ZFS pool is not online. The value is 2 if it is suspended, faulted or unavailable.
      - alert: ZFSPoolDegraded
        expr: |
          max by (cluster, node, pool) (
            max_over_time(quorate_alert_value{alert="ZFSPoolDegraded"}[90s])
            or last_over_time(quorate_alert_value{alert="ZFSPoolDegraded"}[35m]) and on (cluster, node, pool) ALERTS{alertname="ZFSPoolDegraded", alertstate="firing"}) > 0
        for: 5m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is {{ if gt $value 1.0 }}not available{{ else }}degraded{{ end }}
          description: >-
            ZFS pool {{ $labels.pool }} on {{ $labels.node }} is {{ if gt $value 1.0 }}not available, so guests with disks there hang.
            {{- else }}degraded: a disk has failed or is offline. If another one fails, the data of the pool can be lost.{{ end }}
            First step: On {{ $labels.node }}, run `zpool status -v {{ $labels.pool }}` to find the disk that is not ONLINE.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolDegraded.md

      # The usage of a storage does not show the metadata. The snapshot of a backup needs some for a while.
      - alert: ThinPoolMetadataNearFull
        expr: |
          max by (cluster, node, pool) (
            last_over_time(quorate_alert_fault{alert="ThinPoolMetadataNearFull"}[90s])
            or last_over_time(quorate_alert_fault{alert="ThinPoolMetadataNearFull"}[35m]) and on (cluster, node, pool) ALERTS{alertname="ThinPoolMetadataNearFull", alertstate="firing"}) > 0
        for: 30m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is nearly full
          description: >-
            The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is {{ $value | humanizePercentage }} full.
            If the rest is used up, the pool becomes read-only and needs a repair.
            First step: {{ if lt $value 1.0 }}On {{ $labels.node }}, run `lvextend --poolmetadatasize +1G {{ $labels.pool }}`. The guests can keep running.
            {{- else }}Follow the alert ThinPoolMetadataFull.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataNearFull.md

      # SMART's verdict. The serial number identifies the disk, because a name such as sda can change at each boot.
      - alert: DiskFailing
        expr: |
          max by (cluster, node, model, serial) (
            last_over_time(quorate_alert_value{alert="DiskFailing"}[90s])
            or last_over_time(quorate_alert_value{alert="DiskFailing"}[35m]) and on (cluster, node, serial) ALERTS{alertname="DiskFailing", alertstate="firing"}) == 1
        for: 10m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: A disk of {{ $labels.node }} is failing{{ with $labels.serial }}, serial {{ . }}{{ end }}
          description: >-
            Disk {{ $labels.model }}{{ with $labels.serial }} with the serial number {{ . }}{{ end }} on {{ $labels.node }} is failing
            according to SMART. It can stop within hours, or work for months.
            First step: Find it in the web interface (node > Disks), check the backups of its guests, and get a new disk.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskFailing.md

      # An SSD has used most of its rated endurance.
      - alert: DiskWearOut
        expr: |
          max by (cluster, node, model, serial) (
            last_over_time(quorate_alert_fault{alert="DiskWearOut"}[90s])
            or last_over_time(quorate_alert_fault{alert="DiskWearOut"}[35m]) and on (cluster, node, serial) ALERTS{alertname="DiskWearOut", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: An SSD of {{ $labels.node }} is nearly worn out{{ with $labels.serial }}, serial {{ . }}{{ end }}
          description: >-
            SSD {{ $labels.model }}{{ with $labels.serial }} with the serial number {{ . }}{{ end }} on {{ $labels.node }} has used
            {{ $value | humanizePercentage }} of its rated endurance. Errors become more likely at its end.
            First step: Order a new disk, and check the other disks of the same age in the web interface (node > Disks).
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskWearOut.md

      # A service has failed, systemd does not restart it, and nothing else shows that. A stopped chrony counts too. Only the package sees watchdog-mux.
      - alert: NodeServiceDown
        expr: |
          max by (cluster, node, daemon) (
            last_over_time(quorate_alert_value{alert="NodeServiceDown"}[90s])
            or last_over_time(quorate_alert_value{alert="NodeServiceDown"}[35m]) and on (cluster, node, daemon) ALERTS{alertname="NodeServiceDown", alertstate="firing"}) == 1
        for: 5m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: Service {{ $labels.daemon }} does not run on node {{ $labels.node }}
          description: >-
            Service {{ $labels.daemon }} does not run on node {{ $labels.node }}.
            {{ if eq $labels.daemon "pvescheduler" }}No backup job or replication job starts there.
            {{- else if eq $labels.daemon "pve-ha-crm" }}That node cannot become the HA master. If no node can, nothing restarts HA guests.
            {{- else if eq $labels.daemon "watchdog-mux" }}HA cannot start guests there.
            {{- else if eq $labels.daemon "pve-notify-worker" }}Proxmox VE sends no notifications from there, such as those about backups.
            {{- else }}Its clock can drift.{{ end }}
            First step: On {{ $labels.node }}, run `systemctl start {{ $labels.daemon }}`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeServiceDown.md

      # The clock of a node differs from the others. The wait is for chrony, which sets it in the first minutes after a boot.
      - alert: NodeClockWrong
        expr: |
          max by (cluster, node) (
            last_over_time(quorate_alert_fault{alert="NodeClockWrong"}[90s])
            or last_over_time(quorate_alert_fault{alert="NodeClockWrong"}[35m]) and on (cluster, node) ALERTS{alertname="NodeClockWrong", alertstate="firing"}) > 0
        for: 15m
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: The clock of node {{ $labels.node }} differs from the others
          description: >-
            The clock of node {{ $labels.node }} differs from the others by {{ $value | humanizeDuration }}.
            Logins can fail, and its jobs run at the wrong time.
            First step: On {{ $labels.node }}, run `chronyc sources` to see whether it reaches a time server.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClockWrong.md

  # Outages that only the package sees.
  - name: quorate-core-package
    interval: 15s
    rules:
      # A node with quorum has lost another one, which has quorum too. The wait is longer than a scrape of a dead node can hang.
      - alert: ClusterSplitView
        expr: |
          group by (cluster) (corosync_member_up == 0 and on (cluster, instance) corosync_quorate == 1
            and on (cluster, node) (quorate_node_info and on (cluster, instance) corosync_quorate == 1))
          unless on (cluster) quorate_alert_excused{alert="ClusterSplitView"}
        for: 75s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: Several parts of the cluster have quorum
          description: >-
            The cluster has split, and each part has quorum. Each can start the same guests, which destroys their disks.
            First step: Do not repair the network yet. Choose the part to keep, and stop the guests in the other one that may run twice.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterSplitView.md

      # For 90 s, a node has no access to Ceph, while the exporter of another one has. An election of the monitors takes up to 30 s.
      - alert: CephNodeCutOff
        expr: |
          count_over_time((group by (cluster, node) (quorate_alert_value{alert="CephNodeCutOff"})
            and on (cluster) quorate_source_up{source="ceph"} == 1)[3m:15s]) > 6
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Node {{ $labels.node }} cannot reach Ceph
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $hit := "group by (id, name) (quorate_guest_affected_info{cluster=%q, node=%q, effect='monitors'})" -}}
            Node {{ $labels.node }} cannot reach Ceph, although other nodes can. Its guests with disks there hang
            {{- with printf $hit (or $labels.cluster "") $labels.node | query | sortByLabel "id" }}: {{ template "five" . }}{{ end }}. HA does not move them.
            First step: On {{ $labels.node }}, check the link of the Ceph network with `ip -br link`, and undo the last change of the firewall.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNodeCutOff.md

      # The root file system of a node is read-only or has errors. Its exporter can fail with it.
      - alert: RootFileSystemFailed
        expr: max by (cluster, node) (last_over_time(quorate_alert_value{alert="RootFileSystemFailed"}[35m])) == 1
        for: 0s
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: The root file system of {{ $labels.node }} is read-only or has errors
          description: >-
            The root file system of {{ $labels.node }} is read-only or has errors. Its services can fail, and it may not boot again.
            First step: Migrate its guests to other nodes. If that fails, shut them down from inside.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RootFileSystemFailed.md

      # For a minute, an md array has too few disks to work.
      - alert: RAIDArrayFailed
        expr: count_over_time(group by (cluster, node, pool) (quorate_alert_value{alert="RAIDArrayFailed"})[140s:15s]) > 4
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: RAID array {{ $labels.pool }} on {{ $labels.node }} has failed
          description: >-
            RAID array {{ $labels.pool }} on {{ $labels.node }} has lost too many disks. Guests with disks there get I/O errors, and HA does not move them.
            First step: On {{ $labels.node }}, find the lost disks with `mdadm --detail /dev/{{ $labels.pool }}`, and check their cables and controller.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RAIDArrayFailed.md

      # A ZFS pool or an LVM thin pool has no space for new data. A full one often has a little for a moment, so the end is delayed.
      - alert: LocalPoolFull
        expr: group by (cluster, node, pool) (quorate_alert_value{alert="LocalPoolFull"})
        for: 0s
        keep_firing_for: 5m
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: Pool {{ $labels.pool }} on {{ $labels.node }} has no space left
          description: >-
            Pool {{ $labels.pool }} on {{ $labels.node }} has no space left. Writes hang or fail, so guests with disks there can stop and lose data.
            First step: On {{ $labels.node }}, see what needs the space with `lvs` or `zfs list -o space`, and delete snapshots that are not needed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/LocalPoolFull.md

      # A sensor has reached the critical temperature of its vendor. A CPU does that for seconds under load.
      - alert: TemperatureCritical
        expr: max by (cluster, node, chip, sensor) (quorate_alert_value{alert="TemperatureCritical"})
        for: 2m
        keep_firing_for: 2m
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: Node {{ $labels.node }} is too hot
          description: >-
            Sensor {{ $labels.sensor }} of {{ $labels.chip }} on {{ $labels.node }} measures {{ $value | printf "%.0f" }} °C. The node can switch itself off.
            First step: Move the guests away from the node. If several nodes are hot, cool the room first.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureCritical.md

  - name: quorate-core-missing-data
    interval: 15s
    rules:
      # No exporter of a cluster answers. A job counts as Quorate's if it has delivered pve_cluster_quorum in the last day.
      # A target that has vanished counts as down for a day, so silence this alert if you remove a cluster. That does not
      # apply if it answers with other labels, or if it had no label cluster and any exporter answers.
      # The last two lines add up shorter outages that follow each other. One outage gives them at most 8 samples.
      # The first eight lines only give the value: the median of the causes, because a repair often restarts the exporter, and the
      # message about the end has the last summary. The values are so far apart that a tie still selects one of its two causes.
      # Vanished series are not in the median, or a stop of Prometheus would hide the cause that it finds after its start.
      #     0  no exporter answers, or none of the URLs of an exporter with only a token
      #    -1  that exporter does not answer itself, or was started again without its flags, so that it reads no cluster
      #   -10  the series have vanished: the targets were removed, or Prometheus stores nothing, as with a full disk
      #  -100  the token of that exporter does not work
      # -1000  it does not trust a certificate
      - alert: ClusterUnreachable
        expr: |
          (0 * max by (cluster) (last_over_time(pve_cluster_quorum[1d])) - 10
            unless on (cluster) (quorate_remote_up or up and on (job) last_over_time(pve_cluster_quorum[1d]))
          or quantile_over_time(0.5, (max by (cluster) (
            0 * quorate_remote_up - 100 and on (cluster, instance) quorate_remote_urls_failed{reason=~"token|token_file"}
            or 0 * quorate_remote_up - 1000 and on (cluster, instance) quorate_remote_urls_failed{reason="certificate"}
            or quorate_remote_up or (0 * up and last_over_time(quorate_remote_up[1d]) unless pve_cluster_quorum) - 1
            or up and on (job) last_over_time(pve_cluster_quorum[1d])) <= 0)[4m:15s])
          or group by (cluster) (up))
          and (max by (cluster) (quorate_remote_up or (0 * up and last_over_time(quorate_remote_up[1d]) unless pve_cluster_quorum)
            or up and on (job) last_over_time(pve_cluster_quorum[1d])
            or 0 * last_over_time(pve_cluster_quorum{cluster!=""}[1d]) unless on (instance) pve_cluster_quorum
            or 0 * last_over_time(pve_cluster_quorum[1d]) unless on () pve_cluster_quorum) == 0
          or count_over_time((
            max by (cluster) ((quorate_remote_up or up) and on (job) last_over_time(pve_cluster_quorum[2m])) == 0)[6m:15s]) > 10)
        for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: >-
            {{ if lt $value -100.0 }}The exporter does not trust the certificate of the API
            {{- else if lt $value -10.0 }}The API token of the exporter is rejected or missing
            {{- else if lt $value -1.0 }}Prometheus has no data of the cluster
            {{- else if lt $value 0.0 }}The exporter does not answer, or reads no cluster{{ else }}No node of the cluster answers{{ end }}
          description: >-
            {{ if lt $value -10.0 -}}
            The cluster may work, but is not monitored.
            {{ if ge $value -100.0 }}The exporter's token was deleted, has expired, lacks a permission, or cannot be read.
            Nodes also reject it while pve-cluster does not run.
            {{- else }}The certificate of a node has changed or expired, or the exporter lacks its CA.{{ end }}
            {{- with printf "quorate_remote_urls_failed{cluster=%q, reason='no_answer'}" (or $labels.cluster "") | query }}
            Other nodes do not answer at all: {{ . | first | value }}.{{ end }}
            First step: Open the exporter's status page, which has the error and the repair.
            {{- if ge $value -100.0 }} `quorate connect` on its machine replaces a token that it has created.{{ end }}
            {{- else if lt $value -1.0 -}}
            Prometheus stores nothing, or has lost its targets for this cluster. The cluster may work, but is not monitored.
            First step: Run `df -h` on the machine of Prometheus. If its disk is not full, see the page Targets of Prometheus.
            {{- else if lt $value 0.0 -}}
            The exporter that reads the cluster's API is stopped, lacks its flags, or cannot be reached. The cluster may work, but is not monitored.
            First step: Run `systemctl restart quorate@pve` on its machine, with the instance of this cluster if you have several.
            Or start its container. If it runs, see the page Targets of Prometheus.
            {{- else -}}
            The nodes of the cluster are off or cannot be reached, or all their exporters are stopped. The state of the guests is unknown.
            With the package, a certificate or a password can also be the cause: see the page Targets of Prometheus.
            First step: Try to reach the nodes another way: the web interface of Proxmox VE, SSH, IPMI.
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md

      # None of the exporters that answer could read Ceph's monitors for 90 s of the last 3 minutes. An election takes up to 30 s.
      - alert: CephMonitorsUnreachable
        expr: |
          count_over_time((max by (cluster) (quorate_alert_value{alert="CephMonitorsUnreachable"}) == 0)[3m:15s]) > 6
          or last_over_time(max by (cluster) (quorate_alert_value{alert="CephMonitorsUnreachable"})[35m:15s]) == 0
          and on (cluster) ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"}
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph monitors do not answer or have no quorum
          description: >-
            Ceph's monitors do not answer or have no quorum. Guests with disks in Ceph can hang.
            First step: On a node, run `ceph -s`. If it hangs, start the monitors. If it works, read the exporter's log.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md

      # An exporter does not answer, while another one of the same cluster does. The label node is the target without domain and port.
      - alert: QuorateDown
        expr: |
          last_over_time(min by (cluster, instance) (min_over_time(up[80s]) and on (cluster, job) quorate_source_up)[35m:15s]) == 0
          and on (cluster, instance) (label_replace(up, "node", "$1", "instance", "([^.:]+).*")
            unless on (cluster, node) quorate_alert_excused{alert="QuorateDown"})
        for: 15m
        labels: {severity: warning, subject: exporter, node: '{{ $labels.instance | reReplaceAll "([.][a-zA-Z].*|:[0-9]+)$" "" }}'}
        annotations:
          summary: The exporter at {{ $labels.instance }} does not answer
          description: >-
            The exporter at {{ $labels.instance }} does not answer, so most alerts about the guests of its node cannot fire.
            First step: If the node is up, run `systemctl restart quorate` there, or `quorate setup` if it is new. This does not affect guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md

      # A node is in the cluster, or reboots, and no target has answered as that node in the last day. Such a target can also be down,
      # which QuorateDown reports, so there must be fewer targets than nodes too. An exporter with only a token has none of these metrics.
      # The offset gives each target of a new job the time for its first scrape.
      - alert: NodeNotMonitored
        expr: |
          last_over_time((group by (cluster, node) (corosync_member_up and max_over_time(corosync_member_up[20m] offset 30s) == 1)
            unless on (cluster, node) (last_over_time(quorate_node_info[1d]) and on (cluster, job, instance) up)
            unless on (cluster, node) quorate_alert_excused{alert="NodeNotMonitored"}
            and on (cluster) count by (cluster) (up and on (cluster, job) corosync_member_up)
              < max by (cluster) (count by (cluster, instance) (corosync_member_up)))[80s:15s])
        for: 30m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus does not monitor node {{ $labels.node }}
          description: >-
            Node {{ $labels.node }} is a member of the cluster, but no target of Prometheus. A failing disk or a crashed guest without HA is not reported there.
            First step: Run `quorate setup` on any node, which prints the scrape job with {{ $labels.node }}. Put that job into prometheus.yml.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotMonitored.md

      # An exporter is older than this file. The label node is as in QuorateDown.
      - alert: QuorateExporterTooOld
        expr: |
          group by (cluster, instance) (last_over_time(quorate_source_up[90s]))
            unless on (cluster, instance) last_over_time(quorate_core_metrics_version[90s]) >= 4
        for: 5m
        labels: {severity: warning, subject: exporter, node: '{{ $labels.instance | reReplaceAll "([.][a-zA-Z].*|:[0-9]+)$" "" }}'}
        annotations:
          summary: The exporter at {{ $labels.instance }} is too old for these alerts
          description: >-
            The exporter at {{ $labels.instance }} is older than core.yaml. It lacks metrics that this file reads, so most alerts cannot fire.
            First step: Upgrade the exporter to the release of core.yaml. Until then, use the core.yaml of the exporter's release.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterTooOld.md

      # One or more exporters answer, but cannot read a source, such as corosync, the API of Proxmox VE or Ceph's manager.
      # That was so for 5 of the last 15 minutes.
      - alert: QuorateSourceDown
        expr: |
          count_over_time(group by (cluster, source) (quorate_alert_value{alert="QuorateSourceDown"} == 0)[15m:15s]) > 18
          and on (cluster, source) last_over_time(quorate_alert_value{alert="QuorateSourceDown"}[80s]) == 0
        for: 30s
        keep_firing_for: 2m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: >-
            {{ if eq $labels.source "alerts_file" }}The alerts file has a mistake
            {{- else if eq $labels.source "node_disks" }}The pools and disks of a node are not read
            {{- else if eq $labels.source "node_services" }}The services of a node are not read
            {{- else if eq $labels.source "pbs" }}An exporter cannot read Proxmox Backup Server
            {{- else }}An exporter gets no data from {{ $labels.source }}{{ end }}
          description: >-
            {{ $cluster := or $labels.cluster "" -}}
            {{ if eq $labels.source "alerts_file" -}}
            The exporter's alerts file has a mistake
            {{- with printf "quorate_alerts_file_mistake_line{cluster=%q} > 0" $cluster | query }} in line {{ . | first | value }}{{ end }},
            so the last good one stays in effect.
            First step: Open the exporter's status page or its log, which say what is wrong, and correct the file.
            {{- else if eq $labels.source "pbs" -}}
            The exporter cannot read the backups
            {{- range $i, $s := printf "quorate_backup_storage_read{cluster=%q, reason!~'|pending|disabled'}" $cluster | query | sortByLabel "storage" -}}
            {{ if $i }},{{ end }} on {{ $s.Labels.storage }} ({{ $s.Labels.reason }}){{ end }}, so it is unknown whether they exist.
            First step: Run `quorate check` as root on the exporter's machine, or read the exporter's log.
            {{- else -}}
            {{ $failed := printf "quorate_source_node_failed{cluster=%q, source=%q}" $cluster $labels.source -}}
            {{ $down := printf "quorate_source_up{cluster=%q, source=%q} == 0" $cluster $labels.source -}}
            {{ $nodes := printf "group by (node) (%s or quorate_node_info{cluster=%q} and on (job, instance) %s)" $failed $cluster $down -}}
            {{ $hangs := printf "quorate_source_node_failed{cluster=%q, source=%q, request!=''}" $cluster $labels.source | query | sortByLabel "node" -}}
            {{ with $hangs -}}
            {{ first . | label "node" }} has not answered the request for {{ first . | label "request" }}, so the exporter sends it no more of that kind.
            {{ end -}}
            An exporter gets no data from the source {{ $labels.source }}
            {{- range $i, $n := query $nodes | sortByLabel "node" }}{{ if $i }},{{ else }} of{{ end }} {{ $n.Labels.node }}{{ end }},
            so alerts that need this data cannot fire. The query `quorate_source_up == 0` shows the exporter.
            First step: {{ with $hangs }}{{ $node := first . | label "node" -}}
            Repair what hangs on {{ $node }}, and then run `pvesh create /nodes/{{ $node }}/services/pvedaemon/restart` there.
            {{- else }}Run `quorate check` as root on the exporter's machine, or read the exporter's log.{{ end }}
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md

      # A node is online, but its pvestatd has sent nothing for 5 minutes. The web interface shows grey question marks.
      # A node that shuts down does not count.
      - alert: NodeStatusUnknown
        expr: max by (cluster, node) (quorate_alert_value{alert="NodeStatusUnknown"}) == 1
        for: 2m
        keep_firing_for: 90s
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: pvestatd on node {{ $labels.node }} reports nothing
          description: >-
            {{ define "five" }}{{ range $i, $guest := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}
            {{- .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with .Labels.name }} ({{ . }}){{ end }}
            {{- end }}{{ end }}{{ if gt (len .) 5 }} and {{ slice . 5 | len }} more{{ end }}{{ end -}}
            {{ $suspected := "group by (id, name) (quorate_guest_affected_info{cluster=%q, node=%q, effect='storage_suspected'})" -}}
            {{ with printf $suspected (or $labels.cluster "") $labels.node | query | sortByLabel "id" -}}
            pvestatd on {{ $labels.node }} probably waits for a storage. That can be one without guests, such as a NAS for backups.
            Otherwise these running guests can hang: {{ template "five" . }}.
            First step: Test whether such a guest can still write to its disk. Then check the servers of the shared storages.
            {{- else -}}
            pvestatd on {{ $labels.node }} is dead, or waits for a storage. The state of the storages of this node is unknown.
            First step: On {{ $labels.node }}, run `pvesm status`. If it hangs, repair that storage. Otherwise run `systemctl restart pvestatd`.
            {{- end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeStatusUnknown.md

      # The API token of the exporter expires within a week.
      - alert: QuorateTokenExpires
        expr: min by (cluster) (last_over_time(quorate_alert_fault{alert="QuorateTokenExpires"}[3m]) > 0) - time()
        for: 0s
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The API token of the exporter expires soon
          description: >-
            The exporter's API token expires in {{ $value | humanizeDuration }}. After that, alerts about guests, storages and HA cannot fire.
            This alert also ends when the token has expired.
            First step: Run `quorate check` as root on the machine of the exporter. It prints the commands that extend or replace the token.
            With the package, run `quorate setup`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateTokenExpires.md

      # The exporter cannot write to its state directory. One with only a token has no label node.
      - alert: QuorateFaultsNotSaved
        expr: max by (cluster, node) (max_over_time(quorate_alert_value{alert="QuorateFaultsNotSaved"}[90s])) == 1
        for: 30m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The exporter{{ with $labels.node }} on {{ . }}{{ end }} cannot save its state
          description: >-
            The exporter{{ with $labels.node }} on {{ . }}{{ end }} cannot save its state.
            With only a token, it does not read the pools and disks of the nodes. The other alerts still work.
            After a restart, it can miss a failed node, or mistake a stopped guest for one that has crashed.
            First step: Read the error in the exporter's log, and check the free space of its state directory.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateFaultsNotSaved.md

      # The disk with the data of Prometheus has less than 10 % and less than 5 GiB free. Only an exporter of `quorate connect` reads it.
      - alert: MonitoringDiskNearFull
        expr: max by (cluster) (max_over_time(quorate_alert_value{alert="MonitoringDiskNearFull"}[90s])) == 1
        for: 5m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The disk of Prometheus is nearly full
          description: >-
            The disk with the data of Prometheus has less than 10 % free. When it is full, no fault of the cluster is reported.
            First step: Run `df -h` on the machine of Prometheus, and free some space or enlarge that disk.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MonitoringDiskNearFull.md

      # Other machines can read the exporter without a login, and nobody has chosen that. One with only a token has no label node.
      - alert: QuorateExporterOpen
        expr: max by (cluster, node) (max_over_time(quorate_alert_value{alert="QuorateExporterOpen"}[90s])) == 1
        for: 1h
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The exporter{{ with $labels.node }} on {{ . }}{{ end }} has no login
          description: >-
            Each machine that reaches the exporter{{ with $labels.node }} on {{ . }}{{ end }} can read the names of guests, software versions and serial numbers.
            First step: If Prometheus runs on the same machine, give the exporter `--web.listen-address=localhost:9921`, and restart it.
            With the package, run `quorate setup --secure` instead.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterOpen.md

      # Several clusters or standalone nodes have the same label cluster, or none.
      # Clusters of the same name are found too, because there are then more exporters than a cluster has nodes.
      - alert: QuorateClustersMixed
        expr: |
          last_over_time((count by (cluster) (group by (cluster, id) (pve_cluster_info and on (job) quorate_source_up)
            or (pve_cluster_quorum == 1 unless on (cluster, instance) (quorate_source_up{source="corosync"} or pve_cluster_info))) > 1
          or count by (cluster) (pve_cluster_quorum) > max by (cluster) (count by (cluster, instance) (corosync_member_up)))[80s:15s])
          unless on (cluster) quorate_alert_excused{alert="QuorateClustersMixed"}
        for: 5m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus treats several clusters as one, or scrapes a node twice
          description: >-
            Prometheus treats several clusters or standalone nodes as one, or scrapes a node twice. The quorum of one can hide its loss in another.
            First step: Keep one target for each node, and add `labels: {cluster: NAME}` to the targets of each cluster.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateClustersMixed.md

      # Prometheus has no data from any exporter: the scrape job is missing or wrong, or none of its targets answers.
      - alert: QuorateNoTargets
        expr: absent(pve_cluster_quorum) and absent(quorate_remote_up)
        for: 10m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus gets no metrics of Quorate
          description: >-
            Prometheus gets no metrics from any exporter of Quorate, so no cluster is monitored.
            First step: Check the scrape job on the page Targets of Prometheus.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateNoTargets.md
