# Disks, local pools and temperatures.
groups:
  # The exporter reads the disks every 5 minutes. A disk is identified by its serial number, because names such as sda can change at
  # each boot. An alert that fires keeps its labels, or its end would be reported as solved. It ends only with a good value, or when
  # the exporter has forgotten the disk.
  - name: quorate-disks
    interval: 1m
    rules:
      # The nodes that report disks or pools, also while they are off.
      - record: quorate:hardware_node
        expr: |
          group by (cluster, instance, node) (quorate_disk_state or quorate_pools_read_timestamp_seconds)
          or on (cluster, instance) (quorate:hardware_node and on (cluster, instance) up)

      # Exists for 10 minutes after the target of such a node was removed from Prometheus.
      - record: quorate:hardware_node_removed
        expr: |
          group by (cluster, node) (last_over_time(quorate:hardware_node[10m])) unless on (cluster, node) quorate:hardware_node

      # The alerts that fire, with the value 0. Left out are those about a disk that is not in a complete list of its node.
      - record: quorate:disk:stays
        expr: |
          0 * max without (alertstate, severity, subject) (
            ALERTS{alertstate="firing", alertname=~"Disk(Lost|HealthUnknown|Failing|Errors|Damaged|SpareLow|WearOut|Hot)"}
            unless (
              ALERTS{subject="hardware"}
              and on (cluster, node)
              (quorate_disk_state and on (cluster, instance) (quorate_scrape_collector_success{collector="disk"} == 1))
              unless on (cluster, node, serial) quorate_disk_state{serial!=""}
              unless on (cluster, node, serial, device) quorate_disk_state
            )
          )
          unless on (cluster, node) quorate:hardware_node_removed
          unless on (cluster) quorate:cluster_removed

      # One alert for a disk that does not answer and for one that is gone, because the first often becomes the second. The label pool
      # is for the inhibition of ZFSPoolDegraded.
      - alert: DiskLost
        expr: |
          last_over_time(quorate:disk:stays{alertname="DiskLost"}[10s])
          unless on (cluster, node, serial) quorate_disk_state{serial!="", state=~"ok|asleep|no_data|virtual"}
          unless on (cluster, node, serial, device) quorate_disk_state{state=~"ok|asleep|no_data|virtual"}
          or on (cluster, node, serial, device)
          label_replace(
            max without (instance, job, state) (quorate_disk_state{state=~"unreadable|missing"})
            unless on (cluster, node, serial) last_over_time(quorate:disk:stays{alertname="DiskLost", serial!=""}[10s]),
            "pool", "$1", "use", ".*ZFS pool ([^,]+).*"
          )
        for: 7m # two readings of the disk; one can meet a reset of the bus, or a controller that is not ready after a boot
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is lost: {{ $labels.path }},
            {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.path }} does not answer, or the node no longer has it. If you have removed it on purpose, delete its file in
            /var/lib/quorate-exporter/disks on {{ $labels.node }}.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskLost.md

      - alert: DiskHealthUnknown
        expr: |
          last_over_time(quorate:disk:stays{alertname="DiskHealthUnknown"}[10s])
          unless on (cluster, node, serial) quorate_disk_state{serial!="", state=~"ok|virtual"}
          unless on (cluster, node, serial, device) quorate_disk_state{state=~"ok|virtual"}
          or on (cluster, node, serial, device)
          (
            max without (instance, job, state) (quorate_disk_state{state="no_data"})
            unless on (cluster, node, serial) last_over_time(quorate:disk:stays{alertname="DiskHealthUnknown", serial!=""}[10s])
          )
        for: 6h # longer than an installer on a USB stick is plugged in
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} has no health data: {{ $labels.path }},
            {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            smartctl gets no health data for {{ $labels.path }}, so no alert can announce its failure.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHealthUnknown.md

      - alert: DiskFailing
        expr: |
          last_over_time(quorate:disk:stays{alertname="DiskFailing"}[10s]) unless on (cluster, node, serial) (quorate_disk_failing == 0)
          or on (cluster, node, serial)
          max without (instance, job) (quorate_disk_failing) == 1
        for: 10m # two readings of the disk
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} reports a failure: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            SMART reports that {{ $labels.path }} will fail soon. Replace it.
            {{- range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
            Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskFailing.md

      # The hour bridges a reboot.
      - record: quorate:disk_errors:growth1w
        expr: |
          max by (cluster, node, model, serial, type) (last_over_time(quorate_disk_errors[1h]))
          - min by (cluster, node, model, serial, type) (min_over_time(quorate_disk_errors[1w:1h]))

      # A few damaged transfers happen when a disk is connected. The first operand has only the labels.
      - alert: DiskErrors
        expr: |
          (
            last_over_time(quorate:disk:stays{alertname="DiskErrors"}[10s])
            or on (cluster, node, serial, type) 0 * max without (instance, job) (quorate_disk_errors)
          )
          + on (cluster, node, model, serial, type) group_left ()
          (quorate:disk_errors:growth1w{type="media"} > 0 or quorate:disk_errors:growth1w{type="link"} > 10)
          or on (cluster, node, serial, type)
          (last_over_time(quorate:disk:stays{alertname="DiskErrors"}[10s]) unless on (cluster, node, serial, type) quorate_disk_errors)
        for: 10m # two readings of the disk; a bad sector can disappear when it is written again
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} reports errors: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            New errors{{ with $value }} in the last week: {{ . | printf "%.0f" }}{{ end }}, type {{ $labels.type }}. Type media means bad
            sectors. Type link means damaged transfers, mostly because of a cable.
            {{- range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
            Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md

      # A disk with hundreds of bad sectors still reports that it works, and DiskErrors sees only their growth.
      - alert: DiskDamaged
        expr: |
          last_over_time(quorate:disk:stays{alertname="DiskDamaged"}[10s])
          unless on (cluster, node, serial)
          (quorate_disk_errors{type="media"} < 50 unless on (cluster, node, serial) (quorate_disk_pending_sectors > 0))
          or on (cluster, node, serial)
          max without (instance, job, type) (quorate_disk_errors{type="media"} >= 50 or quorate_disk_pending_sectors > 0)
        for: 1h # a pending sector disappears when it is written again
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is damaged: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.path }} has sectors that it cannot read, or has had 50 media errors or more since it was made.
            {{- range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
            Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskDamaged.md

      - alert: DiskSpareLow
        expr: |
          last_over_time(quorate:disk:stays{alertname="DiskSpareLow"}[10s]) unless on (cluster, node, serial) (quorate_disk_spare_low == 0)
          or on (cluster, node, serial)
          max without (instance, job) (quorate_disk_spare_low) == 1
        for: 10m # two readings of the disk
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} has too few spare blocks: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ $labels.path }} can replace only a few more bad blocks. Then it becomes read-only.
            {{- range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
            Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskSpareLow.md

      - record: quorate:disk_wear:ratio
        expr: max by (cluster, node, model, serial) (last_over_time(quorate_disk_wear_ratio[1h]))

      # The wear now, plus 90 days at the rate of the last 2 weeks. Prometheus can have fewer days; they count as at least 7, because
      # the wear has steps of 1%. Some disks stop at 99%.
      - alert: DiskWearOut
        expr: |
          (
            last_over_time(quorate:disk:stays{alertname="DiskWearOut"}[10s])
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_wear_ratio)
          )
          + on (cluster, node, model, serial) group_left ()
          (
            quorate:disk_wear:ratio
            and
            quorate:disk_wear:ratio
              + (quorate:disk_wear:ratio - min by (cluster, node, model, serial) (min_over_time(quorate_disk_wear_ratio[2w:6h]))) * 90
                / clamp_min(max by (cluster, node, model, serial) (count_over_time(quorate_disk_wear_ratio[2w:6h])) / 4, 7)
            >= 0.99
          )
          or on (cluster, node, serial)
          (last_over_time(quorate:disk:stays{alertname="DiskWearOut"}[10s]) unless on (cluster, node, serial) quorate_disk_wear_ratio)
        for: 1h # disks report the wear in steps of 1%, so this value changes seldom
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is nearly worn out: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $value }}{{ . | humanizePercentage }}{{ else }}Most{{ end }} of the rated endurance is used. At the rate of the last two
            weeks, the disk reaches its end within 3 months.
            {{- range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
            Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskWearOut.md

      - alert: DiskHot
        expr: |
          (
            last_over_time(quorate:disk:stays{alertname="DiskHot"}[10s])
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_temperature_celsius)
          )
          + on (cluster, node, model, serial) group_left ()
          max by (cluster, node, model, serial) (quorate_disk_temperature_celsius > quorate_disk_temperature_limit_celsius)
          or on (cluster, node, serial)
          (
            last_over_time(quorate:disk:stays{alertname="DiskHot"}[10s])
            unless on (cluster, node, serial) (quorate_disk_temperature_celsius or quorate_disk_state{state="asleep"})
          )
        for: 30m # a scrub or a backup can heat a disk for some minutes
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is too hot: {{ $labels.path }},
            {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $value }}The temperature is {{ . | printf "%.0f" }} °C.{{ else }}It was too hot when it was last read.{{ end }} Heat makes disks slow and shortens their life.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHot.md

      # The alerts about pools that fire, with the value 0, unless all pools of their node have been read. A damaged pool is often not
      # imported or activated at the next boot. So a pool that is gone counts as removed only if the node has been up for 4 minutes,
      # and has no such storage that is unavailable.
      - record: quorate:local_pool:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"ZFSPool.+|ThinPool.+"})
          unless on (cluster, node, pool)
          ((quorate_zfs_pool_state or quorate_thin_pool_failed) and on (cluster, node) quorate_pools_read_timestamp_seconds)
          unless on (cluster, node) (
            quorate_pools_read_timestamp_seconds
            unless on (cluster, instance) (min_over_time(up[4m]) == 0)
            unless on (cluster, node) (pve_storage_info{plugintype=~"zfspool|lvmthin"} and on (cluster, instance, id) (pve_up == 0))
          )
          unless on (cluster, node) quorate:hardware_node_removed
          unless on (cluster) quorate:cluster_removed

      # It also fires in the worse states, so that it does not end when the next disk fails.
      - alert: ZFSPoolDegraded
        expr: |
          max by (cluster, node, pool) (quorate_zfs_pool_state{state!="online"})
          or on (cluster, node, pool) last_over_time(quorate:local_pool:stays{alertname="ZFSPoolDegraded"}[10s])
        for: 15m # if the cause is a lost disk, DiskLost fires before and names it
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            ZFS pool {{ $labels.pool }} on {{ $labels.node }} is degraded{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            A disk of {{ $labels.pool }} has failed or is offline. If another one fails, the data of the pool can be lost.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolDegraded.md

      - alert: ZFSPoolUnavailable
        expr: |
          max by (cluster, node, pool) (quorate_zfs_pool_state{state=~"suspended|faulted|unavail"})
          or on (cluster, node, pool) last_over_time(quorate:local_pool:stays{alertname="ZFSPoolUnavailable"}[10s])
        for: 2m # two readings of the pool
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: >-
            ZFS pool {{ $labels.pool }} on {{ $labels.node }} is not available{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            Too many disks of {{ $labels.pool }} have failed. Guests with disks in this pool hang.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolUnavailable.md

      # Proxmox VE shows only the space for data as the usage of the storage.
      - alert: ThinPoolMetadataNearFull
        expr: |
          max by (cluster, node, pool) (quorate_thin_pool_metadata_ratio) > 0.8
          or on (cluster, node, pool) last_over_time(quorate:local_pool:stays{alertname="ThinPoolMetadataNearFull"}[10s])
          or on (cluster, node, pool) (
            0 * max by (cluster, node, pool) (ALERTS{alertname="ThinPoolMetadataNearFull", alertstate="firing"})
            and on (cluster, node, pool) (quorate_thin_pool_failed == 1)
          )
        for: 30m # the snapshot of a backup needs metadata for a while
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: >-
            The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            {{ with $value }}{{ . | humanizePercentage }} of the metadata is used. {{ end }}If the rest is used up, the pool becomes read-only
            and needs a repair.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataNearFull.md

      - alert: ThinPoolMetadataFull
        expr: |
          max by (cluster, node, pool) (quorate_thin_pool_metadata_ratio > 0.95 or quorate_thin_pool_failed == 1)
          or on (cluster, node, pool) last_over_time(quorate:local_pool:stays{alertname="ThinPoolMetadataFull"}[10s])
        for: 2m # two readings of the pool
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: >-
            The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is full or damaged{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: >-
            Writes of guests with disks in {{ $labels.pool }} fail now or soon, even if the storage shows free space.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataFull.md

  - name: quorate-temperatures
    interval: 1m
    rules:
      # Some boards report a critical temperature near 20 °C, which is wrong. The drivers of AMD Zen and of some other CPUs report
      # none. They get 96 °C, because Ryzen CPUs hold 95 °C under load by design. If a CPU has Tdie, its Tctl is up to 27 °C too high.
      - record: quorate:sensor_critical:celsius
        expr: |
          node_hwmon_temp_crit_celsius > 50
          or (
            0 * node_hwmon_temp_celsius + 96
            and on (cluster, instance, chip) node_hwmon_chip_names{chip_name=~"k8temp|k10temp|zenpower|coretemp|cpu[0-9]*_thermal"}
            unless on (cluster, instance, chip, sensor)
            (node_hwmon_sensor_label{label="Tctl"} and on (cluster, instance, chip) node_hwmon_sensor_label{label="Tdie"})
          )

      # A node that is off may have switched itself off because of the heat. Its alerts continue to fire, with the value 0.
      - record: quorate:temperature:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"Temperature.+"})
          and on (cluster, node)
          (quorate:node_unheard or quorate:instance_node and on (cluster, instance) (resets(up{job="proxmox"}[1m]) > 0))

      - alert: TemperatureCritical
        expr: |
          max by (cluster, node, chip, sensor) (
            (node_hwmon_temp_celsius >= on (cluster, job, instance, chip, sensor) quorate:sensor_critical:celsius)
            * on (cluster, instance) group_left (node) quorate:instance_node
          )
          or on (cluster, node, chip, sensor) last_over_time(quorate:temperature:stays{alertname="TemperatureCritical"}[10s])
        for: 2m # a CPU reaches this temperature for seconds under load, and then becomes slower
        labels: {severity: critical, subject: hardware}
        annotations:
          summary: "{{ $labels.node }} is too hot{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C, which is its
            critical temperature.{{ else }}had its critical temperature when the node last answered.{{ end }} The node can switch itself off.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureCritical.md

      # Load heats a CPU. So the rule compares with the highest temperatures of the last week, and ignores sensors that are
      # far from their critical temperature.
      - alert: TemperatureUnusual
        expr: |
          max by (cluster, node, chip, sensor) (
            (
              node_hwmon_temp_celsius > 10 + quantile_over_time(0.99, node_hwmon_temp_celsius[1w:15m] offset 1d)
              and on (cluster, job, instance, chip, sensor)
              (node_hwmon_temp_celsius > on (cluster, job, instance, chip, sensor) (0.75 * quorate:sensor_critical:celsius))
            )
            * on (cluster, instance) group_left (node) quorate:instance_node
          )
          or on (cluster, node, chip, sensor) last_over_time(quorate:temperature:stays{alertname="TemperatureUnusual"}[10s])
        for: 30m # longer than a short load
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: "{{ $labels.node }} is much hotter than usual{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: >-
            Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C{{ else }}was hot
            when the node last answered{{ end }}. In the
            week before, it was at least 10 °C cooler. A fan or the air conditioning may have failed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureUnusual.md

      # One alert for the cluster, because an old unit of the service has this effect on all nodes.
      - alert: DisksNotRead
        expr: |
          count by (cluster) (
            avg_over_time(quorate_scrape_collector_success{collector="disk"}[10m]) < 0.5
            or
            last_over_time(quorate_scrape_collector_success{collector="disk"}[1d]) == 0
            and on (cluster, job, instance) (up == 0)
            and on (cluster) ALERTS{alertname="DisksNotRead", alertstate="firing"}
          )
        for: 1h # time to upgrade all nodes
        labels: {severity: warning, subject: hardware}
        annotations:
          summary: "The exporters cannot read disks on some nodes{{ with $labels.cluster }} ({{ . }}){{ end }}"
          description: "Number of nodes: {{ $value }}. No alert about the health of their disks can fire."
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DisksNotRead.md
