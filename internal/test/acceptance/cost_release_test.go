package acceptance

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

const fullSize = 20 // nodes

// A release is a version of Quorate that can be measured.
type release struct {
	name    string
	program string
	// serveCluster starts a made-up cluster with the release's own collectors, so that its rules find what they read.
	// It returns the files of the first pager.
	serveCluster func(t *testing.T, size clusterSize) []install.File
	// pagerFiles returns what the release installs on config.Pagers[index].
	pagerFiles func(t *testing.T, config install.Config, index int) []install.File
}

func thisRelease(t *testing.T) release {
	return release{name: "now", program: program(t), serveCluster: serveThisCluster, pagerFiles: thisPagersFiles}
}

func serveThisCluster(t *testing.T, size clusterSize) []install.File {
	nodes := newMadeUpCluster(t, "large", size.nodes, size.guests).start(t)
	config := install.Config{Cluster: "large", Nodes: nodes, Pagers: nodes[:3], Exporter: 9921, Guests: size.guests}
	return thisPagersFiles(t, config, 0)
}

func thisPagersFiles(t *testing.T, config install.Config, index int) []install.File {
	files, err := config.Files(config.Pagers[index])
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func lastRelease(t *testing.T) release {
	dir := buildRelease(t, lastCommit)
	r := release{name: lastVersion, program: dir + "/quorate"}

	r.serveCluster = func(t *testing.T, size clusterSize) []install.File {
		return printedFiles(t, dir, "-test.run=TestServe", fmt.Sprint("-nodes=", size.nodes), fmt.Sprint("-guests=", size.guests))
	}
	r.pagerFiles = func(t *testing.T, config install.Config, index int) []install.File {
		text, err := json.Marshal(config)
		if err != nil {
			t.Fatal(err)
		}
		return printedFiles(t, dir, "-test.run=TestFiles", "-config="+string(text), fmt.Sprint("-pager=", index))
	}
	return r
}

// printedFiles starts the program cluster of a built release, which can run until the test ends.
func printedFiles(t *testing.T, dir string, args ...string) (files []install.File) {
	cmd := exec.CommandContext(t.Context(), dir+"/cluster", args...)
	cmd.Stderr = os.Stderr
	_, inErr := cmd.StdinPipe() // it ends with its input, also if this process is killed
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it

	if err := json.NewDecoder(out).Decode(&files); err != nil {
		t.Fatalf("%s printed no files: %v", cmd, err)
	}
	return files
}

// buildRelease returns a directory in bin/ with the programs quorate and cluster of a commit. They are built again only if the
// compiler has changed, or what the build takes from this checkout. That includes the versions of the modules, because a module
// proxy may refuse what the commit had.
func buildRelease(t *testing.T, commit string) string {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	inputs := runIn(t, root, `go env GOVERSION GOFLAGS | cat - go.mod internal/test/acceptance/{cost_release_test.go,testdata/earlier_pager_test.go.txt} >"$0"`)
	dir := fmt.Sprintf("%s/bin/%s-%.4x", root, commit, sha256.Sum256(inputs))
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	runIn(t, t.TempDir(), fmt.Sprintf(`root=%q dir=%q commit=%q
git -C "$root" archive "$commit" | tar -x
cp "$root/go.mod" .
cat "$root/go.sum" >>go.sum
mkdir internal/test/cluster
cp internal/test/acceptance/size_cluster_test.go internal/test/cluster
cp "$root/internal/test/acceptance/testdata/earlier_pager_test.go.txt" internal/test/cluster/serve_test.go
go build -mod=mod -o "$dir.new/" ./cmd/quorate
go test -mod=mod -c -vet=off -o "$dir.new/cluster" ./internal/test/cluster
mv "$dir.new" "$dir"
touch "$0"`, root, dir, commit))
	return dir
}

// startOn starts an exporter on a node of a lab, where others can run under other names.
func (r release) startOn(t *testing.T, l *lab.Lab, node int, name string, args ...string) *exporter {
	t.Helper()
	d := lab.Daemon{Node: node, Name: name + "-" + r.name, Listen: testkit.Address(t)}
	d.Argv = append([]string{r.program, "serve", "--web.systemd-socket"}, args...)
	d.Log = filepath.Join(l.NodeDir(node), "exporter.log")
	if err := l.StartDaemon(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	x := &exporter{lab: l, node: node, url: "http://" + d.Listen, pid: func() int { return l.Pid(node, d.Name) }}
	x.waitReady(t)
	return x
}
