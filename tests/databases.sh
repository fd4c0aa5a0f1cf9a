#!/usr/bin/env bash
# Runs tests on the databases that tests/run.sh does not install:
#
#   tests/databases.sh [DATABASE]... [--no-build] [-- OPTION...]
#
# DATABASE  mongodb     the tests of RedisLocking.MongoDB, and the crash matrix
#           mysql       the contracts of the SQL fence and of EF Core, and the crash matrix. tests/run.sh runs them on MariaDB
#           sqlserver   the contracts of the SQL fence on the server in SQLSERVER_CONNECTION_STRING, whose user may create databases
#
# The default is mongodb and mysql, which micromamba installs from conda-forge into artifacts/servers. The crash matrix also needs redis-server,
# and the contracts need PostgreSQL. The options after "--" go to xunit, as in: -- -method '*killed*'
#
# The output ends with one line for each run, and then "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/runs.sh

usage() {
  printf '%s\n' "$1" "Usage: tests/databases.sh [mongodb|mysql|sqlserver]... [--no-build] [-- OPTION...]" >&2
  exit 64
}

folder_of() {
  echo "$PWD/artifacts/servers/$1"
}

# One line for each run: the project, and the classes.
runs_of() {
  case $1 in
    mongodb) printf '%s\n' 'MongoDB.Tests *' 'ExactlyOnce.Tests *Mongo*' ;;
    mysql) printf '%s *MySql*\n' Fencing.Tests EntityFrameworkCore.Tests ExactlyOnce.Tests ;;
    sqlserver) echo 'Fencing.Tests *SqlServer*' ;;
  esac
}

install_database() {
  case $1 in
    mongodb) install_conda "$(folder_of "$1")" mongodb=8 mongod "link an installation of MongoDB as $(folder_of "$1")" ;;
    mysql) install_conda "$(folder_of "$1")" mysql-server=9 mysqld "link an installation of MySQL as $(folder_of "$1")" ;;
    sqlserver) [ -n "${SQLSERVER_CONNECTION_STRING:-}" ] || usage "Set SQLSERVER_CONNECTION_STRING to the connection string of your SQL Server." ;;
  esac
}

databases=() options=() builds=true
while [ $# -gt 0 ]; do
  case $1 in
    mongodb | mysql | sqlserver) databases+=("$1") ;;
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) usage "'$1' is no database and no option." ;;
  esac
  shift
done
[ ${#databases[@]} -gt 0 ] || databases=(mongodb mysql)

for database in "${databases[@]}"; do install_database "$database"; done

if $builds; then
  read -ra projects < <(for database in "${databases[@]}"; do runs_of "$database"; done | cut -d ' ' -f 1 | sort -u | xargs)
  build_projects "${projects[@]}"
fi

for database in "${databases[@]}"; do
  while read -r project classes; do
    PATH=$(folder_of "$database")/bin:$PATH run_tests "$database, $project" "$project" net10.0 -class "$classes"
  done < <(runs_of "$database")
done
summarize
