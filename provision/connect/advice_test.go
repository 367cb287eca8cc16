package connect

import (
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAdviceForTheNameAndTheFlagsOfAnInstance(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	r := w.newRun(w.host(1))
	connect := func() error {
		_, err := w.try(r, (*Run).Connect)
		return err
	}

	r.Name = "other"
	advice.Follow(t, "already: leave out --name", connect, func(advice.Reason) { r.Name = "" })

	const file, line = "/etc/quorate/pve/flags", "--web.config.file=/etc/mine.yml\n"
	flags := w.read(file)
	w.write(file, flags+line, 0o600)
	advice.Follow(t, "remove that line to replace them", connect, func(advice.Reason) { w.write(file, flags, 0o600) })

	r = w.newRun(hostOf(w.addCluster(pvesim.Options{Nodes: 2}).Node(1).Addr()))
	advice.Follow(t, "choose a new one with --name", connect, func(advice.Reason) { r.Name = "twin" })
}

func TestAdviceOfARemoval(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	r := w.newRun("127.0.0.250")
	w.password = "" // so that the token stays

	var out string
	remove := func() (err error) {
		out, err = w.try(r, (*Run).Remove)
		return err
	}
	advice.Follow(t, "check the name, or leave it out", remove, func(advice.Reason) { r.Node = "" })

	// pveum is the command line of this call of the API.
	token := regexp.MustCompile("`pveum user token remove (\\S+) (\\S+)`").FindStringSubmatch(out)
	if token == nil || !strings.Contains(w.tokens(), token[2]) {
		t.Fatalf("the cluster has the tokens %s, and the plan is\n%s", w.tokens(), out)
	}
	w.pvesh("delete /access/users/" + token[1] + "/token/" + token[2])
	if strings.Contains(w.tokens(), token[2]) {
		t.Errorf("the token is left: %s", w.tokens())
	}
}
