#!/bin/sh
# Builds the real programs of programs.txt with Go 1.26 or newer, each that is not there yet; says which could not be built.
#   sh test/homelab/build.sh <folder> [program...]     all, unless some are named
#   sh test/homelab/build.sh <folder> --kinds          only fetches their custom kinds
set -eu
dir=${1:?a folder for the programs}
shift
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$dir/bin" "$dir/kinds" "$dir/modules"
openapi=k8s.io/kube-openapi@v0.0.0-20260317180543-43fb72c5454a
export CGO_ENABLED=0 GOFLAGS=-mod=mod GOWORK=off GOGC=400
# The programs have little to do, and optimising them takes most of the build's time.
quickly='all=-N -l -dwarf=false'

# What a program's own go.mod replaces and it cannot do without. Flux gets an earlier patch of `artifact` than it names, since
# not every proxy serves that one.
replacements() {
  digest=github.com/opencontainers/go-digest artifact=github.com/fluxcd/pkg/artifact
  case $1 in
  */fluxcd/*) echo "-replace $digest=$digest@v1.0.1-0.20220411205349-bde1400a84be -replace $artifact=$artifact@v0.18.0" ;;
  */node-feature-discovery) echo "-replace $1/api/nfd=$1/api/nfd@v0.20.1" ;;
  esac
}

grep -v '^#' "$here/programs.txt" | while read -r name version package kinds; do
  [ -e "$dir/bin/$name" ] && continue
  case " $* " in '  ' | ' --kinds ' | *" $name "*) ;; *) continue ;; esac
  module=${version%@*}
  folder=$dir/modules/$(echo "$version" | tr / _)
  # A module of our own that requires the program's: `go install` refuses modules that replace others.
  if [ ! -e "$folder/go.mod" ]; then
    mkdir -p "$folder"
    printf 'module homelab\n\ngo 1.26\n' >"$folder/go.mod"
    # kube-openapi has no releases: where this tag, made by mistake, is asked for, programs replace it as here.
    (cd "$folder" && go mod edit -require "$version" -replace "k8s.io/kube-openapi@v0.31.0=$openapi" $(replacements "$module"))
  fi
  if [ -n "$kinds" ]; then
    source=$(cd "$folder" && go mod download -json "$version" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')
    # Some are templates of a chart, in their labels alone.
    for file in $(grep -l '^kind: CustomResourceDefinition' "$source/$kinds"/*.yaml); do
      echo ---
      sed '/{{/d' "$file"
    done >"$dir/kinds/$name.yaml"
  fi
  [ "$*" != --kinds ] || continue
  [ "$package" = . ] && package=$module || package=$module/$package
  if (cd "$folder" && nice go build -trimpath -gcflags "$quickly" -ldflags '-s -w' -o "$dir/bin/$name" "$package" 2>"$folder/$name.log"); then
    echo "built $name"
  else
    echo "cannot build $name: $(tail -n 1 "$folder/$name.log")"
  fi
done
