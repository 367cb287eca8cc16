package testkit

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// phrases returns the source of each string, composite literal and call in some code. Of a composite literal, it has only the type.
func phrases(code ast.Node) (all []string) {
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			if n.Kind == token.STRING {
				all = append(all, n.Value)
			}
		case *ast.CompositeLit:
			if n.Type != nil {
				all = append(all, types.ExprString(n.Type)+"{}")
			}
		case *ast.CallExpr:
			all = append(all, types.ExprString(n.Fun)+"()")
		}
		return true
	})
	return all
}

func TestEachJobHasOnePlace(t *testing.T) {
	all := productFiles(t)
	for _, job := range []struct {
		use     string
		private string   // matches a phrase of a private way
		places  []string // folders that may have it
	}{
		{"the package prom", `^"/api/v[12]/|^api\.NewClient\(\)$`, []string{"internal/prom"}},
		{"promtext.Parse", `^expfmt\.NewTextParser\(\)$`, []string{"internal/text/promtext"}},
		{"text/atomicfile", `^(os|syscall|unix)\.Rename(at2?)?\(\)$`, []string{"internal/text/atomicfile"}},
		{"operation.NewCluster", `^operation\.Cluster\{\}$`, nil},
		{"Tasks.Failure, which reads the cause", `^(\w+\.)?TaskError\{\}$`, []string{"internal/operation"}},
		{"nodes.Read or nodes.IsMissing", `^"No such file`, []string{"internal/nodes", "internal/pve"}}, // pve: errors of the API
		{"pve.GuestID", `^"(vm:|ct:|qemu/|lxc/)(%[ds])?"$`, []string{"internal/pve"}},
		{"pve.TaskType", `^"(qm|vz)(start|stop|shutdown|migrate|igrate|destroy)"$|^"stopall"$`, []string{"internal/pve"}},
		{"pve.GuestStatus", `^"(prelaunch|io-error|guest-panicked)"$`, []string{"internal/pve"}},
		{"pve.HAState", `^"(request_st[a-z_]+|wait_for_agent_lock)"$`, []string{"internal/pve"}},
		{"pve.OSDID", `^"osd\.(%[ds])?"$`, []string{"internal/pve"}},
	} {
		private := regexp.MustCompile(job.private)
		for _, f := range all {
			for _, phrase := range phrases(f.ast) {
				if private.MatchString(phrase) && !isIn(f.dir, job.places...) {
					t.Errorf("%s has %s: use %s", f.name, phrase, job.use)
				}
			}
		}
	}
}

// ownPolls counts the loops that sleep and compare the time with a deadline.
func ownPolls(f file) (count int) {
	ast.Inspect(f.ast, func(n ast.Node) bool {
		loop, ok := n.(*ast.ForStmt)
		if !ok {
			return true
		}
		calls := phrases(loop)
		hasDeadline := slices.Contains(calls, "time.Now().After()") || slices.Contains(calls, "time.Now().Before()")
		if hasDeadline && slices.Contains(calls, "time.Sleep()") {
			count++
		}
		return true
	})
	return count
}

func TestEachJobOfTheTestsHasOnePlace(t *testing.T) {
	var (
		smtpReply = regexp.MustCompile(`"354\s`) // to the command DATA
		goBuild   = regexp.MustCompile(`exec\.Command\w*\(.*"go", "build"`)
	)
	knownPolls := map[string]int{
		"internal/test/testkit/poll.go":                     1,
		"internal/test/acceptance/operate_shutdown_test.go": 1, // switches the nodes off, and sleeps for each
	}
	for _, f := range testCode(t) {
		if smtpReply.Match(f.text) && f.dir != "internal/test/mailserver" {
			t.Errorf("%s has a mail server: use the package mailserver", f.name)
		}
		if goBuild.Match(f.text) && f.dir != "internal/test/testkit" {
			t.Errorf("%s builds a program: use testkit.Build", f.name)
		}
		if n := ownPolls(f); n != knownPolls[f.name] {
			t.Errorf("%s has %d loops that poll, want %d: use testkit.Poll", f.name, n, knownPolls[f.name])
		}
	}
}

func TestThePagerIsReadOnlyToMergeItAndToAttachAlerts(t *testing.T) {
	for _, f := range productFiles(t) {
		mayRead := f.name == "internal/cluster/pager_merge.go" || strings.HasPrefix(f.name, "internal/cluster/verdict/alerts")
		if !isIn(f.dir, "internal/cluster") || mayRead {
			continue
		}
		for node := range ast.Preorder(f.ast) {
			if field, ok := node.(*ast.SelectorExpr); ok && field.Sel.Name == "Pager" {
				t.Errorf("%s reads the pager: let State.SetPager merge the fact", f.name)
			}
		}
	}
}
