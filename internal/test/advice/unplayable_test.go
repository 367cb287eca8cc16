package advice

// unplayable lists the advice that no test on the simulator can follow, each with the cause.
var unplayable = []struct{ says, why string }{
	{"Separate a Node Without Reinstalling", "a chapter of Proxmox VE's manual, which needs a real pmxcfs"},
	{"check there first whether the data fits on other OSDs", "it replaces the command, which is not run again"},
	{"create the new ones with --osds-per-device", "it replaces the command, which is not run again"},
	{"an OSD with this ID runs on the node", "vgremove needs a real kernel"},
	{"the partition has %s of another Ceph cluster", "vgremove needs a real kernel"},
	{"/migrate` has the details", "it only shows a cause that a later release of Proxmox VE adds"},
	{"a rule with this name does something else", "the simulator cannot rename a CRUSH rule"},
}

// noRefusals lists the plain errors with advice that the source does not tell from a refusal, each with what it is.
var noRefusals = []struct{ says, why string }{
	{"--state disabled`, then set the state to started", "a migration has begun, and has failed"},
	{"all changes were made, but some checks failed", "apply has ended"},
	{"cannot continue the shutdown or lead the start", "a warning in the plan of a shutdown"},
}
