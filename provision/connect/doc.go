// Package connect is `quorate connect`. It sets up an exporter with only a token on this machine, and the way of its alerts to a person.
//
// A Run first only reads: the instances of this machine, the cluster, and the address of each node. From that it computes the wanted
// files, once. The engine of `quorate provision` then shows the differences as a plan, and makes the changes. Package stack has the steps
// for Prometheus, Alertmanager and Grafana, and package machine reaches the files and units.
//
// The instances of a machine share the program, the addresses, a password and a CA. So a run for one cluster also gives these to the others.
//
// A run can be killed at any point, and the next one continues. For that, the first change stores the record of the instance: the name
// of the token before it exists, and the files that were there before.
//
// All goroutines end before a Run returns.
package connect
