package artifact

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
)

// A Control has fields of the control file of a Debian package.
type Control struct {
	Package      string
	Version      string
	Architecture string // such as amd64
}

const (
	arMagic      = "!<arch>\n"
	arHeaderSize = 60 // begins with the name of the member

	// controlOffset is the place of the second member. The first one, debian-binary, has the version of the format.
	controlOffset = len(arMagic) + arHeaderSize + len("2.0\n")

	maxControlSize = 1 << 20 // of the unpacked archive, up to the end of the control file
)

// ReadControl reads a Debian package whose control archive is packed with gzip, as in the packages of quorate.
func ReadControl(deb []byte) (Control, error) {
	if !bytes.HasPrefix(deb, []byte(arMagic+"debian-binary")) || len(deb) < controlOffset+arHeaderSize {
		return Control{}, errors.New("not a Debian package")
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(deb[controlOffset+arHeaderSize:]))
	if err != nil {
		return Control{}, fmt.Errorf("unpack the control archive: %w", err)
	}
	unpacked.Multistream(false)

	archive := tar.NewReader(io.LimitReader(unpacked, maxControlSize))
	for {
		header, err := archive.Next()
		if err != nil {
			return Control{}, fmt.Errorf("find the control file: %w", err)
		}
		if header.Name == "./control" {
			return parseControl(archive)
		}
	}
}

func parseControl(file io.Reader) (Control, error) {
	var c Control
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		switch name, value, _ := strings.Cut(lines.Text(), ": "); name {
		case "Package":
			c.Package = value
		case "Version":
			c.Version = value
		case "Architecture":
			c.Architecture = value
		}
	}
	return c, lines.Err()
}
