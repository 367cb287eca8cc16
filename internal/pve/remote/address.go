package remote

// LastAddress returns HOST:PORT of the URL that was chosen last, or "" if no node answered then. It sends no request.
func (c *Cluster) LastAddress() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last.Client == nil {
		return ""
	}
	return c.last.Client.Address()
}
