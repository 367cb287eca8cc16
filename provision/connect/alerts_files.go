package connect

// alertsFiles returns the alerts file of each connected cluster, by the value of its label.
func (t *target) alertsFiles() map[string]string {
	files := map[string]string{t.wantRecord.Cluster: t.file(alertsName)}
	for _, other := range t.others {
		if other.record != nil {
			files[other.record.Cluster] = other.file(alertsName)
		}
	}
	return files
}
