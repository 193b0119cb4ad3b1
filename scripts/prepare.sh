#!/bin/sh
# What npm runs in a checkout after it has installed packages, and before it packs one: the schemas and the compiled code,
# made by the Node of the npm packages. The system's own may be too old to read TypeScript.
set -eu
cd "$(dirname "$0")/.."
# `npm install --global --install-links git+file:///...` tells every npm below it to work on the system's packages. Without
# --install-links npm leaves a link to a folder that it deletes (github.com/npm/cli/issues/9406).
unset npm_config_global
# `npm pack` in a fresh clone: this installs the packages, and npm then runs this script again.
[ -e node_modules/.package-lock.json ] || exec sh scripts/setup.sh --build >&2
sh scripts/link-node.sh
node=node_modules/.bin/node
[ -x "$node" ] || node=node
"$node" src/api/schema/generate.ts
"$node" scripts/build.ts
