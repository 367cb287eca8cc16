package nodes

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// ConcatClusterFiles returns the contents of those files in /etc/pve that exist, one after the other.
func ConcatClusterFiles(ctx context.Context, shell Shell, paths ...string) (string, error) {
	out, err := shell.Run(ctx, Query(append([]string{"cat"}, paths...)...))
	if err != nil && !MissingInCluster(err) {
		return "", err
	}
	return out.Stdout, nil
}

// ReplaceClusterFile replaces a file in /etc/pve as a whole, so that an interrupt leaves the old or the new content.
func ReplaceClusterFile(path string, data []byte) []Command {
	return ReplaceClusterFileAs("quorate", path, data)
}

// ReplaceClusterFileAs is ReplaceClusterFile for a file with several writers at the same time. Each has a temporary file with
// its own name.
func ReplaceClusterFileAs(writer, path string, data []byte) []Command {
	temporary := path + ".new-" + writer
	return []Command{writeClusterFile(temporary, data), Change("mv", "-f", temporary, path)}
}

// writeClusterFile is WriteFile for /etc/pve, where modes cannot be changed.
func writeClusterFile(path string, data []byte) Command {
	return Command{Argv: []string{"tee", path}, Stdin: data}
}

// maxClusterFiles limits the unpacked size of files of /etc/pve. pmxcfs holds at most 128 MiB.
const maxClusterFiles = 256 << 20

// readClusterFiles returns files and the content of directories below /etc/pve, by their names there. Names need not exist.
func readClusterFiles(ctx context.Context, shell Shell, names []string) (map[string]string, error) {
	const root = "etc/pve/"
	var args []string
	for _, name := range names {
		args = append(args, root+name)
	}

	out, err := shell.Run(ctx, pack(args...))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(out.Stderr) { // tar only warns of a file that it cannot read
		if strings.HasPrefix(line, "tar:") && !strings.Contains(line, noSuchFile) {
			return nil, errors.New(strings.TrimSpace(line))
		}
	}

	packed, err := Unpack(out.Stdout, maxClusterFiles)
	if err != nil {
		return nil, fmt.Errorf("read the files of /etc/pve: %w", err)
	}
	files := map[string]string{}
	for _, f := range packed {
		files[strings.TrimPrefix(f.Path, "/"+root)] = f.Text
	}
	return files, nil
}
