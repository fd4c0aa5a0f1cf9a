# shellcheck shell=bash
# tests/run.sh install [TARGET]...
#
# Installs the programs that are missing for the targets, by default for all that CI runs. A target is a name from "tests/run.sh list", a
# target of "tests/run.sh only", a database, or a server such as conda:redis=7.
#
# When run as root, it installs Debian or Ubuntu packages. Otherwise, it prints the apt-get command. ESLint and most packages from
# conda-forge are installed in artifacts. The remaining tools are installed under ${XDG_CACHE_HOME:-~/.cache}.

debian_packages() {
  case $1 in
    redis-server | postgresql | pgbouncer | curl | busybox | openssl | python3 | shellcheck | git | jq | spin) echo "$1" ;;
    containerd | runc | iptables | conntrack) echo "$1" ;;
    wine64) echo wine64 wine ;;
    bwrap) echo bubblewrap ;;
    dockerd) echo docker.io ;;
    cni-plugins) echo containernetworking-plugins ;;
    ip) echo iproute2 ;;
    system-python) echo python3 ;;
    luacheck) echo lua-check ;;
    script) echo bsdutils ;;
    gcc | c-compiler) echo gcc libc6-dev ;;
    chromium) echo chromium-headless-shell ;;
    # This package has the server's programs, and no service.
    mariadb) echo mariadb-server-core ;;
  esac
}

apt_install() {
  [ $# -eq 0 ] || DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$@" >/dev/null
}

# The tests want PostgreSQL's programs, and not the cluster that Debian would create and start. An existing setting is the user's.
prevent_postgres_cluster() {
  local settings=/etc/postgresql-common/createcluster.conf
  [ -e $settings ] || { apt_install postgresql-common && sed -i 's/^#* *create_main_cluster.*/create_main_cluster = false/' $settings; }
}

install_as_root() {
  local package usual=()
  echo "Installing with apt-get: $*"
  apt-get update -qq
  if is_among postgresql "$@"; then prevent_postgres_cluster; fi
  for package in "$@"; do
    case $package in
      # Ubuntu lacks this package, which must not fail the others.
      chromium-headless-shell) apt_install "$package" ;;
      # It conflicts with an installed MySQL server, which apt-get must not remove.
      mariadb-server-core) apt_install --no-remove "$package" || advice+=("If MySQL's packages conflict with MariaDB, add another mariadbd to the PATH.") ;;
      # They recommend a graphical front end, and changes of the whole machine.
      spin | docker.io | wine | wine64) apt_install --no-install-recommends "$package" ;;
      *) usual+=("$package") ;;
    esac
  done
  apt_install "${usual[@]}"
}

install_debian_packages() {
  local need packages
  read -ra packages < <(for need in "${missing[@]}"; do debian_packages "$need"; done | xargs -n 1 | sort -u | xargs)
  if [ "$(id -u)" -eq 0 ] && has_program apt-get; then
    # The tests prefer the headless shell, because the whole browser needs several times its CPU time for each new profile.
    if is_among chromium "${needs[@]}" && is_present chromium && ! has_program chromium-headless-shell; then packages+=(chromium-headless-shell); fi
    [ ${#packages[@]} -eq 0 ] || install_as_root "${packages[@]}"
  elif [ ${#packages[@]} -gt 0 ]; then
    advice+=("Install the system packages, and run this command again. On Debian: sudo apt-get install ${packages[*]}")
  fi
}

# install_conda FOLDER PROGRAM PACKAGE...
install_conda() {
  local said
  if ! has_program micromamba; then
    advice+=("Install micromamba, or link an installation of ${*:3} as artifacts/$1, so that it has bin/$2.")
    return
  fi
  echo "Installing with micromamba: ${*:3}"
  said=$(micromamba create --yes --prefix "$PWD/artifacts/$1" --override-channels --channel conda-forge "${@:3}" 2>&1) || echo "$said" >&2
}

[ $# -gt 0 ] || set -- ci
mapfile -t requirements < <(for target in "$@"; do get_requirement "$target"; done)
set -- "${requirements[@]}"
for target in "$@"; do
  needs_of "$target" >/dev/null || usage "'$target' is not a target."
done
mapfile -t needs < <(all_needs "$@")
read -ra missing < <(missing_for "$@")
advice=()

node=$(pods_node)
install_debian_packages

# Where Debian starts the Docker daemon that it has installed, the command pods needs other programs.
[ "$(pods_node)" = "$node" ] || exec tests/run.sh install "$@"
for need in "${missing[@]}"; do
  if source=$(conda_source "$need"); then
    read -ra words <<<"$source"
    install_conda "${words[@]}"
  elif source=$(tools_script "$need"); then
    echo "Installing $need"
    bash "$source"
  fi
done

read -ra missing < <(missing_for "$@")
[ ${#missing[@]} -gt 0 ] || { echo "All required programs are installed." && exit 0; }
if is_among node "${missing[@]}" || is_among npm "${missing[@]}"; then advice+=("Install Node.js 26 or later, with npm."); fi
if is_among dotnet "${missing[@]}"; then advice+=("Install the .NET SDK that global.json specifies."); fi
printf '%s\n' "Still missing: ${missing[*]}" "${advice[@]}" >&2
exit 1
