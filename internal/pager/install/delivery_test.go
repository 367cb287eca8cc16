package install

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/mailserver"
)

// The situations of a service. Their numbers are in the addresses, as COL0, COL1 and so on.
const (
	normal = iota
	slow
	tooManyRequests
	serverErrors
	noNetwork
	wrongToken
	oneOfTwoWrong
	noWayOutOfTheFirstNode
	situations
)

var situationNames = [situations]string{"normal", "slow", "429", "500 for a time", "no network for a time", "wrong token", "one of two wrong", "first pager without a way out"}

// outage is the time for which a service or the network fails. Alertmanager's intervals are shortened accordingly.
const outage = 6 * time.Second

// services are the addresses of each service. In a situation with two receivers, the second one does not exist.
var services = map[string]string{
	"smtp (Postfix)":      "smtp://SMTP/?from=root&to=COL@example.com&auth=None",
	"smtp (other server)": "smtp://user:password@SMTP/?from=a@example.com&to=two-COL@example.com",
	"ntfy":                "ntfy://ntfy.example/homeCOL",
	"gotify":              "gotify://gotify.example/AzyoeNSD4iCOL",
	"telegram":            "telegram://110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALCOLw@telegram?chats=1000",
	"slack":               "slack://hook:TCOL000000-B00000000-secretsecretsecretsecret@webhook",
	"discord":             "discord://tokenCOL@1234567",
	"pushover":            "pushover://shoutrrr:tokenCOL@user",
	"matrix":              "matrix://:tokenCOL@matrix.example/?rooms=!good:example",
	"generic":             "generic+https://hook.example/COL?template=json",
}

var second = map[string][2]string{
	"smtp (Postfix)": {"to=COL@example.com", "to=COL@example.com,missing@example.com"},
	"telegram":       {"chats=1000", "chats=1000,9999"},
	"matrix":         {"rooms=!good:example", "rooms=!good:example,!missing:example"},
}

// A world has all services, which count the messages that they accept.
type world struct {
	began time.Time

	mu       sync.Mutex
	requests map[string]int
	accepted map[string]int
}

func (w *world) outage() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.began) < outage
}

var inSituation = regexp.MustCompile(`COL(\d)`)

// answer returns the status of the answer to a message: 200, 401, 429 or 500.
func (w *world) answer(service, text string) int {
	found := inSituation.FindStringSubmatch(text)
	if found == nil {
		return http.StatusUnauthorized
	}
	situation, _ := strconv.Atoi(found[1])
	key := service + " " + found[1]
	w.mu.Lock()
	w.requests[key]++
	requests := w.requests[key]
	w.mu.Unlock()
	switch {
	case situation == slow:
		time.Sleep(time.Second)
	case situation == tooManyRequests && requests < 3:
		return http.StatusTooManyRequests
	case situation == serverErrors && w.outage():
		return http.StatusInternalServerError
	case situation == wrongToken:
		return http.StatusUnauthorized
	}
	w.mu.Lock()
	w.accepted[key]++
	w.mu.Unlock()
	return http.StatusOK
}

func (w *world) ServeHTTP(resp http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	service, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(req.Host, "api."), "hooks."), ".")
	switch {
	case strings.Contains(req.URL.Path, "/join/!good"):
		_, _ = io.WriteString(resp, `{"room_id":"!good:example"}`)
		return
	case strings.Contains(req.URL.Path, "/join/"), strings.Contains(string(body), "9999"):
		resp.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(resp, errorOf(service))
		return
	}
	status := w.answer(service, fmt.Sprint(req.URL, req.Header, string(body)))
	resp.WriteHeader(status)
	switch {
	case status != http.StatusOK:
		_, _ = io.WriteString(resp, errorOf(service))
	case service == "slack":
		_, _ = io.WriteString(resp, "ok")
	default:
		_, _ = io.WriteString(resp, `{"ok":true,"id":7,"status":1,"event_id":"$1"}`)
	}
}

// errorOf returns an error in the form that a service uses.
func errorOf(service string) string {
	return map[string]string{
		"ntfy":     `{"code":40101,"http":401,"error":"refused"}`,
		"gotify":   `{"error":"Unauthorized","errorCode":401,"errorDescription":"refused"}`,
		"telegram": `{"ok":false,"error_code":401,"description":"refused"}`,
		"slack":    "invalid_token",
		"discord":  `{"message":"refused","code":50027}`,
		"pushover": `{"status":0,"errors":["refused"]}`,
		"matrix":   `{"errcode":"M_FORBIDDEN","error":"refused"}`,
		"hook":     "refused",
	}[service]
}

// mailServer returns a mail server that offers a login.
func (w *world) mailServer() mailserver.Server {
	return mailserver.Server{
		Name:     "mail.example",
		Logins:   []string{"PLAIN"},
		User:     "user",
		Password: "password",
		CheckRecipient: func(address string) error {
			if strings.Contains(address, "missing") {
				return &mailserver.Refusal{Code: 550, Text: "no such user"}
			}
			return nil
		},
		Receive: func(m mailserver.Mail) error {
			switch w.answer("smtp", m.To[len(m.To)-1]) {
			case http.StatusUnauthorized:
				return &mailserver.Refusal{Code: 550, Text: "refused"}
			case http.StatusTooManyRequests:
				return &mailserver.Refusal{Code: 451, Text: "too many messages"}
			case http.StatusInternalServerError:
				return &mailserver.Refusal{Code: 451, Text: "try again later"}
			}
			return nil
		},
	}
}

// wayOut is the network of a node.
type wayOut struct {
	world  *world
	server *url.URL
	first  bool
}

func (n wayOut) RoundTrip(req *http.Request) (*http.Response, error) {
	if strings.HasPrefix(req.URL.Path, "/api/v2/") { // the node's own Alertmanager
		return http.DefaultTransport.RoundTrip(req)
	}
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	text := fmt.Sprint(req.URL, req.Header, string(body))
	if strings.Contains(text, fmt.Sprintf("COL%d", noNetwork)) && n.world.outage() || n.first && strings.Contains(text, fmt.Sprintf("COL%d", noWayOutOfTheFirstNode)) {
		return nil, errors.New("network is unreachable")
	}
	req = req.Clone(req.Context())
	req.Body = io.NopCloser(strings.NewReader(string(body)))
	return toServer{n.server}.RoundTrip(req)
}

// Three Alertmanagers have the same alert. Each receiver gets it once, whatever happens to its service. If the service
// refuses the message, the relay reports it.
func TestEachReceiverGetsAMessageOnce(t *testing.T) {
	w := &world{began: time.Now(), requests: map[string]int{}, accepted: map[string]int{}}
	server := httptest.NewServer(w)
	defer server.Close()
	to, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	mailAddress := w.mailServer().Start(t)

	var notify strings.Builder
	want := map[string]int{}
	for service, address := range services {
		for i := range situations {
			if strings.HasPrefix(service, "smtp") && (i == noNetwork || i == noWayOutOfTheFirstNode) {
				continue // the node's own mail server is always reachable, and keeps the mail
			}
			one := address
			if i == oneOfTwoWrong {
				one = strings.Replace(one, second[service][0], second[service][1], 1)
			}
			fmt.Fprintln(&notify, strings.NewReplacer("COL", fmt.Sprintf("COL%d", i), "SMTP", mailAddress).Replace(one))
			name, _, _ := strings.Cut(service, " ")
			if name == "generic" {
				name = "hook"
			}
			if i != wrongToken {
				want[fmt.Sprintf("%s %d", name, i)]++
			}
		}
	}
	c := config(t, notify.String())
	for i := range c.Nodes {
		c.Nodes[i].Addr = netip.AddrFrom4([4]byte{127, 0, 8, byte(11 + i)})
	}
	var nodes []*testNode
	for i, n := range c.Pagers {
		nodes = append(nodes, startNode(t, c, n, &http.Client{Transport: wayOut{w, to, i == 0}}))
	}
	for _, n := range nodes { // else each of them sends the message
		poll.Until(t, "the connection between the Alertmanagers", func() bool {
			status, err := n.chain.Status(t.Context())
			return err == nil && status.Cluster.Status == "ready" && len(status.Cluster.Peers) == len(nodes)
		})
	}
	w.mu.Lock()
	w.began = time.Now()
	w.mu.Unlock()
	for _, n := range nodes {
		fault := `[{"labels":{"alertname":"Fault","cluster":"home","severity":"critical"},"annotations":{"summary":"A fault"}}]`
		poll.Until(t, "Alertmanager", func() bool {
			resp, err := http.Post(n.alertsURL, "application/json", strings.NewReader(fault))
			if err == nil {
				_ = resp.Body.Close()
			}
			return err == nil && resp.StatusCode == http.StatusOK
		})
	}
	accepted := func() map[string]int {
		w.mu.Lock()
		defer w.mu.Unlock()
		all := map[string]int{}
		for key, n := range w.accepted {
			all[key] = n
		}
		return all
	}
	poll.Until(t, "a message in each situation", func() bool {
		have := accepted()
		for key := range want {
			if have[key] < want[key] {
				return false
			}
		}
		return true
	})
	time.Sleep(othersWait)
	var wrong []string
	for key, n := range accepted() {
		if n != want[key] {
			service, situation, _ := strings.Cut(key, " ")
			i, _ := strconv.Atoi(situation)
			wrong = append(wrong, fmt.Sprintf("%s, %s: %d messages, want %d", service, situationNames[i], n, want[key]))
		}
	}
	slices.Sort(wrong)
	if wrong != nil {
		t.Error(strings.Join(wrong, "\n"))
	}

	resp, err := http.Get(nodes[0].chain.Relay + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	metrics, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	for service := range services {
		kind, _, _ := strings.Cut(service, " ")
		if !strings.Contains(string(metrics), `kind="`+kind) {
			t.Errorf("the refusal of %s is not reported:\n%s", service, metrics)
		}
	}
}

// A toServer sends each request to one server.
type toServer struct{ server *url.URL }

func (t toServer) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme, req.URL.Host = t.server.Scheme, t.server.Host
	return http.DefaultTransport.RoundTrip(req)
}
