package acceptance

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	// tokenSpan includes each read that is repeated within 10 minutes.
	tokenSpan = 10 * time.Minute
	// tokenTurn is the share of one program in a scrape interval: two releases and the floor run in three clusters.
	tokenTurn = scrapeInterval / 9
	// firstReadsLimit is twice the time that the configurations of 250 guests on a node need.
	firstReadsLimit = 10 * time.Minute
	// missesOfLastRelease is how many scrapes of the last release may be incomplete. It cannot be repaired, and so few hardly change its means.
	missesOfLastRelease = 3
)

// A tokenCost is what an exporter with only a token needs. The CPU time and the load are means for a scrape interval.
type tokenCost struct {
	apiLoad
	cpuMS, memoryMiB, gbPerDay float64

	firstScrape time.Duration // from the start of the program to the end of its first full scrape
	firstReads  time.Duration // until a scrape has the configuration and the last backup of each guest
	misses      int           // the later scrapes that were incomplete
	calls       []pvesim.Call
}

// tokenCosts are the results in one cluster.
type tokenCosts struct {
	pair[tokenCost]
	floor tokenCost
}

// token measures exporters with only a token, in clusters with Ceph, once they have read all slow facts. All run at the same time. Each is
// scraped every 15 s, and no two at the same moment.
func (b *bench) token(t *testing.T) {
	sizes := []clusterSize{smallSize(), mediumSize(), largeSize()}
	intervals := int(b.span(tokenSpan) / scrapeInterval)
	floor := filepath.Join(t.TempDir(), "floor")
	runIn(t, ".", fmt.Sprintf(`go build -o %q ./testdata/floor; touch "$0"`, floor))

	costs := make([]*tokenCosts, len(sizes))
	clusters := subtests{}
	for i, size := range sizes {
		clusters[fmt.Sprint(size.guests)] = func(t *testing.T) {
			base := tokenTarget{site: newBusySite(t, size), size: size}
			base.turnAt = time.Now().Truncate(scrapeInterval).Add(scrapeInterval + time.Duration(3*i)*tokenTurn)
			costs[i] = b.measureTokenSite(t, base, floor, intervals)
		}
	}
	together(t, clusters)

	for i, size := range sizes {
		if costs[i] == nil { // it has failed, or is not selected
			continue
		}
		costs[i].print(size)
		if b.profile {
			fmt.Println("  the requests of", b.releases.last.name)
			printLoadByRoute(costs[i].last.calls, size.guests, intervals)
			fmt.Println("  the requests now")
			printLoadByRoute(costs[i].now.calls, size.guests, intervals)
		}
	}
	stopIfFailed(t)
}

// measureTokenSite measures both releases and the floor in the cluster of base. They get its turn and the next two.
func (b *bench) measureTokenSite(t *testing.T, base tokenTarget, floorProgram string, intervals int) *tokenCosts {
	last := base.named("last", base.turnAt)
	now := base.named("now", base.turnAt.Add(tokenTurn))
	last.allowedMisses = missesOfLastRelease
	last.start(t, b.releases.last)
	now.start(t, b.releases.now)

	for last.cost.firstReads == 0 || now.cost.firstReads == 0 {
		if time.Since(last.begun) > firstReadsLimit {
			t.Fatalf("after %s, an exporter still lacks configurations or backups", firstReadsLimit)
		}
		scrapeInTurn(t, last, now)
	}

	floor := base.named("floor", now.turnAt.Add(tokenTurn))
	floor.startFloor(t, floorProgram, now.page)
	all := []*tokenTarget{last, now, floor}
	scrapeInTurn(t, all...)

	var meters []func()
	for _, x := range all {
		meters = append(meters, x.meter(t, intervals))
	}
	for range intervals {
		scrapeInTurn(t, all...)
	}
	for _, stop := range meters {
		stop()
	}
	return &tokenCosts{pair[tokenCost]{last.cost, now.cost}, floor.cost}
}

func (c *tokenCosts) print(size clusterSize) {
	goal := c.last
	goal.gbPerDay = 0.1
	if size == mediumSize() {
		goal.cpuMS *= 0.6
		goal.requests = 18
		goal.priceMS = 370
	}

	last, now := c.last, c.now
	costRow{fmt.Sprintf("with only a token, %d nodes, %d guests", size.nodes, size.guests), "%.1f ms", last.cpuMS, now.cpuMS}.printAtMost(goal.cpuMS)
	costRow{"  requests in 15 s", "%.1f", last.requests, now.requests}.printAtMost(goal.requests)
	costRow{"  TLS handshakes in 15 s", "%.1f", last.handshakes, now.handshakes}.print()
	costRow{"  the price of both in Proxmox VE", "%.0f ms", last.priceMS, now.priceMS}.printAtMost(goal.priceMS)
	costRow{"  writes in a day", "%.3f GB", last.gbPerDay, now.gbPerDay}.printAtMost(goal.gbPerDay)
	costRow{"  PSS", "%.1f MiB", last.memoryMiB, now.memoryMiB}.print()
	costRow{"  first full scrape after", "%.2f s", last.firstScrape.Seconds(), now.firstScrape.Seconds()}.print()
	costRow{"  all configurations and backups after", "%.0f scrapes", scrapesIn(last.firstReads), scrapesIn(now.firstReads)}.printAtMost(scrapesIn(last.firstReads))
	costRow{"  incomplete scrapes", "%.0f", float64(last.misses), float64(now.misses)}.print()
	costRow{"  the floor", "%.1f ms", math.NaN(), c.floor.cpuMS}.print()
	costRow{"    requests in 15 s", "%.1f", math.NaN(), c.floor.requests}.print()
	costRow{"    their price in Proxmox VE", "%.0f ms", math.NaN(), c.floor.priceMS}.print()
}

func scrapesIn(d time.Duration) float64 { return math.Round(float64(d) / float64(scrapeInterval)) }

// newBusySite gives each node a full list of tasks with a week of backups. One guest is replicated. Half of the first 500 guests are under
// HA; with more, the simulator would need a whole core.
func newBusySite(t *testing.T, size clusterSize) *tokenSite {
	underHA := func(guest int) bool { return guest%2 == 0 && guest < 500 }
	s := newTokenSiteWithHA(t, pvesim.Options{Nodes: size.nodes, HAPace: 1, RealConnections: true}, size.guests, underHA).withCeph(t)
	s.AddReplication(101, 1, time.Now().Unix())

	var vmids []int
	for guest := range size.guests {
		vmids = append(vmids, 100+guest)
	}
	s.AddBackupJob("daily", "03:00", "local", true, vmids...)

	for node := 1; node <= size.nodes; node++ {
		log := []string{"INFO: starting new backup job: vzdump --all 1 --storage local"}
		for guest := node - 1; guest < size.guests; guest += size.nodes {
			kind := "qemu"
			if guest%4 == 3 {
				kind = "lxc"
			}
			log = append(log, fmt.Sprintf("INFO: Starting Backup of VM %d (%s)", 100+guest, kind), fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:01)", 100+guest))
		}

		for day := 7; day > 0; day-- {
			ago := time.Duration(day*24-23) * time.Hour
			s.AddTask(node, "vzdump", "", "root@pam", "OK", ago, time.Minute, log...)
			for range 3 {
				s.AddTask(node, "vncshell", "", "root@pam", "OK", ago, time.Minute)
			}
		}
	}
	return s
}

// A tokenTarget is an exporter of one release, or the floor. It has its own token, by which its requests are counted.
type tokenTarget struct {
	*exporter
	site    *tokenSite
	size    clusterSize
	tokenID string
	turnAt  time.Time // of the next scrape

	allowedMisses int

	begun time.Time
	page  []byte // of the last scrape
	cost  tokenCost
}

func (x tokenTarget) named(tokenID string, turnAt time.Time) *tokenTarget {
	x.tokenID = tokenID
	x.turnAt = turnAt
	return &x
}

// credentials creates the token, and returns its file and that of the CA.
func (x *tokenTarget) credentials(t *testing.T) (tokenFile, caFile string) {
	token := x.site.pveum(t, "pveum user token add monitor@pve "+x.tokenID+" --privsep 0")
	return write(t, "token", token), write(t, "ca.pem", string(x.site.CAPEM()))
}

// start starts an exporter with the URL of each node, as the manual advises, and waits for its first full scrape.
func (x *tokenTarget) start(t *testing.T, r release) {
	tokenFile, caFile := x.credentials(t)
	flags := []string{"--pve.token-file=" + tokenFile, "--pve.ca-file=" + caFile}
	for node := 1; node <= x.size.nodes; node++ {
		flags = append(flags, "--pve.url=https://"+x.site.Node(node).Addr())
	}

	x.awaitTurn()
	x.begun = time.Now()
	x.exporter = startAlone(t, asNormalUser(t, r.program), flags...)
	polling.Eventually(t, x.scrapeWhole)
	x.cost.firstScrape = time.Since(x.begun)
}

func (x *tokenTarget) startFloor(t *testing.T, program string, page []byte) {
	tokenFile, caFile := x.credentials(t)
	x.begun = time.Now()
	x.exporter = startAlone(t, program, "https://"+x.site.Node(1).Addr(), caFile, tokenFile, write(t, "page", string(page)))
}

// asNormalUser returns a script that runs a program without root, as the manual does. It can still read the files of the test.
func asNormalUser(t *testing.T, program string) string {
	script := filepath.Join(t.TempDir(), "quorate")
	if err := os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nexec unshare --map-user=1000 %q \"$@\"\n", program), 0o700); err != nil {
		t.Fatal(err)
	}
	return script
}

func (x *tokenTarget) awaitTurn() {
	<-time.After(time.Until(x.turnAt))
	x.turnAt = x.turnAt.Add(scrapeInterval)
}

// scrapeInTurn scrapes each target once.
func scrapeInTurn(t *testing.T, targets ...*tokenTarget) {
	for _, x := range targets {
		x.awaitTurn()
		if err := x.scrapeWhole(); err != nil {
			x.noteMiss(t, err)
			continue
		}

		hasAll := x.count("pve_onboot_status{") == x.size.guests && x.count("quorate_guest_backup_timestamp_seconds{") == x.size.guests
		switch {
		case hasAll && x.cost.firstReads == 0:
			x.cost.firstReads = time.Since(x.begun)
		case !hasAll && x.cost.firstReads != 0:
			x.noteMiss(t, fmt.Errorf("%s has lost configurations or backups", x.tokenID))
		}
	}
}

// noteMiss counts an incomplete scrape, and fails the test unless it is allowed.
func (x *tokenTarget) noteMiss(t *testing.T, err error) {
	x.cost.misses++
	if x.cost.misses > x.allowedMisses {
		t.Error(err)
	} else {
		t.Log(err)
	}
}

// scrapeWhole scrapes with the default timeout of Prometheus, and returns an error unless the page has the guests, HA and Ceph. It does not
// parse the page, which would cost more than the exporter.
func (x *tokenTarget) scrapeWhole() error {
	req, err := http.NewRequest(http.MethodGet, x.url+"/metrics", nil)
	if err != nil {
		return err
	}
	req.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", "10")
	res, err := (&http.Client{Timeout: patience}).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if x.page, err = io.ReadAll(res.Body); err != nil {
		return err
	}

	for series, want := range map[string]int{"pve_guest_info{": x.size.guests, "pve_ha_quorate": 1, "ceph_health_status": 1} {
		if got := x.count(series); got != want {
			return fmt.Errorf("%s: a scrape with the status %s has %d series of %s, want %d", x.tokenID, res.Status, got, series, want)
		}
	}
	return nil
}

// count returns the number of lines of the last page that begin with a text.
func (x *tokenTarget) count(prefix string) int { return bytes.Count(x.page, []byte("\n"+prefix)) }

// calls returns the requests of x since its start.
func (x *tokenTarget) calls(t *testing.T) []pvesim.Call {
	all := x.site.Calls()
	if len(all) >= pvesim.KeptCalls {
		t.Fatal("the simulator has dropped requests from its list")
	}
	return slices.DeleteFunc(all, func(c pvesim.Call) bool { return c.Identity != "monitor@pve!"+x.tokenID })
}

// meter begins a measurement of some scrape intervals. Its result ends it, and sets x.cost.
func (x *tokenTarget) meter(t *testing.T, intervals int) (stop func()) {
	usage := func() (u serviceUsage) {
		if err := u.add(x.pid()); err != nil {
			t.Fatal(err)
		}
		return u
	}
	before, earlierCalls := usage(), len(x.calls(t))

	return func() {
		after := usage()
		days := (time.Duration(intervals) * scrapeInterval).Hours() / 24
		x.cost.cpuMS = ms(after.cpu-before.cpu) / float64(intervals)
		x.cost.memoryMiB = after.pssMiB
		x.cost.gbPerDay = (after.written - before.written) / 1e9 / days
		x.cost.calls = x.calls(t)[earlierCalls:]
		x.cost.apiLoad = loadOf(x.cost.calls, x.size.guests, intervals)
	}
}
