# shellcheck shell=bash disable=SC2034
# Every job sources this file first. It changes to the root of the repository, and loads what most jobs need.

command=${0##*/}
root=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root" || exit
image=agent/target/holdfast
jdk_wanted=25
# Programs that were unpacked rather than installed. pom.xml adds this directory to the tests' PATH.
lab_bin=$root/lab/target/bin
export PATH=$lab_bin:$PATH:/usr/sbin:/sbin
native=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')

say() { printf '%s\n' "$*" >&2; }
die() { say "dev: $*"; exit 1; }
# Arguments are checked before anything is installed or built, so that a mistake has no side effects.
usage_error() { say "dev: $*"; exit 2; }

require_no_arguments() {
  [ $# -eq 0 ] || usage_error "$command takes no arguments"
}

# require_value OPTION [VALUE]
require_value() {
  [[ -n ${2:-} && $2 != -* ]] || usage_error "$1 requires a value"
}

. scripts/lib/apt.sh
. scripts/lib/setup.sh
. scripts/lib/build.sh
