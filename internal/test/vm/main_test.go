package vm_test

import (
	"testing"

	"github.com/quorate/quorate/internal/test/vm"
)

var host vm.Host

func TestMain(m *testing.M) { host.Main(m) }
