# Generated from alerts/source in the repository of Quorate. Do not edit.

# Whether Ceph has room for the copies of an OSD or a host that fails.
groups:
  - name: quorate-ceph-rebuild
    interval: 1m
    rules:
      # The label of is a device class, or empty for all.
      - record: quorate:ceph_no_room_accepted
        expr: |-
          group by (cluster, of) (quorate_risk_accepted{risk="CephRebuildImpossible", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1) and on (cluster) pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 1
          ))

      # By how much the fullest OSD of a device class would be above the limit, after the worst loss. Copies that have no other place,
      # as with three copies on three nodes, are not moved and have no series.
      - record: quorate:ceph_rebuild_excess
        expr: |-
          max by (cluster, device_class) (
            quorate_ceph_rebuild_fill_ratio{job=~".+"} - on (cluster, job, instance) group_left () quorate_ceph_backfillfull_ratio{job=~".+"}
          )

      # The fault that CephRebuildImpossible reports.
      - record: quorate:ceph_no_room
        expr: |-
          0 * group by (cluster, device_class) (quorate:ceph_rebuild_excess < -0.02)
          or (
            quorate:ceph_rebuild_excess > 0
            or 0 * (last_over_time(quorate:ceph_rebuild_excess[2h]) or last_over_time(quorate:ceph_rebuild_excess:last_7d[2h])) and on (cluster) quorate_ceph_backfillfull_ratio{job=~".+"}
            unless on (cluster, device_class) quorate_ceph_rebuild_fill_ratio{job=~".+"}
          )
          unless on (cluster) ((ceph_osd_up{job=~".+"} unless (ceph_osd_up{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 0 and (ceph_osd_in{job=~".+"} unless (ceph_osd_in{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 1)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, CephRebuildImpossible reads the last value.
      - record: quorate:ceph_no_room:lasting
        expr: |-
          min_over_time(quorate:ceph_no_room[1h]) == 0
          or quorate:ceph_no_room and quorate:ceph_no_room offset 1h > 0

      # It ends 2 % below the limit, or if the manager reports and no copy would move. It does not begin while an OSD is down and in:
      # that is a loss already, with its own alerts.
      - alert: CephRebuildImpossible
        expr: |-
          (quorate:ceph_no_room > 0
          or ((last_over_time(quorate:ceph_no_room:lasting[2h]) or last_over_time(quorate:ceph_no_room:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster) quorate:ceph_no_room_accepted{of=""}
          unless on (cluster, device_class) label_replace(quorate:ceph_no_room_accepted, "device_class", "$1", "of", "(.+)")
        for: 1h # while Ceph moves data, some of it is on two OSDs
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: If an OSD or a node fails, the other OSDs of class {{ $labels.device_class }} become too full for its copies. These stay missing, so the next failure can stop guests. `quorate what-if` shows the numbers.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRebuildImpossible.md
          summary: Ceph has no room to rebuild OSDs of class {{ $labels.device_class }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-ceph-rebuild-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_rebuild_excess:last_7d
        expr: last_over_time(quorate:ceph_rebuild_excess[6d22h])

      - record: quorate:ceph_no_room:lasting:last_7d
        expr: last_over_time(quorate:ceph_no_room:lasting[6d22h])
