package lab

import (
	"context"
	"fmt"
)

const normalMTU = 1500

func setNodeMTU(ctx context.Context, l *Lab, f ActiveFault) error {
	args := numbers(f.Args)
	return l.ip(ctx, args[0], fmt.Sprintf("link set eth%d mtu %d", args[1], args[2]))
}

func resetNodeMTU(ctx context.Context, l *Lab, f ActiveFault) error {
	args := numbers(f.Args)
	return l.ip(ctx, args[0], fmt.Sprintf("link set eth%d mtu %d", args[1], normalMTU))
}

// setSwitchMTU also limits the size of the frames that nodes send. A veth pair and a bridge pass TCP segments of any size
// otherwise, because they leave it to the hardware to split them.
func setSwitchMTU(ctx context.Context, l *Lab, f ActiveFault) error {
	args := numbers(f.Args)
	if err := l.limitSegments(ctx, args[1], 1); err != nil {
		return err
	}
	return l.ip(ctx, 0, fmt.Sprintf("link set %s mtu %d", port{args[0], args[1]}.name(), args[2]))
}

func resetSwitchMTU(ctx context.Context, l *Lab, f ActiveFault) error {
	const normalSegments = 65535
	args := numbers(f.Args)
	if err := l.limitSegments(ctx, args[1], normalSegments); err != nil {
		return err
	}
	return l.ip(ctx, 0, fmt.Sprintf("link set %s mtu %d", port{args[0], args[1]}.name(), normalMTU))
}

func (l *Lab) limitSegments(ctx context.Context, network, segments int) error {
	for _, node := range l.Nodes() {
		if err := l.ip(ctx, node, fmt.Sprintf("link set eth%d gso_max_segs %d", network, segments)); err != nil {
			return err
		}
	}
	return nil
}

func blockProbes(ctx context.Context, l *Lab, f ActiveFault) error {
	rules := fmt.Sprintf(`table ip probes { chain input { type filter hook input priority 0; iifname "eth%d" ip protocol icmp drop; }; }`, Storage)
	_, err := l.Run(ctx, numbers(f.Args)[0], "nft", rules)
	return err
}

func allowProbes(ctx context.Context, l *Lab, f ActiveFault) error {
	_, err := l.Run(ctx, numbers(f.Args)[0], "nft", "add table ip probes; delete table ip probes")
	return err
}
