package ruletests

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/test/testkit"
)

// firesAt returns a check that an alert of this name fires at a time, or that none does.
func firesAt(name string, at time.Duration, fires bool) coreCheck {
	check := coreCheck{Expr: `group(ALERTS{alertstate="firing", alertname="` + name + `"})`, At: model.Duration(at)}
	if fires {
		check.Want = []coreSample{{"{}", 1}}
	}
	return check
}

// The file changes just before a scrape, which then needs one evaluation.
func TestAnExceptionEndsEachWarningOfTheCoreWithinTwoMinutes(t *testing.T) {
	testkit.Slow(t)
	isTested := map[string]bool{
		"GuestNotBackedUp":      true, // these cases have no verdict, which applies its exceptions; the untidy cluster of the simulation has
		"QuorateExporterTooOld": true, // no exporter can excuse these two
		"QuorateNoTargets":      true,
	}
	isWarning := map[string]bool{}
	for _, r := range coreAlerts(t) {
		isWarning[r.Alert] = r.Labels["severity"] == "warning"
	}

	all := readCoreCases(t)
	for _, c := range all.Cases {
		for alert, at := range c.Fires {
			name, _ := parseCoreSeries(t, alert)
			if c.Brief || c.Lasts > 0 || c.Ends > 0 || !isWarning[name] || isTested[name] {
				continue
			}
			isTested[name] = true

			t.Run(name, func(t *testing.T) {
				t.Parallel()
				excused := c
				excused.settings = normal.Settings{Alerts: map[string]normal.Alert{name: {Off: true}}}
				excused.editedAt = time.Duration(at) + 2*time.Minute
				test := coreTest{Name: name, Interval: coreStep.String(), Input: excused.input(t, all, coreJob{Name: "quorate"})}
				test.Checks = []coreCheck{firesAt(name, excused.editedAt-coreStep, true), firesAt(name, excused.editedAt+2*time.Minute, false)}
				test.run(t, name)
			})
		}
	}

	for name := range isWarning {
		if isWarning[name] && !isTested[name] {
			t.Errorf("%s fires in no case that lasts", name)
		}
	}
}

func TestAValueNearItsLimitIsOneWarning(t *testing.T) {
	testkit.Slow(t)
	const (
		ofContainer = `{node="pve1", id="lxc/200", name="web"} = `
		high        = "0.99x79 0.6x160" // for 20 minutes
		brief       = "0.99x39 0.6x200" // for 10 minutes, which is less than each wait
	)
	for name, series := range map[string]string{
		"NodeMemoryLow":         `1 quorate_node_memory_used_ratio{node="pve1"} = `,
		"ContainerMemoryLow":    `1 quorate_container_memory_used_ratio` + ofContainer,
		"ContainerDiskNearFull": `1 quorate_container_disk_used_ratio` + ofContainer,
		"VMDiskNearFull":        `1 quorate_vm_disk_used_ratio{node="pve1", id="qemu/100", name="db", mountpoint="/"} = `,
		"CephPoolNearFull":      `1 quorate_ceph_pool_used_ratio{pool="k8s"} = `,
	} {
		play := func(title string, c coreCase, checks ...coreCheck) {
			t.Run(name+"/"+title, func(t *testing.T) {
				t.Parallel()
				input := c.input(t, readCoreCases(t), coreJob{Name: "quorate"})
				coreTest{Name: title, Interval: coreStep.String(), Input: input, Checks: checks}.run(t, name)
			})
		}

		play("it ends half an hour after the repair", coreCase{Series: []string{series + high}},
			firesAt(name, 49*time.Minute, true), firesAt(name, 52*time.Minute, false))
		play("a short peak starts none", coreCase{Series: []string{series + brief}}, firesAt(name, 20*time.Minute, false))

		off := normal.Settings{Alerts: map[string]normal.Alert{name: {Off: true}}}
		play("an exception ends it while the value is low", coreCase{Series: []string{series + high}, settings: off, editedAt: 25 * time.Minute},
			firesAt(name, 24*time.Minute, true), firesAt(name, 26*time.Minute, false))
	}
}

func TestTheTimeOfAnExcuseDoesNotShortenTheWaitForASource(t *testing.T) {
	const name = "QuorateSourceDown"
	all := readCoreCases(t)
	c := coreCase{
		Series: []string{
			`3 quorate_source_up{source="ceph"} = 0`,
			`2 quorate_source_up{source="ceph"} = 1x39 0 1x39 0x160`, // one scrape after 10 minutes, and all after 20
		},
		settings: normal.Settings{Alerts: map[string]normal.Alert{name: {Except: []normal.Selector{{Kind: normal.Nodes, Name: "pve3"}}}}},
	}
	checks := []coreCheck{firesAt(name, 11*time.Minute, false), firesAt(name, 23*time.Minute, false), firesAt(name, 26*time.Minute, true)}
	coreTest{Name: name, Interval: coreStep.String(), Input: c.input(t, all, coreJob{Name: "quorate"}), Checks: checks}.run(t, name)
}
