package testkit

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// clusterPath matches the source of an expression that has a path in /etc/pve.
var clusterPath = regexp.MustCompile(`"/etc/pve[/"]|\bDefaultFilesRoot\b`)

// clusterPathNames returns the constants and one-line functions that are a path in /etc/pve, as PACKAGE.NAME.
func clusterPathNames(all []file) map[string]bool {
	names := map[string]bool{}
	for _, f := range all {
		add := func(name *ast.Ident, values []ast.Expr) {
			if len(values) == 1 && clusterPath.MatchString(types.ExprString(values[0])) {
				names[f.ast.Name.Name+"."+name.Name] = true
			}
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.ValueSpec:
				add(n.Names[0], n.Values)
			case *ast.FuncDecl:
				if n.Body != nil && len(n.Body.List) == 1 {
					if only, ok := n.Body.List[0].(*ast.ReturnStmt); ok {
						add(n.Name, only.Results)
					}
				}
				return false
			}
			return true
		})
	}
	return names
}

// privateFileAccess returns the calls that read or write a file in /etc/pve without the functions of the package nodes for that.
func privateFileAccess(f file, names map[string]bool) (calls []string) {
	ast.Inspect(f.ast, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		text := types.ExprString(call)
		if accessesFile.MatchString(text) && slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return isClusterPath(f, arg, names) }) {
			calls = append(calls, text)
		}
		return true
	})
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING && literal.Value == `"tee"` {
			calls = append(calls, literal.Value)
		}
		return true
	})
	return calls
}

var accessesFile = regexp.MustCompile(`^nodes\.(ReadFile|WriteFile|ReplaceFile|AppendFile)\(|^nodes\.(Query|Change)\("(cat|ls|test|stat|cp|install)"`)

func isClusterPath(f file, e ast.Expr, names map[string]bool) bool {
	found := clusterPath.MatchString(types.ExprString(e))
	ast.Inspect(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			found = found || names[types.ExprString(n)]
		case *ast.Ident:
			found = found || names[f.ast.Name.Name+"."+n.Name]
		}
		return true
	})
	return found
}

// A private reader takes a file for missing while pmxcfs restarts, and a private writer can leave half of one.
func TestOnlyNodesReadsAndWritesClusterFiles(t *testing.T) {
	all := files(t)
	names := clusterPathNames(all)
	for _, name := range []string{"secure.PasswordFile", "shutdown.MaintenanceFile"} {
		if !names[name] {
			t.Errorf("%s is not recognised as a path in /etc/pve", name)
		}
	}
	for _, f := range all {
		if path.Base(f.dir) == "nodes" || strings.HasPrefix(f.dir, "internal/test/") {
			continue
		}
		for _, call := range privateFileAccess(f, names) {
			t.Errorf("%s has %s: use nodes.Read, nodes.ReplaceClusterFile or nodes.PathsExist", f.name, call)
		}
	}
}
