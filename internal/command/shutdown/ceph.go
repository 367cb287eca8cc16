package shutdown

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// noout is the only OSD flag that a shutdown sets. It keeps Ceph from copying the data of nodes that are off.
const noout = cephhealth.NoOut

// flagsToSet is noout, unless it was set before. A state of an earlier release has more flags, which are only removed.
func (v *shutdownRun) flagsToSet() []string {
	isUnset := v.seen.Ceph.Runs() && !slices.Contains(v.seen.Ceph.Flags, noout)
	if isUnset || slices.Contains(v.state.Flags, noout) {
		return []string{noout}
	}
	return nil
}

// setNoout sets the OSD flag. The guests are off by now, so an error does not keep the nodes on.
func (v *shutdownRun) setNoout(ctx context.Context) error {
	flags := v.flagsToSet()
	if !v.seen.Ceph.Runs() || len(flags) == 0 {
		return nil
	}

	// The flag is saved only now: a person can set it while an interrupted shutdown waits, and the start must not remove it then.
	v.state.Flags = union(v.state.Flags, flags)
	if err := v.save(ctx); err != nil {
		return err
	}

	node := v.seen.Ceph.Node
	if !slices.Contains(v.up, node) {
		node = v.reader()
	}
	v.log.Change("", "set the OSD flag "+noout)
	err := setOSDFlags(ctx, v.api(node), flags, true)
	if ctx.Err() != nil {
		return err
	}
	v.warn(err)
	return nil
}

// setOSDFlags sets or removes flags. It continues after an error.
func setOSDFlags(ctx context.Context, api pve.API, flags []string, on bool) (err error) {
	for _, f := range flags {
		flagErr := operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
			return api.Do(ctx, "PUT", "/cluster/ceph/flags/"+f, pve.Params{"value": on}, nil)
		})
		err = errors.Join(err, flagErr)
	}
	return err
}
