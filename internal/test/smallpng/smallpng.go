// Package smallpng writes the screenshots of the manual, which the program embeds, as small files.
package smallpng

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"maps"
	"os"
	"slices"
)

// Write writes a picture in the format PNG to a file, with fewer colours.
func Write(file string, picture []byte) error {
	drawn, err := png.Decode(bytes.NewReader(picture))
	if err != nil {
		return err
	}

	var small bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, fewColours(drawn)); err != nil {
		return err
	}
	return os.WriteFile(file, small.Bytes(), 0o644)
}

// fewColours keeps the 256 most frequent colours, which makes the file smaller.
func fewColours(from image.Image) image.Image {
	count := map[color.Color]int{}
	for y := range from.Bounds().Dy() {
		for x := range from.Bounds().Dx() {
			count[from.At(x, y)]++
		}
	}

	all := slices.SortedFunc(maps.Keys(count), func(a, b color.Color) int { return count[b] - count[a] })
	palette := color.Palette(all[:min(len(all), 256)])
	nearest := map[color.Color]uint8{}
	for c := range count {
		nearest[c] = uint8(palette.Index(c))
	}

	to := image.NewPaletted(from.Bounds(), palette)
	for y := range from.Bounds().Dy() {
		for x := range from.Bounds().Dx() {
			to.SetColorIndex(x, y, nearest[from.At(x, y)])
		}
	}
	return to
}
