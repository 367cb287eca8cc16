package pve

import "time"

// RenewalDelay is longer than the time between two daily runs of pveupdate, which systemd delays by up to 5 hours.
const RenewalDelay = 48 * time.Hour

// RenewalOverdueAt returns the time from which a certificate with these dates should have been replaced.
//
// Proxmox VE 9.3 renews one of ACME when a third of its lifetime is left, or half of less than ten days, and at least three days before
// its end (PVE::Certificate). Earlier releases do so at 30 days. A certificate of a day or two needs a renewal that runs more often than
// daily, so its last sixth is overdue.
func RenewalOverdueAt(notBefore, notAfter time.Time) time.Time {
	const day = 24 * time.Hour
	lifetime := notAfter.Sub(notBefore)
	lead := lifetime / 3
	if lifetime < 10*day {
		lead = lifetime / 2
	}
	lead = min(max(lead, 3*day), lifetime)

	return notAfter.Add(-max(lead-RenewalDelay, lifetime/6))
}
