# shellcheck shell=bash
# docker-compose.yml in containers. The clients run in a container of the same network.

: "${clients_image:?}"

compose() { docker-compose --ansi never --progress quiet --file docker-compose.yml --file tests/System/pods/without-ports.yml "$@"; }

start_compose() {
  local images built
  mapfile -t images < <(compose config --images | grep -v "^${COMPOSE_PROJECT_NAME:?}-")
  built=$(compose config --images | grep "^$COMPOSE_PROJECT_NAME-" | xargs)
  provide_base_images "${images[@]}"
  # One at a time, so that each finds the layers of the one before.
  build_once compose "$built" compose --parallel 1 build
  compose up --no-build --wait --wait-timeout 300 || { compose logs --tail 5 && return 1; }
}

# interrupt restart|kill SERVICE
interrupt() {
  compose "$@"
  compose up --no-build --wait --wait-timeout 120
}

# in_network "PROGRAM..." DISTURBANCE...
in_network() {
  local project=(--network "${COMPOSE_PROJECT_NAME}_default" --label "com.docker.compose.project=$COMPOSE_PROJECT_NAME")
  beside "docker run --rm --interactive ${project[*]} $clients_image python $1" "${@:2}"
}

# registers_once strict|outage DISTURBANCE...
registers_once() {
  local duplicates
  in_network "registrations.py http://nginx $1" "${@:2}"
  duplicates=$(compose exec -T postgres psql --username users --tuples-only --no-align --command 'SELECT count(*) - count(DISTINCT name) FROM users')
  [ "$duplicates" = 0 ]
}

# Otherwise the duplicates would not have met on two servers.
both_servers_have_answered() {
  local server address
  for server in api-1 api-2; do
    address=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$(compose ps --quiet "$server")")
    compose exec -T nginx netstat -tn | says " $address:8080 " cat
  done
}

check_compose() {
  prepare "The compose file builds and starts" start_compose
  check "Duplicate registrations through nginx store one user" registers_once strict sleep 5
  check "nginx sent requests to both servers" both_servers_have_answered
  check "Duplicate registrations store one user while a server is killed" registers_once outage interrupt kill api-1
  check "Duplicate registrations store one user while Redis restarts" registers_once outage interrupt restart redis
  check "The locks of the service survive its restart" in_network "locks.py http://locks:8080 outage" interrupt restart locks
  check "The locks of the service survive a restart of Redis" in_network "locks.py http://locks:8080 outage" interrupt restart redis
}
