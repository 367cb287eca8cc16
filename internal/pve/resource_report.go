package pve

// WithoutReport returns the row without the status and the measurements that pvestatd has reported. It keeps the name and the sizes of a
// guest or node, because they are settings.
func (r Resource) WithoutReport() Resource {
	r.Status = "unknown"
	r.Uptime = Int{}
	r.CPU = Float{}
	r.Mem = Int{}
	r.Disk = Int{}
	r.NetIn = Int{}
	r.NetOut = Int{}
	r.DiskRead = Int{}
	r.DiskWrite = Int{}

	if r.Type == "storage" {
		r.MaxDisk = Int{}
	}
	return r
}
