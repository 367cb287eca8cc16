package setup

import "testing"

// FuzzKeyOf: no text of a keyring makes keyOf panic.
func FuzzKeyOf(f *testing.F) {
	f.Add("vm:disk,cache=none,size=8G")
	f.Add("pve1:2,pve2")
	f.Add("[client.x]\n\tkey = AQ==\n")
	f.Fuzz(func(t *testing.T, s string) { keyOf(s) })
}
