package packaging

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// GitHub renames a file with a ~, and SHA256SUMS would not find it.
func TestTheFileOfAPackageKeepsItsNameInARelease(t *testing.T) {
	for version, want := range map[string]string{
		"v1.0.0": "quorate_1.0.0_amd64.deb", "v1.0.0-rc1": "quorate_1.0.0.rc1_amd64.deb", "v1.0.0-beta.2": "quorate_1.0.0.beta.2_amd64.deb",
	} {
		if got := debFileName(version, "amd64"); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}

// containerRecipes returns the section of the manual with the commands `docker run`.
func containerRecipes(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../docs/guides/containers.md")
	if err != nil {
		t.Fatal(err)
	}

	section := regexp.MustCompile(`(?s)## Run the exporter in a container\n.*?\n## `).Find(page)
	if section == nil {
		t.Fatal("the manual has no section about containers")
	}
	return string(section)
}

// With -v, Docker creates a missing source as a directory. Below /etc/pve, that directory would appear on all nodes.
func TestTheDockerExamplesCreateNoDirectoryOnTheHost(t *testing.T) {
	if found := regexp.MustCompile(` (-v|--volume)[ =]\S+`).FindAllString(containerRecipes(t), -1); found != nil {
		t.Errorf("use --mount for %q", found)
	}
}

// On a node, /etc/ceph/ceph.conf is a link to /etc/pve/ceph.conf, which a mount of /etc/ceph does not contain.
func TestTheDockerExampleHasWhatTheExporterReads(t *testing.T) {
	text, err := os.ReadFile("../Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]string{} // by the path in the container
	for _, mount := range regexp.MustCompile(`--mount type=bind,src=([^,]+),dst=([^,]+),readonly`).FindAllStringSubmatch(containerRecipes(t), -1) {
		sources[mount[2]] = mount[1]
	}
	const keyring = "/etc/ceph/ceph.client.quorate.keyring"
	if sources["/etc/ceph/ceph.conf"] != "/etc/pve/ceph.conf" || sources[keyring] != keyring || sources["/etc/ceph"] != "" {
		t.Errorf("mounts: %v", sources)
	}
	if image := string(text)[strings.LastIndex(string(text), "\nFROM "):]; !strings.Contains(image, "ca-certificates") {
		t.Error("the image cannot verify a certificate of a public CA")
	}
}
