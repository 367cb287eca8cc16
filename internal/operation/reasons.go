package operation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
)

// Codes of reasons, beside those of internal/cluster.
const (
	NoSuchNode         cluster.Code = "NoSuchNode"
	NoSuchGuest        cluster.Code = "NoSuchGuest"
	NoSuchOSD          cluster.Code = "NoSuchOSD"
	NoSuchLink         cluster.Code = "NoSuchLink"
	NoCeph             cluster.Code = "NoCeph"
	NodeAlreadyOffline cluster.Code = "NodeAlreadyOffline"
	LossUnknown        cluster.Code = "LossUnknown"
	TaskRunning        cluster.Code = "TaskRunning"
	ProbeUnanswered    cluster.Code = "ProbeUnanswered"

	// Reasons against a migration or a maintenance.
	GuestLocked      cluster.Code = "GuestLocked"
	GuestNotRunning  cluster.Code = "GuestNotRunning"
	GuestOnOtherNode cluster.Code = "GuestOnOtherNode"
	GuestCannotMove  cluster.Code = "GuestCannotMove"
	GuestAgentSilent cluster.Code = "GuestAgentSilent"
	HANotReady       cluster.Code = "HANotReady"
	HARuleForbids    cluster.Code = "HARuleForbids"
	LocalDevice      cluster.Code = "LocalDevice"
	LocalVolume      cluster.Code = "LocalVolume"
	OtherCPU         cluster.Code = "OtherCPU"
	TargetNotAllowed cluster.Code = "TargetNotAllowed"

	// Reasons against a rolling update.
	PackagesWouldBeRemoved cluster.Code = "PackagesWouldBeRemoved"
	NewMajorVersion        cluster.Code = "NewMajorVersion"
	NetworkChangePending   cluster.Code = "NetworkChangePending"
	MonitorDown            cluster.Code = "MonitorDown"
	OSDDown                cluster.Code = "OSDDown"

	// Reasons against a drill.
	NoObserver      cluster.Code = "NoObserver"
	OwnNode         cluster.Code = "OwnNode"
	NoSSH           cluster.Code = "NoSSH"
	NoNFT           cluster.Code = "NoNFT"
	NoWriter        cluster.Code = "NoWriter"
	GuestsFrozen    cluster.Code = "GuestsFrozen"
	NoHAGuest       cluster.Code = "NoHAGuest"
	GuestsWithoutHA cluster.Code = "GuestsWithoutHA"
	LinkAlreadyDown cluster.Code = "LinkAlreadyDown"
	LastLink        cluster.Code = "LastLink"
)

// A Reason says why an operation must not start or continue.
type Reason struct {
	Code cluster.Code
	Text string // for people: what is wrong, and what to do
	// Accept has the values of --accept that override the reason, separated by commas. Text names them too.
	Accept string
}

// Reasons are the result of a check before an operation. There are none if the operation may continue.
type Reasons []Reason

// Because returns a list with one reason, whose text is formatted as by fmt.Sprintf.
func Because(code cluster.Code, format string, args ...any) Reasons {
	return Reasons{{Code: code, Text: fmt.Sprintf(format, args...)}}
}

// Add appends a reason.
func (all *Reasons) Add(code cluster.Code, format string, args ...any) {
	*all = append(*all, Because(code, format, args...)...)
}

// merge appends those reasons of more that the list does not contain yet.
func (all Reasons) merge(more Reasons) Reasons {
	for _, r := range more {
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	return all
}

// Codes returns the code of each reason.
func (all Reasons) Codes() []cluster.Code {
	var codes []cluster.Code
	for _, r := range all {
		codes = append(codes, r.Code)
	}
	return codes
}

// Texts returns the text of each reason.
func (all Reasons) Texts() []string {
	var texts []string
	for _, r := range all {
		texts = append(texts, r.Text)
	}
	return texts
}

// Accepts returns the values of --accept that the reasons name, each one once.
func (all Reasons) Accepts() []string {
	var names []string
	for _, r := range all {
		for name := range strings.SplitSeq(r.Accept, ",") {
			if name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// String returns all texts in one line.
func (all Reasons) String() string { return strings.Join(all.Texts(), "; ") }

// Unaccepted returns a reason for each problem, except for those whose risk the user has named in accept.
func Unaccepted(all []cluster.Problem, accept []string) Reasons {
	var reasons Reasons
	for _, p := range all {
		if !slices.Contains(accept, p.Accept) {
			reasons = append(reasons, Reason{Code: p.Code, Text: p.Reason(), Accept: p.Accept})
		}
	}
	return reasons
}

// UnlessAccepted returns a reason, or none if accept contains the name of its risk.
func UnlessAccepted(accept []string, risk string, code cluster.Code, format string, args ...any) Reasons {
	problem := cluster.Problem{Code: code, Text: fmt.Sprintf(format, args...), Accept: risk}
	return Unaccepted([]cluster.Problem{problem}, accept)
}
