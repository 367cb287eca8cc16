// Command quorate-deb builds the Debian package of a compiled program and prints its path:
//
//	quorate-deb PROGRAM COPYRIGHT VERSION DIRECTORY [REVISION]
//
// PROGRAM is a quorate for Linux, and VERSION and REVISION are what its --version prints. COPYRIGHT is the file with the
// licences. The package is written into DIRECTORY.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/packaging"
)

func main() {
	file, err := build(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "quorate-deb:", err)
		os.Exit(1)
	}
	fmt.Println(file)
}

// build writes the package that the arguments describe, and returns its path.
func build(args []string) (file string, err error) {
	if len(args) != 4 && len(args) != 5 {
		return "", errors.New("usage: quorate-deb PROGRAM COPYRIGHT VERSION DIRECTORY [REVISION]")
	}
	programFile, copyrightFile, version, directory := args[0], args[1], args[2], args[3]

	deb := packaging.Deb{Version: version}
	if len(args) == 5 {
		deb.Revision = args[4]
	}
	if deb.Program, err = os.ReadFile(programFile); err != nil {
		return "", err
	}
	if deb.Copyright, err = os.ReadFile(copyrightFile); err != nil {
		return "", err
	}

	name, archive, err := deb.Build()
	if err != nil {
		return "", fmt.Errorf("%s: %w", programFile, err)
	}
	file = filepath.Join(directory, name)
	return file, os.WriteFile(file, archive, 0o644)
}
