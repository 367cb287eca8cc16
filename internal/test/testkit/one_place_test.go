package testkit

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"testing"
)

// phrases returns the source of each string, composite literal and call in a file. Of a composite literal, it has only the type.
func phrases(f file) (all []string) {
	ast.Inspect(f.ast, func(n ast.Node) bool {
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
		{"the package pager/client", `^"/api/v[12]/|^api\.NewClient\(\)$`, []string{"internal/pager/client"}},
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
			for _, phrase := range phrases(f) {
				if private.MatchString(phrase) && !isIn(f.dir, job.places...) {
					t.Errorf("%s has %s: use %s", f.name, phrase, job.use)
				}
			}
		}
	}
}
