// Package alerts is the alert bundle: the rules, what the program and tests need to read them, and
// the tests that hold every rule to the same conventions.
//
//	source/SUBJECT.yaml       the rules, one file a subject, or several SUBJECT-PART.yaml; see ../docs/dev/alerts.md
//	rules/SUBJECT.yaml        generated from it by make rules, for any Prometheus
//	tests/SUBJECT_test.yaml   promtool unit tests of that file
//	../docs/runbooks/NAME.md  one page an alert
//
// The tests of this package require of an alert:
//   - Labels severity (critical pages, warning is for the day, info is context) and subject, which
//     its file's name begins with. The thing at fault is in node (of a link: the peer), id (HA services and
//     guests as qemu/100), vmid (a migration). Labels of targets, such as instance, stay out.
//   - Annotations summary, description with values, and runbook_url, which ends in docs/runbooks/NAME.md.
//     They name a guest as vm:100 (mail), or as vm:100. The annotation first_step is added from the runbook
//     when the rules are written for a pager or a bundle.
//   - for, even if 0s, with a comment above it or beside it that says what it is derived from.
//   - A promtool test in which it fires and one in which it stays silent, with the full labels and
//     annotations; the input series have the labels that the exporter gives them.
//   - Metrics and labels that exist. Names of recording rules have a colon.
//   - One cluster never meets another: by (…) and on (…) name cluster, which may be absent from all
//     series. Values that several exporters have are aggregated, so that three copies are one alert.
//   - No job is named but up{job="proxmox"}. The generator adds our jobs to each other selector.
//
// A fault is 1, known health is 0, and unknown is absent. The states of the whole cluster come from source/witness.yaml.
//
// Each group has its own interval, so that the evaluation_interval of a Prometheus does not matter.
//
// A runbook page has the sections Meaning, Confirm (with a command), Likely causes, What to do,
// Never and Over when, in this order.
//
// Recording rules that many files use: quorate:node_up (cluster, node: 1 if the
// node is a member of the quorate partition, 0 if not, absent while no partition is quorate) and
// quorate:instance_node (cluster, instance, node: which node's exporter a target is).
package alerts
