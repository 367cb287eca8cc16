// Package alertconfig reads the file in which users switch alerts off, change their limits and labels, and add rules, and applies it to the
// shipped rules.
//
// [Parse] turns the text of that file into a [Config]. [Config.Apply] returns the rule files for a pager or a bundle.
// [ReadSettings] returns the part that the exporter applies. The package reads no files of the machine, and starts no goroutines.
//
// The package uses these words:
//   - shipped rules: the rules that are built into Quorate.
//   - own rules: the rules that the user has added in the section groups:.
//   - change: the user's settings for one shipped alert, in the section alerts:.
//   - subject: the alerts with one value of the label "subject", such as ceph.
//   - exemption: an object, such as a guest or a node, for which one alert does not fire.
//   - first step: the first action in the runbook of an alert. Apply adds it to the alert as an annotation.
package alertconfig
