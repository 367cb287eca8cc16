package webconfig

import (
	"fmt"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
)

// Inline returns the configuration for exporter-toolkit, in which the paths of certificates and keys are replaced by their content. The
// argument more has further users, with a bcrypt hash for each name. They are added only if the file has users of its own.
func (f *File) Inline(more map[string]string) ([]byte, error) {
	var config map[string]any
	if err := f.root.Decode(&config); err != nil {
		return nil, fmt.Errorf("web configuration %s: %w", f.name, err)
	}

	if f.HasUsers() {
		users := map[string]string{} // string keys, even for a user name that looks like a number
		_, section := entry(f.root, usersSection)
		if err := section.Decode(&users); err != nil {
			return nil, f.errorAt(section.Line, userSyntaxHint)
		}
		for user, hash := range more {
			users[user] = hash
		}
		config[usersSection] = users
	}

	tls, _ := config[tlsSection].(map[string]any)
	for _, field := range []string{"cert", "key", "client_ca"} {
		path, _ := tls[field+"_file"].(string)
		if path == "" {
			continue
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(f.name), path)
		}

		text, err := f.content(path)
		if cause := textfile.Cause(path); err != nil && cause != "" {
			err = fmt.Errorf("%w; the path %s", err, cause)
		}
		if err != nil {
			return nil, f.errorAt(f.tlsLine(field+"_file"), field+"_file: "+err.Error())
		}
		// Refuse an empty certificate. If the key were empty too, exporter-toolkit would silently turn TLS off.
		if field == "cert" && len(text) == 0 {
			return nil, f.errorAt(f.tlsLine("cert_file"), "cert_file: "+path+" is empty: write the certificate into it")
		}

		delete(tls, field+"_file")
		tls[field] = string(text)
	}
	return yaml.Marshal(config)
}

func (f *File) content(path string) ([]byte, error) {
	if text := f.Contents[path]; text != nil {
		return text, nil
	}
	return textfile.ReadText(path)
}

// tlsLine returns the line of a key of the TLS section, or 1.
func (f *File) tlsLine(name string) int {
	_, section := entry(f.root, tlsSection)
	if key, _ := entry(section, name); key != nil {
		return key.Line
	}
	return 1
}
