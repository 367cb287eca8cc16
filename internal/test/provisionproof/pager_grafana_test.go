package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAPagerLeavesTheGrafanaOfConnectAlone(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	w.Fake.RunCommand(1, "tee "+install.GrafanaConfig, "[server]\n")
	expect(t, w, planWith("--target pager"), operation.ExitOK, "pve1: start "+install.GrafanaUnit)

	w.Fake.RunCommand(1, "tee "+install.GrafanaOfConnect, "apiVersion: 1\n")
	expect(t, w, planWith("--target pager"), operation.ExitOK, "Nothing to change", "Grafana is not changed")
}
