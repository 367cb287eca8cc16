# Whether Ceph has room for the copies of an OSD or a host that fails.
groups:
  - name: quorate-ceph-rebuild
    interval: 15s
    rules:
      # By how much the fullest OSD of a device class would be above the limit, after the worst loss. Copies that have no other place,
      # as with three copies on three nodes, are not moved and have no series.
      - record: quorate:ceph_rebuild_excess
        expr: |
          max by (cluster, device_class) (
            quorate_ceph_rebuild_fill_ratio - on (cluster, job, instance) group_left () quorate_ceph_backfillfull_ratio
          )

      # It does not begin while an OSD is down and in: that is a loss already, with its own alerts. It ends 2 % below the limit, if
      # the manager reports and no copy would move, or if the risk is accepted.
      - alert: CephRebuildImpossible
        expr: |
          (
            group by (cluster, device_class) (quorate:ceph_rebuild_excess > 0)
            unless on (cluster) (ceph_osd_up == 0 and on (cluster, job, instance, ceph_daemon) ceph_osd_in == 1)
            or
            (
              group by (cluster, device_class) (ALERTS{alertname="CephRebuildImpossible", alertstate="firing"})
              unless on (cluster, device_class) (quorate:ceph_rebuild_excess < -0.02)
              unless on (cluster, device_class) (
                ALERTS{alertname="CephRebuildImpossible", alertstate="firing"} and on (cluster) quorate_ceph_backfillfull_ratio
                unless on (cluster, device_class) quorate:ceph_rebuild_excess
                unless on (cluster) (ceph_osd_up == 0 and on (cluster, job, instance, ceph_daemon) ceph_osd_in == 1)
              )
              unless on (cluster) quorate:cluster_removed
            )
          )
          unless on (cluster) quorate_risk_accepted{risk="CephRebuildImpossible", of=""}
          unless on (cluster, device_class) label_replace(quorate_risk_accepted{risk="CephRebuildImpossible"}, "device_class", "$1", "of", "(.+)")
        for: 1h # while Ceph moves data, some of it is on two OSDs
        labels:
          severity: warning
          subject: ceph
        annotations:
          summary: 'Ceph has no room to rebuild OSDs of class {{ $labels.device_class }}{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'If an OSD or a node fails, the other OSDs of class {{ $labels.device_class }} become too full for its copies. These stay missing, so the next failure can stop guests. `quorate what-if` shows the numbers.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRebuildImpossible.md
