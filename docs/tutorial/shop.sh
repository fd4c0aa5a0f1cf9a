# shellcheck shell=bash
# The bash functions for docs/getting-started.md. Load this file with the dot command, and call the functions in the Shop folder.

export ConnectionStrings__Redis=localhost:6379
export RedisLocking__Ttl=00:00:05

# shellcheck disable=SC2034 # The tutorial sends it as the idempotency key.
key=$RANDOM-$RANDOM

# Sends a registration, and prints its status code: register PORT NAME [CURL_OPTION...]
register() {
  curl -s --no-progress-meter --parallel --parallel-immediate -o response.txt -w '%{http_code}\n' \
    "localhost:$1/users" --json "{\"userName\": \"$2\"}" "${@:3}"
}

# Prints the stored user names.
list() {
  curl -s -w '\n' localhost:5001/users
}

# Starts an instance that logs to PORT.log, prints its process ID, and waits until it responds: serve PORT
serve() {
  dotnet bin/shop/Shop.dll --urls "http://localhost:$1" >"$1.log" 2>&1 &
  echo $!
  curl -s -o response.txt --retry 60 --retry-delay 1 --retry-all-errors "localhost:$1/users"
}

# Stops both instances.
stop() {
  kill -9 ${A:+"$A"} ${B:+"$B"} 2>/dev/null
  unset A B
}

# Deletes the database, builds the shop, and starts instances A and B.
restart() {
  stop
  rm -f shop.db*
  if ! dotnet build --output bin/shop >build.log; then
    cat build.log
    return 1
  fi
  A=$(serve 5001)
  B=$(serve 5002)
}

# Pauses A in the middle of Bob's registration for longer than the TTL, and registers Bob on B before A resumes.
pause_a() (
  echo "A returns $(register 5001 bob)" &
  until grep -q 'bob is new' 5001.log; do sleep 0.1; done
  kill -STOP "$A"
  sleep 6
  echo "B returns $(register 5002 bob)"
  kill -CONT "$A"
  wait
)
