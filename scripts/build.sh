#!/bin/sh
# Makes what boards run, as scripts/build.ts says, after what that needs.
#   sh scripts/build.sh [folder]     (default: dist)
set -eu
folder=$(realpath -m "${1:-$(dirname "$0")/../dist}")
cd "$(dirname "$0")/.."
sh scripts/setup.sh --build
node_modules/.bin/node scripts/build.ts "$folder"
