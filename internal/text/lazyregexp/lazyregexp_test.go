package lazyregexp

import "testing"

func TestAnInvalidExpressionPanicsInATestThatDoesNotUseIt(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	New("(")
}
