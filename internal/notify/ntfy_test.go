package notify

import (
	"strings"
	"testing"
)

func TestOnlyANewAddressIsRefusedForItsTopic(t *testing.T) {
	for topic, isValid := range map[string]bool{
		"pve-SECRET_1":                     true,
		"SECRET?cache=no":                  true,
		"SECRET" + strings.Repeat("a", 58): true,
		"SECRET" + strings.Repeat("a", 59): false,
		"pve/SECRET":                       false,
		"pve%2FSECRET":                     false,
		"SECRET/":                          false,
		"pve.SECRET":                       false,
	} {
		address := "ntfy://ntfy.sh/" + topic
		for _, entry := range []string{address, "file"} {
			_, err := Addresses([]string{entry}, "", func(string) ([]byte, error) { return []byte("page " + address), nil })
			if isValid != (err == nil) || err != nil && strings.Contains(err.Error(), "SECRET") {
				t.Errorf("%s in %s: %v", topic, entry, err)
			}
		}

		installed := ParseInstalled(address)[0]
		if installed.Problem() != "" || isValid != (installed.CheckTopic() == nil) {
			t.Errorf("%s, installed: %q, %v", topic, installed.Problem(), installed.CheckTopic())
		}
	}
}
