package nodes

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// Commands for what the API of Proxmox VE cannot do.

// InstallCeph returns a command that installs the packages of Ceph. pveceph runs apt-get without -y, so it needs the yes on stdin.
func InstallCeph(repository, release string) Command {
	return Command{
		Argv:  []string{"pveceph", "install", "--repository", repository, "--version", release},
		Stdin: []byte("yes\n"),
	}
}

// CreateCephClient returns a command that creates a Ceph client with these capabilities, or shows the key of an existing one.
func CreateCephClient(name string, caps ...string) Command {
	return Change(append([]string{"ceph", "auth", "get-or-create", name}, caps...)...)
}

// WriteFile returns a command that writes a file with a mode such as 0644, and creates its directory.
func WriteFile(path, mode string, data []byte) Command {
	return Command{Argv: []string{"install", "-D", "-m", mode, "/dev/stdin", path}, Stdin: data}
}

// ReplaceFile returns the commands to write a file atomically. After a power cut, the file has either the old or the new content. For files
// in /etc/pve, use ReplaceClusterFile.
func ReplaceFile(file, mode string, data []byte) []Command {
	temporary := file + ".new"
	return []Command{
		WriteFile(temporary, mode, data),
		Change("sync", temporary),
		Change("mv", "-f", temporary, file),
		Change("sync", path.Dir(file)),
	}
}

// JoinBySSH returns a command that joins the node to the cluster of member. That member must accept the SSH key of root on the joining
// node. links has the address of the joining node for each corosync link.
func JoinBySSH(member string, links map[int]string) Command {
	argv := []string{"pvecm", "add", member, "--use_ssh"}
	const maxCorosyncLinks = 8
	for n := range maxCorosyncLinks {
		if l := links[n]; l != "" {
			argv = append(argv, "--link"+strconv.Itoa(n), l)
		}
	}
	return Command{Argv: argv}
}

// MakeCertificate returns the commands to create the missing API certificate of a cluster member, and to reload its API.
func MakeCertificate(node string) []Command {
	return []Command{
		RemoveFile("/etc/pve/nodes/" + node + "/pve-ssl.key"), // pvecm would keep a key file that is only half written
		Change("pvecm", "updatecerts"),
		Change("systemctl", "reload-or-restart", "pvedaemon", "pveproxy"),
	}
}

// RenewCertificate returns the commands to replace the certificate of a member by one from the CA of the cluster, and to reload its API.
func RenewCertificate() []Command {
	return []Command{
		Change("pvecm", "updatecerts", "--force"),
		Change("systemctl", "reload-or-restart", "pvedaemon", "pveproxy"),
	}
}

// TryRootLogin returns a command that tests whether root on the node can log in to address over SSH without a prompt. Like
// `pvecm qdevice setup`, it may use any key of root.
func TryRootLogin(address string) Command {
	return Query("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "-o", "UpdateHostKeys=no",
		"root@"+address, "true")
}

// The SSH files of root, and the host key of a node.
const (
	RootKey        = "/root/.ssh/id_rsa.pub"
	AuthorizedKeys = "/root/.ssh/authorized_keys" // a link into /etc/pve, so only append to it
	KnownHosts     = "/root/.ssh/known_hosts"
	HostKeyFile    = "/etc/ssh/ssh_host_ed25519_key.pub"
)

// MakeRootKey returns a command that creates the SSH key pair of root (RootKey). Some newly installed machines have none.
func MakeRootKey() Command {
	return Change("ssh-keygen", "-q", "-t", "rsa", "-b", "4096", "-N", "", "-f", strings.TrimSuffix(RootKey, ".pub"))
}

// AppendFile returns a command that appends data to a file, and creates the file if it does not exist.
func AppendFile(path string, data []byte) Command {
	return Command{Argv: []string{"tee", "-a", path}, Stdin: data}
}

// ShowCephClient returns a command that shows the keyring of a client. The command exits with 2 if the client does not exist.
func ShowCephClient(name string) Command { return Query("ceph", "auth", "get", name) }

// PackageVersion returns a command that shows the state and version of a package: "installed 1.2". The command exits with 1 if dpkg does
// not know it.
func PackageVersion(name string) Command {
	return Query("dpkg-query", "-W", "-f", "${db:Status-Status} ${Version}\\n", name)
}

// StartService returns the commands to enable and restart a service after its unit file has changed.
func StartService(unit string) []Command {
	return []Command{
		Change("systemctl", "daemon-reload"),
		Change("systemctl", "reenable", unit), // "enable" would keep the links from the old version of the unit
		Change("systemctl", "restart", unit),
	}
}

// RemoveFile returns a command that removes files. A missing file is no error.
func RemoveFile(paths ...string) Command { return Change(append([]string{"rm", "-f"}, paths...)...) }

// RemoveTree returns a command that removes directories with their content. A missing directory is no error.
func RemoveTree(paths ...string) Command { return Change(append([]string{"rm", "-rf"}, paths...)...) }

// RemoveEmptyDirs returns a command that removes directories in the given order. It skips each one that it cannot remove,
// such as one that is missing, has content, or is a link or a mount point.
func RemoveEmptyDirs(paths ...string) Command {
	return Change(append([]string{"sh", "-c", `rmdir -- "$@" 2>/dev/null || true`, "remove-empty"}, paths...)...)
}

// DebVersion returns a command that shows the version of the package in a .deb file.
func DebVersion(path string) Command { return Query("dpkg-deb", "-f", path, "Version") }

// InstallDeb returns a command that installs the .deb file at path on the node, even if the same or a newer version is installed.
func InstallDeb(path string) Command {
	return InstallPackages("--reinstall", "--allow-downgrades", path)
}

// InstallPackages returns a command that installs Debian packages. Without names, it upgrades all packages.
func InstallPackages(names ...string) Command {
	argv := []string{"env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-y", "-o", "Dpkg::Options::=--force-confold"}
	if len(names) == 0 {
		return Command{Argv: append(argv, "dist-upgrade")}
	}
	argv = append(argv, "install")
	return Change(append(argv, names...)...)
}

// PurgePackage returns a command that removes a Debian package with its configuration files.
func PurgePackage(name string) Command {
	return Change("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-y", "purge", name)
}

// KeepStopped returns a command that masks services, so that Debian does not start them when it installs their packages. LeaveStopped
// undoes that.
func KeepStopped(services ...string) Command {
	return Change(append([]string{"systemctl", "mask", "--runtime"}, services...)...)
}

// LeaveStopped returns the commands to undo KeepStopped, so that the services can be started again. They also disable the services, so that
// these do not start at boot.
func LeaveStopped(services ...string) []Command {
	return []Command{
		{Argv: append([]string{"systemctl", "unmask", "--runtime"}, services...)},
		{Argv: append([]string{"systemctl", "disable"}, services...)},
	}
}

// Get returns a command that requests a URL from the node, and shows the body. The command fails for an HTTP status of 400 or more.
func Get(url string) Command { return curl(url) }

// GetAs is Get with a login. The password is in the command's input, because all users of the node can read its arguments.
func GetAs(user, password, url string) Command {
	c := curl(url, "--config", "-")
	c.Stdin = []byte("user = " + strconv.Quote(user+":"+password) + "\n")
	return c
}

// curl returns a command that requests a URL on the node. The command ignores the node's HTTP proxy, so that the request comes from the
// node itself.
func curl(url string, options ...string) Command {
	always := []string{"curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "5"}
	return Query(slices.Concat(always, options, []string{url})...)
}

// makeTicket returns a command that prints an API ticket for a user. The command calls the Perl module of Proxmox VE, which needs root but
// no password.
func makeTicket(user string) Command {
	return Query("perl", "-MPVE::AccessControl", "-e", "print PVE::AccessControl::assemble_ticket($ARGV[0])", user)
}

// OKToStop returns a command that checks whether OSDs can stop at the same time. The command exits with 16 if placement groups would become
// unavailable, and with 11 if the state of some placement groups is not known. Since Ceph Pacific, it prints the reason as JSON.
func OKToStop(ids ...int) Command {
	argv := []string{"ceph", "osd", "ok-to-stop"}
	for _, id := range ids {
		argv = append(argv, strconv.Itoa(id))
	}
	return Query(argv...)
}

// NodeMaintenance returns a command that starts or ends the maintenance mode of a node. It can be run on any node with quorum.
func NodeMaintenance(node string, on bool) Command {
	verb := "disable"
	if on {
		verb = "enable"
	}
	return Change("ha-manager", "crm-command", "node-maintenance", verb, node)
}

// FinishPackages returns a command that completes an interrupted upgrade: it configures the packages that are only unpacked.
func FinishPackages() Command {
	return Change("env", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-confold", "--configure", "-a")
}

// BootID returns a command that shows an ID that changes with each boot.
func BootID() Command { return ReadFile("/proc/sys/kernel/random/boot_id") }

// SystemState returns a command that shows "stopping" while a node shuts down. The command exits with 0 only for "running".
func SystemState() Command { return Query("systemctl", "is-system-running") }

// FindProgram returns a command that exits with 1 if quorate is not installed on the node.
func FindProgram() Command { return Query("which", "quorate") }

// StopGuest returns a command that stops a guest at once, also if it is locked.
func StopGuest(kind string, vmid int) Command {
	tool := map[string]string{"qemu": "qm", "lxc": "pct"}[kind]
	return Change(tool, "stop", strconv.Itoa(vmid), "--skiplock", "1")
}

// ReadFile returns a command that shows a file of the node. Use it where a Command is needed. Otherwise use Read, whose error says whether
// the file exists.
func ReadFile(path string) Command { return Query("cat", path) }

// LeaveCluster returns the commands to separate a node from its cluster, as pvecm(1) describes it.
func LeaveCluster() []Command {
	return []Command{
		Change("systemctl", "stop", "pve-cluster", "corosync"),
		Change("pmxcfs", "-l"),
		Change("rm", "-f", "/etc/pve/corosync.conf", "/etc/corosync/corosync.conf", "/etc/corosync/authkey"),
		Change("killall", "pmxcfs"),
		Change("systemctl", "start", "pve-cluster"),
	}
}

// CreateCrushRule returns a command that creates a rule for replicated pools. class may be "".
func CreateCrushRule(name, domain, class string) Command {
	argv := []string{"ceph", "osd", "crush", "rule", "create-replicated", name, "default", domain}
	if class != "" {
		argv = append(argv, class)
	}
	return Command{Argv: argv}
}
