package spec

import (
	"net/netip"
	"reflect"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// cloudInit describes the settings for cloud-init of the VM g. It returns nil if the VM has no drive for them, or if the file cannot have
// its keys. described gets the properties of the VM that the result covers.
func (i *importer) cloudInit(g Guest, vm pve.VM, described map[string]bool) *CloudInit {
	bus := vm.CloudInitBus()
	if bus == "" || len(g.Disks) == 0 {
		return nil
	}
	whyInvalid := func(ci CloudInit) string {
		g.CloudInit = &ci
		v := &validator{c: i.c}
		v.forms(reflect.ValueOf(&ci).Elem())
		v.cloudInit(g, "")
		if len(v.errs) == 0 {
			return ""
		}
		return v.errs[0].Message
	}
	name := pve.IDOfVM(g.VMID).Named(vm.Name)

	ci := CloudInit{SSHKeys: vm.SSHKeys()}
	if why := whyInvalid(ci); why != "" {
		i.omit("cloud-init drive %s of %s: %s", bus, name, why)
		return nil
	}
	described["sshkeys"] = true
	described["serial0"] = vm.Rest["serial0"] == "socket"
	if storage := vm.Drives()[bus].Storage(); storage != g.Disks[0].Storage {
		i.omit("storage of the cloud-init drive of %s: %s", name, storage)
	}

	if user := vm.Rest["ciuser"]; forms["login"].pattern.MatchString(user) {
		ci.User = user
		described["ciuser"] = true
	}

	key := pve.IPConfigKey(g.FirstCard())
	withAddress, rest := withIPConfig(ci, pve.ParseProperties(vm.Rest[key]))
	if withAddress.Address == "" || whyInvalid(withAddress) != "" {
		return &ci
	}
	described[key] = true
	if len(rest) > 0 {
		i.omit("%s in %s of %s", rest, key, name)
	}
	return &withAddress
}

// withIPConfig returns ci with the IPv4 address of a property such as ipconfig0, or else with its fixed IPv6 address. It also returns the
// rest of the property.
func withIPConfig(ci CloudInit, p pve.Properties) (CloudInit, pve.Properties) {
	addressKey, gatewayKey := "ip", "gw"
	if p["ip"] == "" && strings.Contains(p["ip6"], "/") {
		addressKey, gatewayKey = "ip6", "gw6"
	}

	ci.Address = p[addressKey]
	ci.Gateway, _ = netip.ParseAddr(p[gatewayKey]) // invalid if there is none
	delete(p, addressKey)
	delete(p, gatewayKey)
	return ci, p
}
