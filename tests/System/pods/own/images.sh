# shellcheck shell=bash
# How a node without a network gets its images. It starts empty, so the images that take minutes to build are kept in artifacts/pods.

stand_in() { docker image inspect "$1" >/dev/null 2>&1 || bash tests/System/pods/own/stand-in.sh "$1"; }

provide_base_images() {
  local image
  for image in pause "$@"; do stand_in "$image"; done
  give_to_node pause "$@"
}

give_to_node() { docker save "$@" | ctr images import -; }

# Changes when an image would: with the files that a build sees, with the stand-ins, or with the SDK. A release has its commit in its name.
fingerprint() {
  {
    [[ $1 == released-* ]] || git ls-files -z --cached --others --exclude-standard -- . ':!tests' ':!docs' ':!charts' ':!*.md' | xargs -0 sha256sum 2>&1
    cat tests/System/pods/own/stand-in.sh
    dotnet --list-sdks
  } | sha256sum | cut -c 1-16
}

# Runs the command that builds the images, unless an earlier run has built the same: build_once NAME IMAGES COMMAND...
build_once() {
  local file images image
  file=artifacts/pods/$1.$(fingerprint "$1").tar
  read -ra images <<<"$2"
  if [ -f "$file" ]; then docker load --input "$file" && return; fi

  while read -r image; do stand_in "$image"; done < <(grep -oh 'mcr\.microsoft\.com/[^ ]*' src/RedisLocking.Server/Dockerfile samples/Dockerfile)
  "${@:3}"
  rm -f "artifacts/pods/$1".*.tar
  docker save --output "$file" "${images[@]}"
}
