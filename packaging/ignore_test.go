package packaging

import (
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// The file .env of Compose has the API token and the secrets of the chats. So have the backups of `install --backup` and of editors.
func TestGitAndDockerIgnoreTheSecretsOfCompose(t *testing.T) {
	for file, dir := range map[string]string{".gitignore": "", ".dockerignore": "**/"} {
		text, err := os.ReadFile("../" + file)
		if err != nil {
			t.Fatal(err)
		}

		for _, name := range []string{".env", ".env.~1~", ".env~", ".env.bak", ".env.swp", "#.env#", ".env copy", "old.env"} {
			isIgnored := slices.ContainsFunc(strings.Fields(string(text)), func(line string) bool {
				pattern, isInDir := strings.CutPrefix(line, dir)
				matches, _ := path.Match(pattern, name) // a bad pattern matches nothing
				return isInDir && matches
			})
			if !isIgnored {
				t.Errorf("%s lacks %s%s", file, dir, name)
			}
		}
	}
}
