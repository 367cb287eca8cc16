package statuspage

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/test/smallpng"
)

// A Browser is a browser for the tests with a whole exporter. They are in another package, because the exporter imports this one.
type Browser struct{ b *browser }

func NewBrowser(t *testing.T) Browser {
	t.Helper()
	return Browser{newBrowser(t)}
}

// Open shows a page on the device "desk" or "phone".
func (b Browser) Open(url, device string) {
	b.b.t.Helper()
	b.b.open(url, map[string]screen{"desk": desk(), "phone": phone()}[device])
}

func (b Browser) Eval(expr string) string       { return b.b.eval(expr) }
func (b Browser) Click(selector, prefix string) { b.b.click(selector, prefix) }
func (b Browser) Search(text string)            { b.b.search(text) }
func (b Browser) Draw(name string)              { b.b.draw(name) }
func (b Browser) CheckTabs(name, tabs string)   { b.b.checkTabs(name, tabs, true) }

func (b Browser) Expect(expr, want string) {
	b.b.t.Helper()
	b.b.expect(expr, want)
}

// Tap clicks on a link to another page, and waits for that.
func (b Browser) Tap(selector, prefix string) {
	b.b.t.Helper()
	b.b.eval(`window.left = true`)
	b.b.click(selector, prefix)
	b.b.expect(`!window.left && document.readyState`, "complete")
}

// Type adds a text to a field, which gets the focus if it does not have it.
func (b Browser) Type(selector, text string) {
	b.b.t.Helper()
	b.b.eval(`document.querySelector(` + quoted(selector) + `).focus()`)
	b.b.call("Input.insertText", `{"text":`+quoted(text)+`}`)
}

func (b Browser) DisableScripts() { b.b.call("Emulation.setScriptExecutionDisabled", `{"value":true}`) }

// Touch puts a finger on the middle of an element, and lifts it.
func (b Browser) Touch(selector string) {
	b.b.t.Helper()
	point := b.b.middleOf(selector, "")
	b.b.call("Input.dispatchTouchEvent", `{"type":"touchStart","touchPoints":[{`+point+`}]}`)
	b.b.call("Input.dispatchTouchEvent", `{"type":"touchEnd","touchPoints":[]}`)
}

// CheckFits checks that nothing leaves the screen, or is cut off.
func (b Browser) CheckFits(name string) {
	b.b.t.Helper()
	if elements := b.b.eval(overflowing); elements != "" {
		b.b.t.Errorf("%s: these overflow: %.300q", name, elements)
	}
}

// FirstScreen returns the text that can be read without scrolling.
func (b Browser) FirstScreen() string { return b.b.eval(readableText("innerHeight")) }

// DrawTop writes the top of the page, down to the end of an element, as a picture for the manual.
func (b Browser) DrawTop(file, selector string) {
	height := b.b.eval(`Math.ceil(document.querySelector(` + quoted(selector) + `).getBoundingClientRect().bottom) + 8`)
	clip := fmt.Sprintf(`{"x":0,"y":0,"width":%d,"height":%s,"scale":1}`, desk().width, height)
	b.b.must(smallpng.Write(file, b.b.call("Page.captureScreenshot", `{"captureBeyondViewport":true,"clip":`+clip+`}`).Data))
}

func Texts(selector string) string { return texts(selector) }
