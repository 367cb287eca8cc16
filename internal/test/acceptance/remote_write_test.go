package acceptance

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabTwoClustersWriteIntoOneStore has Debian's VictoriaMetrics with a login, and two clusters whose nodes and guests have the
// same names. All three pagers of one cluster write.
func TestLabTwoClustersWriteIntoOneStore(t *testing.T) {
	testkit.ReleaseOnly(t)
	lab.Need(t, false)
	address := testkit.Address(t)
	store := startProgram(t, nil, "victoria-metrics", "-httpListenAddr="+address, "-storageDataPath="+t.TempDir(),
		"-dedup.minScrapeInterval=15s", "-httpAuth.username=me", "-httpAuth.password=a/b")
	storeURL := "http://me:a%2Fb@" + address
	settings := install.Settings{RemoteWrite: storeURL + "/api/v1/write"}

	got := &people{}
	phone := httptest.NewServer(got.hook("pve1"))
	defer phone.Close()
	notify, err := notify.ParseNotify("generic+" + phone.URL + "/page?template=json")
	if err != nil {
		t.Fatal(err)
	}
	east, west := newMadeUpCluster(t, "east", 5, 10), newMadeUpCluster(t, "west", 3, 7)
	own := map[string]installedPager{}
	for c, pagers := range map[*madeUpCluster]int{east: 3, west: 1} {
		nodes := c.start(t)
		config := install.Config{Cluster: c.name, Nodes: nodes, Pagers: nodes[:pagers], Notify: notify, Settings: settings}
		for _, self := range config.Pagers {
			files, err := config.Files(self)
			if err != nil {
				t.Fatal(err)
			}
			own[c.name] = installPager(t, files)
			own[c.name].start(t, "quorate-prometheus", false)
		}
	}
	own["west"].start(t, "quorate-alertmanager", false)
	own["west"].startRelay(t, notify)

	// Rates need some minutes of data, and the store shows a sample 30 s late.
	const hasSamples = `count(count_over_time(quorate:node_up{node="pve1"}[5m]) >= %d) == 2`
	awaitResult(t, storeURL, fmt.Sprintf(hasSamples, 7))

	// Until a new pager has 9 scrapes and has evaluated them, QuorateScrapeIntervalTooLong can be pending. The store would show that
	// at another time. One wait for all these samples would be too close to the limit of awaitResult.
	awaitResult(t, storeURL, fmt.Sprintf(hasSamples, 14))
	panels := allShown(t)
	for name, p := range own {
		compareDashboards(t, panels, name, p.prometheus(), storeURL)
	}

	// Only the store gets this alert, so its table of past alerts must differ.
	addEndedAlert(t, storeURL, "west")
	listsPastAlerts := func(s shown) bool { return strings.HasPrefix(s.panel, "Alerts of this time range") }
	compareDashboards(t, slices.DeleteFunc(panels, listsPastAlerts), "west", own["west"].prometheus(), storeURL)

	store.stop(syscall.SIGKILL)
	west.noQuorum.Store(true)
	lost := time.Now()
	reported := func(m message) bool { return strings.HasPrefix(m.title, "CRITICAL The cluster has no quorum (west)") }
	poll := testkit.Poll{Every: time.Second, Limit: patience - time.Since(lost)}
	if !poll.Wait(func() bool { return slices.ContainsFunc(got.since(0), reported) }) {
		t.Fatalf("while the store is down, the messages are %v", got.since(0))
	}
	t.Logf("without the store, the loss of quorum was reported after %s", time.Since(lost).Round(time.Second))
	awaitResult(t, own["west"].prometheus(), "time() - prometheus_remote_storage_queue_highest_sent_timestamp_seconds > 15") // for RemoteWriteFails
}

// addEndedAlert gives the store an alert that is too old for a panel, but for which VictoriaMetrics still reads an empty series.
func addEndedAlert(t *testing.T, storeURL, cluster string) {
	t.Helper()
	const ago = 7 * time.Minute // a single sample has a value for a little over 6 minutes, and is read for 10
	series := fmt.Sprintf(`ALERTS{cluster=%q,subject="quorum",alertname="NodeDown",alertstate="firing"}`, cluster)
	sample := fmt.Sprintln(series, 1, time.Now().Add(-ago).UnixMilli())

	client := http.Client{Timeout: patience}
	response, err := client.Post(storeURL+"/api/v1/import/prometheus", "text/plain", strings.NewReader(sample))
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()

	awaitResult(t, storeURL, "last_over_time("+series+"[1h])")
}

func (p installedPager) startRelay(t *testing.T, notify []notify.Address) {
	t.Helper()
	at, err := net.Listen("tcp", p.ports[pager.RelayPort])
	if err != nil {
		t.Fatal(err)
	}
	relay := relay.New(relay.Config{Notify: notify, Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: http.DefaultClient, Prometheus: p.prometheus()})
	ctx, stop := context.WithCancel(context.Background())
	var served sync.WaitGroup
	served.Go(func() { _ = relay.Serve(ctx, at) }) // the test waits for its messages
	t.Cleanup(func() {
		stop()
		served.Wait()
	})
}

// compareDashboards checks that each panel shows the same rows in the store as in the pager of the cluster, and each tile that
// counts something the same number.
func compareDashboards(t *testing.T, panels []shown, cluster, ofPager, ofStore string) {
	t.Helper()
	variables := strings.NewReplacer("$__rate_interval", "1m", "$__interval", "1m", "$__range", "3h", "$cluster", cluster, "$node", ".*", "$guest", ".*", "$pool", ".*", "$vmid", ".*",
		"$top_cpu", ".*", "$top_memory", ".*", "$ha_bars", ".*")
	queries, withData := 0, 0
	for _, s := range panels {
		rows := func(url string) []string {
			result, err := ask(t, url, variables.Replace(s.expr))
			if err != nil {
				t.Errorf("%s, %s: %v", s.page, s.panel, err)
			}
			var all []string
			for _, r := range result {
				delete(r.Metric, "__name__")
				// An empty label is the same as none, but VictoriaMetrics lists it.
				maps.DeleteFunc(r.Metric, func(_ model.LabelName, value model.LabelValue) bool { return value == "" })
				row := r.Metric.String()
				if strings.Contains(s.expr, "topk(") { // it chooses among equal values by chance
					row = string(r.Metric["cluster"])
				}
				if s.kind == dashboards.Tile && r.Value == model.SampleValue(int(r.Value)) && r.Value < 100 {
					row += fmt.Sprint(" ", r.Value)
				}
				all = append(all, row)
			}
			slices.Sort(all)
			return all
		}
		want, got := rows(ofPager), rows(ofStore)
		if !slices.Equal(got, want) {
			t.Errorf("%s, %s, %s: the store has %.300s, the pager %.300s", cluster, s.page, s.panel, fmt.Sprint(got), fmt.Sprint(want))
		}
		queries++
		withData += min(len(want), 1)
	}
	t.Logf("%s: %d queries, %d with data", cluster, queries, withData)
	if withData < queries/3 {
		t.Error("most panels are empty")
	}
}
