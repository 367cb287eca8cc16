package democheck

// drillEntries are those of the drills.
func drillEntries() []Entry {
	return nil
}

func missingDrills() []string {
	return []string{"drill golden-path", "drill node-down", "drill osd", "drill network"}
}
