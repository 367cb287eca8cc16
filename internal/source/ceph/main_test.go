//go:build linux && (amd64 || arm64) && !static

package ceph

import (
	"os"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
)

func TestMain(m *testing.M) {
	lab.Setup()
	os.Exit(m.Run())
}
