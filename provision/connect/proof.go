package connect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/connect/stack"
	"github.com/quorate/quorate/provision/engine"
)

// prove ends a run: it sends the test message if something has changed, logs in to the page, and shows what that reports.
func (r *Run) prove(ctx context.Context, t *target, monitoring *stack.Stack) error {
	ctx, cancel := engine.UntilStop(ctx, r.Stop)
	defer cancel()

	r.println("")
	messageErr := monitoring.Finish(ctx, r.Redact.Writer(r.Out), r.Machine.IsMarked(t.proofMark()))
	if messageErr == nil {
		messageErr = r.Machine.Unmark(t.proofMark())
	}

	status, err := r.awaitStatus(ctx, t)
	if err != nil {
		return errors.Join(messageErr, fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, t.unit()))
	}

	r.println("Status page: " + t.site().PageURL)
	r.println("Log in as " + secure.User + ". The password is in " + t.shared.passwordFile + ".")
	r.println("Your browser warns of the certificate until you import " + t.shared.sites[0].file(secure.PageCA) + ".")
	r.println("")
	r.printStatus(t, status)
	r.printMissingPBSTokens(t)
	return messageErr
}

func (r *Run) awaitStatus(ctx context.Context, t *target) (status nodestatus.Answer, _ error) {
	trust, err := secure.ClientTLS([]byte(t.site().CA))
	if err != nil {
		return status, err
	}
	client := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}

	poll := wait.Poll{Clock: r.Machine.Clock, What: "the status page", Limit: time.Minute, Show: r.report}
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if status, err = readStatus(ctx, client, t); err != nil {
			return false, err.Error(), nil
		}
		return true, "", nil
	})
	return status, err
}

func readStatus(ctx context.Context, client *http.Client, t *target) (status nodestatus.Answer, _ error) {
	url := "https://localhost:" + strconv.Itoa(t.wantRecord.Port) + nodestatus.Path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return status, err
	}
	request.SetBasicAuth(secure.User, t.site().page.Password)

	response, err := client.Do(request)
	if err != nil {
		return status, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return status, errors.New("it answers " + response.Status)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, 64<<20)).Decode(&status)
	return status, err
}

// printStatus lists the problems and risks. It never calls the cluster healthy, because the exporter reads some facts only after minutes.
func (r *Run) printStatus(t *target, status nodestatus.Answer) {
	var lines []string
	for _, p := range status.Problems {
		lines = append(lines, string(p.Severity)+": "+p.Sentence())
	}
	for _, p := range status.Risks {
		lines = append(lines, "risk: "+p.Sentence())
	}

	if len(lines) == 0 {
		r.println("The exporter has found no problem and no risk so far.")
	} else {
		r.println("The cluster has these problems and risks today:")
	}
	const longest = 20
	for _, line := range lines[:min(len(lines), longest)] {
		r.println("  " + line)
	}
	if len(lines) > longest {
		r.println("  and " + strconv.Itoa(len(lines)-longest) + " more")
	}

	if len(status.Gaps) > 0 {
		r.println("This can be incomplete: " + strings.Join(status.Gaps, "; ") + ". The page has the current list.")
	}
	if len(lines) > 0 {
		r.println("If a warning is normal in your cluster, add an exception to " + t.file(alertsName) + ".")
	}
}
