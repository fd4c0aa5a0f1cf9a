# shellcheck shell=bash
# tests/run.sh databases [DATABASE]... [--no-build] [-- OPTION...]
#
# Runs the tests with the trait Category=Databases, and the other tests of these databases:
#
# DATABASE  mongodb     the tests of RedisLocking.MongoDB, and the crash matrix
#           mysql       the contracts of the SQL fence and of EF Core, and the crash matrix. The system tier and efcore10 run them on MariaDB
#           sqlserver   the contracts of the SQL fence and of EF Core, and the oracle, on the server in SQLSERVER_CONNECTION_STRING.
#                       Its user needs CREATE ANY DATABASE, ALTER ANY CONNECTION and VIEW SERVER STATE
#
# The default is mongodb and mysql. Options after "--" are passed to xunit, as in: -- -method '*killed*'

. tests/Support/parts/jobs.sh

# One line for each run: the project, its output folder, and the classes.
runs_of() {
  case $1 in
    mongodb) printf '%s\n' 'MongoDB.Tests net11.0 *' 'ExactlyOnce.Tests net11.0 *Mongo*' ;;
    mysql) printf '%s *MySql*\n' 'Fencing.Tests net11.0' 'EntityFrameworkCore.Tests efcore10' 'ExactlyOnce.Tests efcore10' ;;
    sqlserver) printf '%s\n' 'Fencing.Tests net11.0 *SqlServer*' 'EntityFrameworkCore.Tests net11.0 *.SqlServer.*' ;;
  esac
}

databases=() builds=true
# shellcheck disable=SC2034 # run_tests reads the options.
while [ $# -gt 0 ]; do
  case $1 in
    mongodb | mysql | sqlserver) databases+=("$1") ;;
    --no-build) builds=false ;;
    --) options=("${@:2}") && break ;;
    *) usage "'$1' is not a database or an option." ;;
  esac
  shift
done
[ ${#databases[@]} -gt 0 ] || databases=(mongodb mysql)

if is_among sqlserver "${databases[@]}" && [ -z "${SQLSERVER_CONNECTION_STRING:-}" ]; then
  usage "Set SQLSERVER_CONNECTION_STRING to the connection string of your SQL Server."
fi
require "${databases[@]}"

if $builds; then
  read -ra projects < <(for database in "${databases[@]}"; do runs_of "$database"; done | awk '$2 != "efcore10" { print $1 }' | sort -u | xargs)
  build_projects "${projects[@]}"
fi

# The solution's build doesn't include this one, so --no-build doesn't apply to it.
if is_among mysql "${databases[@]}"; then build_for_efcore10 || exit "${stopped:?}"; fi

for database in "${databases[@]}"; do
  path=$PATH
  [ "$database" = sqlserver ] || path=$(conda_bin "$database"):$PATH
  while read -r project folder classes; do
    PATH=$path run_tests "$database, $project" "$project" "$folder" -class "$classes"
  done < <(runs_of "$database")
done
