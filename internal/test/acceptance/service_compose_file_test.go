package acceptance

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/testkit"
)

const composeDir = examplesDir + "/compose"

// A composeFile has the parts of compose.yaml that say what runs in a container.
type composeFile struct {
	Services map[string]composeService
	Secrets  map[string]struct{ Environment string }
	Configs  map[string]struct{ Content string }
	Volumes  map[string]struct{}
}

type composeService struct {
	Entrypoint, Command []string
	WorkingDir          string `yaml:"working_dir"`
	NetworkMode         string `yaml:"network_mode"`
	Secrets, Volumes    []string
	Configs             []struct{ Source, Target string }
	Environment         map[string]string
}

func readComposeFile(t *testing.T) (file composeFile) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(readExample(t, "compose/compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	return file
}

// envValues returns the variables of a file .env whose values are all in single quotes.
func envValues(text string) map[string]string {
	values := map[string]string{}
	for _, found := range regexp.MustCompile(`(?m)^(\w+)='([^']*)'$`).FindAllStringSubmatch(text, -1) {
		values[found[1]] = found[2]
	}
	return values
}

// A bareCompose runs the services of compose.yaml without containers, at workstationPace. Each service has a directory in place of its
// root file system, and each port is replaced by a free one.
type bareCompose struct {
	composeFile
	env     map[string]string
	ports   *strings.Replacer
	bin     string // has the programs, under their names in the images
	volumes string // has a directory for each
}

func newBareCompose(t *testing.T, env string) bareCompose {
	t.Helper()
	c := bareCompose{composeFile: readComposeFile(t), env: envValues(env), bin: t.TempDir(), volumes: t.TempDir()}

	var pairs []string
	for _, port := range []string{"9921", "9090", "9093"} {
		address := testkit.Address(t)
		pairs = append(pairs, "127.0.0.1:"+port, address, "localhost:"+port, address)
	}
	c.ports = strings.NewReplacer(pairs...)

	for service, path := range map[string]string{
		"prepare":      program(t),
		"exporter":     program(t),
		"prometheus":   testkit.Program(t, "prometheus", "prometheus"),
		"alertmanager": testkit.Program(t, "prometheus-alertmanager", "prometheus-alertmanager"),
	} {
		if err := os.Symlink(path, filepath.Join(c.bin, service)); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// prepare runs that service to its end, with the real ports. Then it gives the written files the ports and the pace of the test.
func (c bareCompose) prepare(t *testing.T) {
	t.Helper()
	root, argv, env := c.create(t, "prepare")
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = root + c.Services["prepare"].WorkingDir
	cmd.Env = env
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	files, _ := filepath.Glob(c.volumes + "/*/*.*") // the pattern is valid
	for _, path := range files {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		text := c.ports.Replace(string(data))
		if extension := filepath.Ext(path); extension == ".yml" || extension == ".yaml" {
			text = paced(t, text)
		}
		writeBelow(t, path, text)
	}
}

// start runs a service until the end of the test.
func (c bareCompose) start(t *testing.T, name string) {
	t.Helper()
	root, argv, env := c.create(t, name)
	for _, words := range [][]string{argv, env} {
		for i, word := range words {
			words[i] = c.ports.Replace(word)
		}
	}
	startInDir(t, root+c.Services[name].WorkingDir, argv, env...)
}

// create writes the files of a service, and returns their directory, its command and its environment.
func (c bareCompose) create(t *testing.T, name string) (root string, argv, env []string) {
	t.Helper()
	service := c.Services[name]
	if service.NetworkMode != "host" {
		t.Fatalf("%s would not reach the other services at localhost", name)
	}
	root = c.mount(t, service)

	entrypoint := service.Entrypoint
	if entrypoint == nil {
		entrypoint = []string{filepath.Join(c.bin, name)}
	}
	argv = slices.Clone(entrypoint)
	for _, argument := range service.Command {
		argv = append(argv, belowRoot(root, c.interpolate(argument)))
	}

	env = []string{"PATH=" + c.bin + ":" + os.Getenv("PATH")}
	for variable, value := range service.Environment {
		env = append(env, variable+"="+belowRoot(root, c.interpolate(value)))
	}
	return root, argv, env
}

// interpolate replaces each ${NAME:-DEFAULT} and each $$ in an argument, as Compose does.
func (c bareCompose) interpolate(argument string) string {
	variable := regexp.MustCompile(`\$\$|\$\{(\w+):-([^}]*)\}`)
	return variable.ReplaceAllStringFunc(argument, func(text string) string {
		if text == "$$" {
			return "$"
		}
		found := variable.FindStringSubmatch(text)
		return cmp.Or(c.env[found[1]], found[2])
	})
}

// mount returns a new directory with the volumes, the secrets and the configs of a service.
func (c bareCompose) mount(t *testing.T, service composeService) (root string) {
	t.Helper()
	root = t.TempDir()
	for _, volume := range service.Volumes {
		parts := strings.Split(volume, ":")
		source, err := filepath.Abs(filepath.Join(composeDir, parts[0]))
		if _, isNamed := c.Volumes[parts[0]]; isNamed {
			source = filepath.Join(c.volumes, parts[0])
			makeDir(t, source)
		}
		makeDir(t, filepath.Dir(root+parts[1]))
		if err := errors.Join(err, os.Symlink(source, root+parts[1])); err != nil {
			t.Fatal(err)
		}
	}

	for _, name := range service.Secrets {
		value, isSet := c.env[c.Secrets[name].Environment]
		if !isSet {
			t.Fatalf("env.example has no variable for the secret %s", name)
		}
		writeBelow(t, root+"/run/secrets/"+name, value)
	}
	for _, config := range service.Configs {
		writeBelow(t, root+config.Target, c.interpolate(c.Configs[config.Source].Content))
	}
	return root
}
