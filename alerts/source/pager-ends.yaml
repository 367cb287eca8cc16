# The ends of the alerts that only a pager has. Their rules are in the package that installs it.
other_alerts:
  - alert: AlertsNotDelivered
    end: the pager no longer fails to send alerts to {{ $labels.to }}
  - alert: PagersMissing
    end: the cluster has enough pagers
  - alert: PagerRulesFail
    end: no pager reports alert rules that fail
  - alert: PagerMemoryLow
    end: no pager reports that it is near its memory limit
  - alert: RemoteWriteFails
    end: no pager reports errors of the remote store
