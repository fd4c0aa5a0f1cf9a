# shellcheck shell=bash
# How kind gets its images. Docker and the node pull the base images, and Docker keeps the layers of earlier builds.

provide_base_images() { :; }

# build_once NAME IMAGES COMMAND...
build_once() { "${@:3}"; }

give_to_node() { kind load docker-image "$@"; }
