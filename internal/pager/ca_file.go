package pager

// CAFile has the CAs of the exporters. Prometheus reads it again for each scrape.
const CAFile = caFile
