package corosync

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The test kills corosync on one or two nodes, and compares the quorum and the votes of the others with the forecast.
// It plays two setups. With QUORATE_RECORD=1, it plays all, and writes the recordings that the quick tests read.
func TestLabForecastEqualsCorosync(t *testing.T) {
	isRecording := os.Getenv("QUORATE_RECORD") != ""
	for _, s := range quorumSetups() {
		if !isRecording && s.name != "tie-2" && s.name != "ffsplit-2" {
			continue
		}

		t.Run(s.name, func(t *testing.T) {
			c := newVotingCluster(t, s)
			record := lossRecord{Results: map[string]string{}}
			for _, lost := range s.losses() {
				c.prepare()
				votes := c.read(&record)
				c.kill(lost...)
				result := c.result(s.without(slices.Concat(s.before, lost)...))
				record.Results[fmt.Sprint(lost)] = result
				s.wantForecast(t, votes, lost, result)
			}
			if isRecording {
				text, err := json.MarshalIndent(record, "", " ")
				c.must(err)
				c.must(os.WriteFile(s.file(), append(text, '\n'), 0o644))
			}
		})
	}
}

// A votingCluster runs a quorumSetup. One more node of its lab is for corosync-qnetd.
type votingCluster struct {
	quorumSetup
	t      *testing.T
	lab    *lab.Lab
	first  int // the node that is read before a loss
	reader *reader
}

func newVotingCluster(t *testing.T, s quorumSetup) *votingCluster {
	server := len(s.votes) + 1
	c := &votingCluster{quorumSetup: s, t: t, first: s.without(s.before...)[0]}
	c.lab = startLab(t, lab.Options{Nodes: server, Bare: true})
	for _, node := range s.without() {
		c.must(os.WriteFile(filepath.Join(c.lab.NodeDir(node), "etc/corosync.conf"), []byte(s.conf(server)), 0o644))
	}
	c.reader = inNode(t, c.lab, c.first)
	return c
}

func (s quorumSetup) conf(server int) string {
	text := "totem {\nversion: 2\ncluster_name: votes\ntoken: 600\ntoken_coefficient: 0\n}\n" +
		"logging {\nto_syslog: no\n}\nsystem {\nstate_dir: /run/corosync\n}\nnodelist {\n"
	for i, votes := range s.votes {
		text += fmt.Sprintf("node {\nname: pve%d\nnodeid: %[1]d\nring0_addr: 10.77.0.%[1]d\nquorum_votes: %d\n}\n", i+1, votes)
	}
	text += "}\nquorum {\nprovider: corosync_votequorum\n" + s.options
	if s.algorithm != "" {
		text += fmt.Sprintf("device {\nmodel: net\nnet {\ntls: off\nhost: 10.77.0.%d\nalgorithm: %s\n}\n", server, s.algorithm)
		if s.algorithm == "ffsplit" {
			text += "votes: 1\n" // as pvecm does
		}
		text += "}\n"
	}
	return text + "}\n"
}

func (c *votingCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *votingCluster) start(node int, program string, args ...string) {
	if c.lab.Running(node, program) {
		return
	}
	_, err := c.lab.Run(c.t.Context(), node, "mkdir", "-p", "/run/"+program)
	c.must(err)
	c.must(c.lab.StartDaemon(c.t.Context(), lab.Daemon{Node: node, Name: program, Argv: append([]string{program, "-f"}, args...)}))
}

// kill lets nodes fail at the same time.
func (c *votingCluster) kill(nodes ...int) {
	for _, node := range nodes {
		c.must(c.lab.Signal(node, "corosync", syscall.SIGSTOP))
	}
	if slices.Contains(nodes, c.serverOn) {
		c.killServer()
	}
	for _, program := range []string{"corosync-qdevice", "corosync"} {
		for _, node := range nodes {
			c.must(c.lab.StopDaemon(c.t.Context(), node, program, syscall.SIGKILL))
		}
	}
}

func (c *votingCluster) killServer() {
	c.must(c.lab.StopDaemon(c.t.Context(), len(c.votes)+1, "corosync-qnetd", syscall.SIGKILL))
}

// await returns the state of some nodes when they are the only members, and ok is true for each.
func (c *votingCluster) await(members []int, ok func(lab.Quorum) bool) (all []lab.Quorum) {
	c.t.Helper()
	poll := testkit.Poll{Every: 300 * time.Millisecond, Limit: readTimeout}
	poll.Eventually(c.t, func() error {
		for _, node := range members[len(all):] {
			q, err := c.lab.Quorum(c.t.Context(), node)
			if err != nil || !slices.Equal(q.Members, members) || !ok(q) {
				return fmt.Errorf("waiting for the members %v: %+v, %v", members, q, err)
			}
			all = append(all, q)
		}
		return nil
	})
	return all
}

// prepare starts all nodes, and makes the earlier failures.
func (c *votingCluster) prepare() {
	all := c.without()
	for _, node := range all {
		c.start(node, "corosync")
	}
	c.await(all, func(q lab.Quorum) bool { return q.Quorate || c.algorithm != "" })
	if c.algorithm != "" {
		c.start(len(c.votes)+1, "corosync-qnetd", "-s", "off")
		for _, node := range all {
			c.start(node, "corosync-qdevice")
		}
		c.await(all, func(q lab.Quorum) bool { return q.QdeviceVote > 0 })
	}
	if c.noDevice != 0 {
		c.must(c.lab.StopDaemon(c.t.Context(), c.noDevice, "corosync-qdevice", syscall.SIGTERM))
	}
	if c.noServer {
		c.killServer()
	}
	lowers := strings.Contains(c.options, "last_man_standing")
	for i, node := range c.before {
		c.kill(node)
		c.await(c.without(c.before[:i+1]...), func(q lab.Quorum) bool { return !lowers || q.Expected == q.Total })
	}
}

// read reads the votes as the exporter does and as the commands do. Both must agree.
func (c *votingCluster) read(r *lossRecord) votequorum.Votes {
	exported := c.reader.until("the votes of the device", func(a answer) bool {
		return a.Err == "" && !slices.ContainsFunc(a.Snapshot.Members, func(m Member) bool {
			return m.GetsDeviceVote != (m.Up && c.algorithm != "" && int(m.ID) != c.noDevice)
		})
	}).Snapshot.Votes()
	var err error
	r.Status, err = c.lab.Run(c.t.Context(), c.first, "corosync-quorumtool", "-siH") // as pvecm status
	c.must(err)
	r.Settings, err = c.lab.Run(c.t.Context(), c.first, "corosync-cmapctl", "quorum.", "runtime.votequorum.")
	c.must(err)
	parsed, err := c.parse(*r)
	c.must(err)
	if !reflect.DeepEqual(parsed, exported) {
		c.t.Errorf("the commands read %+v, the exporter reads %+v\n%s", parsed, exported, r.Status)
	}
	return parsed
}

// result returns the worst state of the remaining nodes. Corosync announces members only after the quorum device has decided.
func (c *votingCluster) result(left []int) string {
	quorate, votes := true, math.MaxInt
	anyState := func(lab.Quorum) bool { return true }
	c.await(left, anyState) // the tool reads the quorum before the members, so this answer can have the old one
	for _, q := range c.await(left, anyState) {
		quorate = quorate && q.Quorate
		votes = min(votes, q.Total)
	}
	return lossResult(quorate, votes)
}
