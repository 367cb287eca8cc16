package rbdwriter

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"
)

// lastReadHangs replaces the call of main. Its image answers at once, until one block is read for the second time.
const lastReadHangs = `
class Done:
    def get_return_value(self):
        return 0

class Image:
    blocks, hangs = {}, None

    def aio_write(self, data, offset, answered):
        self.blocks[offset] = data
        answered(Done())

    def aio_read(self, offset, length, answered):
        if offset != self.hangs:
            answered(Done(), self.blocks[offset])

writer, image = Writer("", "", {"patience": 0}), Image()
writer.publish = lambda **state: None
probe = writer.probe = Probe(image, 4, 50, writer.answers)
for request in lambda block: probe.write(block, block, "rest"), probe.read:
    for block in range(3):
        request(block)
        writer.take_answer(0)
image.hangs = probe.offset(1)
writer.check()
print(json.dumps(probe.result()))
`

func TestABlockWhoseLastReadHangsIsUnread(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("needs the Debian package python3")
	}
	cmd := exec.CommandContext(t.Context(), python, "-")
	cmd.Stdin = strings.NewReader(strings.Replace(script, "main(*sys.argv[1:])", lastReadHangs, 1))
	out, err := cmd.CombinedOutput()
	var result Result
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	if err != nil || result.Acknowledged != 3 || result.Unread != 1 {
		t.Errorf("want 3 acknowledged writes, and 1 unread; got %v: %s", err, out)
	}
}
