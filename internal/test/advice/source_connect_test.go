package advice

import (
	"go/ast"
	"path"
)

// addConnect adds the advice in the refusals of `quorate connect` that are no plain errors, and in the notes of its plan.
func (s *source) addConnect(file *ast.File) {
	if path.Dir(s.path(file)) != "provision/connect" {
		return
	}

	for node := range ast.Preorder(file) {
		var parts []ast.Expr
		switch n := node.(type) {
		case *ast.CallExpr:
			if name := nameOf(n.Fun); name == "usage" || name == "Note" {
				parts = n.Args
			}
		case *ast.CompositeLit:
			if nameOf(n.Type) == "accessError" {
				parts = n.Elts
			}
		}

		for _, part := range parts {
			if field, isNamed := part.(*ast.KeyValueExpr); isNamed {
				part = field.Value
			}
			if text := textOf(part); advises(text) {
				s.reasons = append(s.reasons, sourceReason{at: s.files.Position(part.Pos()), text: text})
			}
		}
	}
}
