package packaging

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// With an empty password, Grafana would use its default, which is admin.
func TestNoGrafanaOfComposeStartsWithTheDefaultPassword(t *testing.T) {
	for _, name := range []string{"compose/compose.yaml", "../examples/compose/compose.yaml"} {
		var file struct {
			Services map[string]struct {
				Entrypoint, Command []string
				Environment         map[string]string
			}
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}

		grafana := file.Services["grafana"]
		if value := grafana.Environment["GF_SECURITY_ADMIN_PASSWORD"]; !strings.HasPrefix(value, "${GRAFANA_PASSWORD:?") {
			t.Errorf("%s: Compose accepts an empty password in %q", name, value)
		}

		script := strings.NewReplacer("$$", "$", "exec /run.sh", "echo started").Replace(strings.Join(grafana.Command, ""))
		argv := append(slices.Clone(grafana.Entrypoint), script)
		for password, want := range map[string]bool{"admin": false, "a b $c": true} {
			cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
			cmd.Env = []string{"GF_SECURITY_ADMIN_PASSWORD=" + password}
			if out, err := cmd.CombinedOutput(); (string(out) == "started\n") != want {
				t.Errorf("%s with the password %q: %v, %s", name, password, err, out)
			}
		}
	}
}
