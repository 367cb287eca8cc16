package exporter

import (
	"context"
	"net/http"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager/client"
)

const pagerTimeout = 2 * time.Second

// readPager reads the messages from the relay of the pager on this node. Without a pager, there are none.
func readPager(ctx context.Context) ([]collector.PagerMessage, error) {
	return ownPager().SentMessages(context.WithoutCancel(ctx))
}

// readPagerFiles reads the state of the files of that relay.
func readPagerFiles(ctx context.Context) ([]collector.PagerFile, error) {
	return ownPager().RelayFiles(context.WithoutCancel(ctx))
}

func ownPager() client.Pager {
	own := client.Local(&http.Transport{DisableKeepAlives: true})
	own.Timeout = pagerTimeout
	return own
}
