# Ceph monitors, managers, and the health checks that have no alert of their own.
groups:
  - name: ceph-mon
    interval: 15s
    rules:
      # While the monitors have no quorum, all ceph_* series are absent. If only a few exporters cannot reach the monitors, CephNodeCutOff
      # or QuorateSourceDown fires instead. The alert does not begin in an outage that explains it, nor in the 2 minutes after that.
      - record: quorate:ceph_unreachable
        expr: avg by (cluster) (quorate_source_up{source="ceph"}) < bool 0.5
      # The time at which it began, for dashboards.
      - record: quorate:ceph_unreachable:began
        expr: time() * (quorate:ceph_unreachable == 1 unless quorate:ceph_unreachable offset 15s == 1)
        labels: {alertname: CephMonitorsUnreachable}
      # The exporters fail only because of their own key, ceph.conf or librados, so Ceph itself may work.
      - record: quorate:ceph_no_login
        expr: |
          group by (cluster) (quorate_source_login_failed{source="ceph"} == 1)
          unless on (cluster) (quorate_source_up{source="ceph"} == 0 unless quorate_source_login_failed{source="ceph"} == 1)

      - alert: CephMonitorsUnreachable
        fault: quorate:ceph_unreachable == 1 unless max_over_time(quorate:outage:ceph[2m])
        recorded_as: quorate:ceph_unreachable:seen
        healthy: $held() and quorate:ceph_unreachable == 0
        hold: 1d
        while: on (cluster) up
        expr: $firing() unless quorate:ceph_unreachable == 0
        for: 1m # the election after the loss of a leader takes up to 30 s; after an outage the monitors start first
        severity: critical
        short: No access to the Ceph monitors
        title: >-
          {{ if printf "quorate:ceph_no_login{cluster=%q}" (or $labels.cluster "") | query -}}
          The exporters cannot log in to Ceph
          {{- else }}Ceph monitors do not answer or have no quorum{{ end }}
        end: the Ceph monitors answer again
        description: >-
          {{ if printf "quorate:ceph_no_login{cluster=%q}" (or $labels.cluster "") | query -}}
          On most nodes, the exporter has no working Ceph key, ceph.conf or librados. Ceph itself may work. Run quorate check --all.
          {{- else -}}
          {{ with printf "avg(quorate_source_up{cluster=%q, source='ceph'}) > 0" (or $labels.cluster "") | query -}}
          Only {{ . | first | value | humanizePercentage }} of the nodes{{ else }}No node{{ end }} can reach
          Ceph monitors that have quorum. No guest can start or migrate.
          {{- $hadOSDs := printf "last_over_time(ceph_daemon:ceph_osd_up:max{cluster=%q}[1h]) == 1" (or $labels.cluster "") }}
          {{- $silent := "quorate:instance_node and on (cluster, instance) (up{job='proxmox'} == 0)" }}
          {{- with printf "group by (node) (%s and on (cluster, node) (%s))" $hadOSDs $silent | query | sortByLabel "node" }}
          $counted(node with OSDs does, nodes with OSDs do) not answer: $nodes().
          If one of them is down, all guests with disks in Ceph hang.
          {{- else }} Running guests hang if an OSD is lost, and Ceph cannot report that now.{{ end }}$affected_guests(monitors, $counted(guest has, guests have) disks in Ceph)
          The values in Ceph's own dashboard are old.
          {{- end }}

      # 1 if the exporter of a node reaches the monitors.
      - record: quorate:ceph_reached
        expr: |
          max by (cluster, node) (
            (quorate_source_up{source="ceph"} unless on (cluster, job, instance) up{$any_job()} == 0) * on (cluster, instance) group_left (node)
            topk by (cluster, instance) (1, quorate:instance_node)
          )
      # Nodes with a storage in Ceph that is not known to be available.
      - record: quorate:ceph_storage_not_up
        expr: group by (cluster, node) (quorate:storage_listed{plugintype="rbd"} unless on (cluster, node, storage) quorate:storage_up == 1)

      # The exporter of a node reaches no monitor although others do, and Proxmox VE on this node has no access to a storage in Ceph
      # either. The alert ends when one of them has access again, or the node is removed.
      # It ends 45 s late, so that the alerts about the daemons of the node end first.
      - alert: CephNodeCutOff
        fault: |
          quorate:ceph_storage_not_up
          unless quorate:node_up == 0
          and quorate:ceph_reached == 0
          and on (cluster) quorate:ceph_reached == 1
        recorded_as: quorate:ceph_cut_off:seen
        healthy: |
          $held() and quorate:ceph_reached == 1
          or $held() and on (cluster) quorate:storage_listed unless quorate:ceph_storage_not_up
        hold: 7d
        while: on (cluster) up
        expr: |
          ($firing() or max_over_time(quorate:ceph_cut_off:lasting[45s]) == 1 and on (cluster) up)
          unless min_over_time(quorate:ceph_reached[45s]) == 1
        for: 90s # longer than an election of the monitors; shorter than the 2 minutes in which NodeAway suppresses its effects after a boot
        severity: critical
        about: [node]
        short: The node has no access to Ceph
        title: >-
          Node {{ $labels.node }} cannot reach Ceph
          {{- $guests := printf "quorate:guest_storage_not_up{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node }}
          {{- if printf "%s and on (cluster, storage) quorate:storage_listed{plugintype='rbd'}" $guests | query }}, and its guests hang{{ end }}
        end: node {{ $labels.node }} no longer reports that it is cut off from Ceph
        end_delay: 45s
        description: >-
          Other nodes reach Ceph, so check the Ceph network of {{ $labels.node }}. HA does not move guests because of this.
          {{- $in := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }}
          {{- $guests := printf "quorate:guest_storage_not_up{%s} and on (cluster, storage) quorate:storage_listed{plugintype='rbd'}" $in }}
          {{- with printf "group by (id, name) (%s)" $guests | query | sortByLabel "id" }}
          $counted(guest there has, guests there have) disks in Ceph: $guests().{{ end }}

      - record: quorate:ceph_mons_in_quorum
        expr: sum by (cluster) (ceph_daemon:ceph_mon_quorum_status:max)
      - record: quorate:ceph_mons_missing
        expr: sum by (cluster) (1 - ceph_daemon:ceph_mon_quorum_status:max)

      # The number of monitors in quorum, if some are missing and the next loss ends the majority. It does not begin during a
      # maintenance (noout).
      - alert: CephMonQuorumAtRisk
        fault: |
          0 * quorate:ceph_mons_in_quorum and (quorate:ceph_mons_missing == 0 or quorate:ceph_mons_in_quorum - 1 > quorate:ceph_mons_missing + 1)
          or quorate:ceph_mons_in_quorum unless cluster:ceph_maintenance:bool
        recorded_as: quorate:ceph_mons_at_risk
        hold: 1d
        while: on (cluster) up
        for: 15m # longer than a server takes to reboot
        severity: critical
        short: Ceph cannot lose another monitor
        title: "Ceph loses quorum if one more monitor fails"
        end: the Ceph monitors no longer need a missing one to survive a failure
        description: >-
          {{ with $value }}Only {{ . }} monitors are in quorum. {{ end }}If one more fails, no guest can start or
          migrate, and running guests hang as soon as an OSD fails.

      - alert: CephMonDown
        fault: group by (cluster, ceph_daemon, node) (ceph_daemon:ceph_mon_quorum_status:max == 0)
        recorded_as: quorate:ceph_mon_down:seen
        healthy: $held() and on (cluster) ceph_daemon:ceph_mon_quorum_status:max
        hold: 7d
        while: on (cluster) up
        expr: |
          $firing() unless ceph_daemon:ceph_mon_quorum_status:max == 1
          unless on (cluster) quorate_ceph_health_muted{name="MON_DOWN"}
        for: 5m # a monitor that was away for long first copies the database of another one
        severity: warning
        about: [node]
        short: A Ceph monitor is not in quorum
        title: Ceph monitor {{ $labels.ceph_daemon }} is not in quorum
        end: Ceph monitor {{ $labels.ceph_daemon }} is in quorum again
        end_if: $shows(ceph_daemon:ceph_mon_quorum_status:max, ceph_daemon)
        description: >-
          {{ $labels.ceph_daemon }} on {{ $labels.node }} is in the monitor map, but not in quorum. The other monitors
          have quorum, so guests are not affected.

      # Ceph checks only the monitors in quorum. So a check is unknown while more are missing than when it was last raised.
      - record: quorate:ceph_mon_check:missing
        expr: (quorate:ceph_check{name=~"MON_CLOCK_SKEW|MON_DISK_.+"} == 1) * on (cluster) group_left () quorate:ceph_mons_missing
      - record: quorate:ceph_mon_check
        expr: |
          quorate:ceph_check{name=~"MON_CLOCK_SKEW|MON_DISK_.+"}
          unless $last_known(quorate:ceph_mon_check:missing, 1d) < on (cluster) group_left () quorate:ceph_mons_missing

      - alert: CephMonClockSkew
        fault: max by (cluster) (quorate:ceph_mon_check{name="MON_CLOCK_SKEW"})
        recorded_as: quorate:ceph_clock_skew
        hold: 1d
        while: on (cluster) up
        for: 10m # monitors compare their clocks every 5 minutes, so two checks must fail
        severity: warning
        short: The clocks of Ceph monitors differ
        title: "The clocks of the Ceph monitors differ"
        end: Ceph no longer reports clocks that differ
        description: >-
          The clock of at least one monitor differs by more than 50 ms (mon_clock_drift_allowed). If the difference
          grows, the monitors lose quorum.

      # It includes the worse check, which takes the place of MON_DISK_LOW. Alertmanager then sends only CephMonDiskCritical.
      - alert: CephMonDiskLow
        expr: |
          max by (cluster, name) (
            label_replace($last_known(quorate:ceph_mon_check{name=~"MON_DISK_.+"}, 1d), "name", "MON_DISK_LOW", "name", "MON_DISK_CRIT")
          ) == 1
          and on (cluster) up
        for: 15m # a compaction of the database needs extra space for some minutes
        severity: warning
        object: [check|name]
        short: A monitor needs more disk space
        title: "A Ceph monitor is running out of disk space"
        end: Ceph no longer reports a monitor with little disk space
        description: >-
          {{ if eq $labels.name "MON_DISK_BIG" }}The database of a monitor is larger than 15 GiB.{{ else }}The file
          system of a monitor has less than 30% free space.{{ end }} A monitor stops when less than 5% is free.

      - alert: CephMonDiskCritical
        fault: quorate:ceph_mon_check{name="MON_DISK_CRIT"}
        steady: true
        hold: 1d
        while: on (cluster) up
        expr: max by (cluster) ($firing())
        for: 1m # no short event raises this check, and the monitor is about to stop
        severity: critical
        short: A monitor's disk is nearly full
        title: A Ceph monitor is about to stop because its disk is almost full
        end: no Ceph monitor is about to stop for lack of disk space
        description: >-
          The file system of a monitor has less than 5% free space. The monitor stops itself to protect its database. If
          the disks of other nodes fill up too, Ceph loses quorum.

      # Only the manager counts PGs, space and latencies. Without it, the monitors show its last numbers.
      - alert: CephNoActiveMgr
        fault: max by (cluster) (quorate_source_up{source="ceph"} == 1) - max by (cluster) (quorate_source_up{source="ceph_mgr"})
        recorded_as: quorate:ceph_no_mgr
        hold: 1d
        while: on (cluster) up
        for: 5m # the monitors notice a dead manager after 30 s, then the standby loads its modules
        severity: critical
        short: No Ceph manager answers
        title: "No Ceph manager answers"
        end: a Ceph manager answers again
        description: >-
          This does not stop guests. But Ceph no longer updates its numbers about data and space, so alerts about lost
          data and full pools cannot fire.

      # The number of missing managers, while another one runs.
      - alert: CephMgrStandbyLost
        fault: |
          count by (cluster) (quorate:ceph_mgr_missing)
          or 0 * group by (cluster) (quorate:ceph_mgr_node) unless on (cluster) quorate:ceph_mgr_missing
        recorded_as: quorate:ceph_mgrs_missing
        hold: 1d
        while: on (cluster) up
        for: 15m # longer than a server takes to reboot
        severity: warning
        short: A Ceph manager is missing
        title: "A Ceph manager is missing"
        end: no Ceph manager is known to be missing
        description: >-
          {{ with printf "quorate:ceph_mgr_missing{cluster=%q}" (or $labels.cluster "") | query | sortByLabel "node" -}}
          $first_five()The manager on {{ .Labels.node }} is missing. $rest("… and %d more. "){{ end }}If the last manager fails, Ceph no longer updates its numbers about data and space.

      - alert: CephDaemonFlapping
        expr: max by (cluster, node, ceph_daemon) ($last_known(quorate_ceph_daemon_failure_periods{ceph_daemon!~"osd.+"}, 1d) and on (cluster, instance) up) >= 4
        for: 0s # the value already covers 45 minutes
        severity: warning
        about: [node]
        short: A Ceph daemon fails repeatedly
        title: Ceph daemon {{ $labels.ceph_daemon }} fails again and again
        end: Ceph daemon {{ $labels.ceph_daemon }} no longer fails again and again
        description: It failed at least {{ $value }} times. Read its journal on {{ $labels.node }}.

      # Without a manager there are no checks of its modules, and a new one loads them first.
      - alert: CephMgrModuleFailed
        fault: |
          max by (cluster, name) (quorate:ceph_check{name=~"MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|RECENT_MGR_MODULE_CRASH"})
          unless on (cluster) min_over_time(quorate:ceph_mgr_up[1m]) == 0
        recorded_as: quorate:ceph_mgr_check
        steady: true
        hold: 1d
        while: on (cluster) up
        for: 15m # modules can fail and recover while another manager takes over
        severity: warning
        object: [check|name]
        short: A Ceph manager module failed
        title: "A module of the Ceph manager has failed"
        end: Ceph no longer reports {{ $labels.name }}
        description: >-
          Health check {{ $labels.name }}: a manager module does not work. Its task is not done, for example balancing,
          autoscaling, crash reports or scheduled snapshots.

  # What a node that is off explains in Ceph: only the loss of its own daemons.
  - name: ceph-away
    interval: 15s
    rules:
      # Nodes on which a monitor, an OSD or a manager is missing.
      - record: quorate:ceph_daemon_missing
        expr: |
          group by (cluster, daemon, node) (
            label_replace(ceph_daemon:ceph_mon_quorum_status:max == 0, "daemon", "mon", "", "")
            or label_replace(ceph_daemon:ceph_osd_up:max{node!=""} == 0, "daemon", "osd", "", "")
            or label_replace(quorate:ceph_mgr_missing, "daemon", "mgr", "", "")
          )

      # 1 if all missing daemons of a kind are on nodes that are off or cut off, else 0. After a boot, they get 2 minutes to start.
      - record: quorate:ceph_daemons_away:seen
        expr: |
          min by (cluster, daemon) (
            quorate:ceph_daemon_missing and on (cluster, node) (min_over_time(quorate:node_up[2m]) == 0 or max_over_time(quorate:ceph_cut_off:lasting[2m]) == 1)
            or 0 * quorate:ceph_daemon_missing unless on (cluster) max_over_time(quorate:outage[2m])
          )
      # Also 0 if none is missing, but for OSDs only when recovery has brought their copies back.
      - record: quorate:ceph_daemons_away
        expr: |
          quorate:ceph_daemons_away:seen
          or 0 * $last_known(quorate:ceph_daemons_away:seen, 1d) and on (cluster) ceph_daemon:ceph_osd_up:max
          unless on (cluster, daemon) quorate:ceph_daemon_missing
          unless label_replace(
            cluster:ceph_pg_undersized:sum > 0 and max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0, "daemon", "osd", "", ""
          )

      # No message is sent for this alert. It fires for one more minute, so that the alerts that it suppresses end first.
      - alert: CephDaemonsAway
        expr: |
          (max_over_time(quorate:ceph_daemons_away[1m]) == 1 or $last_known(quorate:ceph_daemons_away, 1d, offset 1m) == 1) and on (cluster) up
        for: 0s # at once, because the alerts that it suppresses must not fire earlier
        severity: info
        ends_by_itself: it sends no message
        short: Ceph daemons are missing
        title: Ceph daemons of the kind {{ $labels.daemon }} are missing only on nodes that are off
        description: Alerts that follow from the loss of these daemons are not sent.

  # These send no message. They suppress other alerts.
  - name: ceph-context
    interval: 15s
    rules:
      # It ends one evaluation after the data is back, so that the alerts about faults that are over end first.
      - alert: CephNotRead
        expr: $last_known(quorate:ceph_read, 1d, offset 1m) and on (cluster) up unless present_over_time(quorate:ceph_read[90s] offset 15s)
        for: 0s # the range is already longer than an election of the monitors
        severity: info
        ends_by_itself: it sends no message
        short: Prometheus has no data of Ceph
        title: "Prometheus has no current data of Ceph"
        description: Alerts about the last known state of Ceph are not sent.

      - alert: CephInOutage
        expr: present_over_time(quorate:outage[2m]) and $last_known(quorate:ceph_read, 1d)
        for: 0s # at once, because the alerts that it suppresses must not fire earlier
        severity: info
        ends_by_itself: it sends no message
        short: A cluster outage can affect Ceph
        title: "An outage of the cluster can delay requests to Ceph"
        description: Alerts about slow requests and missing daemons are not sent until 2 minutes after the outage.

  - name: ceph-health
    interval: 15s
    rules:
      # This alert and the next one leave out the checks that have an alert of their own.
      - alert: CephHealthError
        fault: |
          max by (cluster, name) (quorate:ceph_check{severity="HEALTH_ERR",
            name!~"OSD_FULL|POOL_FULL|MON_DISK_CRIT|PG_DAMAGED|OSD_SCRUB_ERRORS|OBJECT_UNFOUND|PG_AVAILABILITY|PG_DEGRADED|MGR_DOWN|MGR_MODULE_ERROR",
            name!~"$key_type_checks()"})
        recorded_as: quorate:ceph_error
        hold: 1d
        while: on (cluster) up
        for: 5m # errors that end with an election or a change of the manager are over by then
        severity: critical
        object: [check|name]
        short: Ceph reports an error
        title: "Ceph reports an error: {{ $labels.name }}"
        end: Ceph no longer reports the error {{ $labels.name }}
        description: >-
          Health check {{ $labels.name }} has the status HEALTH_ERR. No other alert covers this check.

      # A warning does not end because it has become an error.
      - alert: CephHealthWarning
        fault: |
          max by (cluster, name) (quorate:ceph_check{severity="HEALTH_WARN",
            name!~"OSD_([A-Z]+_)?DOWN|(OSD|POOL)_(NEARFULL|BACKFILLFULL|FULL)|POOL_NEAR_FULL|OSDMAP_FLAGS|OSD_FLAGS|OSD_SCRUB_ERRORS|PG_AVAILABILITY|PG_DEGRADED|PG_DAMAGED|OBJECT_UNFOUND|OBJECT_MISPLACED|SLOW_OPS|RECENT_CRASH|RECENT_MGR_MODULE_CRASH|MGR_DOWN|MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|MON_DOWN|MON_CLOCK_SKEW|MON_DISK_.*",
            name!~"$key_type_checks()"})
          unless quorate:ceph_error == 1
        recorded_as: quorate:ceph_warning
        hold: 1d
        while: on (cluster) up
        for: 15m # longer than Ceph needs for what it repairs by itself
        severity: warning
        object: [check|name]
        short: Ceph reports a warning
        title: "Ceph reports a warning: {{ $labels.name }}"
        end: Ceph no longer reports {{ $labels.name }}
        description: >-
          Health check {{ $labels.name }} has the status HEALTH_WARN. No other alert covers this check.
          {{- if eq $labels.name "MDS_INSUFFICIENT_STANDBY" }} CephFS has too few standby metadata servers: check the services ceph-mds.{{ end }}

      - alert: CephKeysInsecure
        fault: quorate:ceph_check{name=~"$key_type_checks()"}
        steady: true
        hold: 1d
        while: on (cluster) up
        expr: max by (cluster) ($firing())
        for: 15m # as for other warnings of Ceph
        severity: warning
        short: Ceph allows insecure keys
        title: "Ceph uses or allows keys of an insecure type"
        end: Ceph no longer reports keys of an insecure type
        description: >-
          Ceph reports AUTH_INSECURE checks about keys of the type aes. They do not affect guests, even if the status is HEALTH_ERR.
          Change the keys with pve-cephx-rotate-service-keys and quorate setup.

      - alert: CephHealthMuted
        expr: max by (cluster, name) (quorate_ceph_health_muted)
        for: 5m # long enough to mute a check, and to see that this was the wrong one
        severity: info
        ends_by_itself: it sends no message
        short: A Ceph health check is muted
        title: "Ceph health check {{ $labels.name }} is muted"
        description: >-
          Health check {{ $labels.name }} reports a problem, but it is muted. So the health of Ceph looks better than it
          is, and no message about this check is sent.

      - alert: CephDaemonCrash
        fault: quorate:ceph_check{name="RECENT_CRASH"}
        steady: true
        hold: 1d
        while: on (cluster) up
        expr: max by (cluster) ($firing())
        for: 1m # no short event raises this check: a crash counts as recent for two weeks, or until its report is archived
        severity: warning
        short: A Ceph daemon crashed
        title: "A Ceph daemon has crashed"
        end: Ceph has no new crash report
        description: A Ceph daemon crashed in the last two weeks, and its crash report is not archived yet.

      - alert: CephFlagsLeftSet
        fault: |
          0 * cluster:ceph_osd_flag:max and on (cluster) quorate_ceph_health_muted{name="OSDMAP_FLAGS"}
          or cluster:ceph_osd_flag:max{flag!~"noscrub|nodeep_scrub"}
          or label_replace(max by (cluster) (quorate:ceph_check{name="OSD_FLAGS"}), "flag", "of a host or OSD", "", "")
        recorded_as: quorate:ceph_flag
        hold: 1d
        while: on (cluster) up
        for: 4h # longer than a planned maintenance
        severity: warning
        object: [flag]
        short: An OSD flag is still set
        title: >-
          {{ if eq $labels.flag "of a host or OSD" }}An OSD flag of a host or OSD{{ else }}OSD flag
          {{ $labels.flag }}{{ end }} has been set for over 4 hours
        end: '{{ if eq $labels.flag "of a host or OSD" }}the OSD flag of a host or OSD{{ else }}OSD flag {{ $labels.flag }}{{ end }} is no longer set'
        description: >-
          Such flags are for maintenance. While one is set, Ceph may not replace lost copies of data, or may not notice
          that an OSD has failed.

      # The flag pause stops every read and write, while PGs stay active+clean and OSDs stay up.
      - alert: CephIOPaused
        fault: max by (cluster) (quorate_ceph_paused)
        recorded_as: quorate:ceph_paused
        hold: 1d
        while: on (cluster) up
        for: 3m # a planned shutdown of the whole cluster with this flag is usually over by then
        severity: critical
        short: All I/O in Ceph is paused
        title: Reads and writes in Ceph are paused
        end: Ceph reads and writes again
        description: The OSD flag "pause" is set. All guests with disks in Ceph hang.$storage_guests()
