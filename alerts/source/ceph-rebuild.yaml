# Whether Ceph has room for the copies of an OSD or a host that fails.
groups:
  - name: quorate-ceph-rebuild
    interval: 1m
    rules:
      # By how much the fullest OSD of a device class would be above the limit, after the worst loss. Copies that have no other place,
      # as with three copies on three nodes, are not moved and have no series.
      - record: quorate:ceph_rebuild_excess
        expr: |
          max by (cluster, device_class) (
            quorate_ceph_rebuild_fill_ratio - on (cluster, job, instance) group_left () quorate_ceph_backfillfull_ratio
          )

      # It ends 2 % below the limit, or if the manager reports and no copy would move. It does not begin while an OSD is down and in:
      # that is a loss already, with its own alerts.
      - alert: CephRebuildImpossible
        fault: |
          0 * group by (cluster, device_class) (quorate:ceph_rebuild_excess < -0.02)
          or (
            quorate:ceph_rebuild_excess > 0
            or 0 * $last_known(quorate:ceph_rebuild_excess, 7d) and on (cluster) quorate_ceph_backfillfull_ratio
            unless on (cluster, device_class) quorate_ceph_rebuild_fill_ratio
          )
          unless on (cluster) (ceph_osd_up == 0 and ceph_osd_in == 1)
        recorded_as: quorate:ceph_no_room
        hold: 7d
        while: on (cluster) up
        expr: |
          $firing() unless on (cluster) quorate:ceph_no_room_accepted{of=""}
          unless on (cluster, device_class) label_replace(quorate:ceph_no_room_accepted, "device_class", "$1", "of", "(.+)")
        for: 1h # while Ceph moves data, some of it is on two OSDs
        severity: warning
        object: [device_class]
        short: Ceph has no room for a rebuild
        title: 'Ceph has no room to rebuild OSDs of class {{ $labels.device_class }}'
        end: Ceph no longer lacks room to rebuild OSDs of class {{ $labels.device_class }}
        description: 'If an OSD or a node fails, the other OSDs of class {{ $labels.device_class }} become too full for its copies. These stay missing, so the next failure can stop guests. `quorate what-if` shows the numbers.'
