package runner

import (
	"strings"
	"testing"
)

func TestAUnitRefusesAFileThatLacksItsContent(t *testing.T) {
	for _, name := range []string{requestFile, startsFile} {
		for _, text := range []string{"null", "{}", `{"exit":0}`} {
			m := newMachine(t, tenMinutes)
			v := &unitRun{dir: directory{m, "a"}}
			if err := v.dir.write(t.Context(), requestFile, request("a")); err != nil {
				t.Fatal(err)
			}
			m.files[v.dir.path(name)] = text

			if _, err := v.load(t.Context()); err == nil || !strings.Contains(err.Error(), v.dir.path(name)) {
				t.Errorf("%s with %s: error %v", name, text, err)
			}
		}
	}
}

func TestAResultWithoutAnExitCodeIsNoSuccess(t *testing.T) {
	for text, isResult := range map[string]bool{`{"exit":0}`: true, "null": false, "{}": false, `{"count":1}`: false} {
		inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
			m.files[directory{m, "a"}.path(resultFile)] = text

			_, err := m.follow(t.Context(), m.follower(request("a")))()
			if isResult != (err == nil) || err != nil && !strings.Contains(err.Error(), resultFile) {
				t.Errorf("%s: error %v", text, err)
			}
		})
	}
}
