package pve

// An AccessFault says why a client cannot use a URL of the API.
type AccessFault string

// The access faults. The first three say nothing about the state of the cluster.
const (
	TokenRejected        AccessFault = "token"      // it is wrong, was deleted, has expired, or lacks a permission
	TokenUnreadable      AccessFault = "token_file" // so no request was sent
	CertificateUntrusted AccessFault = "certificate"
	NoAnswer             AccessFault = "no_answer"
	OtherAccessFault     AccessFault = "other"
)

// FaultsOfClient returns the faults that are repaired in the client's token or trust. If URLs differ, the first one is reported.
func FaultsOfClient() []AccessFault {
	return []AccessFault{TokenUnreadable, TokenRejected, CertificateUntrusted}
}
