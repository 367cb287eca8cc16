package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	poll "github.com/quorate/quorate/internal/wait"
)

// guestStartTime is longer than the task that starts a simulated guest, so that no guest gets two such tasks at once.
const guestStartTime = 2 * time.Second

// restoreGuests returns when the simulated guests run again. After most nodes were off, quorum returns before Ceph does, so the
// starts at boot fail. A user of the demo has no qm to repeat them.
func (l *Lab) restoreGuests(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, faultTimeout)
	defer cancel()
	for {
		_, err := l.callPVE(ctx, "start-all", pveCall{})
		if err == nil || poll.Sleep(ctx, guestStartTime) != nil {
			return err
		}
	}
}

// startGuests starts the guests that ran when the lab began. It returns an error for each one that does not run yet.
func (s *pveServer) startGuests() error {
	s.following.Lock()
	defer s.following.Unlock()

	var errs []error
	for _, g := range s.l.o.guests() {
		node, running := s.c.GuestNode(g.VMID)
		if node == "" || running || g.Stopped || g.Template {
			continue
		}
		errs = append(errs, fmt.Errorf("%s does not run", g.sid()))

		switch state, _ := s.c.ServiceState(g.sid()); {
		case g.ha == "":
			s.c.StartGuest(g.VMID)
		case state == "error" && !slices.Contains(s.disabled, g.sid()):
			errs = append(errs, s.restartService(g.sid()))
		}
	}
	return errors.Join(errs...)
}

// restartService disables an HA service, which is the only way out of the state "error". makeFaults starts it when it has stopped.
func (s *pveServer) restartService(sid string) error {
	s.disabled = append(s.disabled, sid)
	return s.c.SetHAState(sid, "disabled")
}
