package steps

// differentViews lists the nodes that have no quorum or see other nodes offline. If the network fails in one direction only, the
// other nodes do not notice.
func differentViews(o *Op) ([]string, error) {
	return OnNodes(o, o.Names(), func(o *Op, n string) ([]string, error) {
		m, err := o.ClusterAt(n)
		if err != nil {
			return []string{n + " does not answer"}, o.Ctx.Err()
		}
		var problems []string
		if m.Name != o.name() || !m.Quorate {
			problems = append(problems, n+" has no quorum")
		}
		for _, other := range o.Names() {
			if _, online := m.Has(other); !online {
				problems = append(problems, n+" reports "+other+" offline")
			}
		}
		return problems, nil
	})
}
