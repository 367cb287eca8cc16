package ui

import (
	"context"
	"strings"
)

// PlainError replaces Go's texts "context canceled" and "context deadline exceeded" in an error message by plain words.
func PlainError(text string) string {
	return strings.NewReplacer(context.Canceled.Error(), "interrupted", context.DeadlineExceeded.Error(), "no answer in time").Replace(text)
}
