package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// backupServers has the storages of a cluster that are on a Proxmox Backup Server, and the tokens that its instance has after the run.
type backupServers struct {
	storages map[pbs.Server][]pbs.Storage
	tokens   pbs.Tokens
	newID    string // of the token that the user is asked to create
}

func (b backupServers) names() []pbs.Server { return slices.Sorted(maps.Keys(b.storages)) }

// idOn returns the ID of the saved token of a server, or else of the one that the user is asked to create.
func (b backupServers) idOn(server pbs.Server) string { return cmp.Or(b.tokens[server].ID, b.newID) }

// parseToken reads a token for a server, or only its value.
func (b backupServers) parseToken(server pbs.Server, text string) (pbs.Token, error) {
	text = strings.Trim(text, " \t\"'")
	if !strings.Contains(text, "!") {
		text = b.idOn(server) + "=" + text
	}
	return pbs.ParseToken(text)
}

// readPBSTokens returns the tokens that an instance has.
func (r *Run) readPBSTokens(i instance) (pbs.Tokens, error) {
	file := i.resolve(cmp.Or(i.flags.value(flagPBSTokens), pbsTokensName))
	data, err := r.Machine.Read(file)
	if err != nil {
		return nil, err
	}
	tokens, err := pbs.ParseTokens(file, data)
	r.hidePBSTokens(tokens)
	return tokens, err
}

func (r *Run) hidePBSTokens(tokens pbs.Tokens) {
	for _, token := range tokens {
		r.Redact.Add(token.Secret.Reveal())
	}
}

// findBackupServers reads the storages, and adds the tokens that the user gives to those of the instance. It tries each new one.
func (r *Run) findBackupServers(ctx context.Context, t *target) (b backupServers, err error) {
	b.newID = pbs.TokenID(t.wantRecord.Cluster)
	if b.tokens, err = r.readPBSTokens(t.instance); err != nil {
		return b, err
	}

	isGiven := r.PBSTokenFile != "" || r.AskPBSToken != nil
	storages, err := pbs.ReadStorages(ctx, t.cluster.api)
	if err != nil && !isGiven {
		r.Machine.Log.Debug("the storages are not searched for a Proxmox Backup Server", "err", err)
		return b, nil
	}
	b.storages = pbs.ByServer(storages)
	if err != nil || !isGiven {
		return b, err
	}
	if len(b.storages) == 0 {
		return b, usage("the cluster has no enabled storage on a Proxmox Backup Server: leave out its token")
	}

	given, err := r.givenPBSTokens(ctx, b)
	if err != nil {
		return b, err
	}
	r.hidePBSTokens(given)
	if unused := given.Unused(storages); unused != nil {
		return b, usage(fmt.Sprintf("no storage has the server %s: write the server as its storage names it, such as %s", unused[0], b.names()[0]))
	}

	for _, server := range b.names() {
		for _, s := range b.storages[server] {
			if err := r.tryPBSToken(ctx, s, given); err != nil {
				return b, err
			}
		}
	}
	maps.Copy(b.tokens, given)
	return b, nil
}

// givenPBSTokens returns the tokens in the user's file, or asks for the token of each server.
func (r *Run) givenPBSTokens(ctx context.Context, b backupServers) (pbs.Tokens, error) {
	if r.PBSTokenFile != "" {
		return r.readGivenPBSTokens(b)
	}

	tokens := pbs.Tokens{}
	for _, server := range b.names() {
		id, empty := b.idOn(server), "skips this server"
		if _, exists := b.tokens[server]; exists {
			empty = "keeps the saved one"
		} else {
			r.report(b.instructions(server))
		}

		text, err := r.AskPBSToken(ctx, fmt.Sprintf("The value of %s on %s, or USER@REALM!NAME=SECRET (Enter %s)", id, server, empty))
		if err != nil {
			return nil, err
		}
		if strings.TrimSpace(text) == "" {
			continue
		}
		if tokens[server], err = b.parseToken(server, text); err != nil {
			return nil, usage(fmt.Sprintf("the token of %s: %v", server, err))
		}
	}
	return tokens, nil
}

// readGivenPBSTokens reads the user's file. With one server, the value of its token is enough.
func (r *Run) readGivenPBSTokens(b backupServers) (pbs.Tokens, error) {
	if _, err := pbs.ParseToken(r.PBSTokenFile); err == nil {
		return nil, usage("--pbs-token-file takes the name of a file: write the token into one, or use --ask-pbs-token")
	}
	data, err := textfile.Read(r.PBSTokenFile, textfile.MaxConfig)
	if err != nil {
		return nil, fmt.Errorf("read the token of Proxmox Backup Server: %w", err)
	}

	servers := b.names()
	if token, err := b.parseToken(servers[0], strings.Join(textfile.Lines(data), " ")); err == nil && len(servers) == 1 {
		return pbs.Tokens{servers[0]: token}, nil
	}
	tokens, err := pbs.ParseTokens(r.PBSTokenFile, data)
	if err == nil && len(tokens) == 0 {
		err = errors.New(r.PBSTokenFile + " has no token: write the server, a space, and USER@REALM!NAME=SECRET")
	}
	return tokens, err
}

// tryPBSToken returns an error unless the token of a storage can audit it, and do nothing else there. A storage without one is skipped.
func (r *Run) tryPBSToken(ctx context.Context, s pbs.Storage, tokens pbs.Tokens) error {
	client := pbs.NewClient(s, tokens, nil)
	if client == nil {
		return nil
	}
	defer client.Close()

	id := tokens[s.Server].ID
	otherRights, err := client.Check(ctx)
	if err != nil {
		return &accessError{fmt.Sprintf("storage %s: %v\nnext: %s", s.Name, err, pbs.Repair(err, s, id)), err}
	}
	if otherRights != nil {
		return usage(fmt.Sprintf("the token %s also has %s on %s: use one with only the role DatastoreAudit; --ask-pbs-token shows the commands",
			id, strings.Join(otherRights, ", "), s.ACLPath()))
	}
	r.report("The token of " + string(s.Server) + " can audit the storage " + s.Name + ".")
	return nil
}

// instructions returns the commands that create the token of a server.
func (b backupServers) instructions(server pbs.Server) string {
	commands := pbs.CreateCommands(b.newID, b.storages[server])
	return "On the Proxmox Backup Server " + string(server) + ", create a token that can only audit:\n  " + strings.Join(commands, "\n  ")
}

// printMissingPBSTokens tells the user how to have the backups checked, if a server has no token.
func (r *Run) printMissingPBSTokens(t *target) {
	b := t.backupServers
	missing := slices.DeleteFunc(b.names(), func(s pbs.Server) bool { _, has := b.tokens[s]; return has })
	if len(missing) == 0 {
		return
	}

	r.println("")
	r.println(`Quorate can check that your backups exist and are verified. Until then, the page says only "task OK".`)
	for _, server := range missing {
		r.println(b.instructions(server))
	}

	command := "quorate connect"
	if len(t.others) > 0 {
		command += " --name " + t.wantRecord.Cluster
	}
	r.println("Then run `" + command + " --ask-pbs-token` here, and paste the value. --pbs-token-file reads it from a file.")
}

// pbsTokenNotes returns a note for each token that a removal leaves on its server.
func (r *Run) pbsTokenNotes(i instance) (notes []engine.Change) {
	if _, wasThere := i.record.Before.Files[pbsTokensName]; wasThere {
		return nil
	}

	tokens, _ := r.readPBSTokens(i) // a file with a mistake is removed without a note
	for _, server := range slices.Sorted(maps.Keys(tokens)) {
		text := fmt.Sprintf("the token stays on %s: to remove it, run `%s` there", server, pbs.DeleteCommand(tokens[server].ID))
		notes = append(notes, machine.Note("pbs/"+string(server), text))
	}
	return notes
}
