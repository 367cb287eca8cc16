package cephop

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
	"github.com/quorate/quorate/provision/internal/op"
)

// A Shell runs the program ceph on a node. It is needed because the API of Proxmox VE does not list placement groups, and cannot remove the
// daemons of a dead node.
type Shell struct {
	Op   *op.Op
	Node string
}

// commandLimit is the timeout of each command. Without it, ceph would hang if the monitors have no quorum or no manager is active.
const commandLimit = 2 * time.Minute

// Output runs a command with a time limit, and returns its standard output.
func (c Shell) Output(command nodes.Command) (string, error) {
	ctx, cancel := context.WithTimeout(c.Op.Ctx, commandLimit)
	defer cancel()
	text, err := nodes.Run(ctx, c.Op.Nodes.Shell(c.Node), command)
	if err != nil && ctx.Err() != nil && c.Op.Ctx.Err() == nil {
		err = fmt.Errorf("%s: `%s` got no answer in %s; check `ceph status`", c.Node, command, commandLimit)
	}
	return text, err
}

// queryJSON runs a command that only reads, and returns its JSON.
func (c Shell) queryJSON(words ...string) ([]byte, error) {
	text, err := c.Output(nodes.Query(slices.Concat([]string{"ceph"}, words, []string{"--format", "json"})...))
	return []byte(text), err
}

// Ask runs a ceph command that only reads, and decodes its JSON output.
func Ask[T any](c Shell, words ...string) (answer T, err error) {
	text, err := c.queryJSON(words...)
	if err != nil {
		return answer, err
	}
	if err := ceph.Unmarshal(text, &answer); err != nil {
		return answer, fmt.Errorf("%s: the answer of Ceph to %v: %w", c.Node, words, err)
	}
	return answer, nil
}

// Change runs a command of ceph that changes something.
func (c Shell) Change(words ...string) error {
	_, err := c.Output(nodes.Change(append([]string{"ceph"}, words...)...))
	return err
}

// Purge removes an OSD from Ceph, which frees its ID. It first removes the IOPS that mClock has measured for the old disk, because Ceph
// would apply them to the next OSD with this ID.
func (c Shell) Purge(id int) error {
	for _, option := range []string{"osd_mclock_max_capacity_iops_hdd", "osd_mclock_max_capacity_iops_ssd"} {
		if err := c.Change("config", "rm", OSDName(id), option); err != nil {
			return err
		}
	}
	return c.Change("osd", "purge", strconv.Itoa(id), "--yes-i-really-mean-it")
}

// Exit codes of the program ceph, which are values of errno.
const (
	ExitNotFound = 2
	exitTryAgain = 11
	exitBusy     = 16
)

// ExitsZero runs a ceph command that answers a question with its exit code. It returns true for the exit code 0. The parameter no lists the
// exit codes for which it returns false. Any other exit code is an error.
func (c Shell) ExitsZero(words []string, no ...int) (bool, error) {
	_, err := c.Output(nodes.Query(append([]string{"ceph"}, words...)...))
	if nodes.ExitedWith(err, no...) {
		return false, nil
	}
	return err == nil, err
}

// OSDMap reads the OSD map.
func (c Shell) OSDMap() (ceph.OSDMap, error) {
	text, err := c.queryJSON("osd", "dump")
	if err != nil {
		return ceph.OSDMap{}, err
	}
	return ceph.ParseOSDMap(text)
}

// Data reads the placement groups and the OSD map. It reads the map last, so that the map is not older than the placement groups. It waits
// if the manager has no reports of the placement groups yet.
func (c Shell) Data() (data copies.Cluster, err error) {
	err = c.Op.Wait("the manager of Ceph", op.AnswerLimit, func(o *op.Op) (bool, string, error) {
		text, err := c.queryJSON("pg", "dump", "pgs_brief")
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
	data.OSDMap, err = c.OSDMap()
	return data, err
}

// Layout reads the pools, and the OSDs with their places in the CRUSH map.
func (c Shell) Layout() (*crush.Layout, error) {
	state := &cluster.Ceph{Node: c.Node}
	err := operation.NewCluster(c.Op.Name(), c.Op.Names(), c.Op.Nodes, c.Op.Clock).ReadLayout(c.Op.Ctx, state)
	return state.Layout, err
}

// SafeToDestroy returns whether these OSDs can be destroyed without loss of redundancy, because their data is on other OSDs.
func (c Shell) SafeToDestroy(ids []int) (bool, error) {
	return c.ExitsZero(append([]string{"osd", "safe-to-destroy"}, Numbers(ids)...), exitBusy, exitTryAgain)
}

// tellAnswer matches the start of the answer of one OSD in the output of `ceph tell osd.*`. The errors of other OSDs go to stderr.
var tellAnswer = regexp.MustCompile(`(?m)^osd\.(\d+): \{`)

// Answering returns the OSDs that answer `ceph tell` now. The OSD map is not enough: after a node has lost its power, the map still shows
// its OSDs as up for 20 s.
func (c Shell) Answering() ([]int, error) {
	text, err := c.Output(nodes.Query("ceph", "tell", "osd.*", "version", "--format", "json"))
	var ids []int
	for _, match := range tellAnswer.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(match[1]) // the pattern matches only digits
		ids = append(ids, id)
	}
	if op.CommandFailed(err) && len(ids) > 0 { // the command fails if any OSD is down, but prints the answers of the others
		return ids, nil
	}
	return ids, err
}

// Numbers returns the IDs of OSDs as arguments of a command.
func Numbers(ids []int) []string {
	var words []string
	for _, id := range ids {
		words = append(words, strconv.Itoa(id))
	}
	return words
}

// OSDName returns the name of an OSD, such as "osd.1".
func OSDName(id int) string { return pve.OSDID(id).String() }

// OSDUnit returns the systemd unit of an OSD.
func OSDUnit(id int) string { return "ceph-osd@" + strconv.Itoa(id) }

// OSDNames lists OSDs for people: "osd.1, osd.4".
func OSDNames(ids []int) string {
	var names []string
	for _, id := range ids {
		names = append(names, OSDName(id))
	}
	return strings.Join(names, ", ")
}
