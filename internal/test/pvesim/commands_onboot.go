package pvesim

// setOnBoot is `qm set` or `pct set`. Both refuse a locked guest, and know only the guests of their node.
func setOnBoot(s *shell) {
	s.needCFS()
	g := s.own().guests[numberOr(s.args[1], 0)]
	refuseIf(g == nil || g.node != s.node, 2, "Configuration file for %s does not exist on %s", s.args[1], s.name)
	refuseIf(g.conf["lock"] != "", 255, "VM is locked (%s)", g.conf["lock"])
	g.change("onboot", s.args[2])
}

// unlockGuest is `qm unlock` or `pct unlock`.
func unlockGuest(s *shell) {
	s.needCFS()
	g := s.own().guests[numberOr(s.args[1], 0)]
	refuseIf(g == nil || g.node != s.node, 2, "Configuration file for %s does not exist on %s", s.args[1], s.name)
	g.change("lock", "")
}
