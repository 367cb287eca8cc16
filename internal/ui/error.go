package ui

import (
	"context"
	"strings"
)

// PlainError replaces the errors of contexts in the text of an error.
func PlainError(text string) string {
	return strings.NewReplacer(context.Canceled.Error(), "interrupted", context.DeadlineExceeded.Error(), "no answer in time").Replace(text)
}
