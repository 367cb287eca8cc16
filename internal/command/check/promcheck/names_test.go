package promcheck

import (
	"net/url"
	"reflect"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func parseRules(t *testing.T, files map[string][]byte) (all []rule) {
	t.Helper()
	for _, text := range files {
		var file struct{ Groups []alerts.Group }
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}
		all = append(all, rulesOf(file.Groups)...)
	}
	return all
}

func TestRulesWithOtherNamesTimesAndThresholdsAreCurrent(t *testing.T) {
	testkit.Slow(t)
	shipped := must(shippedRules())
	want := metricname.Names{NodeJob: "a.b", OtherJobs: []string{"c/d"}, Prefix: "my_"}
	for _, change := range []rulegen.Change{{}, {For: "0s"}, {For: "3d", Threshold: new(7.0)}} {
		changes := map[string]rulegen.Change{}
		for _, r := range shipped {
			changes[r.Name] = change
		}
		loaded := parseRules(t, must(rulegen.Generate(rulegen.Settings{Names: want, Changes: changes})))

		names, readsAllJobs := namesIn(loaded)
		if !reflect.DeepEqual(names, want) || readsAllJobs {
			t.Errorf("names %v, all jobs %t", names, readsAllJobs)
		}
		expect(t, compareRules(loaded, shipped, names))
		expect(t, compareRules(loaded, shipped, metricname.DefaultNames()), "failed rules: from an older or newer version")
	}
}

func TestAJobIsUnreadUnlessAnotherHasItsCollectors(t *testing.T) {
	const unread = `failed job name: the rules do not read the job "other".* from n1 => give the targets one of these job labels: c`
	for _, c := range []struct {
		read, other string
		want        []string
	}{
		{"/metrics?exclude[]=ceph", "/ceph", []string{unread}},
		{"/metrics?exclude[]=ceph", "/metrics", []string{unread}},
		{"/metrics?exclude[]=disk", "/metrics?collect[]=disk", []string{unread}},
		{"/metrics", "/ceph", nil},
		{"/metrics?exclude[]=ceph", "/metrics?collect[]=disk", nil},
	} {
		s := snapshot{names: metricname.Names{NodeJob: "n", OtherJobs: []string{"c"}}, targets: []target{
			{job: "n", instance: "n1", url: must(url.Parse("http://n1" + c.read)), isRead: true, inNodeJob: true},
			{job: "other", instance: "n1", url: must(url.Parse("http://n1" + c.other))},
		}}
		expect(t, s.checkJobName(), c.want...)
	}
}
