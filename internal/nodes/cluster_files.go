package nodes

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// ConcatClusterFiles returns the contents of files in /etc/pve, one after the other. Files that do not exist are skipped.
func ConcatClusterFiles(ctx context.Context, shell Shell, paths ...string) (string, error) {
	out, err := shell.Run(ctx, Query(append([]string{"cat"}, paths...)...))
	if err != nil && !MissingInCluster(err) {
		return "", err
	}
	return out.Stdout, nil
}

// ReplaceClusterFile returns the commands to replace a file in /etc/pve atomically. After an interruption, the file has either the old or
// the new content.
func ReplaceClusterFile(path string, data []byte) []Command {
	return ReplaceClusterFileAs("quorate", path, data)
}

// ReplaceClusterFileAs is like ReplaceClusterFile, for a file that several programs can write at the same time. The temporary file is named
// after writer, so that the writers do not share it.
func ReplaceClusterFileAs(writer, path string, data []byte) []Command {
	temporary := path + ".new-" + writer
	return []Command{writeClusterFile(temporary, data), Change("mv", "-f", temporary, path)}
}

// writeClusterFile returns a command that writes a file in /etc/pve. WriteFile does not work there, because pmxcfs does not allow setting
// the mode.
func writeClusterFile(path string, data []byte) Command {
	return Command{Argv: []string{"tee", path}, Stdin: data}
}

// maxClusterFiles limits the unpacked size of files of /etc/pve. pmxcfs holds at most 128 MiB.
const maxClusterFiles = 256 << 20

// readClusterFiles reads the named files, and all files in the named directories, with one command. The names and the keys of the result
// are relative to /etc/pve. Names that do not exist are skipped.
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
	for line := range strings.Lines(out.Stderr) { // tar only warns about an unreadable file, and still exits with 0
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
