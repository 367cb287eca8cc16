package operation

import (
	"errors"
	"testing"
)

func TestABudgetWithoutAllowedNamesIsAUsageError(t *testing.T) {
	_, err := ParseBudget("downtime=1s")
	if _, ok := errors.AsType[*UsageError](err); !ok {
		t.Errorf("got %v", err)
	}
}
