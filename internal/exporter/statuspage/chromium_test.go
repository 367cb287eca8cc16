package statuspage

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// browserPatience is the time for an answer of Chromium, or for a change of a page.
const browserPatience = time.Minute

// A browser is a tab of a headless Chromium, controlled with the DevTools protocol over two pipes.
type browser struct {
	t        *testing.T
	commands *os.File
	pipe     *os.File // of the answers
	answers  *bufio.Reader
	session  string
	lastID   int
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	testkit.ReleaseOnly(t)
	program, err := exec.LookPath("chromium")
	if err != nil {
		t.Skipf("%v (Debian package chromium)", err)
	}
	b := &browser{t: t}
	theirCommands, commands, err := os.Pipe()
	b.must(err)
	answers, theirAnswers, err := os.Pipe()
	b.must(err)
	b.commands, b.pipe, b.answers = commands, answers, bufio.NewReader(answers)
	cmd := exec.Command(program, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
		"--disable-component-update", "--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
		"--hide-scrollbars", "--remote-debugging-pipe", "--user-data-dir="+t.TempDir())
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox") // Chromium does not start as root with it
	}
	cmd.ExtraFiles = []*os.File{theirCommands, theirAnswers}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	b.must(cmd.Start())
	theirCommands.Close()
	theirAnswers.Close()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with its children, which write to the profile
		_ = cmd.Wait()
		commands.Close()
		answers.Close()
	})
	target := b.call("Target.createTarget", `{"url":"about:blank"}`).TargetID
	b.session = b.call("Target.attachToTarget", `{"flatten":true,"targetId":`+quoted(target)+`}`).SessionID
	return b
}

func (b *browser) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func quoted(s string) string {
	text, _ := json.Marshal(s) // each string can be written
	return string(text)
}

// A browserResult has the fields of all results that the tests read.
type browserResult struct {
	TargetID, SessionID string
	Data                []byte // of a screenshot
	Result              struct{ Value string }
	ExceptionDetails    json.RawMessage
}

// call sends a command with parameters in JSON, and waits for its result.
func (b *browser) call(method, params string) browserResult {
	b.t.Helper()
	b.lastID++
	session := ""
	if b.session != "" {
		session = `,"sessionId":` + quoted(b.session)
	}
	_, err := fmt.Fprintf(b.commands, `{"id":%d,"method":%q,"params":%s%s}`+"\x00", b.lastID, method, params, session)
	b.must(err)
	b.must(b.pipe.SetReadDeadline(time.Now().Add(browserPatience)))
	for {
		text, err := b.answers.ReadBytes(0)
		b.must(err)
		var answer struct {
			ID     int
			Result browserResult
			Error  json.RawMessage
		}
		b.must(json.Unmarshal(text[:len(text)-1], &answer))
		if answer.ID != b.lastID {
			continue // an event
		}
		if answer.Error != nil || answer.Result.ExceptionDetails != nil {
			b.t.Fatalf("%s %s: %s%s", method, params, answer.Error, answer.Result.ExceptionDetails)
		}
		return answer.Result
	}
}

// eval returns the value of a JavaScript expression as text.
func (b *browser) eval(expr string) string {
	b.t.Helper()
	return b.call("Runtime.evaluate", `{"expression":`+quoted("String("+expr+")")+`}`).Result.Value
}

// expect waits until an expression has a value.
func (b *browser) expect(expr, want string) {
	b.t.Helper()
	poll := testkit.Poll{Every: 50 * time.Millisecond, Limit: browserPatience}
	poll.Eventually(b.t, func() error {
		if got := b.eval(expr); got != want {
			return fmt.Errorf("%s\nis   %.300q\nwant %q", expr, got, want)
		}
		return nil
	})
}

// A screen is the window of a device.
type screen struct {
	width, height int
}

func (b *browser) open(url string, s screen) {
	b.t.Helper()
	b.call("Emulation.setDeviceMetricsOverride", fmt.Sprintf(`{"width":%d,"height":%d,"deviceScaleFactor":1,"mobile":false}`, s.width, s.height))
	b.setScheme("light")
	b.eval(`window.left = true`)
	b.call("Page.navigate", `{"url":`+quoted(url)+`}`)
	b.expect(`!window.left && document.readyState`, "complete")
}

// setScheme selects the light or the dark theme.
func (b *browser) setScheme(scheme string) {
	b.t.Helper()
	b.call("Emulation.setEmulatedMedia", `{"features":[{"name":"prefers-color-scheme","value":`+quoted(scheme)+`}]}`)
}

// middleOf scrolls to the first visible element of a selector whose text begins with a prefix, and returns its position as fields of JSON.
func (b *browser) middleOf(selector, prefix string) string {
	b.t.Helper()
	return b.eval(`(() => {
		const element = [...document.querySelectorAll(` + quoted(selector) + `)].find(e => e.checkVisibility() && e.textContent.startsWith(` + quoted(prefix) + `));
		element.scrollIntoView({block: "center", inline: "center"});
		const box = element.getBoundingClientRect();
		return '"x":' + (box.x + box.width / 2) + ',"y":' + (box.y + box.height / 2);
	})()`)
}

// click clicks with the mouse on the element that middleOf finds.
func (b *browser) click(selector, prefix string) {
	b.t.Helper()
	position := b.middleOf(selector, prefix)
	for _, event := range []string{"mousePressed", "mouseReleased"} {
		b.call("Input.dispatchMouseEvent", `{"type":"`+event+`","button":"left","clickCount":1,`+position+`}`)
	}
}

// search replaces the text in the search field.
func (b *browser) search(text string) {
	b.t.Helper()
	b.click("#search", "")
	b.eval(`document.activeElement.select()`)
	b.call("Input.insertText", `{"text":`+quoted(text)+`}`)
}

// choose selects a value in a menu. The list that a menu opens is not a part of the page, so it cannot be clicked.
func (b *browser) choose(selector, value string) {
	b.t.Helper()
	b.eval(`(menu => { menu.value = ` + quoted(value) + `; menu.dispatchEvent(new Event("input", {bubbles: true})); })(document.querySelector(` + quoted(selector) + `))`)
}

// texts is an expression for the texts of the visible elements of a selector, separated by commas.
func texts(selector string) string {
	return `[...document.querySelectorAll(` + quoted(selector) + `)].filter(e => e.checkVisibility()).map(e => e.textContent)`
}
