#!/bin/sh
# `npm run flash`: `bramble flash` in a checkout, after the release that goes onto the cards. A Mac makes none: there the release
# and the folder of packages in dist/ are those that a Linux machine has made.
set -eu
cd "$(dirname "$0")/.."
if [ "$(uname -s)" = Linux ]; then
  sh scripts/setup.sh --build
  [ -e dist/bramble-arm64.tar.gz ] || sh scripts/release.sh
fi
node=node_modules/.bin/node
[ -x "$node" ] || node=node
exec "$node" src/main.ts flash "$@"
