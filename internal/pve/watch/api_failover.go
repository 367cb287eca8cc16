package watch

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// A result of these reads counts for two intervals.
const (
	haConfigInterval  = needsInterval
	nodeOfferInterval = 10 * time.Minute
)

// An apiFailover has the input of the forecast that is not of one node. It is safe for concurrent use.
type apiFailover struct {
	config slowFact[haConfig]
	needs  haNeeds
	budget refreshBudget
	log    *source.ChangeLog

	storages slowFact[map[string]pve.Storage] // also without HA resources

	mu        sync.Mutex
	questions *pve.Questions // from the last scrape; nil if it has no question for the nodes
	replicas  nodeReplicas   // from the last scrape
}

// nodeReplicas has the NodeOffer.Replicas by node.
type nodeReplicas map[string]map[int][]pve.Replica

// An haConfig is a pve.FailoverConfig without the guests.
type haConfig struct {
	pve.FailoverConfig
	version pve.Version
}

// A nodeOffer is the last answer of a node to the questions of the forecast.
type nodeOffer struct {
	pve.NodeOffer
	questions pve.Questions
	readAt    time.Time
	retry     time.Duration // after readAt; 0 if no request has failed
}

// EnableForecast makes the watch read the input of the forecast too. It must be called before Run and Read.
func (c *ClusterWatch) EnableForecast() {
	c.failover = &apiFailover{
		config: slowFact[haConfig]{interval: haConfigInterval},
		needs:  haNeeds{byID: map[pve.GuestID]haGuest{}},
		budget: refreshBudget{nodes: map[string]*nodeShare{}},
		log:    source.NewChangeLog(c.log, "cannot read the configuration of HA for the forecast", "the configuration of HA is read again"),

		storages: slowFact[map[string]pve.Storage]{interval: haConfigInterval},
	}
}

// forecastSteps returns the steps of a node that read the input of the forecast.
func (n *nodeWatch) forecastSteps() []*roundStep {
	if n.cluster.failover == nil {
		return nil
	}
	return []*roundStep{
		{run: n.ifOnline(n.cluster.readHAConfig)},
		{run: n.ifOnline(n.readNeeds)},
		{run: n.ifOnline(n.readOffer)},
		{run: n.ifOnline(n.readStorages)},
	}
}

// grantRefreshes decides which nodes read HA guests again in a round.
func (c *ClusterWatch) grantRefreshes() {
	if c.failover == nil {
		return
	}

	c.mu.Lock()
	online := c.members.OnlineNodes()
	c.mu.Unlock()
	c.failover.budget.addRound(online)
}

// readHAConfig reads the configuration of HA, if that is due. Without HA resources, that takes one request.
func (c *ClusterWatch) readHAConfig(ctx context.Context) {
	c.failover.config.refresh(ctx, c.now(), func(ctx context.Context) (config haConfig, err error) {
		defer func() { c.failover.log.Report(err) }()

		resources, err := pve.HAResources().ByName(ctx, c.api)
		if err != nil || len(resources) == 0 {
			return config, err
		}
		if config.FailoverConfig, err = pve.ReadHAConfig(ctx, c.api, resources); err != nil {
			return config, err
		}
		config.version, err = pve.Read[pve.Version](ctx, c.api, "/version")
		return config, err
	})
}

// readOffer asks the node what it provides for the HA guests, if that is due. After an error, the time until the next attempt doubles.
//
// A node whose pvestatd reports nothing is not asked. A NAS that is mounted below the storage local hangs pvestatd, and the listing of the
// ISO images would then block one of the three workers of pvedaemon.
func (n *nodeWatch) readOffer(ctx context.Context) {
	c := n.cluster
	c.failover.mu.Lock()
	q := c.failover.questions
	c.failover.mu.Unlock()

	now := c.now()
	n.mu.Lock()
	last := n.offer
	isSilent := n.isSilent
	hasBooted := n.clock.boot.After(last.readAt)
	n.mu.Unlock()

	interval := nodeOfferInterval
	if last.retry > 0 {
		interval = last.retry
	}
	if q == nil || isSilent || q.Equal(last.questions) && !hasBooted && now.Sub(last.readAt) < interval {
		return
	}

	offer := nodeOffer{NodeOffer: pve.ReadNodeOffer(ctx, timedAPI{c.api}, n.name, *q), questions: *q, readAt: now}
	n.offerLog.Report(offer.Unread)
	if offer.Unread != nil {
		offer.retry = min(max(2*last.retry, factRetry), nodeOfferInterval)
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.offer = offer
}

// A timedAPI gives each request its own time limit, so that one that hangs does not fail the next.
type timedAPI struct{ pve.API }

func (a timedAPI) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	return a.API.Do(ctx, method, path, params, out)
}

// Failover returns the input of the forecast, without the facts that are unread or old. It sends no request, and notes what the nodes
// have to be asked. The result is nil without HA resources, and while their configuration is unknown. v and resources must be those of
// the same scrape.
func (c *ClusterWatch) Failover(v ClusterView, resources []pve.Resource) *pve.Failover {
	if c.failover == nil {
		return nil
	}
	config, _, _ := c.failover.config.get(c.now()) // it is empty if it is old, and after an error, which is logged
	if len(config.Resources) == 0 {
		c.failover.setQuestions(nil)
		return nil
	}

	guests := pve.Guests(resources)
	f := &pve.Failover{FailoverConfig: config.FailoverConfig}
	f.Guests = c.failover.needs.recent(guests, v.Nodes, c.now())
	f.GuestsReadAt = c.failover.needs.oldestRead(guests, f.FailoverConfig)
	q := f.TokenQuestions()
	c.failover.setQuestions(&q)

	offers := c.recentOffers()
	byNode := c.replicas(v, resources, guests, offers)
	c.failover.setReplicas(byNode)
	for name, replicas := range byNode {
		offer := offers[name]
		offer.Replicas = replicas
		offers[name] = offer
	}

	for _, g := range guests {
		_, isUnderHA := f.Resources[g.SID()]
		_, hasNeeds := f.Guests[g.VMID]
		use, isRead := v.Guests[g.ID()]
		switch {
		case hasNeeds, !g.IsOn():
		case isUnderHA, !isRead, v.Outdated[g.ID()]:
			offer := offers[g.Node]
			offer.HasUnreadGuests = true
			offers[g.Node] = offer
		case use.Needs.LimitsOthers():
			f.Guests[g.VMID] = use.Needs
		}
	}

	f.Offers = pve.OffersOf(config.version, offers, q)
	return f
}

func (f *apiFailover) setQuestions(q *pve.Questions) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.questions = q
}

// lostReplicas returns the last replicas of each offline node that has a recent offer. They decide whether its guests start now.
func (f *apiFailover) lostReplicas(v ClusterView, offers map[string]pve.NodeOffer) nodeReplicas {
	f.mu.Lock()
	defer f.mu.Unlock()

	lost := nodeReplicas{}
	for name, last := range f.replicas {
		if _, isRecent := offers[name]; isRecent && !v.Nodes[name].isOnline {
			lost[name] = last
		}
	}
	return lost
}

func (f *apiFailover) setReplicas(replicas nodeReplicas) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replicas = replicas
}

// recentOffers returns the offers that are not old, and not from before the last boot of their node.
func (c *ClusterWatch) recentOffers() map[string]pve.NodeOffer {
	all := map[string]pve.NodeOffer{}
	for _, n := range c.nodeWatches() {
		n.mu.Lock()
		if c.now().Sub(n.offer.readAt) <= 2*nodeOfferInterval && !n.clock.boot.After(n.offer.readAt) {
			all[n.name] = n.offer.NodeOffer
		}
		n.mu.Unlock()
	}
	return all
}

// replicas returns the NodeOffer.Replicas of each node whose replication jobs are known. They are unknown if the node has not listed the
// job of one of its guests yet, as after a migration.
func (c *ClusterWatch) replicas(v ClusterView, resources []pve.Resource, guests []pve.Guest, offers map[string]pve.NodeOffer) nodeReplicas {
	byNode := c.failover.lostReplicas(v, offers)
	for name, jobs := range c.ReplicationJobs(v, resources) {
		byNode[name] = map[int][]pve.Replica{}
		for _, j := range jobs {
			vmid := int(j.Guest.V)
			byNode[name][vmid] = append(byNode[name][vmid], pve.Replica{Target: j.Target, Guest: j.Guest, LastSync: j.LastSync, Removal: j.Removal})
		}
	}

	configured, _, _ := c.replications.get(c.now()) // without the list, each node is asked for its jobs
	hasJob := make(map[int]bool, len(configured))
	for _, j := range configured {
		hasJob[int(j.Guest.V)] = true
	}
	for _, g := range guests {
		if hasJob[g.VMID] && byNode[g.Node][g.VMID] == nil {
			delete(byNode, g.Node)
		}
	}
	return byNode
}
