package collector

import (
	"testing"
	"time"
)

func TestOldFactsKeepOnlyTheirTime(t *testing.T) {
	at := time.Now().Add(-time.Hour)
	f := CachedAnswers{last: cachedReading{at: at, tokenExpiry: at}}
	if got := f.current(); !got.at.Equal(at) || !got.tokenExpiry.IsZero() {
		t.Errorf("got %+v", got)
	}
}
