package chaos

import (
	"go/ast"
	"go/parser"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// areOutsideModel returns whether there are codes, and each is the name of an alert for which the model has no fault. If a view shows
// such a problem anyway, the sequence fails, because its sentence has no form.
func areOutsideModel(b *bundle, codes []string) bool {
	unclaimed := map[string]bool{}
	for _, g := range b.groups {
		for _, r := range g.rules {
			_, isClaimed := claims[r.Alert]
			needsClaim := r.Labels["severity"] != "info" && r.Labels["subject"] != "boot" && g.file != "pager.yaml"
			unclaimed[r.Alert] = needsClaim && !isClaimed
		}
	}
	return len(codes) > 0 && !slices.ContainsFunc(codes, func(code string) bool { return !unclaimed[code] })
}

// codesByText returns for each text below a node the codes of the innermost block around it that sets one itself.
func codesByText(root ast.Node) map[string][]string {
	all := map[string][]string{}
	for n := range ast.Preorder(root) {
		if !isBlock(n) || codesIn(n, false) == nil {
			continue
		}
		for _, text := range textsOf(n) {
			all[text] = codesIn(n, true)
		}
	}
	return all
}

func isBlock(n ast.Node) bool {
	switch n.(type) {
	case *ast.BlockStmt, *ast.CaseClause:
		return true
	}
	return false
}

// codesIn returns the values that a block gives to the field Code, except in the cause of a problem.
func codesIn(block ast.Node, withInnerBlocks bool) (codes []string) {
	name := func(e ast.Expr) string {
		whole := types.ExprString(e)
		return whole[strings.LastIndex(whole, ".")+1:]
	}

	ast.Inspect(block, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CompositeLit:
			return n.Type == nil || name(n.Type) != "Cause"
		case *ast.KeyValueExpr:
			if name(n.Key) == "Code" {
				codes = append(codes, name(n.Value))
			}
		case *ast.AssignStmt:
			if name(n.Lhs[0]) == "Code" {
				codes = append(codes, name(n.Rhs[0]))
			}
		}
		return n == block || withInnerBlocks || !isBlock(n)
	})
	return codes
}

func TestOnlyAProblemOutsideTheModelNeedsNoForm(t *testing.T) {
	function, err := parser.ParseExpr(`func() {
		text := "shared"
		if a { add(cluster.Problem{Code: cluster.DiskHot, Text: "unclaimed"}) }
		if b { add(cluster.Problem{Code: cluster.NodeDown, Text: "claimed"}) }
		if c { add(cluster.Problem{Code: cluster.NotRead, Text: "no alert"}) }
		if d { add(cluster.Problem{Code: cluster.NodeAway, Text: "inhibitor"}) }
		if e { p.Cause = cluster.Cause{Code: cluster.DiskHot}; p.Text = "effect" }
		switch { case f: p.Code = cluster.DiskHot; p.Text = "unclaimed case"; default: p.Text = "other case" }
	}`)
	if err != nil {
		t.Fatal(err)
	}

	b := testBundle(t)
	codes := codesByText(function)
	got := where(textsOf(function), func(text string) bool { return areOutsideModel(b, codes[text]) })
	if want := []string{"unclaimed", "unclaimed case"}; !slices.Equal(got, want) {
		t.Errorf("these texts need no form: %q, want %q", got, want)
	}
}
