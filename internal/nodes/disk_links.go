package nodes

import (
	"context"
	"fmt"
	"path"
	"strings"
)

// ReadDiskLinks returns the device of each link in /dev/disk/by-id, by the path of the link. The result is empty if the node does not have
// that directory.
func ReadDiskLinks(ctx context.Context, s Shell) (map[string]string, error) {
	found := runAndParse(ctx, s, parseDiskLinks,
		Query("find", "/dev", "-xdev", "-ignore_readdir_race", "-path", "/dev/disk/by-id/*", "-type", "l", "-printf", `%p %l\n`))
	return found.Or(nil), found.Err()
}

func parseDiskLinks(out string) (map[string]string, error) {
	links := map[string]string{}
	for line := range strings.Lines(out) {
		i := strings.LastIndex(line, " ")
		if i < 0 || !path.IsAbs(line) {
			return nil, fmt.Errorf("%q is not a link with its target", line)
		}
		link, target := line[:i], strings.TrimSpace(line[i:])
		if !path.IsAbs(target) {
			target = path.Join(path.Dir(link), target)
		}
		links[link] = target
	}
	return links, nil
}
