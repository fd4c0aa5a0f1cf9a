# shellcheck shell=bash
# How the programs in "clients" run beside a disturbance.

clients_image=redis-locking-test-clients:test

build_clients() {
  provide_base_images python:3.11-alpine
  tar --create --directory src/python redislocking --directory ../../tests/System/pods/clients . | docker build --quiet --tag $clients_image -
}

# The program says when it is at work, and judges what it has seen when its input ends: beside "PROGRAM..." DISTURBANCE...
beside() {
  local program input output process said
  read -ra program <<<"$1"
  coproc { "${program[@]}"; }
  input=${COPROC[1]} process=$COPROC_PID
  exec {output}<&"${COPROC[0]}"
  read -r said <&"$output"
  [ "$said" = "at work" ] || { echo "$said" && cat <&"$output" && return 1; }
  "${@:2}"
  exec {input}>&-
  cat <&"$output"
  wait "$process"
}
