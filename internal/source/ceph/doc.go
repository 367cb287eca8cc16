// Package ceph reads the state of a Ceph cluster from its monitors and its active manager.
//
// A Client keeps one connection of librados. It sends commands such as `status` and `osd dump`, and turns the JSON answers into a
// Snapshot. A Snapshot has two parts: the MonPart from the monitors, and the MgrPart from the manager. What could not be read is nil.
// Read and ReadLayout work without a Client, with any Commander. An APIClient fills a smaller Snapshot from the API of Proxmox VE.
//
// Ceph repeats old values in two cases, so the Client leaves them out:
//   - A monitor without quorum answers `status` with the last health that it had. Its list of monitors in quorum is then empty.
//   - If there is no manager or it hangs, the monitors repeat its last statistics: states of PGs, usage, rates and latencies.
//
// The state of a PG, such as "active+clean", consists of state bits, such as "clean". The usual state is the one that most PGs have.
//
// The caller owns the goroutine of Client.Run, which connects and reconnects. Run has a second one, which reads a quiet cluster at each full
// 15 s of the clock. Each part is read in the goroutine of a source.Flight, so a hung manager does not block the reading of the monitors.
package ceph
