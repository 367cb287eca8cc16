# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-ceph-rebuild
    interval: 1m
    rules:
      - record: quorate:ceph_no_room_accepted
        expr: |-
          group by (cluster, of) (quorate_risk_accepted{risk="CephRebuildImpossible", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1) and on (cluster) pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 1
          ))
      - record: quorate:ceph_rebuild_excess
        expr: |-
          max by (cluster, device_class) (
            quorate_ceph_rebuild_fill_ratio{job=~".+"} - on (cluster, job, instance) group_left () quorate_ceph_backfillfull_ratio{job=~".+"}
          )
      - record: quorate:ceph_no_room
        expr: |-
          0 * group by (cluster, device_class) (quorate:ceph_rebuild_excess < -0.02)
          or (
            quorate:ceph_rebuild_excess > 0
            or 0 * (last_over_time(quorate:ceph_rebuild_excess[2h]) or last_over_time(quorate:ceph_rebuild_excess:last_7d[2h])) and on (cluster) quorate_ceph_backfillfull_ratio{job=~".+"}
            unless on (cluster, device_class) quorate_ceph_rebuild_fill_ratio{job=~".+"}
          )
          unless on (cluster) ((ceph_osd_up{job=~".+"} unless (ceph_osd_up{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 0 and (ceph_osd_in{job=~".+"} unless (ceph_osd_in{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"})) == 1)
      - record: quorate:ceph_no_room:lasting
        expr: |-
          min_over_time(quorate:ceph_no_room[1h]) == 0
          or quorate:ceph_no_room and quorate:ceph_no_room offset 1h > 0
      - alert: CephRebuildImpossible
        expr: |-
          (quorate:ceph_no_room > 0
          or ((last_over_time(quorate:ceph_no_room:lasting[2h]) or last_over_time(quorate:ceph_no_room:lasting:last_7d[2h])) > 0) and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster) quorate:ceph_no_room_accepted{of=""}
          unless on (cluster, device_class) label_replace(quorate:ceph_no_room_accepted, "device_class", "$1", "of", "(.+)")
        for: 1h
        labels:
          severity: warning
          subject: ceph
        annotations:
          description: If an OSD or a node fails, the other OSDs of class {{ $labels.device_class }} become too full for its copies. These stay missing, so the next failure can stop guests. `quorate what-if` shows the numbers.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRebuildImpossible.md
          summary: Ceph has no room to rebuild OSDs of class {{ $labels.device_class }}{{ with $labels.cluster }} ({{ . }}){{ end }}
  - name: quorate-ceph-rebuild-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_rebuild_excess:last_7d
        expr: last_over_time(quorate:ceph_rebuild_excess[6d22h])
      - record: quorate:ceph_no_room:lasting:last_7d
        expr: last_over_time(quorate:ceph_no_room:lasting[6d22h])
