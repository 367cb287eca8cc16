package amroute

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

func TestAPrintedMatcherMatchesOnlyItsValue(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	letters := []rune("a =~!\"\\,.|(ä\n")
	for range 500 {
		value := ""
		for range random.IntN(6) {
			value += string(letters[random.IntN(len(letters))])
		}
		n := &yaml.Node{Kind: yaml.MappingNode}
		yamledit.Set(n, "matchers", yamledit.Sequence(yamledit.String(fmt.Sprintf(`"x y"=%q`, value))))
		m, err := ReadMatchers(n, "")
		if err != nil || !m.Match(Labels{"x y": value}) || m.Match(Labels{"x y": value + "a"}) {
			t.Fatalf("%q: %v, %v", value, m, err)
		}
	}
}
