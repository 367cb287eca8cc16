package democheck

// operationEntries are those of the commands that operate a cluster.
func operationEntries() []Entry {
	return nil
}

func missingOperations() []string {
	return []string{"migrate", "maintenance enable", "maintenance disable", "rolling-update", "shutdown", "operation follow", "operation stop", "operation run", "operation check", "osd replace", "node add", "node remove"}
}
