package democheck

// provisionEntries are those of `quorate provision`.
func provisionEntries() []Entry {
	return nil
}

func missingProvision() []string {
	return []string{"provision init", "provision validate", "provision schema", "provision preflight", "provision plan", "provision apply", "provision verify", "provision import"}
}
