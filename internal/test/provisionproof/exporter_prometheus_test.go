package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func TestTheURLOfPrometheusStaysUntilItIsRemoved(t *testing.T) {
	const url = "http://127.0.0.1:9090/prom"
	w := machinesFor(t, smallFile(t, pvesim.V93, 4, oneOSD, onlyExporter), pvesim.V93)
	withURL := func(s *provision.Session) { s.Flags = steps.Flags{Prometheus: url, Secure: new(false)} }
	expect(t, w, applyEdited(omitLastNode, withURL), operation.ExitOK, url)

	apply(t, w) // adds pve4
	expect(t, w, setupWith(steps.Flags{Secure: new(true)}), operation.ExitOK)
	expect(t, w, setupWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
	allNodesHave(t, w, theSettings, " --web.prometheus-url="+url+`"`)

	expect(t, w, setupWith(steps.Flags{Prometheus: "none"}), operation.ExitOK)
	allNodesHave(t, w, theSettings, `.yml"`)

	runAsRoot(t, w, 2, "tee "+packaging.FlagsFile, `ARGS="--web.prometheus-url=`+url+`"`)
	expect(t, w, setupWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
	refused(t, w, setupWith(steps.Flags{Prometheus: url}), "remove it from /etc/default/quorate on pve2")
}
