# promtool test rules guests-containers_test.yaml
rule_files: [../rules/guests.yaml, ../rules/guests-containers.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guests, quorate-containers, quorate-guests-containers-last-known]
tests:
  - name: a container at a limit is reported until half an hour after it got more, or was stopped
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="pve"}', values: '1x60'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '2x60'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '9000+60x60'}
      - {series: 'quorate_container_memory_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/200",name="build"}', values: '0.99x19 stale'}
      - {series: 'quorate_container_memory_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/201",name="dns"}', values: '0.92x60'}
      - {series: 'quorate_container_disk_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/200",name="build"}', values: '0.7x19 stale'}
      - {series: 'quorate_container_disk_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/201",name="dns"}', values: '1x19 0.6x40'}
      - {series: 'quorate_container_disk_full_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/201",name="dns"}', values: '1x19 stale'}
    alert_rule_test:
      - {eval_time: 14m, alertname: ContainerMemoryLow}
      - eval_time: 16m
        alertname: ContainerMemoryLow
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: lxc/200, name: build, severity: warning, subject: guests}
            exp_annotations:
              summary: 'Container ct:200 (build) on pve1 is short of memory (a)'
              description: 'It uses 99% of its memory, without its file cache. At its limit, it becomes slow, and the kernel kills its processes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerMemoryLow.md
      - eval_time: 16m
        alertname: ContainerDiskNearFull
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: lxc/201, name: dns, severity: warning, subject: guests}
            exp_annotations:
              summary: 'The root disk of ct:201 (dns) on pve1 is nearly full (a)'
              description: '100% of the space is used. The programs of the container fail when no space is left.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskNearFull.md
      - {eval_time: 4m, alertname: ContainerDiskFull}
      - eval_time: 6m
        alertname: ContainerDiskFull
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: lxc/201, name: dns, severity: critical, subject: guests}
            exp_annotations:
              summary: 'The root disk of ct:201 (dns) on pve1 is full (a)'
              description: '100% of the space is used. The programs of the container can fail, and lose data.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskFull.md
      - {eval_time: 27m, alertname: ContainerDiskFull}
      - {eval_time: 55m, alertname: ContainerMemoryLow}
      - {eval_time: 55m, alertname: ContainerDiskNearFull}
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"Container.+", alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{}', value: 2}]

  - name: an exporter that cannot read the API ends no alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="pve"}', values: '1x19 0x40'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '2x60'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="node/pve1"}', values: '9000+60x60'}
      - {series: 'quorate_container_disk_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/201",name="dns"}', values: '1x19 stale'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ContainerDiskNearFull", alertstate="firing"})
        eval_time: 58m
        exp_samples: [{labels: '{}', value: 1}]
