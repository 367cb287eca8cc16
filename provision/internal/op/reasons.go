package op

import (
	"errors"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/engine"
)

// Refused returns a change that apply refuses for some reasons.
func Refused(c engine.Change, why operation.Reasons) engine.Change { return Forbidden(c, why.String()) }

// ErrorOf returns the reasons as the error of a change that has begun, or nil if there are none. The error of operation.Refuse
// would say that nothing was changed.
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
		all = append(all, operation.Reason{Code: r.Code, Text: before + r.Text + after})
	}
	return all
}
