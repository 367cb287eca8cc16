// Package cheaders compares declarations in Go with the C headers of this machine. It writes assertions in C++, whose templates can
// take the type of a function apart, and lets the compiler check them.
package cheaders

import (
	"errors"
	"fmt"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/testkit"
)

// templates names a type by what matters for a call: whether it is a number or a pointer, and its size.
const templates = `
#include <cstddef>
#include <cstdint>
#include <type_traits>

template <size_t size> struct Number {
	template <class T> static constexpr bool fits = (std::is_integral_v<T> || std::is_enum_v<T>) && sizeof(T) == size;
};
template <size_t size> struct PointerTo {
	template <class T> static constexpr bool fits = std::is_pointer_v<T> && sizeof(std::remove_pointer_t<T>) == size;
};
struct Pointer { template <class T> static constexpr bool fits = std::is_pointer_v<T>; };
struct Void { template <class T> static constexpr bool fits = std::is_void_v<T>; };

template <class GoResult, class... GoParameters> struct Function {
	template <class Result, class... Parameters> static constexpr bool fits(Result (*)(Parameters...)) {
		return GoResult::template fits<Result> && (GoParameters::template fits<Parameters> && ...);
	}
};
`

// A Comparison collects assertions about some headers.
type Comparison struct {
	includes   string
	assertions []string
}

// New returns a Comparison for headers such as "corosync/cmap.h".
func New(headers ...string) *Comparison {
	c := new(Comparison)
	for _, header := range headers {
		c.includes += "#include <" + header + ">\n"
	}
	return c
}

// Constant asserts the value of a constant expression.
func (c *Comparison) Constant(expression string, value int) {
	claim := fmt.Sprintf("(%s) == %d", expression, value)
	c.assertions = append(c.assertions, fmt.Sprintf("static_assert(%s, %q);", claim, claim))
}

// Struct asserts the size of a structure, and the place and size of each field whose tag c has its name in C.
func (c *Comparison) Struct(name string, goType reflect.Type) {
	c.Constant("sizeof("+name+")", int(goType.Size()))
	for field := range goType.Fields() {
		if member := field.Tag.Get("c"); member != "" {
			c.Constant(fmt.Sprintf("offsetof(%s, %s)", name, member), int(field.Offset))
			c.Constant(fmt.Sprintf("sizeof(%s::%s)", name, member), int(field.Type.Size()))
		}
	}
}

// Library asserts the result and the parameters of each function.
func (c *Comparison) Library(library clib.Library) {
	for _, f := range library.Functions {
		types := []string{"Void"}
		if f.Type.NumOut() > 0 {
			types[0] = templateOf(f.Type.Out(0))
		}
		for parameter := range f.Type.Ins() {
			types = append(types, templateOf(parameter))
		}
		c.Constant(fmt.Sprintf("Function<%s>::fits(%s)", strings.Join(types, ", "), f.Name), 1)
	}
}

func templateOf(goType reflect.Type) string {
	switch goType.Kind() {
	case reflect.String:
		return "PointerTo<1>"
	case reflect.Pointer:
		return fmt.Sprintf("PointerTo<%d>", goType.Elem().Size())
	case reflect.Uintptr, reflect.UnsafePointer:
		return "Pointer"
	}
	return fmt.Sprintf("Number<%d>", goType.Size())
}

// Check fails the test for each assertion that does not hold.
func (c *Comparison) Check(t testing.TB) {
	t.Helper()
	compiler := testkit.Program(t, "g++", "g++")
	compile := func(assertions ...string) ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), compiler, "-std=c++17", "-fsyntax-only", "-x", "c++", "-")
		cmd.Stdin = strings.NewReader(templates + c.includes + strings.Join(assertions, "\n"))
		return cmd.CombinedOutput()
	}

	if out, err := compile(); err != nil {
		t.Logf("%v: %s", err, out)
		testkit.Need(t, errors.New("needs the headers of corosync and Ceph: run `.ci/deps headers`"))
	}
	if out, err := compile(c.assertions...); err != nil {
		t.Errorf("the declarations differ from the headers: %v\n%s", err, out)
	}
}
