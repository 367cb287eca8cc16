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

// flagsToSet returns noout, unless Ceph does not run or somebody else has set the flag. A state that an earlier release has saved
// can list more flags. The start removes those, but no shutdown sets them again.
func (v *shutdownRun) flagsToSet() []string {
	isUnset := v.seen.Ceph.Runs() && !slices.Contains(v.seen.Ceph.Flags, noout)
	if isUnset || slices.Contains(v.state.Flags, noout) {
		return []string{noout}
	}
	return nil
}

// setNoout sets the OSD flag noout. If Ceph refuses, that is only a warning: the guests are off by now, and the nodes should go off too.
func (v *shutdownRun) setNoout(ctx context.Context) error {
	flags := v.flagsToSet()
	if !v.seen.Ceph.Runs() || len(flags) == 0 {
		return nil
	}

	// The flag is added to the state only at this late step. If a shutdown is interrupted earlier and a person then sets noout, the
	// start must not remove it.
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

// setOSDFlags sets the flags if on is true, and removes them otherwise. After an error, it continues with the next flag.
func setOSDFlags(ctx context.Context, api pve.API, flags []string, on bool) (err error) {
	for _, f := range flags {
		flagErr := operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
			return api.Do(ctx, "PUT", "/cluster/ceph/flags/"+f, pve.Params{"value": on}, nil)
		})
		err = errors.Join(err, flagErr)
	}
	return err
}
