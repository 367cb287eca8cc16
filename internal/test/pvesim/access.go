package pvesim

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	ticketLifetime = 2 * time.Hour
	rootUser       = "root@pam"
	noAccess       = "NoAccess" // the role that cancels the other roles on its path
)

// identity is who sends a request: a user with a ticket, or a token of the user.
type identity struct {
	user, token string
	in          *cfs // that knows the user
}

func (i identity) name() string { return choose(i.token == "", i.user, i.user+"!"+i.token) }

func newKey(rnd *rand.Rand) []byte {
	key := make([]byte, 20)
	for i := range key {
		key[i] = byte(rnd.Uint32())
	}
	return key
}

func (c *Cluster) newUUID() string {
	id := newKey(c.rnd)
	return fmt.Sprintf("%x-%x-4%03x-8%03x-%x", id[:4], id[4:6], int(id[6])<<4, int(id[7])<<4, id[8:14])
}

// stamp signs a user and a time. Tickets and CSRF tokens are of this form.
func (f *cfs) stamp(kind, user string, at int64) string {
	plain := fmt.Sprintf("%s:%s:%08X", kind, user, at)
	m := hmac.New(sha1.New, f.key)
	m.Write([]byte(plain))
	return plain + "::" + base64.RawStdEncoding.EncodeToString(m.Sum(nil))
}

// checkStamp returns the user of a stamp, "" if it is forged or too old.
func (c *Cluster) checkStamp(f *cfs, kind, stamp string) string {
	parts := strings.Split(stamp, ":")
	if len(parts) < 3 {
		return ""
	}
	at, err := strconv.ParseInt(parts[2], 16, 64)
	if err != nil || stamp != f.stamp(kind, parts[1], at) || c.since(time.Unix(at, 0)) > ticketLifetime {
		return ""
	}
	return parts[1]
}

// unauthorizedIf answers 401, which always comes three seconds late.
func unauthorizedIf(condition bool, text string) {
	if condition {
		panic(&refusal{status: 401, text: text, noBody: true, after: 3})
	}
}

// authenticate reads the ticket or token of a request. A write with a ticket needs the CSRF token too.
func (c *Cluster) authenticate(f *cfs, req *http.Request) identity {
	if v, ok := strings.CutPrefix(req.Header.Get("Authorization"), "PVEAPIToken="); ok { // user@realm!id=secret
		full, secret, _ := strings.Cut(v, "=")
		name, id, _ := strings.Cut(full, "!")
		t := f.find(tokens, full)
		unauthorizedIf(t == nil || !c.usable(t) || !c.usable(f.find(users, name)) || t.set["secret"] != secret, "Authentication failed!")
		return identity{name, id, f}
	}
	cookie, err := req.Cookie("PVEAuthCookie")
	unauthorizedIf(err != nil, "No ticket")
	ticket, _ := url.PathUnescape(cookie.Value) // a wrong one is no ticket
	name := c.checkStamp(f, "PVE", ticket)
	unauthorizedIf(!c.usable(f.find(users, name)), "Authentication failed!")
	forged := req.Method != http.MethodGet && c.checkStamp(f, "CSRF", req.Header.Get("CSRFPreventionToken")) != name
	unauthorizedIf(forged, "Permission denied - invalid csrf token")
	return identity{user: name, in: f}
}

// usable reports whether a user or token exists, is enabled and has not expired.
func (c *Cluster) usable(o *object) bool {
	return o != nil && o.set["enable"] != "0" && (o.num("expire", 0) == 0 || int64(o.num("expire", 0)) >= c.unix())
}

func accessCalls() map[string]handler {
	return map[string]handler{
		"POST /access/ticket": login, "GET /access/permissions": permissions, "GET /access/acl": aclList, "PUT /access/acl": aclChange,
	}
}

// login accepts a ticket as password too.
func login(q *call) any {
	name, password, f := q.str("username"), q.str("password"), q.own()
	u := f.find(users, name)
	if !q.c.usable(u) || q.c.checkStamp(f, "PVE", password) != name && (password == "" || u.set["password"] != password) {
		panic(&refusal{status: 401, text: "authentication failure", after: 3})
	}
	now := q.c.unix()
	if q.c.secondFactor == name && q.c.checkStamp(f, "PVE", password) != name {
		return obj{"username": name, "NeedTFA": 1, "ticket": "PVE:!tfa!%7B%22totp%22%3Atrue%7D", "CSRFPreventionToken": f.stamp("CSRF", name, now)}
	}
	return obj{"username": name, "ticket": f.stamp("PVE", name, now), "CSRFPreventionToken": f.stamp("CSRF", name, now), "clustername": q.c.clusterName}
}

// permissions are the rights of the caller on the usual paths and those that an ACL names.
func permissions(q *call) any {
	out := obj{}
	paths := []string{"/", "/access", "/access/groups", "/nodes", "/pool", "/sdn", "/storage", "/vms"}
	for _, e := range q.own().objects[acls] {
		paths = append(paths, e.set["path"])
	}
	for _, p := range paths {
		if rights := q.id.rights(p); len(rights) > 0 {
			out[p] = rights
		}
	}
	return out
}

// seesUser: a user without rights sees only itself.
func seesUser(q *call, u *object) bool {
	return u.id == q.id.user || q.may("/access/groups", "User.Modify", "Sys.Audit")
}

func checkUser(q *call, u, _ *object) {
	_, realm, _ := strings.Cut(u.id, "@")
	refuseIf(q.has("password") && realm != "pve", 500, "cannot set a password in the realm '%s'", realm)
	refuseIf(u.set["groups"] != "", 500, "no such group '%s'", u.set["groups"]) // groups are not simulated
}

func userRow(q *call, u *object, row obj) {
	row["enable"], row["expire"] = bit(u.set["enable"] != "0"), u.num("expire", 0)
	rows, byName := bag{}, obj{}
	for _, t := range q.own().objects[tokens] {
		if name, ok := strings.CutPrefix(t.id, u.id+"!"); ok {
			byName[name] = obj{"privsep": bit(t.on("privsep")), "expire": t.num("expire", 0)}
			rows = append(rows, obj{"tokenid": name, "privsep": bit(t.on("privsep")), "expire": t.num("expire", 0)})
		}
	}
	switch {
	case q.has("userid"): // of one user
		row["tokens"], row["groups"] = byName, list{}
		delete(row, "userid")
	case q.flag("full"):
		row["tokens"], row["groups"] = rows, ""
	}
}

// dropRights removes what belongs to a user or token that is gone.
func dropRights(q *call, o *object) {
	belongs := func(id string) bool { return id == o.id || strings.HasPrefix(id, o.id+"!") }
	q.own().remove(tokens, func(t *object) bool { return belongs(t.id) })
	q.own().remove(acls, func(e *object) bool { return belongs(e.set["ugid"]) })
}

func tokenID(q *call) string { return q.str("userid") + "!" + q.str("tokenid") }

func isTokenOfUser(q *call, t *object) bool { return strings.HasPrefix(t.id, q.str("userid")+"!") }

func checkToken(q *call, t, before *object) {
	refuseIf(q.own().find(users, q.str("userid")) == nil, 500, "no such user ('%s')", q.str("userid"))
	policy := properties(q.own().options["token-policy"], "")
	expire := t.num("expire", 0)
	if before == nil {
		const failed = "generating token failed: "
		invalidIf(q.own().find(tokens, t.id) != nil, "tokenid", "Token already exists.")
		checkExpiry(q, policy, expire, failed)
		refuseIf(policy["require-privilege-separation"] == "1" && q.has("privsep") && !q.flag("privsep"), 500,
			"%s", failed+"the datacenter token policy requires privilege separation")
		t.set["secret"], t.set["privsep"] = q.c.newUUID(), fmt.Sprint(bit(!q.has("privsep") || q.flag("privsep")))
		return
	}

	// Only a change is checked, so a token from before the policy can still be edited.
	if old := before.num("expire", 0); expire != old {
		const failed = "updating token info failed: "
		isExtended := old != 0 && (expire == 0 || expire > old)
		refuseIf(isExtended && policy["disallow-expiry-extension"] == "1", 500,
			"%s", failed+"the datacenter token policy does not allow extending the expiration date of an existing token")
		checkExpiry(q, policy, expire, failed)
	}
}

// checkExpiry follows assert_token_policy in PVE::AccessControl.
func checkExpiry(q *call, policy map[string]string, expire int, failed string) {
	longest := numberOr(policy["max-lifetime"], 0)
	refuseIf(expire == 0 && (longest > 0 || policy["require-expiry"] == "1"), 500, "%s", failed+"the datacenter token policy requires an expiration date")
	refuseIf(longest > 0 && int64(expire) > q.c.unix()+int64(longest), 500,
		"%sthe expiration date exceeds the maximum token lifetime of %d seconds set by the datacenter token policy", failed, longest)
}

func tokenRow(_ *call, t *object, row obj) {
	_, row["tokenid"], _ = strings.Cut(t.id, "!")
	row["expire"] = t.num("expire", 0)
}

// showSecret answers the creation of a token. No other answer has its secret.
func showSecret(q *call, t *object) any {
	info := obj{"privsep": t.set["privsep"], "expire": t.num("expire", 0), "comment": t.set["comment"]}
	return choose(q.m.Verb == "PUT", info, obj{"value": t.set["secret"], "full-tokenid": t.id, "info": info})
}

func roleRow(_ *call, _ *object, row obj) { row["special"] = 1 }

// aclList lists the entries that the caller may change. An auditor sees all.
func aclList(q *call) any {
	rows := bag{}
	for _, e := range q.own().objects[acls] {
		if q.may("/access", "Sys.Audit", "Permissions.Modify") || q.may(e.set["path"], "Permissions.Modify") {
			rows = append(rows, obj{"path": e.set["path"], "type": e.kind, "ugid": e.set["ugid"], "roleid": e.set["roleid"], "propagate": bit(e.on("propagate"))})
		}
	}
	return rows
}

func aclChange(q *call) any {
	q.waitForLock("file-user_cfg")
	invalidIf(!matches(`/((access|nodes|storage|pool|vms|mapping|sdn)(/.*)?)?`, q.str("path")), "path", "invalid ACL path")
	if !q.has("users") && !q.has("tokens") && !q.has("groups") {
		const missing = "one of the three is required"
		refuseParams(map[string]string{"users": missing, "tokens": missing, "groups": missing})
	}
	f := q.own()
	for _, kind := range []string{"user", "token"} {
		for _, who := range listFields(q.str(kind + "s")) {
			refuseIf(f.find(kind+"s", who) == nil, 500, "%s '%s' does not exist", kind, who)
			for _, role := range listFields(q.str("roles")) {
				refuseIf(f.find(roles, role) == nil, 500, "role '%s' does not exist", role)
				f.grant(q.str("path"), who, role, !q.has("propagate") || q.flag("propagate"), q.flag("delete"))
			}
		}
	}
	return nil
}

// grant replaces or deletes an entry of the access control list.
func (f *cfs) grant(path, who, role string, propagate, gone bool) {
	id := path + " " + who + " " + role
	f.remove(acls, func(e *object) bool { return e.id == id })
	if !gone {
		kind := choose(strings.Contains(who, "!"), "token", "user")
		f.add(acls, kind, id, map[string]string{"path": path, "ugid": who, "roleid": role, "propagate": fmt.Sprint(bit(propagate))})
	}
}

// privileges are those of the role Administrator.
const privileges = "Datastore.Allocate,Datastore.AllocateSpace,Datastore.Audit,Mapping.Audit,Permissions.Modify,Pool.Audit,Realm.AllocateUser,SDN.Audit," +
	"Sys.Audit,Sys.Console,Sys.Modify,Sys.PowerMgmt,User.Modify,VM.Allocate,VM.Audit,VM.Config.Disk,VM.Config.Options," +
	"VM.GuestAgent.Audit,VM.Migrate,VM.Monitor,VM.PowerMgmt"

// newRoles are the roles that the program and its tests use.
func newRoles() []*object {
	auditor := slices.DeleteFunc(strings.Split(privileges, ","), func(p string) bool { return !strings.HasSuffix(p, ".Audit") })
	return []*object{
		{id: "Administrator", set: map[string]string{"privs": privileges}},
		{id: "PVEAuditor", set: map[string]string{"privs": strings.Join(auditor, ",")}},
		{id: noAccess, set: map[string]string{"privs": ""}},
	}
}

// rights are the privileges on a path, each with its propagate flag. A token with privilege separation has at most those
// of its user.
func (i identity) rights(path string) map[string]int {
	all := i.in.rightsOf(i.user, path)
	if t := i.in.find(tokens, i.name()); t != nil && t.on("privsep") {
		own := i.in.rightsOf(i.name(), path)
		maps.DeleteFunc(own, func(p string, _ int) bool { _, ofUser := all[p]; return !ofUser })
		return own
	}
	return all
}

// rightsOf follows the entries for a user or token. Those nearest to the path win.
func (f *cfs) rightsOf(who, path string) map[string]int {
	out, nearest := map[string]int{}, ""
	isDenied := false
	grant := func(role string, propagate bool) {
		isDenied = isDenied || role == noAccess
		for _, p := range f.find(roles, role).list("privs") {
			out[p] = bit(propagate)
		}
	}
	if who == rootUser {
		grant("Administrator", true)
		return out
	}
	for _, e := range f.objects[acls] {
		at := e.set["path"]
		above := e.on("propagate") && strings.HasPrefix(path, strings.TrimSuffix(at, "/")+"/")
		if e.set["ugid"] != who || at != path && !above || len(at) < len(nearest) {
			continue
		}
		if at != nearest {
			clear(out)
			isDenied = false
		}
		nearest = at
		grant(e.set["roleid"], e.on("propagate"))
	}
	if isDenied {
		clear(out)
	}
	return out
}

// may reports whether the caller has one of these privileges on a path.
func (q *call) may(path string, privileges ...string) bool {
	have := q.id.rights(path)
	return slices.ContainsFunc(privileges, func(p string) bool { _, ok := have[p]; return ok })
}

// permit checks the permissions that the schema wants for a call. Some parameters need root with a ticket.
func (q *call) permit() {
	if q.id.name() == rootUser {
		return
	}
	for _, name := range []string{"skiplock", "migration_type", "migration_network"} {
		invalidIf(q.has(name), name, "Only root may use this option.")
	}
	missing := ""
	switch check := q.m.Perm.(type) {
	case nil:
		missing = "user != " + rootUser
	case []any:
		missing = q.lacks(check)
	}
	refuseIf(missing != "", 403, "Permission check failed (%s)", missing)
}

var variableRE = regexp.MustCompile(`\{[^}]+\}`)

// lacks returns what the caller lacks for a check of the schema, "" if nothing: ["perm", "/vms/{vmid}", ["VM.Audit"]],
// ["or", CHECK, CHECK] and so on.
func (q *call) lacks(check []any) (missing string) {
	path, needed, anyOf := "/access/groups", "User.Modify", slices.Contains(check, any("any"))
	switch kind := check[0]; kind {
	case "and", "or":
		for _, part := range check[1:] {
			if missing = q.lacks(part.([]any)); (missing == "") == (kind == "or") {
				return missing
			}
		}
		return missing
	case "perm":
		path, needed = check[1].(string), strings.Trim(fmt.Sprint(check[2]), "[]")
	case "userid-group":
		needed, anyOf = strings.Trim(fmt.Sprint(check[1]), "[]"), true
	case "userid-param":
		if check[1] == "self" && q.id.name() == q.str("userid") {
			return ""
		}
	}
	path = variableRE.ReplaceAllStringFunc(path, func(name string) string { return q.str(strings.Trim(name, "{}")) })
	if anyOf {
		return choose(q.may(path, strings.Fields(needed)...), "", path+", "+strings.ReplaceAll(needed, " ", "|"))
	}
	for _, p := range strings.Fields(needed) {
		if !q.may(path, p) {
			return path + ", " + p
		}
	}
	return ""
}

// AddUser makes a user such as "prometheus@pve". Without a password the user cannot log in.
func (c *Cluster) AddUser(name, password string) {
	c.update(func() { c.live.add(users, "", name, map[string]string{"password": password}) })
}

// AddToken makes an API token of a user and returns what goes into the Authorization header after "PVEAPIToken=". With
// privsep the token has only the rights that are granted to "user!id".
func (c *Cluster) AddToken(user, id string, privsep bool) (token string, err error) {
	err = c.attempt(func() {
		refuseIf(c.live.find(users, user) == nil, 500, "no user %q: call AddUser first", user)
		secret := c.newUUID()
		c.live.add(tokens, "", user+"!"+id, map[string]string{"secret": secret, "privsep": fmt.Sprint(bit(privsep))})
		token = user + "!" + id + "=" + secret
	})
	return token, err
}

// Grant gives a role on a path and below it to "user@realm" or "user@realm!token".
func (c *Cluster) Grant(path, who, role string) error {
	return c.attempt(func() {
		refuseIf(c.live.find(roles, role) == nil, 500, "no role %q", role)
		c.live.grant(path, who, role, true, false)
	})
}

// SetTokenPolicy sets the policy for new API tokens, such as "require-expiry=1,max-lifetime=86400". Proxmox VE has it since 9.3.
func (c *Cluster) SetTokenPolicy(policy string) {
	c.update(func() { c.live.options["token-policy"] = policy })
}

// RequireSecondFactor makes a password alone not enough for a user.
func (c *Cluster) RequireSecondFactor(user string) { c.update(func() { c.secondFactor = user }) }

// ExpireTickets makes all tickets invalid, as if they were older than two hours.
func (c *Cluster) ExpireTickets() {
	c.update(func() {
		for _, n := range c.nodes {
			n.own().key = newKey(c.rnd)
		}
	})
}
