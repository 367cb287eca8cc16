package main

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/quorate/quorate/provision/spec"
)

func TestOnlyANodeOfTheFilesClusterReplacesItsLogin(t *testing.T) {
	onNode := func(_ context.Context, name string) ([]byte, error) {
		if name != ".members" {
			return nil, fs.ErrNotExist
		}
		return []byte(`{"nodename": "pve1", "version": 1, "cluster": {"name": "home", "version": 1, "nodes": 1, "quorate": 1},
			"nodelist": {"pve1": {"id": 1, "online": 1, "ip": "127.0.0.1"}}}`), nil
	}
	fileOf := func(cluster string) *spec.Cluster {
		c := &spec.Cluster{Metadata: spec.Metadata{Name: cluster}}
		c.Spec.Access.API.Password = spec.SecretEnv(rootPasswordVariable)
		return c
	}

	same := fileOf("home")
	err := useLoginOfNode(t.Context(), same, onNode, t.TempDir(), spec.ErrNotSet)
	if err != nil || !same.Spec.Access.API.Password.IsZero() || same.Spec.Access.SSH.User != "root" {
		t.Errorf("the file of this cluster: %v, access %+v", err, same.Spec.Access)
	}

	err = useLoginOfNode(t.Context(), fileOf("office"), onNode, t.TempDir(), spec.ErrNotSet)
	const want = "describes cluster office; for home, the cluster of this node, use --host pve1"
	if !errors.Is(err, spec.ErrNotSet) || !strings.Contains(err.Error(), want) {
		t.Errorf("the file of another cluster: %v", err)
	}
}
