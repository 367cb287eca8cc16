package check

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// checkRemoteToken returns the item of a token that expires, with the repair that the cluster's token policy allows.
func checkRemoteToken(ctx context.Context, api *pve.Client) []Item {
	until, err := api.TokenExpiry(ctx)
	if err != nil || until.IsZero() {
		return nil
	}

	id, _ := api.TokenID(ctx)                           // TokenExpiry has read it
	options, _ := pve.ClusterOptions().ByName(ctx, api) // without them, the repair is that for a cluster without a policy
	return []Item{expiry("API token", until, tokenRepair(id, options[""], time.Now()))}
}

// tokenRepair returns the commands that give the exporter a token that lasts as long as the policy allows.
func tokenRepair(id string, options pve.Options, now time.Time) string {
	user, name, _ := strings.Cut(id, "!")
	expire := options.TokenExpiry(now)
	keepUser := "pveum user modify " + shellquote.Word(user) + " --expire 0"
	if !pve.On(options.TokenPolicy["disallow-expiry-extension"]) {
		return fmt.Sprintf("pveum user token modify %s %s --expire %d; %s   # on a node", shellquote.Word(user), shellquote.Word(name), expire, keepUser)
	}

	// With its own role, the new token also suits a policy that requires privilege separation.
	next := "quorate-" + now.Format("20060102-1504")
	commands := []string{
		fmt.Sprintf("pveum user token add %s %s --expire %d", shellquote.Word(user), next, expire),
		"pveum acl modify / --roles PVEAuditor --tokens " + shellquote.Word(user+"!"+next),
		keepUser,
	}
	return fmt.Sprintf("%s   # on a node, because the token policy forbids a later date; "+
		"then give the exporter the new token, restart it, and remove the token %s", strings.Join(commands, "; "), name)
}
