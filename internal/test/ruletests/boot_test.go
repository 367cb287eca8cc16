package ruletests

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

func TestTheMessageAboutABootHasTheSentenceOfEachFault(t *testing.T) {
	all := alertRules(t)
	text := all[slices.IndexFunc(all, func(a located) bool { return a.Alert == "NodeRebootedUnexpectedly" })].Annotations["description"]
	for _, f := range bootreason.Faults() {
		if want := fmt.Sprintf("eq . %q }}%s {{", f, f.Sentence()); !strings.Contains(text, want) {
			t.Errorf("the description lacks %s", want)
		}
	}
}
