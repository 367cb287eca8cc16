# The exporter itself. If the exporter or one of its sources does not work, the metrics for other alerts are missing.
#
# A scrape fails while the exporter restarts (one second) or the node reboots.
groups:
  - name: quorate-exporter
    interval: 15s
    rules:
      - alert: QuorateNoTargets
        expr: absent(up{job="proxmox"})
        # After a start or a reload of Prometheus, targets exist with the first scrape. Service discovery can need some minutes.
        for: 10m
        severity: warning
        object: [job]
        ends_by_itself: it is about the absence itself
        short: Prometheus monitors no cluster
        title: 'Prometheus monitors no cluster: job {{ $labels.job }} has no targets'
        end: job {{ $labels.job }} has targets again
        description: 'Prometheus has no targets in its scrape job {{ $labels.job }}. No alert about any cluster can fire.'

      # 1 only for nodes that are members of the cluster, or whose state is unknown. up == 0 alone can also be a dead node.
      # If the only nodes that answer have lost a network, Prometheus probably runs there and is cut off itself.
      - alert: QuorateDown
        fault: |
          0 * quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 1
          or quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 0
          and on (cluster) (up{job="proxmox"} == 1 unless on (cluster, instance) quorate_network_up{network=~"corosync.*"} == 0)
          unless on (cluster, instance) quorate:standalone
          unless on (cluster, node) quorate:node_up == 0
          unless on (cluster) max by (cluster) (pve_cluster_quorum) == 0
        recorded_as: quorate:exporter_down
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node) ($firing())
        # 20 scrapes. When a node boots, its exporter starts later than corosync, and an upgrade stops the exporter for some
        # seconds. Both take less time.
        for: 5m
        severity: warning
        about: [node]
        short: The exporter does not answer
        title: 'The exporter of node {{ $labels.node }} does not answer'
        end: the exporter on node {{ $labels.node }} answers again
        description: 'The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.'

      # A member of the cluster is no target of Prometheus. The node of a target that has never answered can be unknown, so there must
      # also be fewer targets than nodes.
      - alert: NodeNotMonitored
        fault: |
          quorate:node_up == 1 unless on (cluster, node) quorate:instance_node
          and on (cluster) count by (cluster) (up{job="proxmox"}) < count by (cluster) (quorate:node_up)
          and on (cluster) corosync_quorate
        recorded_as: quorate:node_not_monitored:seen
        # It is over when the node has a target, or is removed.
        healthy: $held() and on (cluster) quorate:node_up unless (quorate:node_up unless on (cluster, node) quorate:instance_node)
        hold: 7d
        for: 30m # time to install the exporter on a node that has just joined
        severity: warning
        about: [node]
        short: The node is not monitored
        title: 'Prometheus does not monitor node {{ $labels.node }}'
        end: node {{ $labels.node }} is monitored, or was removed
        description: '{{ $labels.node }} is a member of the cluster, but no target of Prometheus. A failing disk or a crashed guest without HA is not reported there.'

      # If the source hangs, QuorateSourceStuck fires instead. The time for Ceph begins when monitors and manager answer other
      # exporters. Otherwise this alert would be sent at the end of their outage, for the node that is scraped last.
      # A source that fails and then hangs, or the other way round, is still the same fault, and keeps its first alert.
      - alert: QuorateSourceDown
        fault: |
          quorate_source_up{$any_job()} == 0 unless quorate_source_stuck_seconds{$any_job()} > 30
          unless on (cluster) max by (cluster) (pve_cluster_quorum) == 0
          unless (quorate_source_up{source=~"ceph|ceph_mgr"} and on (cluster) avg by (cluster) (quorate_source_up{source="ceph"}) < 0.5)
          unless (quorate_source_up{source="ceph_mgr"} and on (cluster) max by (cluster) (quorate_source_up{source="ceph_mgr"}) == 0)
          unless $last_known(quorate:source_stuck:lasting, 7d) > 0
        recorded_as: quorate:source_down:seen
        # The source answers, or the exporter no longer has it.
        healthy: $held() and on (cluster, job, instance) up{$any_job()} == 1 unless quorate_source_up{$any_job()} == 0
        hold: 7d
        while: on (cluster, job, instance) up{$any_job()}
        expr: |
          max by (cluster, node, source) (
            ($firing() unless quorate_source_up{$any_job()} == 1) * on (cluster, instance) group_left (node) quorate:instance_node
          )
        # An upgrade restarts the services of a node over some minutes. In addition, this alert must fire later than the one
        # that names the cause and suppresses it. CephOSDHostDown, for example, needs 5 minutes, and Ceph up to one more to
        # mark the OSDs as down.
        for: 7m
        severity: warning
        about: [node]
        object: [source]
        short: A source of the exporter is down
        title: 'The exporter on node {{ $labels.node }} gets no data from {{ $labels.source }}'
        end: the exporter on node {{ $labels.node }} no longer lacks data from {{ $labels.source }}
        description: 'The metrics of {{ $labels.source }} are missing for {{ $labels.node }}, so alerts about them cannot fire. {{ if eq $labels.source "pve" }}pveproxy or pvedaemon may be down or hang{{ else }}The service may be down{{ end }}, or the exporter has no access.'

      # A call normally takes less than 3 s. If it has not returned after 30 s, the service hangs.
      - alert: QuorateSourceStuck
        fault: |
          quorate_source_stuck_seconds{$any_job()} > 30
          unless on (cluster) max by (cluster) (pve_cluster_quorum) == 0
          unless $last_known(quorate:source_down:lasting, 7d) > 0
        recorded_as: quorate:source_stuck:seen
        healthy: $held() and on (cluster, job, instance) up{$any_job()} == 1 unless quorate_source_up{$any_job()} == 0
        hold: 7d
        while: on (cluster, job, instance) up{$any_job()}
        expr: |
          max by (cluster, node, source) (
            ($firing() unless (quorate_source_up{$any_job()} == 1 and quorate_source_stuck_seconds{$any_job()} <= 30)) * on (cluster, instance) group_left (node) quorate:instance_node
          )
        # As long as for QuorateSourceDown: the alert about the effect on the cluster (NodeCorosyncDown, CephNoActiveMgr) must
        # fire first, because it suppresses this one.
        for: 7m
        severity: warning
        about: [node]
        object: [source]
        short: A source of the exporter hangs
        title: '{{ $labels.source }} hangs on node {{ $labels.node }}'
        end: no request to {{ $labels.source }} hangs on node {{ $labels.node }}
        description: '{{ $labels.source }} on {{ $labels.node }} has not answered the exporter for {{ with $value }}{{ . | humanizeDuration }}{{ else }}a long time{{ end }}. Its metrics are missing, so alerts about them cannot fire.'

      # All sources answer, so the cause is the exporter itself, or the answers come too late. If a source is down, only
      # QuorateSourceDown fires. For disks, DisksNotRead fires.
      - alert: QuorateCollectorFailing
        fault: |
          (1 - avg_over_time(quorate_scrape_collector_success{collector!="disk", $any_job()}[10m]) > 0.5)
          * on (cluster, instance) group_left (node) quorate:instance_node
          unless on (cluster, instance) min_over_time(quorate_source_up{$any_job()}[10m]) == 0
        recorded_as: quorate:collector_failing:seen
        healthy: |
          $held() and on (cluster, job, instance) up{$any_job()} == 1
          unless on (cluster, job, instance, collector) avg_over_time(quorate_scrape_collector_success{$any_job()}[10m]) < 0.5
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node, collector) ($firing())
        # The value covers 10 minutes. A fault that ends by itself after 5 more needs no message.
        for: 5m
        severity: warning
        about: [node]
        object: [collector]
        short: A collector of the exporter fails
        title: 'Collector {{ $labels.collector }} of the exporter on node {{ $labels.node }} fails'
        end: collector {{ $labels.collector }} of the exporter on node {{ $labels.node }} no longer fails
        description: '{{ with $value }}{{ . | humanizePercentage }} of its runs failed in 10 minutes, although all sources answer.{{ else }}Most of its runs failed.{{ end }} Most of its metrics are missing, so alerts about them cannot fire.'

      - alert: QuorateClustersMixed
        # All rules use the label cluster to separate clusters. Without it, the quorum of one cluster hides the loss of quorum
        # in another. A node that belongs to no cluster always reports quorum, and counts as a cluster of its own.
        expr: |
          count by (cluster) (
            group by (cluster, id) (
              pve_cluster_info
              or on (cluster, instance)
              pve_up{id=~"node/.+"} unless on (cluster, instance) quorate_source_up{source="corosync"}
            )
          ) > 1
          and on (cluster) pve_cluster_info
        # When a cluster is renamed, Prometheus sees both names for one scrape.
        for: 15m
        severity: warning
        ends_by_itself: it is about the configuration of Prometheus
        short: Several clusters have the same label
        title: 'Prometheus treats {{ $value | humanize }} clusters as one'
        end: Prometheus keeps the clusters apart
        description: 'Targets of {{ $value | humanize }} clusters have the same label cluster{{ with $labels.cluster }}="{{ . }}"{{ end }}, or none. The good state of one cluster can hide a failure of another.'

  # Faults that must last for long.
  - name: quorate-exporter-lasting
    interval: 1m
    rules:
      # The node is online, but Proxmox VE has had no numbers from its pvestatd for five minutes. If that is true of all nodes, the
      # guests and storages without a status show that the list of resources was read. The exporters omit old numbers earlier, and
      # report 0 until the five minutes are over, and while the node shuts down.
      - alert: NodeStatusUnknown
        fault: |
          quorate:node_online == 1 unless quorate:node_uptime:seconds
          and on (cluster) (
            quorate:node_uptime:seconds
            or quorate:storage_listed unless on (cluster, node, storage) quorate:storage_up
            or quorate:guest_listed unless on (cluster, id) quorate:guest_up
          )
          unless on (cluster, node) max by (cluster, node) (quorate_node_status_unknown) == 0
        recorded_as: quorate:node_status_unknown:seen
        # It is over with new numbers, or when the node is removed.
        healthy: |
          $held() and on (cluster) quorate:node_online
          unless (quorate:node_online unless quorate:node_uptime:seconds)
          unless on (cluster, node) $unlisted(quorate:node_online)
        hold: 7d
        # Proxmox VE has waited five minutes already. After a boot, pvestatd reports the node before it reads any storage.
        for: 2m
        severity: warning
        about: [node]
        short: pvestatd does not report
        title: 'pvestatd on node {{ $labels.node }} reports nothing'
        end: Proxmox VE knows the status of guests on node {{ $labels.node }} again
        description: 'pvestatd on {{ $labels.node }} is dead or hangs. If it waits for a storage, guests with disks there hang too.$affected_guests(storage_suspected, That can hit $counted(guest, guests)) Alerts about the storages of this node cannot fire.'

      - alert: QuorateLinksNotMeasured
        # Corosync uses the link, but the exporters get no answer on it. So no alert about delay or loss can fire for this link.
        expr: |
          count by (cluster) (
            (rate(corosync_link_probe_sent_total[10m]) == 0)
            and on (cluster, instance, peer, link)
            (corosync_link_connected == 1)
          )
        # While exporters are installed on one node after the other, some do not answer yet.
        for: 1h
        severity: info
        ends_by_itself: it sends no message
        short: Some links are not measured
        title: 'The exporters cannot measure {{ $value | humanize }} corosync links'
        description: 'Delay and packet loss are unknown on {{ $value | humanize }} links that corosync uses. Probably a firewall between the nodes blocks UDP port 9921 and ICMP.'

      # Infinite if the API has answered for 2 minutes, and the token has no such time. Unknown after the token has expired.
      - record: quorate:token_expiry_timestamp_seconds:min
        expr: |
          min by (cluster) (quorate_pve_token_expiry_timestamp_seconds)
          or Inf * max by (cluster) (quorate_source_up{source="pve"} * quorate_source_up{source="pve"} offset 2m == 1)

      # `quorate setup` renews a token when a third of its time is left, which is a week if it is valid for three. After the token has
      # expired, QuorateSourceDown fires too.
      - alert: QuorateTokenExpires
        expr: $last_known(quorate:token_expiry_timestamp_seconds:min, 30d) - time() < 7 * 86400 and on (cluster) up
        for: 10m # while the token is renewed, some exporters still have the old one
        severity: warning
        short: The API token expires soon
        title: 'The API token of the exporters {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}expires soon or has expired{{ end }}'
        end: the API token of the exporters no longer expires soon
        description: 'After that, the exporters cannot read the API of Proxmox VE, so alerts about guests, storages and HA cannot fire. `quorate setup` renews the token.'

      # The exporter reads these values once a minute from the API. If the API is down, only QuorateSourceDown fires. A time that
      # changes is new, even if the clock of the node is wrong.
      - alert: QuorateFactsOld
        fault: |
          (quorate_pve_facts_read_timestamp_seconds == bool quorate_pve_facts_read_timestamp_seconds offset 10m)
          * on (cluster, job, instance) group_left (node) quorate_node_info
          unless on (cluster, instance) min_over_time(quorate_source_up{source="pve"}[2m]) == 0
        recorded_as: quorate:facts_old
        steady: true
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node) ($firing())
        # The expression waits for ten missed readings. After the API was down, the exporter has 5 minutes for a new one.
        for: 5m
        severity: warning
        about: [node]
        short: The exporter has old values
        title: 'Some values of Proxmox VE on node {{ $labels.node }} are out of date'
        end: the values of Proxmox VE on node {{ $labels.node }} are current again
        description: 'The exporter read the backup jobs, the version, the quorum device and the subscription more than 10 minutes ago. A guest without a backup may not be reported.'

      - alert: QuorateExporterOpen
        fault: max by (cluster, node) (quorate_exporter_open)
        recorded_as: quorate:exporter_open
        steady: true
        hold: 1d
        for: 1h # time to run `quorate setup` after an upgrade
        severity: warning
        about: [node]
        short: The exporter has no login
        title: 'The exporter{{ with $labels.node }} on node {{ . }}{{ end }} has no login'
        end: the exporter{{ with $labels.node }} on node {{ . }}{{ end }} has a login, or is open on purpose
        description: 'Each machine that reaches it can read the names of guests, software versions and serial numbers.'

      # With TLS from `quorate setup`, each exporter renews its own certificate. Without it, the metric is 0.
      - alert: QuorateCertificateNotRenewed
        fault: max by (cluster, node) (quorate_certificate_renewal_failed)
        recorded_as: quorate:certificate_not_renewed
        hold: 1d
        for: 12h # time to replace the CA, or to repair /etc/pve; months remain
        severity: warning
        about: [node]
        short: The certificate is not renewed
        title: 'The exporter on node {{ $labels.node }} cannot renew its certificate'
        end: the exporter on node {{ $labels.node }} can renew its certificate again
        description: 'Safari can refuse its status page. The pagers can read it until its certificate expires: `quorate check` on that node shows when. `journalctl -u quorate -g certificate` shows the reason.'
