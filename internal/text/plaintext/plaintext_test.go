package plaintext

import "testing"

func TestControlCharactersBecomeVisible(t *testing.T) {
	for _, tt := range []struct{ text, line, lines string }{
		{"Büro → C:\\x 👨\u200d👩", "Büro → C:\\x 👨\u200d👩", "Büro → C:\\x 👨\u200d👩"},
		{"\x1b[2J\x1b]0;title\a", `\x1b[2J\x1b]0;title\a`, `\x1b[2J\x1b]0;title\a`},
		{"a\r\nb\tc\n", "a b c", "a\nb\tc\n"},
		{"failed\rOK", "failed OK", `failed\rOK`},
		{"\u009b2J\x9b\x7f\x00\b", `\u009b2J\x9b\x7f\x00\b`, `\u009b2J\x9b\x7f\x00\b`},
		{"a\u202eb\u2066\u2028", `a\u202eb\u2066\u2028`, `a\u202eb\u2066\u2028`},
	} {
		if got := Line(tt.text); got != tt.line {
			t.Errorf("Line(%q) = %q, want %q", tt.text, got, tt.line)
		}
		if got := Lines(tt.text); got != tt.lines {
			t.Errorf("Lines(%q) = %q, want %q", tt.text, got, tt.lines)
		}
	}
}

func TestCutCountsCharacters(t *testing.T) {
	for limit, want := range map[int]string{1: "…", 3: "äö…", 4: "äöüß", 9: "äöüß"} {
		if got := Cut("äöüß", limit); got != want {
			t.Errorf("%d: got %q, want %q", limit, got, want)
		}
	}
}
