package pbs

import (
	"math/rand/v2"
	"strings"
	"testing"
)

const secret = "d63e505a-e3ec-449a-9bc7-1da610d4ccde"

func TestTokenFilesAsPeopleSaveThem(t *testing.T) {
	const token = "quorate@pbs!audit=" + secret
	for text, server := range map[string]string{
		"pbs.example.org " + token: "pbs.example.org",
		"\ufeff# offsite\r\n\r\nPBS.example.org:8007\t" + token + "  # since May\r\n": "pbs.example.org",
		"https://10.0.0.9:8007/ quorate@pbs!audit:" + secret:                          "10.0.0.9",
		"10.0.0.9:443 PBSAPIToken=" + token:                                           "10.0.0.9:443",
		"fd00::9 " + token:                                                            "fd00::9",
		"[fd00::9]:8007 " + token:                                                     "fd00::9",
		"[fd00::9]:443 " + token:                                                      "[fd00::9]:443",
	} {
		tokens, err := ParseTokens("file", []byte(text))
		if got := string(tokens.File()); err != nil || got != server+" "+token+"\n" {
			t.Errorf("%q gives %q, %v", text, got, err)
		}
	}
}

func TestAMistakeInATokenFileNamesItsLineAndNoSecret(t *testing.T) {
	const good = "pbs quorate@pbs!audit=" + secret + "\n"
	for _, line := range []string{
		"quorate@pbs!audit=" + secret, "other " + secret, "quorate@pbs!audit=" + secret + " other", "other quorate@pbs!audit " + secret,
		"other:port quorate@pbs!audit=" + secret, "other/path quorate@pbs!audit=" + secret, secret + " quorate@pbs!audit=x", good,
	} {
		_, err := ParseTokens("file", []byte(good+line))
		if err == nil || !strings.HasPrefix(err.Error(), "file, line 2: ") || strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestAChangedTokenFileIsRefusedOrIsWrittenAsItWasRead(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const alphabet = " \t\r\n#:=!@[]/%.a0\x00\xff"
	accepted := 0
	for range 2000 {
		text := []byte("pbs:443 quorate@pbs!audit=" + secret + "\n[fd00::9] a@pam!b:c\n")
		for range 1 + random.IntN(3) {
			text[random.IntN(len(text))] = alphabet[random.IntN(len(alphabet))]
		}

		tokens, err := ParseTokens("file", text)
		if err != nil {
			continue
		}
		accepted++
		if again, err := ParseTokens("file", tokens.File()); err != nil || string(again.File()) != string(tokens.File()) {
			t.Fatalf("%q is written as %q: %v", text, tokens.File(), err)
		}
	}
	if accepted < 100 {
		t.Errorf("only %d files were accepted", accepted)
	}
}
