# shellcheck shell=bash
# tests/run.sh faults [--minutes N] [--seed S] [--topology NAME] [--faults WORD,WORD] [--client least|newest|VERSION] [--no-build]
#
# Runs a long fault campaign on all topologies.
#
# Default: 60 minutes, seed 1, all faults, the newest StackExchange.Redis. --faults injects only the faults whose names contain one of the words.
# Prints the counts for each topology when it completes, and a summary table at the end. The exit code is 0 if there was no violation. A
# violation is printed with its seed and the shortest excerpt, and drawn as an SVG whose path is printed.
# With --no-build it uses the last build and its client, so multiple campaigns can run concurrently.

require faults
set -e

client_version() {
  sed -nE "s|.*<$1[^>]*>([0-9.]+)</$1>.*|\1|p" Directory.Packages.props
}

client=newest
builds=true
arguments=(campaign)
while (($#)); do
  if [[ $1 == --client ]]; then
    client=${2:?--client requires least, newest or a version}
    shift
  elif [[ $1 == --no-build ]]; then
    builds=false
  else
    arguments+=("$1")
  fi
  shift
done
case $client in
  least) client=$(client_version LeastStackExchangeRedisVersion) ;;
  newest) client=$(client_version StackExchangeRedisVersion) ;;
esac

if $builds; then
  echo "StackExchange.Redis $client"
  dotnet build tests/System/RedisLocking.FaultTests --configuration Release --nologo --verbosity quiet -p:StackExchangeRedisVersion="$client"
fi
exec dotnet tests/System/RedisLocking.FaultTests/bin/Release/net11.0/RedisLocking.FaultTests.dll "${arguments[@]}"
