package rulegen

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

func shippedRules(t *testing.T) (all []alerts.Rule) {
	t.Helper()
	for _, group := range generatedGroups(t, Settings{Names: metricname.DefaultNames()}) {
		all = append(all, group.Rules...)
	}
	return all
}

func TestEachShippedRecordIsReadOrPromised(t *testing.T) {
	pagerRules, err := os.ReadFile("../pager/install/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name := range UnusedRecords(shippedRules(t), string(pagerRules)) {
		t.Errorf("nothing reads %s: remove it from alerts/source, or add it to readByProgram", name)
	}
}

func TestRecordsThatTheProgramReadsStayWithoutAlerts(t *testing.T) {
	unused := UnusedRecords(slices.DeleteFunc(shippedRules(t), func(r alerts.Rule) bool { return r.Alert != "" }), "")
	if !unused["quorate:storage_near_full:lasting"] {
		t.Error("a record that only an alert reads is kept")
	}
	check := func(reader, text string) {
		for _, name := range recordInText.FindAllString(text, -1) {
			if unused[name] {
				t.Errorf("%s reads %s: add it to readByProgram", reader, name)
			}
		}
	}

	files, err := readSource(alerts.Source())
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		for _, rule := range append(file.allRules(), file.OtherAlerts...) {
			check("end_if of "+rule.Alert, rule.EndIf)
		}
	}

	repository := os.DirFS("../..")
	err = fs.WalkDir(repository, ".", func(path string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case path == "internal/test", path == "internal/bundle/mimir": // the latter names rules only to move them
			return fs.SkipDir
		case strings.HasPrefix(path, "dashboards/json/"):
			json, err := fs.ReadFile(repository, path)
			check(path, strings.ReplaceAll(string(json), `\n`, " "))
			return err
		case strings.HasPrefix(path, "dashboards/"): // this code also names records that the JSON replaces by their definitions
			return nil
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"):
			return nil
		}
		code, err := fs.ReadFile(repository, path)
		check(path, stringLiterals(code))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func stringLiterals(code []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), code, nil, 0)

	var all strings.Builder
	for {
		switch _, kind, text := s.Scan(); kind {
		case token.EOF:
			return all.String()
		case token.STRING:
			all.WriteString(text)
		}
	}
}
