package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// A System has the facts about a node that can only be read over SSH. They are unknown if the node has no Shell.
type System struct {
	MachineID   Known[string] // of /etc/machine-id
	ProductUUID Known[string] // of the mainboard
	HostKey     Known[string] // of SSH, Ed25519
	Machine     Known[string] // the architecture of uname -m: x86_64
	NTP         Known[bool]   // the clock is synchronised
	// Skew is how far the clock of the node is ahead of the clock of this machine. The measurement is wrong by at most SkewError.
	Skew      Known[time.Duration]
	SkewError time.Duration
	Speeds    Known[map[string]int] // in Mbit/s, by interface; interfaces without a link are left out
	Addresses Known[[]netip.Prefix] // see ReadAddresses
	Watchdog  Known[string]         // the kernel module that resets a node without quorum
	Authkey   Known[bool]           // /etc/corosync/authkey exists, even if it is not in use
	Probes    []ProbeResult
	Disks     DiskLayout // see Inventory.ReadLayout
}

func readSystem(ctx context.Context, t Target, network Known[pve.Network], want Want) System {
	s := System{
		MachineID:   runAndParse(ctx, t.Shell, parseNonEmpty, ReadFile("/etc/machine-id")),
		ProductUUID: runAndParse(ctx, t.Shell, parseNonEmpty, ReadFile("/sys/class/dmi/id/product_uuid")),
		HostKey:     runAndParse(ctx, t.Shell, parseHostKey, ReadFile(HostKeyFile)),
		Machine:     runAndParse(ctx, t.Shell, parseNonEmpty, Query("uname", "-m")),
		NTP:         runAndParse(ctx, t.Shell, parseYesNo, Query("timedatectl", "show", "--property=NTPSynchronized", "--value")),
		Watchdog:    runAndParse(ctx, t.Shell, func(s string) (string, error) { return Watchdog(s), nil }, ReadFile(WatchdogFile)),
		// The script prints yes or no instead of using its exit status, because a non-zero status could also come from the SSH client.
		Authkey: runAndParse(ctx, t.Shell, parseYesNo, Query("bash", "-c", `if test -e "$0"; then echo yes; else echo no; fi`, "/etc/corosync/authkey")),
		Speeds:  readSpeeds(ctx, t.Shell, network),
	}
	s.Addresses = ReadAddresses(ctx, t.Shell)
	s.Skew, s.SkewError = measureSkew(ctx, t.Shell, want.Now)
	for _, p := range want.Probes {
		if p.From == t.Name {
			s.Probes = append(s.Probes, runProbe(ctx, t.Shell, p))
		}
	}
	return s
}

// runAndParse runs a command and converts its standard output. If either step fails, the result is unknown and has that error.
func runAndParse[T any](ctx context.Context, s Shell, convert func(string) (T, error), c Command) Known[T] {
	out, err := s.Run(ctx, c)
	if err != nil {
		return Unknown[T](err)
	}
	value, err := convert(out.Stdout)
	if err != nil {
		err = fmt.Errorf("`%s`: %w", c, err)
	}
	return known(value, err)
}

func parseNonEmpty(s string) (string, error) {
	if s = strings.TrimSpace(s); s == "" {
		return "", errors.New("no output")
	}
	return s, nil
}

func parseYesNo(s string) (bool, error) {
	switch strings.TrimSpace(s) {
	case "yes":
		return true, nil
	case "no":
		return false, nil
	}
	return false, fmt.Errorf("%.20q is neither yes nor no", s)
}

// parseHostKey returns the type and the key from a public key file. It drops the comment, which is the name of the host.
func parseHostKey(s string) (string, error) {
	words := strings.Fields(s)
	if len(words) < 2 {
		return "", errors.New("not a public key")
	}
	return words[0] + " " + words[1], nil
}

// WatchdogFile is the file that selects the watchdog: the kernel module that resets a node without quorum.
const WatchdogFile = "/etc/default/pve-ha-manager"

var watchdogModule = regexp.MustCompile(`(?m)^\s*WATCHDOG_MODULE=\s*["']?([^"'\s]+)`)

// Watchdog returns the kernel module that s, the content of WatchdogFile, selects. The default is softdog.
func Watchdog(s string) string {
	module := "softdog"
	for _, set := range watchdogModule.FindAllStringSubmatch(s, -1) {
		module = set[1]
	}
	return module
}

// readSpeeds reads the link speeds of interfaces. An interface that is down has none.
func readSpeeds(ctx context.Context, s Shell, network Known[pve.Network]) Known[map[string]int] {
	all, ok := network.Get()
	if !ok {
		return Unknown[map[string]int](network.Err())
	}
	argv := []string{"bash", "-c", `for i in "$@"; do echo "$i $(cat "/sys/class/net/$i/speed" 2>/dev/null)"; done`, "speeds"}
	for _, name := range all.Names() {
		if kind := all[name].Kind; kind == "eth" || kind == "bond" || kind == "vlan" {
			argv = append(argv, name)
		}
	}
	return runAndParse(ctx, s, parseSpeeds, Query(argv...))
}

func parseSpeeds(out string) (map[string]int, error) {
	speeds := map[string]int{}
	for line := range strings.Lines(out) {
		var name string
		var mbit int
		if _, err := fmt.Sscan(line, &name, &mbit); err == nil && mbit > 0 {
			speeds[name] = mbit
		}
	}
	return speeds, nil
}

// measureSkew returns how far the clock of a node is ahead of the local clock, and the maximum error of this measurement. The parameter now
// gives the local time.
func measureSkew(ctx context.Context, s Shell, now func() time.Time) (Known[time.Duration], time.Duration) {
	if now == nil {
		return Unknown[time.Duration](ErrNotRead), 0
	}
	before := now()
	theirs := runAndParse(ctx, s, parseUnixTime, Query("date", "+%s.%N"))

	// Assume that the node has read its clock in the middle of the round trip. That is wrong by at most half of the round trip.
	maxError := now().Sub(before) / 2
	ours := before.Add(maxError)
	ahead := theirs.Or(time.Time{}).Sub(ours)
	return known(ahead, theirs.Err()), maxError
}

func parseUnixTime(s string) (time.Time, error) {
	seconds, err := strconv.ParseFloat(strings.TrimSpace(s), 64)
	isPlausible := seconds >= 0 && seconds <= 1e10 // until the year 2286; false for NaN
	if err != nil || !isPlausible {
		return time.Time{}, fmt.Errorf("%.40q is not a time", s)
	}
	return time.UnixMicro(int64(seconds * 1e6)), nil
}

// A Probe is a measurement of the connection from one node to an address of another.
type Probe struct {
	From, To string
	Network  string // the name of the network, for messages
	Addr     netip.Addr
	MTU      int   // the size of a packet that must pass without fragmentation; 0 skips this test
	Latency  bool  // measure round-trip times
	Ports    []int // TCP ports that must be open
}

// A ProbeResult has the results of a Probe. Those that the probe has not requested are unknown.
type ProbeResult struct {
	Probe
	RTT       Known[Pings]
	MTUPasses Known[bool]  // a ping with the size Probe.MTU was answered
	Closed    Known[[]int] // ports that could not be reached
}

// A measurement of the latency sends pingCount pings, one every pingInterval seconds. So it takes a second. Only root may
// use an interval below 0.2 s with older versions of ping.
const (
	pingCount    = 20
	pingInterval = "0.05"
)

func runProbe(ctx context.Context, s Shell, p Probe) ProbeResult {
	r := ProbeResult{Probe: p}
	if p.Latency {
		r.RTT = smallPings(ctx, s, p.Addr, pingCount)
	}
	if p.MTU > 0 {
		r.MTUPasses = MTUPasses(ctx, s, p)
	}
	if len(p.Ports) > 0 {
		r.Closed = closedPorts(ctx, s, p)
	}
	return r
}

// smallPings sends count pings of the default size. If none is answered, the result is unknown, and its error says why.
func smallPings(ctx context.Context, s Shell, to netip.Addr, count int) Known[Pings] {
	result := ping(ctx, s, to.String(), "-c", strconv.Itoa(count))
	if pings, ok := result.Get(); ok && len(pings.RTT) == 0 {
		return Unknown[Pings](whyNoPing(ctx, s, to))
	}
	return result
}

// MTUPasses reports whether a ping with the size p.MTU is answered. The result is false only if small pings are answered and large ones are
// not. If neither are, it is unknown, because the MTU is then not the cause.
func MTUPasses(ctx context.Context, s Shell, p Probe) Known[bool] {
	headers := 28 // IPv4 and ICMP
	if p.Addr.Is6() {
		headers = 48 // IPv6 and ICMPv6
	}

	// "-M do" forbids fragmentation.
	large := ping(ctx, s, p.Addr.String(), "-M", "do", "-s", strconv.Itoa(p.MTU-headers), "-c", "2")
	pings, ok := large.Get()
	if !ok {
		return Unknown[bool](large.Err())
	}
	if len(pings.RTT) > 0 {
		return Is(true)
	}
	// The large pings were lost. If small pings are lost too, smallPings has an error, which makes the result unknown.
	return known(false, smallPings(ctx, s, p.Addr, 2).Err())
}

// ping runs ping(8) on the node. It ignores the exit status if the output is complete, because ping exits with 1 if packets were lost.
func ping(ctx context.Context, s Shell, to string, args ...string) Known[Pings] {
	argv := slices.Concat([]string{"ping", "-n"}, args, []string{"-i", pingInterval, "-W", "1", to})
	out, err := s.Run(ctx, Query(argv...))
	pings, incomplete := ParsePings(out.Stdout)
	if incomplete != nil {
		return Unknown[Pings](cmp.Or(err, incomplete))
	}
	return Is(pings)
}

// closedPorts returns those of p.Ports that accept no connection from the node. It connects by opening /dev/tcp/ADDRESS/PORT in bash,
// because each node has bash.
func closedPorts(ctx context.Context, s Shell, p Probe) Known[[]int] {
	const connect = `if timeout 3 bash -c '</dev/tcp/$0/$1' "$0" "$1" 2>/dev/null; then echo yes; else echo no; fi`
	ports := []int{}
	for _, port := range p.Ports {
		open := runAndParse(ctx, s, parseYesNo, Query("bash", "-c", connect, p.Addr.String(), strconv.Itoa(port)))
		if err := open.Err(); err != nil {
			return Unknown[[]int](err)
		}
		if !open.Or(false) {
			ports = append(ports, port)
		}
	}
	return Is(ports)
}

// Pings is the result of one run of ping(8). RTT has the round-trip times of the answered packets, in the order of the output.
type Pings struct {
	Sent int
	RTT  []time.Duration
}

var (
	pingsSent = regexp.MustCompile(`(?m)^(\d+) packets transmitted, `)
	pingTime  = regexp.MustCompile(` time=([\d.]+) ms`)
)

// ParsePings reads the output of ping(8).
func ParsePings(out string) (p Pings, err error) {
	sent := pingsSent.FindStringSubmatch(out)
	if sent == nil {
		return p, errors.New("the output of ping is not complete")
	}
	p.Sent, err = strconv.Atoi(sent[1])
	for _, found := range pingTime.FindAllStringSubmatch(out, -1) {
		rtt, perr := time.ParseDuration(found[1] + "ms")
		p.RTT = append(p.RTT, rtt)
		err = cmp.Or(err, perr)
	}
	return p, err
}

// P99 returns the 99th percentile of the round-trip times. With fewer than 100 replies, that is the longest time.
func (p Pings) P99() time.Duration {
	if len(p.RTT) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(p.RTT))
	slowestPercent := len(sorted) / 100
	return sorted[len(sorted)-1-slowestPercent]
}

// Lost returns the number of pings without a reply.
func (p Pings) Lost() int { return max(p.Sent-len(p.RTT), 0) }

// Measure runs each probe on its From node, and adds the result to that node in the inventory. All probes run at the same time.
func (i *Inventory) Measure(ctx context.Context, set Set, probes []Probe) {
	i.Nodes, _ = parallel.Map(i.Nodes, func(m Machine) (Machine, error) {
		var own []Probe
		for _, p := range probes {
			if p.From == m.Name {
				own = append(own, p)
			}
		}

		results, _ := parallel.Map(own, func(p Probe) (ProbeResult, error) { return runProbe(ctx, set.Shell(m.Name), p), nil })
		m.Host.Probes = append(m.Host.Probes, results...)
		return m, nil
	})
}
