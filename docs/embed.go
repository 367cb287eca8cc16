// Package docs has the pages of the manual in the program.
package docs

import (
	"embed"
	"io/fs"
)

//go:embed *.md guides/*.md reference/*.md pictures/*.png
var files embed.FS

// Files are the pages for users and their pictures, without the runbooks.
func Files() fs.FS { return files }
