package pve

// Outcome shortens the status of a task, which can contain the long command line of QEMU.
func Outcome(status string) string {
	const most, end = 200, 80
	text := []rune(status)
	if len(text) <= most {
		return status
	}
	return string(text[:most-end]) + " … " + string(text[len(text)-end:])
}
