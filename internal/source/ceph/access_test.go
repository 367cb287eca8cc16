package ceph

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestTheKeyCanBeInAKeyfile(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(dir+"/"+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return dir + "/" + name
	}
	key := write("secret", "AQBSomething==\n")
	conf := write("ceph.conf", "[global]\nkeyfile = "+key+"\n")
	if a, err := (Config{ConfFile: conf, User: "client.quorate"}).Access(); err != nil || a.Key != "AQBSomething==" {
		t.Errorf("key %q (%v)", a.Key, err)
	}
	if err := os.Remove(key); err != nil {
		t.Fatal(err)
	}
	if _, err := (Config{ConfFile: conf}).Access(); !errors.Is(err, ErrKeyring) || !strings.Contains(err.Error(), conf) {
		t.Errorf("without the keyfile: %v", err)
	}
	conf = write("ceph.conf", "fsid = 1\n[global\n")
	if _, err := (Config{ConfFile: conf}).Access(); !errors.Is(err, ErrConf) || !strings.Contains(err.Error(), conf+":2: the name of the section does not end with ]") {
		t.Errorf("with a damaged section: %v", err)
	}
	if ErrConf.Error() != ErrConf.Reason() {
		t.Errorf("%s %s", ErrConf.Error(), ErrConf.Reason())
	}
}
