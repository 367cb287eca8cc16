package spec

import "github.com/quorate/quorate/internal/nodes"

const sshPath = "spec.access.ssh"

// LogsInWithToken returns whether the login to the API uses an API token.
func (c *Cluster) LogsInWithToken() bool {
	api := c.Spec.Access.API
	return api.Password.IsZero() && !api.Token.IsZero()
}

// HasSSH returns whether the file has settings for SSH.
func (c *Cluster) HasSSH() bool { return c.inFile(sshPath) }

// UseToken replaces all logins of the file, also that over SSH, by an API token.
func (c *Cluster) UseToken(token Secret) {
	c.Spec.Access.API.Password = Secret{}
	c.Spec.Access.API.Token = token
	c.Spec.Access.SSH = SSHAccess{}
	delete(c.positions, sshPath)
}

// UseCA makes the connections to the API trust only the CA in a file.
func (c *Cluster) UseCA(file string) { c.Spec.Access.API.TLS = TLS{Pin: nodes.PinCA, CAFile: file} }
