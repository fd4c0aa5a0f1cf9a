# shellcheck shell=bash
# What must happen before the node starts, because it has no network. The command sources this with its parts in "$@".

if [ "$(id -u)" -ne 0 ] || [ ! -d /sys/fs/cgroup/memory ]; then stop "The pods command requires either a Docker daemon for kind, or root and cgroup v1."; fi

# restore PROJECT OPTION...
restore() {
  dotnet restore "$@" --packages artifacts/pods/nuget --artifacts-path artifacts/pods/restored --verbosity quiet --disable-build-servers ||
    stop "The packages of $1 could not be restored."
}

restore src/RedisLocking.Server --use-current-runtime -p:PublishReadyToRun=true
if is_among upgrade "$@"; then restore "${results:?}/released-source/src/RedisLocking.Server" --use-current-runtime -p:PublishReadyToRun=true; fi
if is_among compose "$@"; then restore samples/UserRegistration && restore samples/UserRegistration/PointsService; fi
