package alertconfig

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// layoutOf returns the places of the values in a file that Parse has accepted.
func layoutOf(text []byte) normal.Layout {
	docs, _ := yamlfile.Documents(text)
	if len(docs) == 0 {
		return normal.Layout{}
	}

	l := normal.Layout{Lines: strings.Split(textfile.Clean(text), "\n"), Places: map[string]normal.Place{}}
	addPlaces(l.Places, nil, &yaml.Node{}, docs[0])
	return l
}

// addPlaces adds the place of a value, and those of the values in it. keys lead to the value, and key is the last of them.
func addPlaces(places map[string]normal.Place, keys []string, key, value *yaml.Node) {
	place := placeOf(key, value)
	places[normal.PathOf(keys...)] = place
	if place.Form == normal.Other {
		return
	}

	for i, child := range value.Content {
		switch {
		case value.Kind == yaml.SequenceNode:
			addPlaces(places, append(slices.Clip(keys), strconv.Itoa(i)), child, child)
		case i%2 == 1 && value.Content[i-1].Value != "groups": // keys and values alternate
			addPlaces(places, append(slices.Clip(keys), value.Content[i-1].Value), value.Content[i-1], child)
		}
	}
}

func placeOf(key, value *yaml.Node) normal.Place {
	isMerge := func(n *yaml.Node) bool { return n.ShortTag() == "!!merge" }
	switch {
	case value.Anchor != "", value.Kind == yaml.AliasNode, slices.ContainsFunc(value.Content, isMerge):
		return normal.Place{Form: normal.Other}
	case value.Style == yaml.FlowStyle:
		return normal.Place{Form: normal.Brackets, Line: value.Line, Column: value.Column - 1}
	case value.Style != 0: // quotes or a tag
		return normal.Place{Form: normal.Other}
	case value.Kind != yaml.ScalarNode:
		return normal.Place{Form: normal.Block, Line: key.Line, Column: value.Column - 1}
	case value.Value == "": // a section that is still empty
		return normal.Place{Form: normal.Block, Line: key.Line, Column: key.Column + 1}
	}
	return normal.Place{Form: normal.Word, Line: value.Line, Column: value.Column - 1}
}
