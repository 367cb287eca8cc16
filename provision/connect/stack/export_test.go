package stack

import "github.com/quorate/quorate/provision/connect/machine"

// SetupFile is where the runs store their choices.
const SetupFile = setupFile

// SetupStoredAgain returns what a run would store of the setup that it reads on a machine.
func SetupStoredAgain(m *machine.Machine) ([]byte, error) {
	var s setup
	if err := readStored(m, setupFile, &s, &s.Version); err != nil {
		return nil, err
	}
	file, err := storedFile(setupFile, s)
	return file.Data, err
}
