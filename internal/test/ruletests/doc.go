// Package ruletests has the tests of the alert rules: their conventions, their cases in promtool, their inhibitions in Alertmanager, and
// their runbooks. The rules and the cases are in the folder alerts.
package ruletests
