package connect

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pbssim"
)

// addBackupServer starts a server, and gives the first cluster a storage there. It returns the server with its address.
func (w *world) addBackupServer(storage string) (*pbssim.Server, string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(w.t, err)
	s := pbssim.New(pbssim.V4, l)
	w.t.Cleanup(s.Close)
	s.AddNamespace("store1", "lab")

	w.onNode(fmt.Sprintf("pvesh create /storage --storage %s --type pbs --server 127.0.0.1 --port %d --datastore store1 --namespace lab --fingerprint %s",
		storage, l.Addr().(*net.TCPAddr).Port, s.Fingerprint()))
	return s, l.Addr().String()
}

// runOnServer runs the commands of proxmox-backup-manager that have their own line in a text, and returns their output.
func (w *world) runOnServer(s *pbssim.Server, text string) (output string) {
	w.t.Helper()
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "proxmox-backup-manager ") {
			out, err := s.Manager(line)
			must(w.t, err)
			output += out
		}
	}
	return output
}

func (w *world) runWithPBSFile(text string) *Run {
	r := w.newRun(w.host(1))
	r.PBSTokenFile = filepath.Join(w.t.TempDir(), "token")
	must(w.t, os.WriteFile(r.PBSTokenFile, []byte(text), 0o600))
	return r
}

const pbsTokensFile = "/etc/quorate/pve/pbs-tokens"

func TestThePrintedCommandsLeadToATokenThatStaysUntilTheRemoval(t *testing.T) {
	w := newWorld(t)
	server, address := w.addBackupServer("pbs")
	before := w.files("/")

	out := w.connect(w.host(1))
	wantText(t, out, `the page says only "task OK"`, "Then run `quorate connect --ask-pbs-token`")
	secret := strings.Split(w.runOnServer(server, out), `"`)[7]

	r := w.newRun("")
	r.AskPBSToken = func(context.Context, string) (string, error) { return secret, nil }
	must(t, w.attempt(r, (*Run).Connect)())
	if out := w.connect(""); strings.Contains(out, "proxmox-backup-manager") || strings.Contains(out, pbsTokensFile) {
		t.Errorf("a later run says:\n%s", out)
	}

	w.wantWorking("pve", 3)
	if got, want := w.files("/etc")[pbsTokensFile], "-rw------- "+address+" quorate-lab1@pbs!audit="+secret+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	i := instance{name: firstInstance}
	wantText(t, w.read(i.file(flagsName)), "\n--pbs.token-file=pbs-tokens\n")
	wantText(t, w.read(i.credentialsDropIn()), "\nLoadCredential=pbs-tokens:"+pbsTokensFile+"\n")

	wantText(t, w.remove(""), "run `proxmox-backup-manager user delete-token quorate-lab1@pbs audit` there")
	wantSameFiles(t, w.files("/"), before)
	if strings.Contains(w.output, secret) {
		t.Error("the output has the secret")
	}
}

func TestTheSavedOutputOfTheCommandIsATokenFile(t *testing.T) {
	w := newWorld(t)
	server, address := w.addBackupServer("pbs")
	output := w.runOnServer(server, w.connect(w.host(1)))

	must(t, w.attempt(w.runWithPBSFile(strings.ReplaceAll(output, "\n", "\r\n")), (*Run).Connect)())
	wantText(t, w.read(pbsTokensFile), address+" quorate-lab1@pbs!audit=")
}

func TestTheValueAloneIsATokenFile(t *testing.T) {
	w := newWorld(t)
	server, address := w.addBackupServer("pbs")
	secret := strings.Split(w.runOnServer(server, w.connect(w.host(1))), `"`)[7]

	must(t, w.attempt(w.runWithPBSFile("\ufeff"+secret+"\r\n"), (*Run).Connect)())
	wantText(t, w.read(pbsTokensFile), address+" quorate-lab1@pbs!audit="+secret+"\n")
}

func TestEachServerGetsOnlyItsOwnToken(t *testing.T) {
	w := newWorld(t)
	first, firstAddress := w.addBackupServer("pbs")
	second, secondAddress := w.addBackupServer("offsite")
	ofFirst := first.AddToken("a@pbs!b", "/datastore/store1", "DatastoreAudit")
	ofSecond := second.AddToken("c@pbs!d", "/datastore/store1", "DatastoreAudit")

	if err := w.attempt(w.runWithPBSFile(ofFirst), (*Run).Connect)(); err == nil || !strings.Contains(err.Error(), "line 1: write the server") {
		t.Errorf("a token without its server: %v", err)
	}
	out, err := w.try(w.runWithPBSFile(firstAddress+" "+ofFirst), (*Run).Connect)
	must(t, err)
	wantText(t, out, "On the Proxmox Backup Server "+secondAddress+",")
	if requests, _ := second.Traffic(); requests > 0 {
		t.Errorf("the server without a token has got %d requests", requests)
	}

	must(t, w.attempt(w.runWithPBSFile(secondAddress+" "+ofSecond), (*Run).Connect)())
	wantText(t, w.read(pbsTokensFile), firstAddress+" "+ofFirst+"\n", secondAddress+" "+ofSecond+"\n")
}

func TestATokenWithWrongRightsIsNotSaved(t *testing.T) {
	w := newWorld(t)
	server, _ := w.addBackupServer("pbs")

	_, err := w.try(w.runWithPBSFile(server.AddToken("a@pbs!b", "/datastore/other", "DatastoreAudit")), (*Run).Connect)
	wantText(t, fmt.Sprint(err), "storage pbs: the token a@pbs!b lacks Datastore.Audit on /datastore/store1/lab", "acl update /datastore/store1/lab")

	r := w.runWithPBSFile(server.AddToken("c@pbs!d", "/datastore", "DatastoreAdmin"))
	advice.Follow(t, "--ask-pbs-token shows the commands", w.attempt(r, (*Run).Connect), func(advice.Reason) {
		if w.Exists(pbsTokensFile) {
			t.Error("a token was saved")
		}

		var shown strings.Builder
		r.PBSTokenFile = ""
		r.Err = &shown
		r.AskPBSToken = func(context.Context, string) (string, error) {
			return strings.Split(w.runOnServer(server, shown.String()), `"`)[7], nil
		}
	})
}

func TestATokenInThePlaceOfItsFileIsNotShown(t *testing.T) {
	w := newWorld(t)
	server, _ := w.addBackupServer("pbs")
	token := server.AddToken("a@pbs!b", "/datastore", "DatastoreAudit")

	r := w.newRun(w.host(1))
	r.PBSTokenFile = token
	advice.Follow(t, "--pbs-token-file takes the name of a file", w.attempt(r, (*Run).Connect), func(advice.Reason) {
		r.PBSTokenFile = ""
		r.AskPBSToken = func(context.Context, string) (string, error) { return token, nil }
	})
	if _, secret, _ := strings.Cut(token, "="); strings.Contains(w.output, secret) || !strings.Contains(w.read(pbsTokensFile), secret) {
		t.Errorf("the secret is shown, or is not saved:\n%s", w.output)
	}
}
