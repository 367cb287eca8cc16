package op

import (
	"errors"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/engine"
)

// Refused returns c as a forbidden change, with the reasons as its note.
func Refused(c engine.Change, why operation.Reasons) engine.Change { return c.Refused(why) }

// ErrorOf returns the reasons as an error, or nil if there are none. Use it instead of operation.Refuse if the run may have made changes
// already, because the error of operation.Refuse says that nothing was changed.
func ErrorOf(why operation.Reasons) error {
	if len(why) == 0 {
		return nil
	}
	return errors.New(why.String())
}

// Reworded returns the reasons with more words before and after each text. The codes stay.
func Reworded(why operation.Reasons, before, after string) operation.Reasons {
	var all operation.Reasons
	for _, r := range why {
		all = append(all, operation.Reason{Code: r.Code, Text: before + r.Text + after, Accept: r.Accept})
	}
	return all
}
