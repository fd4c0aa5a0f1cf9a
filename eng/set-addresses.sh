#!/usr/bin/env bash
# Usage: eng/set-addresses.sh REPOSITORY_URL REGISTRY
#
# Writes the addresses of a release into the pages and manifests that are packaged. Either argument can be empty.
# eng/release.sh validates the arguments, and runs this script in a temporary clone.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ $# -ne 2 ]; then
  echo "Usage: eng/set-addresses.sh REPOSITORY_URL REGISTRY" >&2
  exit 64
fi

repository=$1
registry=$2
files_url=$repository/blob/$(git rev-parse HEAD)

# A package doesn't contain the files that its pages link to. Each relative link becomes absolute, or plain text if there is no address.
rewrite_links() {
  local page=$1
  local relative_link='\[([^]]+)\]\(([^#:)][^:)]*)\)'
  local path replacement
  path=$(dirname "$page")/'\2'
  if [ -n "$repository" ]; then
    replacement="[\\1]($files_url/$path)"
  else
    replacement="\\1 (\`$path\` in the repository)"
  fi

  # The second expression shortens src/NAME/../../docs to docs.
  sed -i -E -e "s|$relative_link|$replacement|g" -e "s|$(dirname "$page")/\.\./\.\./||g" "$page"
}

for page in src/*/README.md charts/*/README.md docs/analyzers.md; do
  rewrite_links "$page"
done

if [ -n "$repository" ]; then
  client_docs=$files_url/docs/service/clients.md
  sed -i "/^license = /a urls.Documentation = \"$client_docs\"\nurls.Source = \"$repository\"" src/python/pyproject.toml
  npm --prefix src/typescript pkg set homepage="$client_docs" repository.type=git repository.url="git+$repository.git" repository.directory=src/typescript
  printf 'home: %s\nsources:\n  - %s\n' "$repository" "$repository" >>charts/redis-locking/Chart.yaml
fi

if [ -n "$registry" ]; then
  sed -i "s|^  repository: redis-locking-server$|  repository: $registry/redis-locking-server|" charts/redis-locking/values.yaml
fi
