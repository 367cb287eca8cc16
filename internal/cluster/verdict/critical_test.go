package verdict

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

func TestEachHealthCheckHasTheSeverityOfItsAlert(t *testing.T) {
	severities := alertSeverities(t)
	for _, row := range append(cephhealth.Checks(), cephhealth.Check{Code: "A_NEW_CHECK"}) {
		for _, isError := range []bool{false, true} {
			code, got := checkAlert(cluster.Check{Code: row.Code, Error: isError})
			if want := severities[string(code)]; string(got) != want {
				t.Errorf("%s (HEALTH_ERR: %t) is %s, but the alert %s is %s", row.Code, isError, got, code, want)
			}
		}
	}
}

func TestDisarmedHAIsOnlyAWarning(t *testing.T) {
	s := named()
	s.HA.Arming = pve.HADisarmed
	if got := lines(s); !strings.Contains(got, "warning HADisarmed") || strings.Contains(got, "critical") {
		t.Errorf("got:%s", got)
	}
}

// The test reads the source, so that it also finds a problem that no other test causes. It does not see a code that is computed.
func TestEachCriticalProblemHasACriticalAlert(t *testing.T) {
	exempt := map[string]string{
		"NodeOffline":       "it is an obstacle of an operation; the verdict has NodeDown",
		"NodeDoesNotAnswer": "only the machine that runs the command may be unable to reach the API",
	}
	severities := alertSeverities(t)

	found := criticalCodes(t)
	for code := range found {
		if severities[code] != "critical" && exempt[code] == "" {
			t.Errorf("a problem %s is critical, but no critical alert has this name: add it to alerts/source, and run make rules", code)
		}
	}
	for _, code := range []string{"CephPGsInactive", "HAServiceError", "ZFSPoolUnavailable"} { // one for each way to set the fields
		if !found[code] {
			t.Errorf("the test does not find the critical problem %s", code)
		}
	}
}

// criticalCodes returns the names of the codes that sourceFiles give to critical problems.
func criticalCodes(t *testing.T) map[string]bool {
	files := sourceFiles()
	found := map[string]bool{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		problemFields{}.scanBlock(file, found)
	}
	return found
}

// problemFields has the expressions that the source has last assigned to the code and the severity of a problem.
type problemFields struct{ code, severity string }

// scanBlock adds the critical codes of a block to found. An inner block begins with the fields of the outer one.
func (f problemFields) scanBlock(block ast.Node, found map[string]bool) {
	ast.Inspect(block, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.BlockStmt, *ast.CaseClause:
			if node != block {
				f.scanBlock(node, found)
				return false
			}
		case *ast.CompositeLit:
			if n.Type != nil && unqualified(n.Type) == "Cause" { // its code is that of another problem
				return false
			}
			if n.Type != nil && unqualified(n.Type) == "Problem" {
				f = problemFields{}
			}
		case *ast.KeyValueExpr:
			f.set(types.ExprString(n.Key), n.Value)
		case *ast.AssignStmt:
			if field, ok := n.Lhs[0].(*ast.SelectorExpr); ok {
				f.set(field.Sel.Name, n.Rhs[0])
			}
		}
		return true
	})

	if f.severity == "Critical" && token.IsIdentifier(f.code) && token.IsExported(f.code) {
		found[f.code] = true
	}
}

func (f *problemFields) set(field string, value ast.Expr) {
	switch field {
	case "Code", "code":
		f.code = unqualified(value)
	case "Severity":
		f.severity = unqualified(value)
	}
}

// unqualified returns the source of an expression as package cluster would write it.
func unqualified(e ast.Expr) string { return strings.TrimPrefix(types.ExprString(e), "cluster.") }

// sourceFiles returns the files of the verdict, the forecast and the state. All three make problems.
func sourceFiles() (all []string) {
	for _, pattern := range []string{"*.go", "../forecast/*.go", "../*.go"} {
		files, _ := filepath.Glob(pattern)
		all = append(all, files...)
	}
	return all
}
