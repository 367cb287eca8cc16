// Package history finds out from Prometheus what has happened in a cluster: outages of nodes, links, Ceph and guests, failovers,
// migrations, failed tasks, and the alerts with their messages. That needs the recording rules of package alerts. With the
// core, which has none, it finds the alerts, and the outages of nodes and guests that the exporters have judged.
//
// The input is a period, and one or more pagers. A pager is the Prometheus, Alertmanager and relay that Quorate installs on a node; the
// user's own Prometheus can take its place. The output is a sorted list of [Event]. [Read] and [ReadAll] serve `quorate history`.
// [ReadAvailability] turns the outages of a period into the share of it in which each node and guest ran when it should. With both sets
// of rules, it reads the outages that the exporters have judged.
// [Recent] serves the status page: it caches the last 24 hours, charts and availabilities, and adds current values, forecasts and the
// alerts of the core.
//
// A pager has no data while its node is off, and only a part while it is cut off. So the period is divided into segments, each of
// which is read from the pager that saw most of the cluster. The events are made from the joined series.
//
// The caller owns the goroutine of a read. A read queries the pagers in parallel, and probes a pager in the background while a query to
// it runs. These goroutines end with the query.
//
// The package uses these words:
//   - step: the resolution of the range queries. It is 15 s, or except for outages more for a period of over eight days.
//   - span: an uninterrupted time in which one series had a value.
//   - run: a span in which that value was constant.
//   - segment: a part of the period that is read from one pager.
//   - view: how much of the cluster a pager sees. Quorum counts most, then the number of exporters that answer.
//   - block: 120 steps. Guests are first read by block, and by step only where something has changed.
//   - steady period: a time in which a recording rule or a first pass saw no change, so that only its first step is read.
//   - gap: a time without data.
//   - outage: a time in which a node was not in the cluster. The node need not have been off.
//   - loss: an outage or a time without quorum, with the start that the exporters have recorded.
//   - absence: a time in which a guest did not run.
//   - effect: an event that the loss of a node explains. It has its own time, and is marked if it directly follows that loss.
//   - sign: a time in which an exporter reported a guest as off, with the core. The guest's outage lasts until it is seen to run.
//   - episode: a time from the start of an alert of the core until its fault is known to be over.
package history
