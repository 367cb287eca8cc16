package nodes

// ProgramPaths returns where quorate can be installed on a node: by its package, or as an uploaded file.
func ProgramPaths() []string { return []string{"/usr/bin/quorate", "/usr/local/bin/quorate"} }
