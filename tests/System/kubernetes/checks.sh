# shellcheck shell=bash
# How a check runs, and the steps that checks share. Each check has a release of its own. Its name is in $release, and is also the name
# of its Deployment.

chart=charts/redis-locking
# The commits of the oldest and the newest release.
releases=(16d1cf9 78800aae)
release='' passed=0 failed=0 failures=''
titles=() processes=()
at_a_time=3

# Starts a command that ends at its first failing step: check TITLE COMMAND...
check() {
  local index=${#titles[@]}
  [[ $1 == *"${only:-}"* ]] || return 0
  [ $((index - passed - failed)) -lt $at_a_time ] || finish_oldest_check
  release=redis-locking-$index
  (
    set -eE
    trap 'echo "Failed in ${FUNCNAME[*]:0:2}: $BASH_COMMAND" >&2' ERR
    "${@:2}"
  ) >"${results:?}/check-$index.log" 2>&1 &
  titles+=("$1") processes+=($!)
}

finish_oldest_check() {
  local index=$((passed + failed)) said
  if wait "${processes[index]}"; then
    passed=$((passed + 1))
    echo "ok      ${titles[index]}"
  else
    failed=$((failed + 1))
    said=$(echo "FAILED  ${titles[index]}" && tail -n 20 "$results/check-$index.log")
    echo "$said"
    failures+=$said$'\n'
  fi
}

# Waits for the checks that were started, and adds a line to the summary.
report() {
  while [ $((passed + failed)) -lt ${#titles[@]} ]; do finish_oldest_check; done
  record "$1" $passed $failed 0 "$failures"
  passed=0 failed=0 failures='' titles=() processes=()
}

# Each file is the output of "git archive COMMIT:charts/redis-locking". It is stored, because a shallow clone lacks the commit.
unpack_releases() {
  local commit
  for commit in "${releases[@]}"; do
    mkdir "$results/$commit"
    tar --extract --gzip --file "tests/System/kubernetes/released/$commit.tgz" --directory "$results/$commit" || stop "The chart of $commit cannot be unpacked."
  done
}

# Reading the API server's schemas takes most of Helm's time, so only has_known_fields does it.
install() { helm install "$release" "$chart" --disable-openapi-validation "$@"; }

install_released() { helm install "$release" "$results/$1" --disable-openapi-validation "${@:2}"; }

upgrade() { helm upgrade "$release" "$chart" --disable-openapi-validation "$@"; }

# Prints the answer of the last try.
eventually() {
  local end=$((SECONDS + 60)) said
  until said=$("$@" 2>&1); do
    [ $SECONDS -lt $end ] || { echo "$said" && return 1; }
    sleep 0.2
  done
  echo "$said"
}

field() { kubectl get "$1" --output "jsonpath={$2}"; }

# has OBJECT PATH VALUE
has() {
  local actual
  actual=$(field "$1" "$2")
  [ "$actual" = "$3" ] || { echo "$2 of $1 is '$actual', and not '$3'." && return 1; }
}

# says TEXT COMMAND...
says() {
  local said
  said=$("${@:2}" 2>&1) || { echo "$said" && return 1; }
  [[ $said == *"$1"* ]] || { echo "The output does not contain '$1': $said" && return 1; }
}

# Sets $refusal: fails_with TEXT COMMAND...
fails_with() {
  if refusal=$("${@:2}" 2>&1); then echo "The command succeeded, but was expected to fail: ${*:2}" && return 1; fi
  [[ $refusal == *"$1"* ]] || { echo "The error does not contain '$1': $refusal" && return 1; }
}

create_restricted_namespace() {
  kubectl create namespace locks
  kubectl label namespace locks pod-security.kubernetes.io/enforce=restricted
}

refuses_plain_pod() { eventually fails_with "violates PodSecurity" kubectl run plain --image none --dry-run=server; }

# Makes the upgrade with the code that its refusal prints: confirm TEXT OPTION...
confirm() {
  fails_with "$1" upgrade "${@:2}"
  upgrade "${@:2}" --set "$(grep -o '[a-z.-]*confirmUpgrade=[a-z0-9-]*' <<<"$refusal")"
}

has_pods() {
  [ "$(kubectl get pods --selector "app.kubernetes.io/instance=$release,$1" --output name | wc -l)" -eq "$2" ]
}

secrets() {
  kubectl get secret "$release-api-keys" "$release-redis" --output 'jsonpath={.items[*].metadata.uid} {.items[0].data.admin-key} {.items[1].data.*}'
}

keeps_secrets() {
  local before after
  before=$(secrets)
  "$@"
  after=$(secrets)
  [ "$after" = "$before" ]
}

# Reports what a kubelet would: set_ready POD True|False
set_ready() {
  kubectl patch pod "$1" --subresource status --type merge --patch \
    "{\"status\": {\"phase\": \"Running\", \"conditions\": [{\"type\": \"Ready\", \"status\": \"$2\", \"lastTransitionTime\": \"2000-01-01T00:00:00Z\"}]}}"
}

may_evict() {
  echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}" |
    kubectl create --raw "/api/v1/namespaces/locks/pods/$1/eviction?dryRun=All" --filename -
}
