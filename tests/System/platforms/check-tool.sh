#!/usr/bin/env bash
# check-tool.sh HOST    runs redislock through the lifetime of a lease. HOST is the program that replaces "dotnet".
set -euo pipefail
host=$1
name=größe-東京

folder=$(mktemp -d)
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
redis-server --bind 127.0.0.1 --port "$port" --dir "$folder" --save '' >/dev/null &
redis=$!
trap 'kill "$redis"; wait "$redis"; rm -rf "$folder"' EXIT
until redis-cli -p "$port" ping >/dev/null 2>&1; do
  kill -0 "$redis"
  sleep 0.1
done

# Runs redislock, and stores what it prints in $output: expect EXIT_CODE ARGUMENT...
expect() {
  local status=0
  output=$("$host" src/RedisLocking.Cli/bin/Release/net11.0/redislock.dll "${@:2}" --json --redis "127.0.0.1:$port" --timeout 1m 2>&1) || status=$?
  echo "redislock $2 exited with code $status."
  [ "$status" -eq "$1" ] || fail "Expected exit code $1."
}

fail() {
  echo "$1 The output was: $output"
  exit 1
}

get_property() {
  python3 -X utf8 -c 'import json, sys; print(json.load(sys.stdin.buffer)[sys.argv[1]])' "$1" <<<"$output"
}

expect 0 acquire --key "$name" --ttl 10m
[ "$(get_property name)" = "$name" ] || fail "Expected the name $name."
lease=$(get_property lease)

expect 75 acquire --key "$name" --ttl 10m
expect 0 list
expect 0 renew "$lease"
expect 0 release "$lease"
expect 76 renew "$lease"
