package chaos

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	reviewedTexts = "testdata/texts.txt"
	// hole stands for a value in a text of the code.
	hole = "{}"
)

// A codeText is a sentence in the product's code, or a part of one.
type codeText struct {
	file  string // below internal/
	owner string // the function that has it, or ""
	text  string
	codes []string // of the problems that are made beside it
}

// A text passes if a form has it with one word or slot in each hole. So does the text of a problem whose alert has no claim.
// All other texts need a line in reviewedTexts.
func TestEachSentenceInTheCodeHasAForm(t *testing.T) {
	b := testBundle(t)
	reviews := readReviews(t)
	check := func(g *grammar, texts ...[]codeText) {
		shapes := shapesOf(t, g)
		for _, c := range slices.Concat(texts...) {
			if !c.isIn(shapes) && !reviews.cover(t, g, c) && !areOutsideModel(b, c.codes) {
				t.Errorf("add a form to forms*.go, or a line to %s (function %s), for:\n%s: %s", reviewedTexts, c.owner, c.file, c.text)
			}
		}
	}
	check(b.present, textsOfPackage(t, "cluster"), textsOfPackage(t, "cluster/forecast"), textsOfPackage(t, "cluster/verdict"),
		textsOfPackage(t, "pager/relay"), textsOfPageHead(t))
	check(b.past, textsOfPackage(t, "pager/history"))

	for _, r := range reviews {
		if !r.used {
			t.Errorf("%s: the code no longer has this, or it has a form; remove the line: %s", reviewedTexts, r.subject)
		}
	}
}

// isIn returns whether a text is one of the shapes. The list of guests that a view adds to a problem may follow.
func (c codeText) isIn(shapes []string) bool {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(shapeOf(c.text, nil)), regexp.QuoteMeta(hole), `[^ ]+`)
	return slices.ContainsFunc(shapes, regexp.MustCompile(strings.ToLower("^"+pattern+`(: \{G\})?$`)).MatchString)
}

// shapesOf returns the shapes that the forms of a grammar stand for, in lower case.
func shapesOf(t *testing.T, g *grammar) (all []string) {
	for _, f := range g.forms {
		tree, err := syntax.Parse(f.pattern.String(), syntax.Perl)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, spell(tree)...)
	}
	return all
}

// spell returns the texts that a pattern matches. It repeats nothing, and takes the first character of a wide class.
func spell(re *syntax.Regexp) (all []string) {
	switch re.Op {
	case syntax.OpLiteral:
		return []string{strings.ToLower(string(re.Rune))}
	case syntax.OpCharClass:
		return []string{strings.ToLower(string(re.Rune[0]))}
	case syntax.OpAnyCharNotNL:
		return []string{"?"}
	case syntax.OpQuest, syntax.OpStar:
		return append(spell(re.Sub[0]), "")
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			all = append(all, spell(sub)...)
		}
		return all
	}

	all = []string{""}
	for _, sub := range re.Sub {
		all = joinEach(all, spell(sub))
	}
	return all
}

func joinEach(starts, ends []string) (all []string) {
	for _, start := range starts {
		for _, end := range ends {
			all = append(all, start+end)
		}
	}
	return all
}

var (
	formatVerb = regexp.MustCompile(`%[\d.\[\]]*[a-zA-Z]|\$[a-z]+`)
	// prose matches a word beside a space, and promQL what only a query has.
	prose  = regexp.MustCompile(`\pL\pL[:,]? | \pL\pL`)
	promQL = regexp.MustCompile(`quorate[:_]\w|\w\(|\w\{\w+[=!]|\b(by|on|without|unless) \(| (==|>) \d|=~|^cluster, \w+,`)
	// notShown matches the calls whose texts are for logs and errors.
	notShown = regexp.MustCompile(`^(errors\.New|fmt\.Errorf)$|\.(Debug|Info|Warn|Error)$`)
)

// textsOfPackage returns the texts in the Go files of a package below internal/.
func textsOfPackage(t *testing.T, dir string) (all []codeText) {
	paths, _ := filepath.Glob("../../" + dir + "/*.go")
	if paths == nil {
		t.Fatalf("internal/%s has no Go files", dir)
	}

	for _, path := range where(paths, func(path string) bool { return !strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			c := codeText{file: dir + "/" + filepath.Base(path)}
			if f, isFunc := decl.(*ast.FuncDecl); isFunc {
				c.owner = f.Name.Name
			}
			codes := codesByText(decl)
			for _, text := range textsOf(decl) {
				c.codes = codes[text]
				all = append(all, c.split(text)...)
			}
		}
	}
	return all
}

// split returns the sentences of a text, unless it is a query.
func (c codeText) split(text string) (all []codeText) {
	if promQL.MatchString(text) {
		return nil
	}

	for _, c.text = range sentenceEnd.Split(strings.ReplaceAll(formatVerb.ReplaceAllString(text, hole), "%%", "%"), -1) {
		if prose.MatchString(c.text) {
			all = append(all, c)
		}
	}
	return all
}

// textsOf returns the strings below a node, except those for logs and errors.
func textsOf(root ast.Node) (all []string) {
	ast.Inspect(root, func(n ast.Node) bool {
		if call, isCall := n.(*ast.CallExpr); isCall && notShown.MatchString(types.ExprString(call.Fun)) {
			return false
		}

		texts, values := evaluate(n)
		if texts == nil {
			return true
		}
		all = append(all, texts...)
		for _, value := range values {
			all = append(all, textsOf(value)...)
		}
		return false
	})
	return all
}

// evaluate returns each text that a literal, a sum or a plural can give, and the values in its holes. Other nodes have no texts.
func evaluate(n ast.Node) (texts []string, values []ast.Node) {
	part := func(e ast.Expr) []string {
		texts, inner := evaluate(e)
		if texts == nil {
			texts, inner = []string{hole}, []ast.Node{e}
		}
		values = append(values, inner...)
		return texts
	}

	switch n := n.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(n.Value); err == nil {
			texts = []string{text}
		}
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			texts = joinEach(part(n.X), part(n.Y))
		}
	case *ast.CallExpr:
		switch types.ExprString(n.Fun) {
		case "human.Plural":
			texts = slices.Concat(part(n.Args[1]), part(n.Args[2]))
		case "human.Count":
			texts = joinEach([]string{hole + " "}, part(n.Args[1]))
		}
	}
	return texts, values
}

// textsOfPageHead returns the texts of the page's template that checkPage reads as sentences.
func textsOfPageHead(t *testing.T) (all []codeText) {
	c := codeText{file: "exporter/statuspage/home.html"}
	page, err := os.ReadFile("../../" + c.file)
	if err != nil {
		t.Fatal(err)
	}

	head := regexp.MustCompile(`(\{\{.*?\}\})+`).ReplaceAllString(pageHead.FindString(string(page)), hole)
	for _, problem := range pageProblem.FindAllString(head, -1) {
		all = append(all, c.split(strings.ReplaceAll(textOf(pageLink.ReplaceAllString(problem, "")), "|", "\n"))...)
	}
	return all
}

// A review is a line of reviewedTexts.
type review struct {
	subject  string   // FILE, FILE FUNCTION or FILE: TEXT
	examples []string // whole sentences with the text
	used     bool
}

type reviews []*review

func readReviews(t *testing.T) (all reviews) {
	data, err := os.ReadFile(reviewedTexts)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(data)) {
		switch text := strings.TrimSpace(line); {
		case text == "" || text[0] == '#':
		case line[0] == '\t':
			all[len(all)-1].examples = append(all[len(all)-1].examples, text)
		default:
			all = append(all, &review{subject: text})
		}
	}
	return all
}

// cover returns whether a line is about a text. The text must be in each of its examples, and these must have forms.
func (all reviews) cover(t *testing.T, g *grammar, c codeText) bool {
	subjects := []string{c.file, c.file + " " + c.owner, c.file + ": " + strings.TrimSpace(c.text)}
	i := slices.IndexFunc(all, func(r *review) bool { return slices.Contains(subjects, r.subject) })
	if i < 0 {
		return false
	}

	r := all[i]
	r.used = true
	hasText := regexp.MustCompile(strings.NewReplacer(regexp.QuoteMeta(hole), ".*", " ", "s? ").Replace(regexp.QuoteMeta(c.text))) // also in the plural
	for _, example := range r.examples {
		if !hasText.MatchString(example) {
			t.Errorf("%s: %q is no example of %q", reviewedTexts, example, c.text)
		}
	}
	for _, shape := range withoutForm(g, r.examples...) {
		t.Errorf("%s: add a form to forms*.go for: %s", r.subject, shape)
	}
	return true
}
