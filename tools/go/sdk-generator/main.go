// Writes an SDK as `pulumi package add` does, with the same generators. That command calls them through a language
// host, and the hosts that the toolchain builds from source are too old for it.
//
// Usage: sdk-generator python|go FOLDER < schema.json
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	golang "github.com/pulumi/pulumi/pkg/v3/codegen/go"
	"github.com/pulumi/pulumi/pkg/v3/codegen/python"
	"github.com/pulumi/pulumi/pkg/v3/codegen/schema"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		// Pulumi's packages redirect the standard logger.
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("usage: sdk-generator python|go FOLDER < schema.json")
	}
	files, err := generate(args[0])
	if err != nil {
		return err
	}
	for name, contents := range files {
		path := filepath.Join(args[1], name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, contents, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// generate fails on warnings too, so that the tests notice them.
func generate(language string) (map[string][]byte, error) {
	var spec schema.PackageSpec
	if err := json.NewDecoder(os.Stdin).Decode(&spec); err != nil {
		return nil, fmt.Errorf("cannot read the schema: %w", err)
	}
	pkg, diagnostics, err := schema.BindSpec(spec, schema.NewNullLoader(), schema.ValidationOptions{})
	if err != nil {
		return nil, err
	}
	if len(diagnostics) > 0 {
		return nil, diagnostics
	}
	pkg.SupportPack = true
	switch language {
	case "python":
		return python.GeneratePackage("sdk-generator", pkg, nil, nil)
	case "go":
		return golang.GeneratePackage("sdk-generator", pkg, nil)
	}
	return nil, fmt.Errorf("unknown language %q", language)
}
