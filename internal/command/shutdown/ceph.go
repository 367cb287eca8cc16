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

// flagsToSet returns the OSD flags that this shutdown sets: noout, or none. It is noout if Ceph runs without that flag, or if the
// saved state lists the flag already. A noout that somebody else has set is left out, so that the start does not remove it.
//
// A state from an earlier release can list further flags. The start removes those, but no shutdown sets them again.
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

	// Save the flag only here, just before it is set. Otherwise a shutdown that was interrupted earlier would have it in its state,
	// and the start would remove a noout that a person has set meanwhile.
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
