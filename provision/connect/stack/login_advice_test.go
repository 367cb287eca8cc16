package stack

import (
	"strings"
	"testing"
)

func TestTheAdviceForAnOpenAlertmanagerAlsoClosesItsPortForPeers(t *testing.T) {
	for args, want := range map[string]string{
		"":                          "=127.0.0.1:9093 --cluster.listen-address= in ",
		"--cluster.listen-address=": "=127.0.0.1:9093 in ",
		"--cluster.peer=other:9094": "=127.0.0.1:9093 in ",
	} {
		s := &Stack{alertmanager: service{unit: "alertmanager", address: "192.0.2.7:9093", args: strings.Fields(args)}}
		s.setPrograms()
		if notes := s.openAlertmanagerAdvice(); len(notes) != 1 || !strings.Contains(notes[0].Text, want) {
			t.Errorf("with %q: %+v", args, notes)
		}
	}
}
