#!/usr/bin/env bash
# Usage: eng/release.sh FOLDER [--repository URL] [--registry REGISTRY]
#
# Builds the files of a release from the current commit. It publishes nothing.
#
#   FOLDER               a new or empty folder for the files
#   --repository URL     the address that the packages and Source Link point to, as in https://github.com/OWNER/NAME
#   --registry REGISTRY  where the chart pulls the redis-locking-server image from, as in registry.example/team
#
# Requires Linux, Git, the .NET SDK, npm, and gcc or clang. It also uses Helm, and Python with pip and flit_core. If one of those is missing, it
# installs them with micromamba in artifacts/tools/release.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
folder=
repository=
registry=

fail() {
  echo "$1" >&2
  exit "${2:-1}"
}

fail_with_usage() {
  fail "$1"$'\n'"$(print_help | sed -n 1p)" 64
}

print_help() {
  sed -n '2,/^[^#]/ s/^# \?//p' "$0"
}

has_program() {
  command -v "$1" >/dev/null
}

parse_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help)
        print_help
        exit
        ;;
      --repository=* | --registry=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" ;;
      --repository)
        parse_repository "${2:-}"
        shift 2
        ;;
      --registry)
        parse_registry "${2:-}"
        shift 2
        ;;
      -*) fail_with_usage "Unknown option '$1'." ;;
      *)
        [ -z "$folder" ] || fail_with_usage "Unexpected argument '$1'. Specify only one folder."
        folder=$1
        shift
        ;;
    esac
  done
  [ -n "$folder" ] || fail_with_usage "Specify the folder for the files."
  folder=$(realpath --canonicalize-missing -- "$folder")
}

parse_repository() {
  repository=${1%/}
  repository=${repository%.git}
  # The message omits the value, because a rejected address might contain a password.
  [[ $repository =~ ^https://[a-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9._-]+)+$ ]] ||
    fail_with_usage "--repository must be an HTTPS address without credentials, as in https://github.com/OWNER/NAME."
}

parse_registry() {
  # An image name must be lowercase, whereas the name of its owner often isn't.
  registry=${1%/}
  registry=${registry,,}
  [[ $registry =~ ^[a-z0-9][a-z0-9.-]*(:[0-9]+)?(/[a-z0-9._-]+)*$ ]] ||
    fail_with_usage "--registry must be a host with an optional path, as in registry.example/team."
}

check_prerequisites() {
  local program changes
  [ ! -e "$folder" ] || [ -z "$(ls -A "$folder")" ] || fail "'$folder' isn't an empty folder. Specify a new or empty folder."
  changes=$(git -C "$root" status --porcelain --untracked-files=no) || fail "A release requires Git and a clone of the repository."
  [ -z "$changes" ] || fail "The clone has uncommitted changes, which the release wouldn't include. Commit or stash them."
  for program in dotnet npm; do
    has_program "$program" || fail "A release requires $program, which wasn't found." 69
  done
  has_program gcc || has_program clang || fail "A release requires gcc or clang, and neither was found." 69
}

install_missing_tools() {
  local tools=$root/artifacts/tools/release
  PATH=$tools/bin:$PATH
  if has_program helm && python3 -c 'import flit_core, pip' 2>/dev/null; then
    return
  fi

  has_program micromamba || fail "A release requires Helm, and Python with pip and flit_core. Install them, or install micromamba." 69
  echo "== Installing Helm and Python in $tools"
  micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge kubernetes-helm=4 python=3.11 pip 'flit-core>=3.11,<5'
  hash -r
}

# A separate clone keeps untracked files and earlier build output out of the release, and the addresses out of the working tree.
enter_temporary_clone() {
  git init --quiet "$work/source"
  cd "$work/source"
  git fetch --quiet --depth 1 "$root" HEAD
  git checkout --quiet --detach FETCH_HEAD
  # Source Link reads the address from the remote.
  [ -z "$repository" ] || git remote add origin "$repository"
}

build_chart() {
  echo "== Helm chart"
  cp LICENSE charts/redis-locking
  helm package charts/redis-locking --destination "$files" >/dev/null
}

build_clients() {
  echo "== Python client"
  cp LICENSE src/python
  python3 -m pip wheel --quiet --no-index --no-build-isolation --disable-pip-version-check --wheel-dir "$files" ./src/python

  echo "== TypeScript client"
  cp LICENSE src/typescript
  (
    cd src/typescript
    export npm_config_audit=false npm_config_fund=false npm_config_loglevel=error
    npm run prepare
    # The archive contains only the compiled client, and npm warns users about a package that has a prepare script.
    npm pkg delete scripts devDependencies
    npm pack --pack-destination "$files"
  ) >/dev/null
}

# The tests of a release run the analyzers, which don't affect the output.
build_packages() {
  echo "== NuGet packages"
  dotnet pack eng/Packages.slnf --configuration Release --output "$files" --nologo --verbosity quiet -p:RunAnalyzers=false \
    -p:RepositoryUrl="$repository" -p:RepositoryCommit="$(git rev-parse HEAD)"
}

build_native_tool() {
  local version runtime
  echo "== Native tool"
  version=$(dotnet msbuild src/RedisLocking.Cli -getProperty:Version)
  runtime=$(dotnet msbuild src/RedisLocking.Cli -getProperty:NETCoreSdkPortableRuntimeIdentifier)
  eng/build-redislock.sh . >"$work/native.log" || fail "$(cat "$work/native.log")"
  cp artifacts/redislock-build/published/THIRD-PARTY-NOTICES.txt .
  tar --create --gzip --owner 0 --group 0 --file "$files/redislock-$version-$runtime.tar.gz" redislock LICENSE THIRD-PARTY-NOTICES.txt
}

parse_arguments "$@"
check_prerequisites
install_missing_tools
mkdir -p "$folder"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files
mkdir "$files"

# This MSBuild property removes local paths from the assemblies and symbols.
export ContinuousIntegrationBuild=true

enter_temporary_clone
eng/set-addresses.sh "$repository" "$registry"
build_chart
build_clients
build_packages
build_native_tool

# The files are moved last, so a failed build leaves no partial release.
(cd "$files" && sha256sum -- *) >"$work/SHA256SUMS"
mv "$files"/* "$work/SHA256SUMS" "$folder"
echo "The release is in $folder."
