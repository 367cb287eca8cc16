package ruletests

import (
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestTheRulesAgreeWithTheTableOfGuestStatuses(t *testing.T) {
	for _, tt := range []struct {
		selector string
		activity pve.Activity
	}{
		{`qemu_vm_halted\{status!~"([^"]*)"`, pve.Paused},
		{`quorate_guest_status\{status=~"([^"]*)"`, pve.Faulted},
	} {
		var want []string
		for _, status := range pve.GuestStatuses() {
			if pve.GuestStatus(status).Activity() == tt.activity {
				want = append(want, status)
			}
		}

		found := 0
		selector := regexp.MustCompile(tt.selector)
		for _, group := range loaded(t) {
			for _, rule := range group.Rules {
				for _, match := range selector.FindAllStringSubmatch(rule.Expr, -1) {
					found++
					if match[1] != strings.Join(want, "|") {
						t.Errorf("%s%s has the statuses %s, want %q", rule.Alert, rule.Record, match[1], want)
					}
				}
			}
		}
		if found == 0 {
			t.Errorf("no rule has %s", tt.selector)
		}
	}
}
