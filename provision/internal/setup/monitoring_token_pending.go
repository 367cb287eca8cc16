package setup

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// pendingTokenPath returns the path of a file that exists only while the token is being created or replaced. If a later run finds it, the
// secret may be lost, so that run replaces the token. The file has newTokenMarker, or a pendingToken as JSON.
func pendingTokenPath(e *op.Env) string { return e.TokenFile() + ".pending" }

const newTokenMarker = "the API token is being created\n"

const pendingTokenVersion = 1

// A pendingToken is the stored form of the settings of a token that is being replaced.
type pendingToken struct {
	Version int `json:"version"` // 0.9.0 wrote version 1 without this key
	tokenSettings
}

// tokenSettings are what a token keeps when it gets a new secret.
type tokenSettings struct {
	PrivSep bool         `json:"privsep"`
	Comment string       `json:"comment"`
	Expire  int64        `json:"expire"` // seconds since 1970, 0: never
	Rights  []tokenRight `json:"rights"`
}

// A tokenRight is an ACL entry of the token.
type tokenRight struct {
	Path      string `json:"path"`
	Role      string `json:"role"`
	Propagate bool   `json:"propagate"`
}

// settingsToKeep returns the settings for the replacement of the token id. They are those of an interrupted replacement if pending is not
// nil, and else those of old. The rights that the token has in acl are added to both.
func settingsToKeep(pending *tokenSettings, old *pve.Token, acl []proxmox.ACL, id string) (s tokenSettings) {
	if pending != nil {
		s = *pending
	} else {
		s = tokenSettings{PrivSep: old.PrivSep.V, Comment: string(old.Comment), Expire: old.Expire.V}
	}

	for _, r := range acl {
		right := tokenRight{Path: r.Path, Role: r.RoleID, Propagate: bool(r.Propagate)}
		if r.UGID == id && !slices.Contains(s.Rights, right) {
			s.Rights = append(s.Rights, right)
		}
	}
	return s
}

// readPendingToken returns the settings that an interrupted replacement of the token has saved, or nil if there are none.
func readPendingToken(o *op.Op) (*tokenSettings, error) {
	path := pendingTokenPath(o.Env)
	text, err := o.LocalFile(path)
	if err != nil || !strings.HasPrefix(text, "{") { // the text of the marker differs between releases
		return nil, err
	}

	var stored pendingToken
	err = json.Unmarshal([]byte(text), &stored)
	if stored.Version > pendingTokenVersion {
		return nil, fmt.Errorf("%s is from a newer version of Quorate: use that version to finish the replacement of the token", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged (%w): remove it, run this again with --rotate-token, and check the rights of the token", path, err)
	}
	return &stored.tokenSettings, nil
}

func writePendingToken(o *op.Op, s tokenSettings) error {
	text, err := json.Marshal(pendingToken{pendingTokenVersion, s})
	if err != nil {
		return err
	}
	return o.Files.Write(pendingTokenPath(o.Env), text, 0o600)
}
