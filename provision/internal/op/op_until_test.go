package op

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

func TestAWaitIsPublishedUntilTheTimeoutOfTheCommand(t *testing.T) {
	deadline := time.Now().Add(72 * time.Hour)
	ctx, cancel := context.WithDeadline(t.Context(), deadline)
	defer cancel()
	var shown progress.Wait
	o := &Op{Ctx: ctx, Env: &Env{Clock: wait.WallClock{}, Waiting: func(w progress.Wait) func() {
		shown = w
		return func() { shown = progress.Wait{} }
	}}}
	err := o.Wait("the data", DataLimit, func(*Op) (bool, string, error) {
		if shown.For != "the data" || !shown.Until.Equal(deadline) {
			t.Errorf("during the wait: %+v", shown)
		}
		return true, "", nil
	})
	if err != nil || shown.For != "" {
		t.Errorf("after the wait: %+v, %v", shown, err)
	}
}
