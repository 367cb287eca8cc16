package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func needDpkg(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("needs Debian")
	}
}

// wantNewer asks dpkg whether newer is a valid version, and an upgrade of older.
func wantNewer(t *testing.T, older, newer string) {
	t.Helper()
	command(t, "dpkg", "--validate-version", newer)
	if err := exec.CommandContext(t.Context(), "dpkg", "--compare-versions", older, "lt", newer).Run(); err != nil {
		t.Errorf("%s is no upgrade of %s: %v", newer, older, err)
	}
}

func TestALaterVersionIsAnUpgradeOfEachRevision(t *testing.T) {
	needDpkg(t)
	versions := []string{"0.9.0", "0.9.1", "0.10.0", "1.0.0-rc1", "1.0.0"}
	for i, later := range versions[1:] {
		older := Deb{Version: versions[i], Revision: "20991231235959.9999.fffffff-dirty"}.packageVersion()
		wantNewer(t, older, Deb{Version: later}.packageVersion())
		wantNewer(t, older, Deb{Version: later, Revision: "20260102030405.1.0000000"}.packageVersion())
	}
}

func TestOnlyARevisionWithATimeIsInTheControlFile(t *testing.T) {
	for revision, want := range map[string]string{
		"20260102030405.17.abc1234":          "0.9.0-20260102030405.17.abc1234",
		"20260102030405.17.abc1234-dirty":    "0.9.0-20260102030405.17.abc1234+dirty",
		"":                                   "0.9.0",
		"abc1234":                            "0.9.0",
		"(devel)":                            "0.9.0",
		"v0.0.0-20260102030405-abc1234abc12": "0.9.0",
	} {
		var control string
		for _, file := range (Deb{Version: "0.9.0", Revision: revision}).controlFiles("amd64", nil) {
			if file.name == "control" {
				control = string(file.data)
			}
		}
		if !strings.Contains(control, "\nVersion: "+want+"\n") {
			t.Errorf("revision %q: want version %s in\n%s", revision, want, control)
		}
	}
}

// runWithCommitDate runs a program in a directory, without the user's settings of git. A commit that it makes has this date.
func runWithCommitDate(t *testing.T, directory, date string, argv ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = directory
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "GIT_COMMITTER_DATE=" + date,
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com",
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", argv, err, out)
	}
	return strings.TrimSpace(string(out))
}

// revisionOf returns what .ci/revision prints in a directory.
func revisionOf(t *testing.T, directory string) string {
	t.Helper()
	script, err := filepath.Abs("../.ci/revision")
	if err != nil {
		t.Fatal(err)
	}
	return runWithCommitDate(t, directory, "", script)
}

func TestANewerCommitIsANewerPackage(t *testing.T) {
	needDpkg(t)
	repository := t.TempDir()
	runWithCommitDate(t, repository, "", "git", "init", "-q")

	older := "0.9.0"
	for _, commit := range []struct{ date, tag string }{
		{date: "2026-01-02T10:00:00+0900"},
		{date: "2026-01-02T02:00:00+0000"},
		{date: "2026-01-02T02:00:00+0000"},
		{date: "2026-01-02T02:00:00+0000", tag: "tested"},
		{date: "2026-01-05T02:00:00+0000", tag: "v0.9.0"},
		{date: "2026-01-06T02:00:00+0000"},
	} {
		runWithCommitDate(t, repository, commit.date, "git", "commit", "-q", "--allow-empty", "-m", "a change")
		if commit.tag != "" {
			runWithCommitDate(t, repository, commit.date, "git", "tag", commit.tag)
		}
		newer := Deb{Version: "0.9.0", Revision: revisionOf(t, repository)}.packageVersion()
		wantNewer(t, older, newer)
		older = newer
	}
}

func TestASourceArchiveHasNoRevisionEvenInsideAnotherRepository(t *testing.T) {
	repository := t.TempDir()
	runWithCommitDate(t, repository, "", "git", "init", "-q")
	runWithCommitDate(t, repository, "2026-01-02T02:00:00+0000", "git", "commit", "-q", "--allow-empty", "-m", "another project")
	source := filepath.Join(repository, "quorate")
	if err := os.Mkdir(source, 0o755); err != nil {
		t.Fatal(err)
	}

	if revision := revisionOf(t, source); revision != "" {
		t.Errorf("the revision is %q", revision)
	}
}

func TestTheChangelogHasAnEntryForTheVersion(t *testing.T) {
	changelog, err := os.ReadFile("../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	version, _, _ := strings.Cut(command(t, "../.ci/version"), "-") // a release candidate has the entry of its release
	if !strings.Contains(string(changelog), "\n## "+version+"\n") {
		t.Errorf("CHANGELOG.md has no heading for %s", version)
	}
}

func TestThePackageReplacesAProgramThatWasInstalledWithoutIt(t *testing.T) {
	needDpkg(t)
	for content, replaced := range map[string]bool{
		"\x7fELF\x00path\tgithub.com/quorate/quorate/cmd/quorate\n": true,
		"#!/bin/sh\nexec /usr/bin/quorate --host pve1 \"$@\"\n":     false, // the user's own
	} {
		root := t.TempDir()
		old := filepath.Join(root, "usr/local/bin/quorate")
		if err := os.MkdirAll(filepath.Dir(old), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(old, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "sh", "deb/postinst", "configure")
		cmd.Env = append(os.Environ(), "DPKG_ROOT="+root)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if target, _ := os.Readlink(old); (target == PackagedProgram) != replaced {
			t.Errorf("%q: the link is %q, replaced should be %v\n%s", content, target, replaced, out)
		}
	}
}
