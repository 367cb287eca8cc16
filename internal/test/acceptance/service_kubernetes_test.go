package acceptance

import (
	"fmt"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// kubeObjects has the fields of examples/kubernetes/exporter.yaml that refer to another object, or to the exporter.
type kubeObjects struct {
	deployment struct {
		Metadata kubeMetadata
		Spec     struct {
			Selector struct {
				MatchLabels map[string]string `yaml:"matchLabels"`
			}
			Template struct {
				Metadata kubeMetadata
				Spec     kubePod
			}
		}
	}
	claim   struct{ Metadata kubeMetadata }
	service struct {
		Metadata kubeMetadata
		Spec     struct {
			Selector map[string]string
			Ports    []kubePort
		}
	}
}

type kubeMetadata struct {
	Name   string
	Labels map[string]string
}

type kubePod struct {
	Containers []kubeContainer
	Volumes    []kubeVolume
}

type kubeContainer struct {
	Args      []string
	Ports     []kubePort
	Readiness kubeProbe `yaml:"readinessProbe"`
	Liveness  kubeProbe `yaml:"livenessProbe"`
	Mounts    []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

type kubePort struct {
	Name          string
	Port          int
	ContainerPort int    `yaml:"containerPort"`
	TargetPort    string `yaml:"targetPort"`
}

type kubeProbe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

type kubeVolume struct {
	Name   string
	Secret struct {
		Name string `yaml:"secretName"`
	}
	Claim struct {
		Name string `yaml:"claimName"`
	} `yaml:"persistentVolumeClaim"`
}

func readKubeObjects(t *testing.T) (o kubeObjects) {
	t.Helper()
	documents := yaml.NewDecoder(strings.NewReader(readExample(t, "kubernetes/exporter.yaml")))
	for _, err := range []error{documents.Decode(&o.deployment), documents.Decode(&o.claim), documents.Decode(&o.service)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// kubeCommands returns the commands of the manual: those for the Secret, the objects and the bundle.
func kubeCommands(t *testing.T) []string {
	return manualLines(t, "reference/kubernetes.md", "Run the exporter with only a token")
}

// mountVolumes puts the volumes of a pod below root, and returns the directory of its claim. The Secret has the files of the manual.
func mountVolumes(t *testing.T, o kubeObjects, site *tokenSite, root string) (claimDir string) {
	t.Helper()
	pod := o.deployment.Spec.Template.Spec
	createSecret := kubeCommands(t)[0]
	files := map[string]string{"token": site.token, "ca.pem": string(site.CAPEM())}

	for _, mount := range pod.Containers[0].Mounts {
		i := slices.IndexFunc(pod.Volumes, func(v kubeVolume) bool { return v.Name == mount.Name })
		switch {
		case i < 0:
			t.Fatalf("the pod has no volume %s", mount.Name)
		case pod.Volumes[i].Claim.Name == o.claim.Metadata.Name:
			claimDir = root + mount.Path
			makeDir(t, claimDir)
		case slices.Contains(strings.Fields(createSecret), pod.Volumes[i].Secret.Name):
			for _, key := range regexp.MustCompile(`--from-file=(\S+)`).FindAllStringSubmatch(createSecret, -1) {
				writeBelow(t, root+mount.Path+"/"+key[1], files[key[1]])
			}
		default:
			t.Fatalf("the volume %s is neither the claim nor the Secret of the manual", mount.Name)
		}
	}
	return claimDir
}

func TestTheArgumentsOfTheDeploymentStartTheExporter(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3}, 6)
	objects := readKubeObjects(t)
	container := objects.deployment.Spec.Template.Spec.Containers[0]
	root := t.TempDir()
	stateDir := mountVolumes(t, objects, site, root)

	address := testkit.Address(t)
	argv := []string{program(t)}
	for _, argument := range container.Args {
		if argument == fmt.Sprintf("--web.listen-address=:%d", container.Ports[0].ContainerPort) {
			argument = "--web.listen-address=" + address
		}
		argv = append(argv, belowRoot(root, site.withURLs(argument, "https://pve%d.example.com:8006")))
	}
	startInDir(t, root, argv)
	awaitClusterAndState(t, address, stateDir)

	for node := 1; node <= 3; node++ {
		if err := site.SetNodeDown(node, true); err != nil {
			t.Fatal(err)
		}
	}
	(&exporter{url: "http://" + address}).awaitScrape(t, "/metrics", seriesSums{"quorate_remote_up{": 0})
	for _, probe := range []kubeProbe{container.Readiness, container.Liveness} {
		if err := wantStatusOK("http://" + address + probe.Get.Path); err != nil || probe.Get.Port != container.Ports[0].Name {
			t.Errorf("without the cluster, the probe %v fails: %v", probe.Get, err)
		}
	}
}

func TestTheBundleOfTheManualScrapesTheDeployment(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	o := readKubeObjects(t)
	pod, service := o.deployment.Spec.Template, o.service.Spec
	for name, selector := range map[string]map[string]string{"Deployment": o.deployment.Spec.Selector.MatchLabels, "Service": service.Selector} {
		if len(selector) == 0 || !reflect.DeepEqual(selector, pod.Metadata.Labels) {
			t.Errorf("the %s selects %v, but the pod has the labels %v", name, selector, pod.Metadata.Labels)
		}
	}
	if got, want := service.Ports[0].TargetPort, pod.Spec.Containers[0].Ports[0].Name; got != want {
		t.Errorf("the Service uses the port %q of the pod, want %q", got, want)
	}

	writeBundle := kubeCommands(t)[2]
	printObjects := "quorate bundle kubernetes quorate --label release=mon"
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `quorate() { "$0" "$@"; }; `+writeBundle+"; "+printObjects, program(t))
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()

	want := fmt.Sprintf("targets: ['%s.monitoring.svc:%d']", o.service.Metadata.Name, service.Ports[0].Port)
	if err != nil || !strings.Contains(string(out), want) {
		t.Errorf("want %s, got %v:\n%.2000s", want, err, out)
	}
}
