package advice

import (
	"go/ast"
	"path/filepath"
	"strings"
)

func (s *source) isInChecks(n ast.Node) bool {
	return strings.HasPrefix(s.path(n), "provision/preflight/")
}

// addChecks adds the functions of preflight, because a finding with the level Error stops apply.
func (s *source) addChecks(file *ast.File) {
	if !s.isInChecks(file) {
		return
	}
	for _, decl := range file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && !returnsText(f) && !onlyHints(f) {
			s.refusing = append(s.refusing, f)
		}
	}
}

// onlyHints reports whether a function of preflight has findings, but none that stops apply.
func onlyHints(f *ast.FuncDecl) bool {
	hints := false
	for node := range ast.Preorder(f) {
		if id, ok := node.(*ast.Ident); ok {
			if id.Name == "Error" || id.Name == "reportLocalDisk" {
				return false
			}
			hints = hints || isLevelOfAHint(id)
		}
	}
	return hints
}

func isLevelOfAHint(e ast.Expr) bool {
	id, ok := e.(*ast.Ident)
	return ok && (id.Name == "Warning" || id.Name == "Info")
}

// addImportedText adds the text that p.x names, if it is a constant of another package.
func (s *source) addImportedText(n *ast.SelectorExpr) {
	for name, text := range s.texts {
		_, isConstant := text.(ast.Expr)
		if isConstant && name.name == n.Sel.Name && filepath.Base(name.dir) == packageOf(n) {
			delete(s.texts, name)
			s.addTexts(text)
		}
	}
}
