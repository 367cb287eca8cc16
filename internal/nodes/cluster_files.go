package nodes

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// ReadClusterFile returns the content of a file in /etc/pve. The error is fs.ErrNotExist only if pmxcfs was mounted during the
// whole read.
func ReadClusterFile(ctx context.Context, shell Shell, path string) (string, error) {
	out, err := shell.Run(ctx, ReadFile(path))
	if MissingInCluster(err) {
		return "", &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	if err != nil {
		return "", err
	}
	return out.Stdout, nil
}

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
		if strings.HasPrefix(line, "tar:") && !strings.Contains(line, "No such file or directory") {
			return nil, errors.New(strings.TrimSpace(line))
		}
	}
	unzipped, err := gzip.NewReader(strings.NewReader(out.Stdout))
	if err != nil {
		return nil, fmt.Errorf("read the files of /etc/pve: %w", err)
	}
	files := map[string]string{}
	archive := tar.NewReader(io.LimitReader(unzipped, maxClusterFiles))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		text, readErr := io.ReadAll(archive)
		if err := cmp.Or(err, readErr); err != nil {
			return nil, fmt.Errorf("read the files of /etc/pve: %w", err)
		}
		if header.Typeflag == tar.TypeReg {
			files[strings.TrimPrefix(header.Name, root)] = string(text)
		}
	}
}
