package exporter

import (
	"context"
	"net/http"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager/client"
)

const pagerTimeout = 2 * time.Second

// readPager reads the sent notifications from the relay of this node's pager. The list is empty if the node has no pager.
func readPager(ctx context.Context) ([]collector.PagerMessage, error) {
	return ownPager().SentMessages(context.WithoutCancel(ctx))
}

// readPagerFiles reads from the relay of this node's pager whether it can load and save its files.
func readPagerFiles(ctx context.Context) ([]collector.PagerFile, error) {
	return ownPager().RelayFiles(context.WithoutCancel(ctx))
}

func ownPager() client.Pager {
	own := client.Local(&http.Transport{DisableKeepAlives: true})
	own.Timeout = pagerTimeout
	return own
}
