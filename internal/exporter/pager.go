package exporter

import (
	"net/http"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

const pagerTimeout = 2 * time.Second

// openPager reads the sent notifications and the state of the files from the relay of p. Both lists are empty if no relay runs.
func (s *Sources) openPager(p prom.Client) {
	s.Pager = p.SentMessages
	s.PagerFiles = p.RelayFiles
}

func ownPager() prom.Client {
	own := prom.Local(&http.Transport{DisableKeepAlives: true})
	own.Timeout = pagerTimeout
	return own
}
