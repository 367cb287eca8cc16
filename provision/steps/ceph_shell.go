package steps

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A cephShell runs the program ceph on a node. The API of Proxmox VE shows no placement groups, and cannot remove the daemons of a
// dead node.
type cephShell struct {
	o    *Op
	node string
}

// cephCommandLimit ends a command that finds no monitor with quorum, or no manager.
const cephCommandLimit = 2 * time.Minute

func (c cephShell) output(command nodes.Command) (string, error) {
	ctx, cancel := context.WithTimeout(c.o.ctx, cephCommandLimit)
	defer cancel()
	text, err := nodes.Run(ctx, c.o.Nodes.Shell(c.node), command)
	if err != nil && ctx.Err() != nil && c.o.ctx.Err() == nil {
		err = fmt.Errorf("%s: `%s` got no answer in %s; check `ceph status`", c.node, command, cephCommandLimit)
	}
	return text, err
}

// ask runs a command that only reads, and returns its JSON.
func (c cephShell) ask(words ...string) ([]byte, error) {
	text, err := c.output(nodes.Query(slices.Concat([]string{"ceph"}, words, []string{"--format", "json"})...))
	return []byte(text), err
}

// askCeph decodes the answer of a command that only reads.
func askCeph[T any](c cephShell, words ...string) (answer T, err error) {
	text, err := c.ask(words...)
	if err != nil {
		return answer, err
	}
	if err := ceph.Unmarshal(text, &answer); err != nil {
		return answer, fmt.Errorf("%s: the answer of Ceph to %v: %w", c.node, words, err)
	}
	return answer, nil
}

func (c cephShell) change(words ...string) error {
	_, err := c.output(nodes.Change(append([]string{"ceph"}, words...)...))
	return err
}

// purge frees the ID of an OSD. Ceph would keep the IOPS that mClock has measured on its disk, for the next OSD with this ID.
func (c cephShell) purge(id int) error {
	for _, option := range []string{"osd_mclock_max_capacity_iops_hdd", "osd_mclock_max_capacity_iops_ssd"} {
		if err := c.change("config", "rm", osdName(id), option); err != nil {
			return err
		}
	}
	return c.change("osd", "purge", strconv.Itoa(id), "--yes-i-really-mean-it")
}

// Exit codes of the program ceph, which are values of errno.
const (
	cephNotFound = 2
	cephTryAgain = 11
	cephBusy     = 16
)

// exitsZero runs a command whose exit code is the answer. no are the exit codes that mean no.
func (c cephShell) exitsZero(words []string, no ...int) (bool, error) {
	_, err := c.output(nodes.Query(append([]string{"ceph"}, words...)...))
	if nodes.ExitedWith(err, no...) {
		return false, nil
	}
	return err == nil, err
}

func (c cephShell) osdMap() (ceph.OSDMap, error) {
	text, err := c.ask("osd", "dump")
	if err != nil {
		return ceph.OSDMap{}, err
	}
	return ceph.ParseOSDMap(text)
}

// data reads the placement groups, and then the OSD map, which is therefore not older.
func (c cephShell) data() (data copies.Cluster, err error) {
	err = c.o.wait("the manager of Ceph", answerLimit, func(o *Op) (bool, string, error) {
		text, err := c.ask("pg", "dump", "pgs_brief")
		if err != nil {
			return false, "", err
		}
		data.PGs, err = copies.ParsePGs(text)
		if errors.Is(err, copies.ErrNoReports) {
			return false, err.Error(), nil
		}
		return true, "", err
	})
	if err != nil {
		return data, err
	}
	data.OSDMap, err = c.osdMap()
	return data, err
}

func (c cephShell) layout() (*crush.Layout, error) {
	state := &cluster.Ceph{Node: c.node}
	err := operation.NewCluster(c.o.name(), c.o.names(), c.o.Nodes, c.o.Clock).ReadLayout(c.o.ctx, state)
	return state.Layout, err
}

// safeToDestroy returns whether Ceph has made new copies of all data of some OSDs.
func (c cephShell) safeToDestroy(ids []int) (bool, error) {
	return c.exitsZero(append([]string{"osd", "safe-to-destroy"}, numbers(ids)...), cephBusy, cephTryAgain)
}

// tellAnswer matches the answer of one OSD among several. Errors go to stderr.
var tellAnswer = regexp.MustCompile(`(?m)^osd\.(\d+): \{`)

// answering returns the OSDs that answer now. The OSD map shows the OSDs of a node as up for 20 s after it has lost its power.
func (c cephShell) answering() ([]int, error) {
	text, err := c.output(nodes.Query("ceph", "tell", "osd.*", "version", "--format", "json"))
	var ids []int
	for _, match := range tellAnswer.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(match[1]) // digits
		ids = append(ids, id)
	}
	if commandFailed(err) && len(ids) > 0 { // it fails if one OSD is down
		return ids, nil
	}
	return ids, err
}

func numbers(ids []int) []string {
	var words []string
	for _, id := range ids {
		words = append(words, strconv.Itoa(id))
	}
	return words
}

func osdName(id int) string { return pve.OSDID(id).String() }

func osdUnit(id int) string { return "ceph-osd@" + strconv.Itoa(id) }

// osdNames lists OSDs for people: "osd.1, osd.4".
func osdNames(ids []int) string {
	var names []string
	for _, id := range ids {
		names = append(names, osdName(id))
	}
	return strings.Join(names, ", ")
}
