package collector

import "testing"

func TestTheFirstFormatOfTheLastAnswerOpensWhole(t *testing.T) {
	const saved = `{"version":1,"at":"2027-01-05T02:04:00Z","quorumAt":"2027-01-05T02:03:00Z","name":"lab","nodes":["pve1","pve2"],` +
		`"problems":[{"code":"NodeDown","severity":"critical","sentence":"pve2 is not reached","isEffect":true}],"moreProblems":2}`

	var l LastAnswers
	if err := l.Restore([]byte(saved)); err != nil {
		t.Fatal(err)
	}
	if got, err := l.Memory(); err != nil || string(got) != saved {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestALastAnswerOfAnotherFormatIsNotShown(t *testing.T) {
	var l LastAnswers
	if err := l.Restore([]byte(`{"version":2,"at":"2027-01-05T02:04:00Z"}`)); err == nil {
		t.Error("no error")
	}
	if got, _ := l.Memory(); got != nil {
		t.Errorf("it remembers %s", got)
	}
}
