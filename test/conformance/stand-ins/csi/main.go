// Stand-ins for two programs that upstream's storage and DRA tests name and the module proxy does not serve. The name by which
// this program is called chooses: `csi-attacher`, or else `hostpathplugin`.
package main

import (
	"os"
	"path/filepath"
)

func main() {
	if filepath.Base(os.Args[0]) == "csi-attacher" {
		runAttacher()
	} else {
		runDriver()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
