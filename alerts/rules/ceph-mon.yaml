# Generated from alerts/source in the repository of Quorate. Do not edit.

# Ceph monitors, managers, and the health checks that have no alert of their own.
groups:
  - name: ceph-mon
    interval: 15s
    rules:
      # While the monitors have no quorum, all ceph_* series are absent. If only a few exporters cannot reach the monitors, CephNodeCutOff
      # or QuorateSourceDown fires instead. The alert does not begin in an outage that explains it, nor in the 2 minutes after that.
      - record: quorate:ceph_unreachable
        expr: avg by (cluster) (quorate_source_up{source="ceph", job=~".+"}) < bool 0.5

      # The time at which it began, for dashboards.
      - record: quorate:ceph_unreachable:began
        expr: time() * (quorate:ceph_unreachable == 1 unless quorate:ceph_unreachable offset 15s == 1)
        labels:
          alertname: CephMonitorsUnreachable

      # The exporters fail only because of their own key, ceph.conf or librados, so Ceph itself may work.
      - record: quorate:ceph_no_login
        expr: |-
          group by (cluster) (quorate_source_login_failed{source="ceph", job=~".+"} == 1)
          unless on (cluster) (quorate_source_up{source="ceph", job=~".+"} == 0 unless quorate_source_login_failed{source="ceph", job=~".+"} == 1)

      # The fault that CephMonitorsUnreachable reports.
      - record: quorate:ceph_unreachable:seen
        expr: quorate:ceph_unreachable == 1 unless max_over_time(quorate:outage:ceph[2m])

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephMonitorsUnreachable reads the last value.
      - record: quorate:ceph_unreachable:lasting
        expr: |-
          group without () (quorate:ceph_unreachable:seen and present_over_time(quorate:ceph_unreachable:seen[45s])) and quorate:ceph_unreachable:seen offset 30s and quorate:ceph_unreachable:seen offset 1m
          or 0 * (
            ((last_over_time(quorate:ceph_unreachable:lasting[2h]) or last_over_time(quorate:ceph_unreachable:lasting:last_1d[2h])) > 0) and quorate:ceph_unreachable == 0
          ) unless (quorate:ceph_unreachable:seen and present_over_time(quorate:ceph_unreachable:seen[45s]))

      - alert: CephMonitorsUnreachable
        expr: |-
          (quorate:ceph_unreachable:seen and present_over_time(quorate:ceph_unreachable:seen[45s])
          or ((last_over_time(quorate:ceph_unreachable:lasting[2h]) or last_over_time(quorate:ceph_unreachable:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless quorate:ceph_unreachable == 0
        for: 1m # the election after the loss of a leader takes up to 30 s; after an outage the monitors start first
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: '{{ if printf "quorate:ceph_no_login{cluster=%q}" (or $labels.cluster "") | query -}} On most nodes, the exporter has no working Ceph key, ceph.conf or librados. Ceph itself may work. Run quorate check --all. {{- else -}} {{ with printf "avg(quorate_source_up{cluster=%q, source=''ceph'', job=~''.+''}) > 0" (or $labels.cluster "") | query -}} Only {{ . | first | value | humanizePercentage }} of the nodes{{ else }}No node{{ end }} can reach Ceph monitors that have quorum. No guest can start or migrate. {{- $hadOSDs := printf "last_over_time(ceph_daemon:ceph_osd_up:max{cluster=%q}[1h]) == 1" (or $labels.cluster "") }} {{- $silent := "quorate:instance_node and on (cluster, instance) (up{job=''proxmox''} == 0)" }} {{- with printf "group by (node) (%s and on (cluster, node) (%s))" $hadOSDs $silent | query | sortByLabel "node" }} {{ len . }} {{ if eq (len .) 1 }}node with OSDs does{{ else }}nodes with OSDs do{{ end }} not answer: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.node }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}. If one of them is down, all guests with disks in Ceph hang. {{- else }} Running guests hang if an OSD is lost, and Ceph cannot report that now.{{ end }}{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''monitors'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} {{ len . }} {{ if eq (len .) 1 }}guest has{{ else }}guests have{{ end }} disks in Ceph: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }} The values in Ceph''s own dashboard are old. {{- end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md
          summary: '{{ if printf "quorate:ceph_no_login{cluster=%q}" (or $labels.cluster "") | query -}} The exporters cannot log in to Ceph {{- else }}Ceph monitors do not answer or have no quorum{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # 1 if the exporter of a node reaches the monitors.
      - record: quorate:ceph_reached
        expr: |-
          max by (cluster, node) (
            (quorate_source_up{source="ceph", job=~".+"} unless on (cluster, job, instance) up{job=~".+"} == 0) * on (cluster, instance) group_left (node)
            topk by (cluster, instance) (1, quorate:instance_node)
          )

      # Nodes with a storage in Ceph that is not known to be available.
      - record: quorate:ceph_storage_not_up
        expr: group by (cluster, node) (quorate:storage_listed{plugintype="rbd"} unless on (cluster, node, storage) quorate:storage_up == 1)

      # The fault that CephNodeCutOff reports.
      - record: quorate:ceph_cut_off:seen
        expr: |-
          quorate:ceph_storage_not_up
          unless quorate:node_up == 0
          and quorate:ceph_reached == 0
          and on (cluster) quorate:ceph_reached == 1

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNodeCutOff reads the last value.
      - record: quorate:ceph_cut_off:lasting
        expr: |-
          group without () (quorate:ceph_cut_off:seen and present_over_time(quorate:ceph_cut_off:seen[45s])) and quorate:ceph_cut_off:seen offset 45s and quorate:ceph_cut_off:seen offset 1m30s
          or 0 * (
            ((last_over_time(quorate:ceph_cut_off:lasting[2h]) or last_over_time(quorate:ceph_cut_off:lasting:last_7d[2h])) > 0) and quorate:ceph_reached == 1
            or ((last_over_time(quorate:ceph_cut_off:lasting[2h]) or last_over_time(quorate:ceph_cut_off:lasting:last_7d[2h])) > 0) and on (cluster) quorate:storage_listed unless quorate:ceph_storage_not_up
          ) unless (quorate:ceph_cut_off:seen and present_over_time(quorate:ceph_cut_off:seen[45s]))

      # The exporter of a node reaches no monitor although others do, and Proxmox VE on this node has no access to a storage in Ceph
      # either. The alert ends when one of them has access again, or the node is removed.
      # It ends 45 s late, so that the alerts about the daemons of the node end first.
      - alert: CephNodeCutOff
        expr: |-
          ((quorate:ceph_cut_off:seen and present_over_time(quorate:ceph_cut_off:seen[45s])
          or ((last_over_time(quorate:ceph_cut_off:lasting[2h]) or last_over_time(quorate:ceph_cut_off:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) or max_over_time(quorate:ceph_cut_off:lasting[45s]) == 1 and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"})
          unless min_over_time(quorate:ceph_reached[45s]) == 1
        for: 90s # longer than an election of the monitors; shorter than the 2 minutes in which NodeAway suppresses its effects after a boot
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'Other nodes reach Ceph, so check the Ceph network of {{ $labels.node }}. HA does not move guests because of this. {{- $in := printf "cluster=%q, node=%q" (or $labels.cluster "") $labels.node }} {{- $guests := printf "quorate:guest_storage_not_up{%s} and on (cluster, storage) quorate:storage_listed{plugintype=''rbd''}" $in }} {{- with printf "group by (id, name) (%s)" $guests | query | sortByLabel "id" }} {{ len . }} {{ if eq (len .) 1 }}guest there has{{ else }}guests there have{{ end }} disks in Ceph: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNodeCutOff.md
          summary: Node {{ $labels.node }} cannot reach Ceph {{- $guests := printf "quorate:guest_storage_not_up{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node }} {{- if printf "%s and on (cluster, storage) quorate:storage_listed{plugintype='rbd'}" $guests | query }}, and its guests hang{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      - record: quorate:ceph_mons_in_quorum
        expr: sum by (cluster) (ceph_daemon:ceph_mon_quorum_status:max)

      - record: quorate:ceph_mons_missing
        expr: sum by (cluster) (1 - ceph_daemon:ceph_mon_quorum_status:max)

      # The fault that CephMonQuorumAtRisk reports.
      - record: quorate:ceph_mons_at_risk
        expr: |-
          0 * quorate:ceph_mons_in_quorum and (quorate:ceph_mons_missing == 0 or quorate:ceph_mons_in_quorum - 1 > quorate:ceph_mons_missing + 1)
          or quorate:ceph_mons_in_quorum unless cluster:ceph_maintenance:bool

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephMonQuorumAtRisk reads the last value.
      - record: quorate:ceph_mons_at_risk:lasting
        expr: |-
          min_over_time(quorate:ceph_mons_at_risk[15m]) == 0
          or quorate:ceph_mons_at_risk and quorate:ceph_mons_at_risk offset 15m > 0

      # The number of monitors in quorum, if some are missing and the next loss ends the majority. It does not begin during a
      # maintenance (noout).
      - alert: CephMonQuorumAtRisk
        expr: |-
          quorate:ceph_mons_at_risk > 0
          or 0 * ((last_over_time(quorate:ceph_mons_at_risk:lasting[2h]) or last_over_time(quorate:ceph_mons_at_risk:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # longer than a server takes to reboot
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: '{{ with $value }}Only {{ . }} monitors are in quorum. {{ end }}If one more fails, no guest can start or migrate, and running guests hang as soon as an OSD fails.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonQuorumAtRisk.md
          summary: Ceph loses quorum if one more monitor fails{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephMonDown reports.
      - record: quorate:ceph_mon_down:seen
        expr: group by (cluster, ceph_daemon, node) (ceph_daemon:ceph_mon_quorum_status:max == 0)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephMonDown reads the last value.
      - record: quorate:ceph_mon_down:lasting
        expr: |-
          group without () (quorate:ceph_mon_down:seen and present_over_time(quorate:ceph_mon_down:seen[45s])) and quorate:ceph_mon_down:seen offset 2m30s and quorate:ceph_mon_down:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:ceph_mon_down:lasting[2h]) or last_over_time(quorate:ceph_mon_down:lasting:last_7d[2h])) > 0) and on (cluster) ceph_daemon:ceph_mon_quorum_status:max
          ) unless (quorate:ceph_mon_down:seen and present_over_time(quorate:ceph_mon_down:seen[45s]))

      - alert: CephMonDown
        expr: |-
          (quorate:ceph_mon_down:seen and present_over_time(quorate:ceph_mon_down:seen[45s])
          or ((last_over_time(quorate:ceph_mon_down:lasting[2h]) or last_over_time(quorate:ceph_mon_down:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless ceph_daemon:ceph_mon_quorum_status:max == 1
          unless on (cluster) quorate_ceph_health_muted{name="MON_DOWN", job=~".+"}
        for: 5m # a monitor that was away for long first copies the database of another one
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ $labels.ceph_daemon }} on {{ $labels.node }} is in the monitor map, but not in quorum. The other monitors have quorum, so guests are not affected.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md
          summary: Ceph monitor {{ $labels.ceph_daemon }} is not in quorum{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Ceph checks only the monitors in quorum. So a check is unknown while more are missing than when it was last raised.
      - record: quorate:ceph_mon_check:missing
        expr: (quorate:ceph_check{name=~"MON_CLOCK_SKEW|MON_DISK_.+"} == 1) * on (cluster) group_left () quorate:ceph_mons_missing

      - record: quorate:ceph_mon_check
        expr: |-
          quorate:ceph_check{name=~"MON_CLOCK_SKEW|MON_DISK_.+"}
          unless (last_over_time(quorate:ceph_mon_check:missing[2h]) or last_over_time(quorate:ceph_mon_check:missing:last_1d[2h])) < on (cluster) group_left () quorate:ceph_mons_missing

      # The fault that CephMonClockSkew reports.
      - record: quorate:ceph_clock_skew
        expr: max by (cluster) (quorate:ceph_mon_check{name="MON_CLOCK_SKEW"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephMonClockSkew reads the last value.
      - record: quorate:ceph_clock_skew:lasting
        expr: |-
          min_over_time(quorate:ceph_clock_skew[10m]) == 0
          or quorate:ceph_clock_skew and quorate:ceph_clock_skew offset 10m > 0

      - alert: CephMonClockSkew
        expr: |-
          quorate:ceph_clock_skew > 0
          or ((last_over_time(quorate:ceph_clock_skew:lasting[2h]) or last_over_time(quorate:ceph_clock_skew:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 10m # monitors compare their clocks every 5 minutes, so two checks must fail
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: The clock of at least one monitor differs by more than 50 ms (mon_clock_drift_allowed). If the difference grows, the monitors lose quorum.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonClockSkew.md
          summary: The clocks of the Ceph monitors differ{{ with $labels.cluster }} ({{ . }}){{ end }}

      # It includes the worse check, which takes the place of MON_DISK_LOW. Alertmanager then sends only CephMonDiskCritical.
      - alert: CephMonDiskLow
        expr: |-
          max by (cluster, name) (
            label_replace((last_over_time(quorate:ceph_mon_check{name=~"MON_DISK_.+"}[2h]) or last_over_time(quorate:ceph_mon_check:last_1d{name=~"MON_DISK_.+"}[2h])), "name", "MON_DISK_LOW", "name", "MON_DISK_CRIT")
          ) == 1
          and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # a compaction of the database needs extra space for some minutes
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ if eq $labels.name "MON_DISK_BIG" }}The database of a monitor is larger than 15 GiB.{{ else }}The file system of a monitor has less than 30% free space.{{ end }} A monitor stops when less than 5% is free.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskLow.md
          summary: A Ceph monitor is running out of disk space{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephMonDiskCritical
        expr: max by (cluster) ((((last_over_time(quorate:ceph_mon_check{name="MON_DISK_CRIT"}[2h]) or last_over_time(quorate:ceph_mon_check:last_1d{name="MON_DISK_CRIT"}[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 1m # no short event raises this check, and the monitor is about to stop
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: The file system of a monitor has less than 5% free space. The monitor stops itself to protect its database. If the disks of other nodes fill up too, Ceph loses quorum.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskCritical.md
          summary: A Ceph monitor is about to stop because its disk is almost full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephNoActiveMgr reports.
      - record: quorate:ceph_no_mgr
        expr: max by (cluster) (quorate_source_up{source="ceph", job=~".+"} == 1) - max by (cluster) (quorate_source_up{source="ceph_mgr", job=~".+"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephNoActiveMgr reads the last value.
      - record: quorate:ceph_no_mgr:lasting
        expr: |-
          min_over_time(quorate:ceph_no_mgr[5m]) == 0
          or quorate:ceph_no_mgr and quorate:ceph_no_mgr offset 5m > 0

      # Only the manager counts PGs, space and latencies. Without it, the monitors show its last numbers.
      - alert: CephNoActiveMgr
        expr: |-
          quorate:ceph_no_mgr > 0
          or ((last_over_time(quorate:ceph_no_mgr:lasting[2h]) or last_over_time(quorate:ceph_no_mgr:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 5m # the monitors notice a dead manager after 30 s, then the standby loads its modules
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: This does not stop guests. But Ceph no longer updates its numbers about data and space, so alerts about lost data and full pools cannot fire.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNoActiveMgr.md
          summary: No Ceph manager answers{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephMgrStandbyLost reports.
      - record: quorate:ceph_mgrs_missing
        expr: |-
          count by (cluster) (quorate:ceph_mgr_missing)
          or 0 * group by (cluster) (quorate:ceph_mgr_node) unless on (cluster) quorate:ceph_mgr_missing

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephMgrStandbyLost reads the last value.
      - record: quorate:ceph_mgrs_missing:lasting
        expr: |-
          min_over_time(quorate:ceph_mgrs_missing[15m]) == 0
          or quorate:ceph_mgrs_missing and quorate:ceph_mgrs_missing offset 15m > 0

      # The number of missing managers, while another one runs.
      - alert: CephMgrStandbyLost
        expr: |-
          quorate:ceph_mgrs_missing > 0
          or ((last_over_time(quorate:ceph_mgrs_missing:lasting[2h]) or last_over_time(quorate:ceph_mgrs_missing:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # longer than a server takes to reboot
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: '{{ with printf "quorate:ceph_mgr_missing{cluster=%q}" (or $labels.cluster "") | query | sortByLabel "node" -}} {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}The manager on {{ .Labels.node }} is missing. {{ else if eq $i 5 }}{{ slice $listed 5 | len | printf "… and %d more. " }}{{ end }}{{ end }}{{ end }}If the last manager fails, Ceph no longer updates its numbers about data and space.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrStandbyLost.md
          summary: A Ceph manager is missing{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephDaemonFlapping
        expr: max by (cluster, node, ceph_daemon) ((last_over_time(quorate_ceph_daemon_failure_periods{ceph_daemon!~"osd.+", job=~".+"}[2h]) or last_over_time(quorate:ceph_daemon_failure_periods:last_1d{ceph_daemon!~"osd.+"}[2h])) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) >= 4
        for: 0s # the value already covers 45 minutes
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: It failed at least {{ $value }} times. Read its journal on {{ $labels.node }}.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonFlapping.md
          summary: Ceph daemon {{ $labels.ceph_daemon }} fails again and again{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephMgrModuleFailed reports.
      - record: quorate:ceph_mgr_check
        expr: |-
          max by (cluster, name) (quorate:ceph_check{name=~"MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|RECENT_MGR_MODULE_CRASH"})
          unless on (cluster) min_over_time(quorate:ceph_mgr_up[1m]) == 0

      # Without a manager there are no checks of its modules, and a new one loads them first.
      - alert: CephMgrModuleFailed
        expr: ((last_over_time(quorate:ceph_mgr_check[2h]) or last_over_time(quorate:ceph_mgr_check:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # modules can fail and recover while another manager takes over
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'Health check {{ $labels.name }}: a manager module does not work. Its task is not done, for example balancing, autoscaling, crash reports or scheduled snapshots.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrModuleFailed.md
          summary: A module of the Ceph manager has failed{{ with $labels.cluster }} ({{ . }}){{ end }}

  # What a node that is off explains in Ceph: only the loss of its own daemons.
  - name: ceph-away
    interval: 15s
    rules:
      # Nodes on which a monitor, an OSD or a manager is missing.
      - record: quorate:ceph_daemon_missing
        expr: |-
          group by (cluster, daemon, node) (
            label_replace(ceph_daemon:ceph_mon_quorum_status:max == 0, "daemon", "mon", "", "")
            or label_replace(ceph_daemon:ceph_osd_up:max{node!=""} == 0, "daemon", "osd", "", "")
            or label_replace(quorate:ceph_mgr_missing, "daemon", "mgr", "", "")
          )

      # 1 if all missing daemons of a kind are on nodes that are off or cut off, else 0. After a boot, they get 2 minutes to start.
      - record: quorate:ceph_daemons_away:seen
        expr: |-
          min by (cluster, daemon) (
            quorate:ceph_daemon_missing and on (cluster, node) (min_over_time(quorate:node_up[2m]) == 0 or max_over_time(quorate:ceph_cut_off:lasting[2m]) == 1)
            or 0 * quorate:ceph_daemon_missing unless on (cluster) max_over_time(quorate:outage[2m])
          )

      # Also 0 if none is missing, but for OSDs only when recovery has brought their copies back.
      - record: quorate:ceph_daemons_away
        expr: |-
          quorate:ceph_daemons_away:seen
          or 0 * (last_over_time(quorate:ceph_daemons_away:seen[2h]) or last_over_time(quorate:ceph_daemons_away:seen:last_1d[2h])) and on (cluster) ceph_daemon:ceph_osd_up:max
          unless on (cluster, daemon) quorate:ceph_daemon_missing
          unless label_replace(
            cluster:ceph_pg_undersized:sum > 0 and max_over_time(cluster:quorate_ceph_recovery_bytes_per_second:max[5m]) > 0, "daemon", "osd", "", ""
          )

      # No message is sent for this alert. It fires for one more minute, so that the alerts that it suppresses end first.
      - alert: CephDaemonsAway
        expr: (max_over_time(quorate:ceph_daemons_away[1m]) == 1 or (last_over_time(quorate:ceph_daemons_away[2h] offset 1m) or last_over_time(quorate:ceph_daemons_away:last_1d[2h] offset 1m)) == 1) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 0s # at once, because the alerts that it suppresses must not fire earlier
        labels:
          severity: info
          subject: ceph
        annotations:
          description: Alerts that follow from the loss of these daemons are not sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonsAway.md
          summary: Ceph daemons of the kind {{ $labels.daemon }} are missing only on nodes that are off{{ with $labels.cluster }} ({{ . }}){{ end }}

  # These send no message. They suppress other alerts.
  - name: ceph-context
    interval: 15s
    rules:
      # It ends one evaluation after the data is back, so that the alerts about faults that are over end first.
      - alert: CephNotRead
        expr: (last_over_time(quorate:ceph_read[2h] offset 1m) or last_over_time(quorate:ceph_read:last_1d[2h] offset 1m)) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"} unless present_over_time(quorate:ceph_read[90s] offset 15s)
        for: 0s # the range is already longer than an election of the monitors
        labels:
          severity: info
          subject: ceph
        annotations:
          description: Alerts about the last known state of Ceph are not sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNotRead.md
          summary: Prometheus has no current data of Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephInOutage
        expr: present_over_time(quorate:outage[2m]) and (last_over_time(quorate:ceph_read[2h]) or last_over_time(quorate:ceph_read:last_1d[2h]))
        for: 0s # at once, because the alerts that it suppresses must not fire earlier
        labels:
          severity: info
          subject: ceph
        annotations:
          description: Alerts about slow requests and missing daemons are not sent until 2 minutes after the outage.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephInOutage.md
          summary: An outage of the cluster can delay requests to Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: ceph-health
    interval: 15s
    rules:
      # The fault that CephHealthError reports.
      - record: quorate:ceph_error
        expr: |-
          max by (cluster, name) (quorate:ceph_check{severity="HEALTH_ERR",
            name!~"OSD_FULL|POOL_FULL|MON_DISK_CRIT|PG_DAMAGED|OSD_SCRUB_ERRORS|OBJECT_UNFOUND|PG_AVAILABILITY|PG_DEGRADED|MGR_DOWN|MGR_MODULE_ERROR",
            name!~"AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephHealthError reads the last value.
      - record: quorate:ceph_error:lasting
        expr: |-
          min_over_time(quorate:ceph_error[5m]) == 0
          or quorate:ceph_error and quorate:ceph_error offset 5m > 0

      # This alert and the next one leave out the checks that have an alert of their own.
      - alert: CephHealthError
        expr: |-
          quorate:ceph_error > 0
          or ((last_over_time(quorate:ceph_error:lasting[2h]) or last_over_time(quorate:ceph_error:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 5m # errors that end with an election or a change of the manager are over by then
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: Health check {{ $labels.name }} has the status HEALTH_ERR. No other alert covers this check.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md
          summary: 'Ceph reports an error: {{ $labels.name }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that CephHealthWarning reports.
      - record: quorate:ceph_warning
        expr: |-
          max by (cluster, name) (quorate:ceph_check{severity="HEALTH_WARN",
            name!~"OSD_([A-Z]+_)?DOWN|(OSD|POOL)_(NEARFULL|BACKFILLFULL|FULL)|POOL_NEAR_FULL|OSDMAP_FLAGS|OSD_FLAGS|OSD_SCRUB_ERRORS|PG_AVAILABILITY|PG_DEGRADED|PG_DAMAGED|OBJECT_UNFOUND|OBJECT_MISPLACED|SLOW_OPS|RECENT_CRASH|RECENT_MGR_MODULE_CRASH|MGR_DOWN|MGR_MODULE_ERROR|MGR_MODULE_DEPENDENCY|MON_DOWN|MON_CLOCK_SKEW|MON_DISK_.*",
            name!~"AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)"})
          unless quorate:ceph_error == 1

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephHealthWarning reads the last value.
      - record: quorate:ceph_warning:lasting
        expr: |-
          min_over_time(quorate:ceph_warning[15m]) == 0
          or quorate:ceph_warning and quorate:ceph_warning offset 15m > 0

      # A warning does not end because it has become an error.
      - alert: CephHealthWarning
        expr: |-
          quorate:ceph_warning > 0
          or ((last_over_time(quorate:ceph_warning:lasting[2h]) or last_over_time(quorate:ceph_warning:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 15m # longer than Ceph needs for what it repairs by itself
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: 'Health check {{ $labels.name }} has the status HEALTH_WARN. No other alert covers this check. {{- if eq $labels.name "MDS_INSUFFICIENT_STANDBY" }} CephFS has too few standby metadata servers: check the services ceph-mds.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthWarning.md
          summary: 'Ceph reports a warning: {{ $labels.name }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - alert: CephKeysInsecure
        expr: max by (cluster) ((((last_over_time(quorate:ceph_check{name=~"AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)"}[2h]) or last_over_time(quorate:ceph_check:last_1d{name=~"AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE|SERVICE_TICKETS)"}[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 15m # as for other warnings of Ceph
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: Ceph reports AUTH_INSECURE checks about keys of the type aes. They do not affect guests, even if the status is HEALTH_ERR. Change the keys with pve-cephx-rotate-service-keys and quorate setup.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephKeysInsecure.md
          summary: Ceph uses or allows keys of an insecure type{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephHealthMuted
        expr: max by (cluster, name) (quorate_ceph_health_muted{job=~".+"})
        for: 5m # long enough to mute a check, and to see that this was the wrong one
        labels:
          severity: info
          subject: ceph
        annotations:
          description: Health check {{ $labels.name }} reports a problem, but it is muted. So the health of Ceph looks better than it is, and no message about this check is sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthMuted.md
          summary: Ceph health check {{ $labels.name }} is muted{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: CephDaemonCrash
        expr: max by (cluster) ((((last_over_time(quorate:ceph_check{name="RECENT_CRASH"}[2h]) or last_over_time(quorate:ceph_check:last_1d{name="RECENT_CRASH"}[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 1m # no short event raises this check: a crash counts as recent for two weeks, or until its report is archived
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: A Ceph daemon crashed in the last two weeks, and its crash report is not archived yet.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonCrash.md
          summary: A Ceph daemon has crashed{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that CephFlagsLeftSet reports.
      - record: quorate:ceph_flag
        expr: |-
          0 * cluster:ceph_osd_flag:max and on (cluster) quorate_ceph_health_muted{name="OSDMAP_FLAGS", job=~".+"}
          or cluster:ceph_osd_flag:max{flag!~"noscrub|nodeep_scrub"}
          or label_replace(max by (cluster) (quorate:ceph_check{name="OSD_FLAGS"}), "flag", "of a host or OSD", "", "")

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephFlagsLeftSet reads the last value.
      - record: quorate:ceph_flag:lasting
        expr: |-
          min_over_time(quorate:ceph_flag[4h]) == 0
          or quorate:ceph_flag and quorate:ceph_flag offset 4h > 0

      - alert: CephFlagsLeftSet
        expr: |-
          quorate:ceph_flag > 0
          or ((last_over_time(quorate:ceph_flag:lasting[2h]) or last_over_time(quorate:ceph_flag:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 4h # longer than a planned maintenance
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: Such flags are for maintenance. While one is set, Ceph may not replace lost copies of data, or may not notice that an OSD has failed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephFlagsLeftSet.md
          summary: '{{ if eq $labels.flag "of a host or OSD" }}An OSD flag of a host or OSD{{ else }}OSD flag {{ $labels.flag }}{{ end }} has been set for over 4 hours{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that CephIOPaused reports.
      - record: quorate:ceph_paused
        expr: max by (cluster) (quorate_ceph_paused{job=~".+"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephIOPaused reads the last value.
      - record: quorate:ceph_paused:lasting
        expr: |-
          min_over_time(quorate:ceph_paused[3m]) == 0
          or quorate:ceph_paused and quorate:ceph_paused offset 3m > 0

      # The flag pause stops every read and write, while PGs stay active+clean and OSDs stay up.
      - alert: CephIOPaused
        expr: |-
          quorate:ceph_paused > 0
          or ((last_over_time(quorate:ceph_paused:lasting[2h]) or last_over_time(quorate:ceph_paused:lasting:last_1d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 3m # a planned shutdown of the whole cluster with this flag is usually over by then
        labels:
          severity: critical
          subject: ceph
        annotations:
          description: 'The OSD flag "pause" is set. All guests with disks in Ceph hang.{{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect=''storage'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") -}} {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~''proxmox|ceph|quorate-ceph''})))" $affected | query | sortByLabel "id" }} Storage does not work for {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephIOPaused.md
          summary: Reads and writes in Ceph are paused{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ceph-mon-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_unreachable:lasting:last_1d
        expr: last_over_time(quorate:ceph_unreachable:lasting[22h])

      - record: quorate:ceph_cut_off:lasting:last_7d
        expr: last_over_time(quorate:ceph_cut_off:lasting[6d22h])

      - record: quorate:ceph_mons_at_risk:lasting:last_1d
        expr: last_over_time(quorate:ceph_mons_at_risk:lasting[22h])

      - record: quorate:ceph_mon_down:lasting:last_7d
        expr: last_over_time(quorate:ceph_mon_down:lasting[6d22h])

      - record: quorate:ceph_mon_check:missing:last_1d
        expr: last_over_time(quorate:ceph_mon_check:missing[22h])

      - record: quorate:ceph_clock_skew:lasting:last_1d
        expr: last_over_time(quorate:ceph_clock_skew:lasting[22h])

      - record: quorate:ceph_mon_check:last_1d
        expr: last_over_time(quorate:ceph_mon_check[22h])

      - record: quorate:ceph_no_mgr:lasting:last_1d
        expr: last_over_time(quorate:ceph_no_mgr:lasting[22h])

      - record: quorate:ceph_mgrs_missing:lasting:last_1d
        expr: last_over_time(quorate:ceph_mgrs_missing:lasting[22h])

      - record: quorate:ceph_daemon_failure_periods:last_1d
        expr: last_over_time(quorate_ceph_daemon_failure_periods{job=~".+"}[22h])

      - record: quorate:ceph_mgr_check:last_1d
        expr: last_over_time(quorate:ceph_mgr_check[22h])

      - record: quorate:ceph_daemons_away:seen:last_1d
        expr: last_over_time(quorate:ceph_daemons_away:seen[22h])

      - record: quorate:ceph_daemons_away:last_1d
        expr: last_over_time(quorate:ceph_daemons_away[22h])

      - record: quorate:ceph_error:lasting:last_1d
        expr: last_over_time(quorate:ceph_error:lasting[22h])

      - record: quorate:ceph_warning:lasting:last_1d
        expr: last_over_time(quorate:ceph_warning:lasting[22h])

      - record: quorate:ceph_flag:lasting:last_1d
        expr: last_over_time(quorate:ceph_flag:lasting[22h])

      - record: quorate:ceph_paused:lasting:last_1d
        expr: last_over_time(quorate:ceph_paused:lasting[22h])

      - record: quorate:ceph_unreachable:began:last_1d
        expr: last_over_time(quorate:ceph_unreachable:began[22h])
