# Guests that are lost in an outage of the whole cluster.
rule_files: [../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets]
tests: