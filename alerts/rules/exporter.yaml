# Generated from alerts/source in the repository of Quorate. Do not edit.

# The exporter itself. If the exporter or one of its sources does not work, the metrics for other alerts are missing.
#
# A scrape fails while the exporter restarts (one second) or the node reboots.
groups:
  - name: quorate-exporter
    interval: 15s
    rules:
      # After a start or a reload of Prometheus, targets exist with the first scrape. Service discovery can need some minutes.
      - alert: QuorateNoTargets
        expr: absent(up{job="proxmox"})
        for: 10m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: Prometheus has no targets in its scrape job {{ $labels.job }}. No alert about any cluster can fire.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateNoTargets.md
          summary: 'Prometheus monitors no cluster: job {{ $labels.job }} has no targets{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that QuorateDown reports.
      - record: quorate:exporter_down
        expr: |-
          0 * quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 1
          or quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 0
          and on (cluster) (up{job="proxmox"} == 1 unless on (cluster, instance) quorate_network_up{network=~"corosync.*", job=~"proxmox|ceph|quorate-ceph"} == 0)
          unless on (cluster, instance) quorate:standalone
          unless on (cluster, node) quorate:node_up == 0
          unless on (cluster) max by (cluster) (pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"}) == 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, QuorateDown reads the last value.
      - record: quorate:exporter_down:lasting
        expr: |-
          min_over_time(quorate:exporter_down[5m]) == 0
          or quorate:exporter_down and quorate:exporter_down offset 5m > 0

      # 1 only for nodes that are members of the cluster, or whose state is unknown. up == 0 alone can also be a dead node.
      # If the only nodes that answer have lost a network, Prometheus probably runs there and is cut off itself.
      # 20 scrapes. When a node boots, its exporter starts later than corosync, and an upgrade stops the exporter for some
      # seconds. Both take less time.
      - alert: QuorateDown
        expr: |-
          max by (cluster, node) ((quorate:exporter_down > 0
          or ((last_over_time(quorate:exporter_down:lasting[2h]) or last_over_time(quorate:exporter_down:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 5m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md
          summary: The exporter of node {{ $labels.node }} does not answer{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that NodeNotMonitored reports.
      - record: quorate:node_not_monitored:seen
        expr: |-
          quorate:node_up == 1 unless on (cluster, node) quorate:instance_node
          and on (cluster) count by (cluster) (up{job="proxmox"}) < count by (cluster) (quorate:node_up)
          and on (cluster) corosync_quorate{job=~"proxmox|ceph|quorate-ceph"}

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeNotMonitored reads the last value.
      - record: quorate:node_not_monitored:lasting
        expr: |-
          group without () (quorate:node_not_monitored:seen and present_over_time(quorate:node_not_monitored:seen[45s])) and quorate:node_not_monitored:seen offset 15m and quorate:node_not_monitored:seen offset 30m
          or 0 * (
            ((last_over_time(quorate:node_not_monitored:lasting[2h]) or last_over_time(quorate:node_not_monitored:lasting:last_7d[2h])) > 0) and on (cluster) quorate:node_up unless (quorate:node_up unless on (cluster, node) quorate:instance_node)
          ) unless (quorate:node_not_monitored:seen and present_over_time(quorate:node_not_monitored:seen[45s]))

      # A member of the cluster is no target of Prometheus. The node of a target that has never answered can be unknown, so there must
      # also be fewer targets than nodes.
      # It is over when the node has a target, or is removed.
      - alert: NodeNotMonitored
        expr: |-
          quorate:node_not_monitored:seen and present_over_time(quorate:node_not_monitored:seen[45s])
          or ((last_over_time(quorate:node_not_monitored:lasting[2h]) or last_over_time(quorate:node_not_monitored:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 30m # time to install the exporter on a node that has just joined
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: '{{ $labels.node }} is a member of the cluster, but no target of Prometheus. A failing disk or a crashed guest without HA is not reported there.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotMonitored.md
          summary: Prometheus does not monitor node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateSourceDown reports.
      - record: quorate:source_down:seen
        expr: |-
          quorate_source_up{job=~".+"} == 0 unless quorate_source_stuck_seconds{job=~".+"} > 30
          unless on (cluster) max by (cluster) (pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"}) == 0
          unless (quorate_source_up{source=~"ceph|ceph_mgr", job=~".+"} and on (cluster) avg by (cluster) (quorate_source_up{source="ceph", job=~".+"}) < 0.5)
          unless (quorate_source_up{source="ceph_mgr", job=~".+"} and on (cluster) max by (cluster) (quorate_source_up{source="ceph_mgr", job=~".+"}) == 0)
          unless (last_over_time(quorate:source_stuck:lasting[2h]) or last_over_time(quorate:source_stuck:lasting:last_7d[2h])) > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, QuorateSourceDown reads the last value.
      - record: quorate:source_down:lasting
        expr: |-
          group without () (quorate:source_down:seen and present_over_time(quorate:source_down:seen[45s])) and quorate:source_down:seen offset 3m30s and quorate:source_down:seen offset 7m
          or 0 * (
            ((last_over_time(quorate:source_down:lasting[2h]) or last_over_time(quorate:source_down:lasting:last_7d[2h])) > 0) and on (cluster, job, instance) up{job=~".+"} == 1 unless quorate_source_up{job=~".+"} == 0
          ) unless (quorate:source_down:seen and present_over_time(quorate:source_down:seen[45s]))

      # If the source hangs, QuorateSourceStuck fires instead. The time for Ceph begins when monitors and manager answer other
      # exporters. Otherwise this alert would be sent at the end of their outage, for the node that is scraped last.
      # A source that fails and then hangs, or the other way round, is still the same fault, and keeps its first alert.
      # The source answers, or the exporter no longer has it.
      # An upgrade restarts the services of a node over some minutes. In addition, this alert must fire later than the one
      # that names the cause and suppresses it. CephOSDHostDown, for example, needs 5 minutes, and Ceph up to one more to
      # mark the OSDs as down.
      - alert: QuorateSourceDown
        expr: |-
          max by (cluster, node, source) (
            ((quorate:source_down:seen and present_over_time(quorate:source_down:seen[45s])
          or ((last_over_time(quorate:source_down:lasting[2h]) or last_over_time(quorate:source_down:lasting:last_7d[2h])) > 0) and on (cluster, job, instance) up{job=~".+"}) unless quorate_source_up{job=~".+"} == 1) * on (cluster, instance) group_left (node) quorate:instance_node
          )
        for: 7m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The metrics of {{ $labels.source }} are missing for {{ $labels.node }}, so alerts about them cannot fire. {{ if eq $labels.source "pve" }}pveproxy or pvedaemon may be down or hang{{ else }}The service may be down{{ end }}, or the exporter has no access.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md
          summary: The exporter on node {{ $labels.node }} gets no data from {{ $labels.source }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateSourceStuck reports.
      - record: quorate:source_stuck:seen
        expr: |-
          quorate_source_stuck_seconds{job=~".+"} > 30
          unless on (cluster) max by (cluster) (pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"}) == 0
          unless (last_over_time(quorate:source_down:lasting[2h]) or last_over_time(quorate:source_down:lasting:last_7d[2h])) > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, QuorateSourceStuck reads the last value.
      - record: quorate:source_stuck:lasting
        expr: |-
          group without () (quorate:source_stuck:seen and present_over_time(quorate:source_stuck:seen[45s])) and quorate:source_stuck:seen offset 3m30s and quorate:source_stuck:seen offset 7m
          or 0 * (
            ((last_over_time(quorate:source_stuck:lasting[2h]) or last_over_time(quorate:source_stuck:lasting:last_7d[2h])) > 0) and on (cluster, job, instance) up{job=~".+"} == 1 unless quorate_source_up{job=~".+"} == 0
          ) unless (quorate:source_stuck:seen and present_over_time(quorate:source_stuck:seen[45s]))

      # A call normally takes less than 3 s. If it has not returned after 30 s, the service hangs.
      # As long as for QuorateSourceDown: the alert about the effect on the cluster (NodeCorosyncDown, CephNoActiveMgr) must
      # fire first, because it suppresses this one.
      - alert: QuorateSourceStuck
        expr: |-
          max by (cluster, node, source) (
            ((quorate:source_stuck:seen and present_over_time(quorate:source_stuck:seen[45s])
          or 0 * ((last_over_time(quorate:source_stuck:lasting[2h]) or last_over_time(quorate:source_stuck:lasting:last_7d[2h])) > 0) and on (cluster, job, instance) up{job=~".+"}) unless (quorate_source_up{job=~".+"} == 1 and quorate_source_stuck_seconds{job=~".+"} <= 30)) * on (cluster, instance) group_left (node) quorate:instance_node
          )
        for: 7m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: '{{ $labels.source }} on {{ $labels.node }} has not answered the exporter for {{ with $value }}{{ . | humanizeDuration }}{{ else }}a long time{{ end }}. Its metrics are missing, so alerts about them cannot fire.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceStuck.md
          summary: '{{ $labels.source }} hangs on node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that QuorateCollectorFailing reports.
      - record: quorate:collector_failing:seen
        expr: |-
          (1 - avg_over_time(quorate_scrape_collector_success{collector!="disk", job=~".+"}[10m]) > 0.5)
          * on (cluster, instance) group_left (node) quorate:instance_node
          unless on (cluster, instance) min_over_time(quorate_source_up{job=~".+"}[10m]) == 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, QuorateCollectorFailing reads the last value.
      - record: quorate:collector_failing:lasting
        expr: |-
          group without () (quorate:collector_failing:seen and present_over_time(quorate:collector_failing:seen[45s])) and quorate:collector_failing:seen offset 2m30s and quorate:collector_failing:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:collector_failing:lasting[2h]) or last_over_time(quorate:collector_failing:lasting:last_7d[2h])) > 0) and on (cluster, job, instance) up{job=~".+"} == 1
            unless on (cluster, job, instance, collector) avg_over_time(quorate_scrape_collector_success{job=~".+"}[10m]) < 0.5
          ) unless (quorate:collector_failing:seen and present_over_time(quorate:collector_failing:seen[45s]))

      # All sources answer, so the cause is the exporter itself, or the answers come too late. If a source is down, only
      # QuorateSourceDown fires. For disks, DisksNotRead fires.
      # The value covers 10 minutes. A fault that ends by itself after 5 more needs no message.
      - alert: QuorateCollectorFailing
        expr: |-
          max by (cluster, node, collector) ((quorate:collector_failing:seen and present_over_time(quorate:collector_failing:seen[45s])
          or 0 * ((last_over_time(quorate:collector_failing:lasting[2h]) or last_over_time(quorate:collector_failing:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 5m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of its runs failed in 10 minutes, although all sources answer.{{ else }}Most of its runs failed.{{ end }} Most of its metrics are missing, so alerts about them cannot fire.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCollectorFailing.md
          summary: Collector {{ $labels.collector }} of the exporter on node {{ $labels.node }} fails{{ with $labels.cluster }} ({{ . }}){{ end }}

      # All rules use the label cluster to separate clusters. Without it, the quorum of one cluster hides the loss of quorum
      # in another. A node that belongs to no cluster always reports quorum, and counts as a cluster of its own.
      # When a cluster is renamed, Prometheus sees both names for one scrape.
      - alert: QuorateClustersMixed
        expr: |-
          count by (cluster) (
            group by (cluster, id) (
              pve_cluster_info{job=~"proxmox|ceph|quorate-ceph"}
              or on (cluster, instance)
              pve_up{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, instance) quorate_source_up{source="corosync", job=~"proxmox|ceph|quorate-ceph"}
            )
          ) > 1
          and on (cluster) pve_cluster_info{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: Targets of {{ $value | humanize }} clusters have the same label cluster{{ with $labels.cluster }}="{{ . }}"{{ end }}, or none. The good state of one cluster can hide a failure of another.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateClustersMixed.md
          summary: Prometheus treats {{ $value | humanize }} clusters as one{{ with $labels.cluster }} ({{ . }}){{ end }}

  # Faults that must last for long.
  - name: quorate-exporter-lasting
    interval: 1m
    rules:
      # The fault that NodeStatusUnknown reports.
      - record: quorate:node_status_unknown:seen
        expr: |-
          quorate:node_online == 1 unless quorate:node_uptime:seconds
          and on (cluster) (
            quorate:node_uptime:seconds
            or quorate:storage_listed unless on (cluster, node, storage) quorate:storage_up
            or quorate:guest_listed unless on (cluster, id) quorate:guest_up
          )
          unless on (cluster, node) max by (cluster, node) (quorate_node_status_unknown{job=~"proxmox|ceph|quorate-ceph"}) == 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeStatusUnknown reads the last value.
      - record: quorate:node_status_unknown:lasting
        expr: |-
          group without () (quorate:node_status_unknown:seen and present_over_time(quorate:node_status_unknown:seen[2m15s])) and quorate:node_status_unknown:seen offset 1m and quorate:node_status_unknown:seen offset 2m
          or 0 * (
            ((last_over_time(quorate:node_status_unknown:lasting[2h]) or last_over_time(quorate:node_status_unknown:lasting:last_7d[2h])) > 0) and on (cluster) quorate:node_online
            unless (quorate:node_online unless quorate:node_uptime:seconds)
            unless on (cluster, node) (quorate:instance_node unless on (cluster, node) (quorate:node_online) unless on (cluster) quorate:node_up)
          ) unless (quorate:node_status_unknown:seen and present_over_time(quorate:node_status_unknown:seen[2m15s]))

      # The node is online, but Proxmox VE has had no numbers from its pvestatd for five minutes. If that is true of all nodes, the
      # guests and storages without a status show that the list of resources was read. The exporters omit old numbers earlier, and
      # report 0 until the five minutes are over, and while the node shuts down.
      # It is over with new numbers, or when the node is removed.
      # Proxmox VE has waited five minutes already. After a boot, pvestatd reports the node before it reads any storage.
      - alert: NodeStatusUnknown
        expr: |-
          quorate:node_status_unknown:seen and present_over_time(quorate:node_status_unknown:seen[2m15s])
          or ((last_over_time(quorate:node_status_unknown:lasting[2h]) or last_over_time(quorate:node_status_unknown:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 2m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: 'pvestatd on {{ $labels.node }} is dead or hangs. If it waits for a storage, guests with disks there hang too.{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage_suspected'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} That can hit {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }} Alerts about the storages of this node cannot fire.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeStatusUnknown.md
          summary: pvestatd on node {{ $labels.node }} reports nothing{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Corosync uses the link, but the exporters get no answer on it. So no alert about delay or loss can fire for this link.
      # While exporters are installed on one node after the other, some do not answer yet.
      - alert: QuorateLinksNotMeasured
        expr: |-
          count by (cluster) (
            (rate(corosync_link_probe_sent_total{job=~"proxmox|ceph|quorate-ceph"}[10m]) == 0)
            and on (cluster, instance, peer, link)
            (corosync_link_connected{job=~"proxmox|ceph|quorate-ceph"} == 1)
          )
        for: 1h
        labels:
          severity: info
          subject: exporter
        annotations:
          description: Delay and packet loss are unknown on {{ $value | humanize }} links that corosync uses. Probably a firewall between the nodes blocks UDP port 9921 and ICMP.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateLinksNotMeasured.md
          summary: The exporters cannot measure {{ $value | humanize }} corosync links{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Infinite if the API has answered for 2 minutes, and the token has no such time. Unknown after the token has expired.
      - record: quorate:token_expiry_timestamp_seconds:min
        expr: |-
          min by (cluster) (quorate_pve_token_expiry_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          or Inf * max by (cluster) (quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} * quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} offset 2m == 1)

      # `quorate setup` renews a token when a third of its time is left, which is a week if it is valid for three. After the token has
      # expired, QuorateSourceDown fires too.
      - alert: QuorateTokenExpires
        expr: (last_over_time(quorate:token_expiry_timestamp_seconds:min[2h]) or last_over_time(quorate:token_expiry_timestamp_seconds:min:last_30d[2h])) - time() < 7 * 86400 and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 10m # while the token is renewed, some exporters still have the old one
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: After that, the exporters cannot read the API of Proxmox VE, so alerts about guests, storages and HA cannot fire. `quorate setup` renews the token.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateTokenExpires.md
          summary: The API token of the exporters {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}expires soon or has expired{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateFactsOld reports.
      - record: quorate:facts_old
        expr: |-
          (quorate_pve_facts_read_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} == bool quorate_pve_facts_read_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} offset 10m)
          * on (cluster, job, instance) group_left (node) quorate_node_info{job=~"proxmox|ceph|quorate-ceph"}
          unless on (cluster, instance) min_over_time(quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"}[2m]) == 0

      # The exporter reads these values once a minute from the API. If the API is down, only QuorateSourceDown fires. A time that
      # changes is new, even if the clock of the node is wrong.
      # The expression waits for ten missed readings. After the API was down, the exporter has 5 minutes for a new one.
      - alert: QuorateFactsOld
        expr: max by (cluster, node) ((((last_over_time(quorate:facts_old[2h]) or last_over_time(quorate:facts_old:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 5m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The exporter read the backup jobs, the version, the quorum device and the subscription more than 10 minutes ago. A guest without a backup may not be reported.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateFactsOld.md
          summary: Some values of Proxmox VE on node {{ $labels.node }} are out of date{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateExporterOpen reports.
      - record: quorate:exporter_open
        expr: max by (cluster, node) (quorate_exporter_open{job=~"proxmox|ceph|quorate-ceph"})

      - alert: QuorateExporterOpen
        expr: ((last_over_time(quorate:exporter_open[2h]) or last_over_time(quorate:exporter_open:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 1h # time to run `quorate setup` after an upgrade
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: Each machine that reaches it can read the names of guests, software versions and serial numbers.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterOpen.md
          summary: The exporter{{ with $labels.node }} on node {{ . }}{{ end }} has no login{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateCertificateNotRenewed reports.
      - record: quorate:certificate_not_renewed
        expr: max by (cluster, node) (quorate_certificate_renewal_failed{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, QuorateCertificateNotRenewed reads the last value.
      - record: quorate:certificate_not_renewed:lasting
        expr: |-
          min_over_time(quorate:certificate_not_renewed[12h]) == 0
          or quorate:certificate_not_renewed and quorate:certificate_not_renewed offset 12h > 0

      # With TLS from `quorate setup`, each exporter renews its own certificate. Without it, the metric is 0.
      - alert: QuorateCertificateNotRenewed
        expr: |-
          quorate:certificate_not_renewed > 0
          or ((last_over_time(quorate:certificate_not_renewed:lasting[2h]) or last_over_time(quorate:certificate_not_renewed:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 12h # time to replace the CA, or to repair /etc/pve; months remain
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: 'Safari can refuse its status page. The pagers can read it until its certificate expires: `quorate check` on that node shows when. `journalctl -u quorate -g certificate` shows the reason.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCertificateNotRenewed.md
          summary: The exporter on node {{ $labels.node }} cannot renew its certificate{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-exporter-last-known
    interval: 4m
    rules:
      - record: quorate:exporter_down:lasting:last_7d
        expr: last_over_time(quorate:exporter_down:lasting[6d22h])

      - record: quorate:node_not_monitored:lasting:last_7d
        expr: last_over_time(quorate:node_not_monitored:lasting[6d22h])

      - record: quorate:source_stuck:lasting:last_7d
        expr: last_over_time(quorate:source_stuck:lasting[6d22h])

      - record: quorate:source_down:lasting:last_7d
        expr: last_over_time(quorate:source_down:lasting[6d22h])

      - record: quorate:collector_failing:lasting:last_7d
        expr: last_over_time(quorate:collector_failing:lasting[6d22h])

      - record: quorate:node_status_unknown:lasting:last_7d
        expr: last_over_time(quorate:node_status_unknown:lasting[6d22h])

      - record: quorate:token_expiry_timestamp_seconds:min:last_30d
        expr: last_over_time(quorate:token_expiry_timestamp_seconds:min[29d22h])

      - record: quorate:facts_old:last_7d
        expr: last_over_time(quorate:facts_old[6d22h])

      - record: quorate:exporter_open:last_1d
        expr: last_over_time(quorate:exporter_open[22h])

      - record: quorate:certificate_not_renewed:lasting:last_1d
        expr: last_over_time(quorate:certificate_not_renewed:lasting[22h])
