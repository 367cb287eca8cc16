# Ceph monitors, managers, and the health checks that have no alert of their own.
groups:
  - name: ceph-mon
    interval: 15s
    rules:
      # If the series behind an alert disappear while it fires, it continues to fire, with the value 0.
      - record: quorate:ceph_mon:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"CephMon(QuorumAtRisk|Down|ClockSkew|DiskLow|DiskCritical)|CephMgr.*"})
          unless on (cluster)
          (
            group by (cluster) (ceph_mon_quorum_status or ceph_health_status or ceph_health_detail or ceph_mgr_metadata)
            and on (cluster)
            (ceph_mon_quorum_status offset 1m or ceph_health_status offset 1m or ceph_health_detail offset 1m or ceph_mgr_metadata offset 1m)
            unless on (cluster) quorate:ceph_unread{source="ceph"}
          )
          unless on (cluster) quorate:cluster_removed
          # Without a manager there are no checks of its modules, and no standby.
          or
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"CephMgr.*"} and on (cluster) max_over_time(quorate:ceph_unread[1m])
            or ALERTS{alertstate="firing", alertname="CephMonDiskLow"} and on (cluster) (ceph_health_detail{name="MON_DISK_CRIT"} == 1)
          )

      # While the monitors have no quorum, all ceph_* series are absent, so no other Ceph alert can start.
      # If only a few exporters cannot reach the monitors, CephNodeCutOff or QuorateSourceDown fires instead.
      - alert: CephMonitorsUnreachable
        expr: |
          avg by (cluster) (quorate_source_up{source="ceph"}) < 0.5
          unless on (cluster)
          (max_over_time(quorate:outage:ceph[2m]) unless on (cluster) ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"})
          or on (cluster) (
            0 * max by (cluster) (ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"})
            unless on (cluster) quorate_source_up{source="ceph"}
            unless on (cluster) quorate:cluster_removed
          )
        for: 1m # the election after the loss of a leader takes up to 30 s; after an outage the monitors start first
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Ceph monitors do not answer or have no quorum{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ if eq $value 0.0 }}No node{{ else }}Only {{ $value | humanizePercentage }} of the nodes{{ end }} can reach
            Ceph monitors that have quorum. No guest can start or migrate.
            {{- $hadOSDs := printf "last_over_time(ceph_daemon:ceph_osd_up:max{cluster=%q}[1h]) == 1" (or $labels.cluster "") }}
            {{- $silent := "quorate:instance_node and on (cluster, instance) (up{job='proxmox'} == 0)" }}
            {{- with printf "group by (node) (%s and on (cluster, node) (%s))" $hadOSDs $silent | query | sortByLabel "node" }}
            Nodes with OSDs that do not answer: {{ range $i, $n := . }}{{ if $i }}, {{ end }}{{ $n.Labels.node }}{{ end }}.
            If one of them is down, all guests with disks in Ceph hang.
            {{- else }} Running guests hang if an OSD is lost, and Ceph cannot report that now.{{ end }} The values in Ceph's own dashboard are old.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md

      # The exporter of a node reaches no monitor although others do, and Proxmox VE on this node has no access to a storage in Ceph
      # either. The alert ends when one of them has access again, or the node is removed.
      - alert: CephNodeCutOff
        expr: |
          group by (cluster, node) (
            quorate:instance_node and on (cluster, instance) (quorate_source_up{source="ceph"} == 0 unless on (cluster, job, instance) (up == 0))
            and on (cluster, node) (quorate:guest_storage_not_up and on (cluster, node, storage) pve_storage_info{plugintype="rbd"})
            and on (cluster) (quorate_source_up{source="ceph"} == 1 unless on (cluster, job, instance) (up == 0))
          )
          or
          (
            group by (cluster, node) (ALERTS{alertname="CephNodeCutOff", alertstate="firing"})
            unless on (cluster, node) (quorate:instance_node and on (cluster, instance) (quorate_source_up{source="ceph"} == 1))
            unless on (cluster, node) (
              ALERTS{alertname="CephNodeCutOff"} and on (cluster) pve_storage_info
              unless on (cluster, node) (pve_storage_info{plugintype="rbd"} and on (cluster, node, storage) quorate:storage_not_up)
            )
            unless on (cluster) quorate:cluster_removed
          )
        for: 2m # guests report hung tasks after 2 minutes; after an election, all exporters are connected again before that
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Node {{ $labels.node }} cannot reach Ceph, and its guests hang{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Other nodes reach Ceph, so check the Ceph network of {{ $labels.node }}. HA does not move guests because of this.
            {{- $in := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
            {{- $guests := printf "quorate:guest_storage_not_up{%s} and on (cluster, storage) pve_storage_info{plugintype='rbd'}" $in }}
            {{- with printf "group by (id, name) (%s)" $guests | query | sortByLabel "id" }} Guests with disks in Ceph:
            {{ range $i, $g := . }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ end }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNodeCutOff.md

      # Monitors are missing, and the others are exactly the majority. It does not begin during a maintenance (noout).
      - alert: CephMonQuorumAtRisk
        expr: |
          (
            sum by (cluster) (ceph_daemon:ceph_mon_quorum_status:max)
              == floor(count by (cluster) (ceph_daemon:ceph_mon_quorum_status:max) / 2) + 1
          ) < count by (cluster) (ceph_daemon:ceph_mon_quorum_status:max)
          unless on (cluster) (cluster:ceph_maintenance:bool == 1 unless on (cluster) ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing"})
          unless on (cluster) (last_over_time(quorate:outage[10s]) unless on (cluster) ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_mon:stays{alertname="CephMonQuorumAtRisk"}[10s])
        for: 15m # longer than a server takes to reboot
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Ceph loses quorum if one more monitor fails{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ with $value }}Only {{ . }} monitors are in quorum. {{ end }}If one more fails, no guest can start or
            migrate, and running guests hang as soon as an OSD fails.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonQuorumAtRisk.md

      # It does not begin while NodeDown waits, which suppresses it, or in an outage.
      - alert: CephMonDown
        expr: |
          ceph_daemon:ceph_mon_quorum_status:max == 0
          unless on (cluster) quorate_ceph_health_muted{name="MON_DOWN"}
          unless on (cluster, node)
          (
            (ALERTS{alertname="NodeDown", alertstate="pending"} or quorate:instance_node and on (cluster) last_over_time(quorate:outage[10s]))
            unless on (cluster, node) ALERTS{alertname="CephMonDown", alertstate="firing"}
          )
          unless on (cluster, node) (quorate:ceph_network_unsettled unless on (cluster, node) ALERTS{alertname="CephMonDown", alertstate="firing"})
          or on (cluster, ceph_daemon, node)
          (
            last_over_time(quorate:ceph_mon:stays{alertname="CephMonDown"}[10s])
            unless on (cluster, ceph_daemon) (ceph_daemon:ceph_mon_quorum_status:max == 1)
          )
        for: 5m # a monitor that was away for long first copies the database of another one
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: >-
            Ceph monitor {{ $labels.ceph_daemon }} is not in quorum{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.ceph_daemon }} on {{ $labels.node }} is in the monitor map, but not in quorum. The other monitors
            have quorum, so guests are not affected.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md

      # Ceph checks only the monitors in quorum. So these alerts do not end while a monitor is missing that left after they began.
      - record: quorate:ceph_mon_check:stays
        expr: |
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"CephMon(ClockSkew|DiskLow|DiskCritical)"}
            and ignoring (alertstate) (
              ALERTS_FOR_STATE{alertname=~"CephMon(ClockSkew|DiskLow|DiskCritical)"}
              < on (cluster) group_left () max by (cluster) (ALERTS_FOR_STATE{alertname="CephMonDown"})
            )
          )

      - alert: CephMonClockSkew
        expr: |
          max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="MON_CLOCK_SKEW"}) == 1
          or on (cluster) last_over_time(quorate:ceph_mon:stays{alertname="CephMonClockSkew"}[10s])
          or on (cluster) last_over_time(quorate:ceph_mon_check:stays{alertname="CephMonClockSkew"}[10s])
        for: 10m # monitors compare their clocks every 5 minutes, so two checks must fail
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "The clocks of the Ceph monitors differ{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            The clock of at least one monitor differs by more than 50 ms (mon_clock_drift_allowed). If the difference
            grows, the monitors lose quorum.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonClockSkew.md

      - alert: CephMonDiskLow
        expr: |
          max by (cluster, name) (cluster_name:ceph_health_detail:unmuted{name=~"MON_DISK_LOW|MON_DISK_BIG"}) == 1
          unless on (cluster) max by (cluster) (ceph_health_detail{name="MON_DISK_CRIT"}) == 1
          or on (cluster, name) last_over_time(quorate:ceph_mon:stays{alertname="CephMonDiskLow"}[10s])
          or on (cluster, name) last_over_time(quorate:ceph_mon_check:stays{alertname="CephMonDiskLow"}[10s])
        for: 15m # a compaction of the database needs extra space for some minutes
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "A Ceph monitor is running out of disk space{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            {{ if eq $labels.name "MON_DISK_BIG" }}The database of a monitor is larger than 15 GiB.{{ else }}The file
            system of a monitor has less than 30% free space.{{ end }} A monitor stops when less than 5% is free.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskLow.md

      - alert: CephMonDiskCritical
        expr: |
          max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="MON_DISK_CRIT"}) == 1
          or on (cluster) last_over_time(quorate:ceph_mon:stays{alertname="CephMonDiskCritical"}[10s])
          or on (cluster) last_over_time(quorate:ceph_mon_check:stays{alertname="CephMonDiskCritical"}[10s])
        for: 1m # no short event raises this check, and the monitor is about to stop
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: >-
            A Ceph monitor is about to stop because its disk is almost full{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            The file system of a monitor has less than 5% free space. The monitor stops itself to protect its database. If
            the disks of other nodes fill up too, Ceph loses quorum.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskCritical.md

      # Only the manager counts PGs, space and latencies. Without it, the monitors show its last numbers.
      - alert: CephNoActiveMgr
        expr: |
          max by (cluster) (quorate_source_up{source="ceph_mgr"}) == 0
          and on (cluster) max by (cluster) (quorate_source_up{source="ceph"}) == 1
          or on (cluster) (
            0 * max by (cluster) (ALERTS{alertname="CephNoActiveMgr", alertstate="firing"})
            unless on (cluster) (quorate_source_up{source="ceph"} == 1)
            unless on (cluster) quorate:cluster_removed
          )
        for: 5m # the monitors notice a dead manager after 30 s, then the standby loads its modules
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "No Ceph manager answers{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            This does not stop guests. But Ceph no longer updates its numbers about data and space, so alerts about lost
            data and full pools cannot fire.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNoActiveMgr.md

      # Compared with most of the last day, because a manager that moves to another node is counted twice for a while.
      - alert: CephMgrStandbyLost
        expr: |
          cluster:ceph_mgr_metadata:count < quantile_over_time(0.5, cluster:ceph_mgr_metadata:count[1d])
          unless on (cluster) (last_over_time(quorate:outage[10s]) unless on (cluster) ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})
          or on (cluster) last_over_time(quorate:ceph_mon:stays{alertname="CephMgrStandbyLost"}[10s])
        for: 15m # longer than a server takes to reboot
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "A Ceph manager is missing{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Ceph had more managers for most of the last day{{ with $value }} (now {{ . }}){{ end }}. If the last one
            fails, Ceph no longer updates its numbers about data and space.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrStandbyLost.md

      - alert: CephMgrModuleFailed
        expr: |
          max by (cluster, name) (
            cluster_name:ceph_health_detail:unmuted{name=~"MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|RECENT_MGR_MODULE_CRASH"}
          ) == 1
          or on (cluster, name) last_over_time(quorate:ceph_mon:stays{alertname="CephMgrModuleFailed"}[10s])
        for: 15m # modules can fail and recover while another manager takes over
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "A module of the Ceph manager has failed{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Health check {{ $labels.name }}: a manager module does not work. Its task is not done, for example balancing,
            autoscaling, crash reports or scheduled snapshots.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrModuleFailed.md

  # What a node that is off explains in Ceph: only the loss of its own daemons.
  - name: ceph-away
    interval: 15s
    rules:
      - record: quorate:ceph_daemons_known
        expr: group by (cluster) (ceph_daemon:ceph_mon_quorum_status:max or ceph_daemon:ceph_osd_up:max)

      - record: quorate:ceph_mgr_node
        expr: group by (cluster, node) (label_replace(ceph_mgr_metadata, "node", "$1", "hostname", "([^.]+).*"))

      # Nodes on which a monitor, an OSD or a manager is missing. Ceph forgets a manager that is down.
      - record: quorate:ceph_daemon_missing
        expr: |
          group by (cluster, daemon, node) (
            label_replace(ceph_daemon:ceph_mon_quorum_status:max == 0, "daemon", "mon", "", "")
            or label_replace(ceph_daemon:ceph_osd_up:max{node!=""} == 0, "daemon", "osd", "", "")
            or label_replace(present_over_time(quorate:ceph_mgr_node[1d]) unless quorate:ceph_mgr_node, "daemon", "mgr", "", "")
          )
          and on (cluster) quorate:ceph_daemons_known

      # Kinds of daemons of which some are missing, all of them on nodes that are off. They stay without values of Ceph, without quorum,
      # and until a node that has just stopped answering has its alert. OSDs also stay until recovery has brought their copies back.
      - record: quorate:ceph_daemons_away
        expr: |
          group by (cluster, daemon) (quorate:ceph_daemon_missing)
          unless on (cluster, daemon)
          (
            quorate:ceph_daemon_missing unless on (cluster, node) ALERTS{alertname=~"NodeDown|NodeNotBack|NodeAway"}
            unless on (cluster, node, daemon) quorate:ceph_daemons_cut_off
          )
          or on (cluster, daemon)
          (quorate:ceph_daemons_away unless on (cluster) (quorate:ceph_daemons_known or quorate:cluster_removed))
          or on (cluster, daemon) (quorate:ceph_daemons_away and on (cluster) (quorate:outage or resets(up{job="proxmox"}[30s]) > 0))
          or on (cluster, daemon) (quorate:ceph_daemons_away{daemon="mgr"} unless on (cluster) (quorate:ceph_mgr_node or quorate:cluster_removed))
          or on (cluster, daemon)
          (
            quorate:ceph_daemons_away{daemon="osd"} unless on (cluster, daemon) quorate:ceph_daemon_missing
            and on (cluster) (cluster:ceph_pg_undersized:sum > 0 and max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0)
          )

      # No message is sent for this alert. It fires for one more minute, so that the alerts that it suppresses end first.
      - alert: CephDaemonsAway
        expr: max_over_time(quorate:ceph_daemons_away[1m])
        for: 0s # at once, because the alerts that it suppresses must not fire earlier
        labels: {severity: info, subject: ceph}
        annotations:
          summary: >-
            Ceph daemons of the kind {{ $labels.daemon }} are missing only on nodes that are off{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: Alerts that follow from the loss of these daemons are not sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonsAway.md

  - name: ceph-health
    interval: 15s
    rules:
      # If the series behind an alert disappear while it fires, it continues to fire, with the value 0.
      - record: quorate:ceph_health:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"Ceph(Health.*|KeysInsecure|DaemonCrash|FlagsLeftSet|IOPaused)"})
          unless on (cluster)
          (
            group by (cluster) (ceph_health_status or ceph_health_detail)
            and on (cluster)
            (ceph_health_status offset 1m or ceph_health_detail offset 1m)
            unless on (cluster) quorate:ceph_unread{source="ceph"}
          )
          unless on (cluster) quorate:cluster_removed

      # This alert and the next one leave out the checks that have an alert of their own.
      - alert: CephHealthError
        expr: |
          max by (cluster, name) (cluster_name:ceph_health_detail:unmuted{severity="HEALTH_ERR",
            name!~"OSD_FULL|POOL_FULL|MON_DISK_CRIT|PG_DAMAGED|OSD_SCRUB_ERRORS|OBJECT_UNFOUND|PG_AVAILABILITY|PG_DEGRADED|MGR_DOWN|MGR_MODULE_ERROR"}) == 1
          unless on (cluster, name) cluster_name:ceph_health_detail:key_types
          or on (cluster, name) last_over_time(quorate:ceph_health:stays{alertname="CephHealthError"}[10s])
        for: 5m # errors that end with an election or a change of the manager are over by then
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Ceph reports an error: {{ $labels.name }}{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Health check {{ $labels.name }} has the status HEALTH_ERR. No other alert covers this check.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md

      - alert: CephHealthWarning
        expr: |
          max by (cluster, name) (cluster_name:ceph_health_detail:unmuted{severity="HEALTH_WARN",
            name!~"OSD_([A-Z]+_)?DOWN|(OSD|POOL)_(NEARFULL|BACKFILLFULL|FULL)|POOL_NEAR_FULL|OSDMAP_FLAGS|OSD_FLAGS|OSD_SCRUB_ERRORS|PG_AVAILABILITY|PG_DEGRADED|PG_DAMAGED|OBJECT_UNFOUND|OBJECT_MISPLACED|SLOW_OPS|RECENT_CRASH|RECENT_MGR_MODULE_CRASH|MGR_DOWN|MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|MON_DOWN|MON_CLOCK_SKEW|MON_DISK_.*"}) == 1
          unless on (cluster, name) cluster_name:ceph_health_detail:key_types
          or on (cluster, name) last_over_time(quorate:ceph_health:stays{alertname="CephHealthWarning"}[10s])
          or on (cluster, name) (
            max by (cluster, name) (ALERTS{alertname="CephHealthWarning", alertstate="firing"})
            and on (cluster, name) (cluster_name:ceph_health_detail:unmuted{severity="HEALTH_ERR"} == 1)
          )
        for: 15m # longer than Ceph needs for what it repairs by itself
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph reports a warning: {{ $labels.name }}{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Health check {{ $labels.name }} has the status HEALTH_WARN. No other alert covers this check.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthWarning.md

      - alert: CephKeysInsecure
        expr: |
          max by (cluster) (cluster_name:ceph_health_detail:key_types) == 1
          or on (cluster) last_over_time(quorate:ceph_health:stays{alertname="CephKeysInsecure"}[10s])
        for: 15m # as for other warnings of Ceph
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "Ceph uses or allows keys of an insecure type{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Ceph reports AUTH_INSECURE checks about keys of the type aes. They do not affect guests, even if the status is HEALTH_ERR.
            Change the keys with pve-cephx-rotate-service-keys and quorate setup.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephKeysInsecure.md

      - alert: CephHealthMuted
        expr: max by (cluster, name) (quorate_ceph_health_muted)
        for: 5m # long enough to mute a check, and to see that this was the wrong one
        labels: {severity: info, subject: ceph}
        annotations:
          summary: "Ceph health check {{ $labels.name }} is muted{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Health check {{ $labels.name }} reports a problem, but it is muted. So the health of Ceph looks better than it
            is, and no message about this check is sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthMuted.md

      - alert: CephDaemonCrash
        expr: |
          max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="RECENT_CRASH"}) == 1
          or on (cluster) last_over_time(quorate:ceph_health:stays{alertname="CephDaemonCrash"}[10s])
        for: 1m # no short event raises this check: a crash counts as recent for two weeks, or until its report is archived
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: "A Ceph daemon has crashed{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: A Ceph daemon crashed in the last two weeks, and its crash report is not archived yet.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonCrash.md

      - alert: CephFlagsLeftSet
        expr: |
          cluster:ceph_osd_flag:max{flag!~"noscrub|nodeep_scrub"} == 1
          unless on (cluster) quorate_ceph_health_muted{name="OSDMAP_FLAGS"}
          or
          label_replace(max by (cluster) (cluster_name:ceph_health_detail:unmuted{name="OSD_FLAGS"}), "flag", "of a host or OSD", "", "") == 1
          or on (cluster, flag) last_over_time(quorate:ceph_health:stays{alertname="CephFlagsLeftSet"}[10s])
        for: 4h # longer than a planned maintenance
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: >-
            {{ if eq $labels.flag "of a host or OSD" }}An OSD flag of a host or OSD{{ else }}OSD flag
            {{ $labels.flag }}{{ end }} has been set for over 4 hours{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            Such flags are for maintenance. While one is set, Ceph may not replace lost copies of data, or may not notice
            that an OSD has failed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephFlagsLeftSet.md

      # The flag pause stops every read and write, while PGs stay active+clean and OSDs stay up. No series shows
      # this flag. So the alert looks for a set flag in a cluster where writes have stopped. If one of the flags
      # with a series is set (noout and others), this may be a maintenance of a quiet cluster. Then the alert
      # needs more than 100,000 writes in the last day, about one each second.
      - alert: CephIOPaused
        expr: |
          max by (cluster) (ceph_health_detail{name="OSDMAP_FLAGS"}) == 1
          and on (cluster) sum by (cluster) (max by (cluster, pool_id) (increase(ceph_pool_wr[2m]))) == 0
          and on (cluster) sum by (cluster) (max by (cluster, pool_id) (increase(ceph_pool_wr[1d])))
            > 100000 * max by (cluster) (cluster:ceph_osd_flag:max)
          unless on (cluster) (cluster:ceph_pg_inactive:sum > 0 or max by (cluster) (ceph_health_detail{name="OSD_FULL"}) == 1)
          or on (cluster) (
            0 * max by (cluster) (ALERTS{alertname="CephIOPaused", alertstate="firing"})
            and on (cluster) (ceph_health_detail{name="OSDMAP_FLAGS"} == 1)
            unless on (cluster) (increase(ceph_pool_wr[2m]) > 0)
          )
          or on (cluster) last_over_time(quorate:ceph_health:stays{alertname="CephIOPaused"}[10s])
        for: 3m # a planned shutdown of the whole cluster, which sets this flag, is usually over by then
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: "Reads and writes in Ceph seem to be paused{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            An OSD flag is set, probably "pause", and guests have written nothing to Ceph for several minutes. All guests
            with disks in Ceph hang.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephIOPaused.md
