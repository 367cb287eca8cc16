package textfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode returns the text of a file in UTF-8, with \n at the end of each line. It reads UTF-8, UTF-16 and UTF-32, with and without a
// byte order mark, and removes the Ctrl-Z with which DOS programs end a file.
//
// Bytes of other encodings stay as they are. Windows-1252 cannot be distinguished from other 8-bit encodings, and a wrong guess
// could change a value.
func Decode(data []byte) string {
	text := strings.TrimLeft(toUTF8(data), "\ufeff")
	if strings.Contains(text, "\r") {
		// A file that was converted to Windows line ends twice has \r\r\n.
		text = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n").Replace(text)
	}
	if end := strings.TrimRight(text, "\n"); strings.HasSuffix(end, "\x1a") {
		return strings.TrimRight(end, "\x1a")
	}
	return text
}

// toUTF8 finds the encoding as section 5.2 of YAML 1.2 does: by the byte order mark, or else by the zero bytes of a first
// character that is ASCII.
func toUTF8(data []byte) string {
	var zeros strings.Builder // a pattern of the first four bytes: 0 for a zero byte, x for any other
	for _, b := range data[:min(len(data), 4)] {
		if b == 0 {
			zeros.WriteByte('0')
		} else {
			zeros.WriteByte('x')
		}
	}
	switch start := zeros.String(); {
	case start == "x000", bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")):
		return fromUTF32(data, binary.LittleEndian)
	case start == "000x", bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff")):
		return fromUTF32(data, binary.BigEndian)
	case strings.HasPrefix(start, "x0"), bytes.HasPrefix(data, []byte("\xff\xfe")):
		return fromUTF16(data, binary.LittleEndian)
	case strings.HasPrefix(start, "0x"), bytes.HasPrefix(data, []byte("\xfe\xff")):
		return fromUTF16(data, binary.BigEndian)
	}
	return string(data)
}

// fromUTF16 writes U+FFFD for a broken or incomplete character.
func fromUTF16(data []byte, order binary.ByteOrder) string {
	units := make([]uint16, 0, len(data)/2+1)
	for ; len(data) >= 2; data = data[2:] {
		units = append(units, order.Uint16(data))
	}
	if len(data) > 0 {
		units = append(units, utf8.RuneError)
	}
	return string(utf16.Decode(units))
}

// fromUTF32 writes U+FFFD for a broken or incomplete character.
func fromUTF32(data []byte, order binary.ByteOrder) string {
	var b strings.Builder
	for ; len(data) >= 4; data = data[4:] {
		b.WriteRune(rune(order.Uint32(data)))
	}
	if len(data) > 0 {
		b.WriteRune(utf8.RuneError)
	}
	return b.String()
}
