#!/usr/bin/env bash
# stand-in.sh IMAGE
#
# Makes a stand-in for a base image from the programs of this machine. It has the user and the variables of the real image and a BusyBox
# shell, but this machine's C library in place of musl, and this machine's version of each program.
set -euo pipefail

image=$1 changes=(--change 'ENV PATH=/bin')
root=$(mktemp --directory /var/lib/stand-in.XXXXXX)

instruct() { changes+=(--change "$*"); }

copy() { tar --create --directory / "${@#/}" | tar --extract --directory "$root"; }

# ldd fails for a static program.
libraries_of() {
  { ldd "$@" 2>/dev/null || true; } | awk '/^\t/' | { grep -o '/[^ ]*' || true; } | sort -u | xargs -r cp --dereference --parents --target-directory "$root"
}

add_programs() {
  local program
  for program in "$@"; do
    program=$(command -v "$program")
    cp --remove-destination --dereference "$program" "$root/bin"
    libraries_of "$program"
  done
}

# add_script NAME TEXT
add_script() { printf '#!/bin/sh\nset -e\n%s\n' "$2" >"$root/bin/$1" && chmod +x "$root/bin/$1"; }

# add_user NAME USER_ID GROUP_ID
add_user() {
  echo "$1:x:$2:$3::/home/$1:/bin/sh" >>"$root/etc/passwd"
  echo "$1:x:$3:" >>"$root/etc/group"
}

add_shell() {
  local name
  chmod 755 "$root"
  mkdir "$root"/{bin,etc,root}
  mkdir --mode 1777 "$root/tmp"
  add_programs busybox
  for name in $(busybox --list); do [ -e "$root/bin/$name" ] || ln -s busybox "$root/bin/$name"; done
  echo 'root:x:0:0::/root:/bin/sh' >"$root/etc/passwd"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
}

# add_dotnet [FOLDER_OF_THE_SDK]...
add_dotnet() {
  local dotnet part
  dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")")
  mkdir -p "$root/usr/share/dotnet"
  for part in dotnet host shared "$@"; do cp --archive "$dotnet/$part" "$root/usr/share/dotnet"; done
  ln -s /usr/share/dotnet/dotnet "$root/bin/dotnet"
  libraries_of "$dotnet/dotnet" "$dotnet"/shared/Microsoft.NETCore.App/*/lib{coreclr,System.Native}.so /usr/bin/openssl
  add_user app 1654 1654
  instruct ENV APP_UID=1654 ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true
}

make_sdk() {
  add_dotnet sdk sdk-manifests packs
  mkdir -p "$root/root/.nuget/NuGet"
  cp --archive artifacts/pods/nuget "$root/root/.nuget/packages"
  echo '<configuration><packageSources><clear /><add key="none" value="/tmp" /></packageSources></configuration>' >"$root/root/.nuget/NuGet/NuGet.Config"
  instruct ENV DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
}

# As in the real image, a program finds ICU only after "apk add".
make_runtime() {
  add_dotnet
  mkdir "$root/icu-libs"
  cp --archive /usr/lib/*-linux-gnu/libicu{data,i18n,uc}.so.* "$root/icu-libs"
  add_script apk '[ "$*" = "add --no-cache icu-libs" ]; mv /icu-libs/* /lib'
}

make_redis() {
  add_programs redis-cli getent
  cp --dereference "$(command -v redis-server)" "$root/redis-server"
  libraries_of "$root/redis-server"
  add_user redis 999 1000
  install --directory --owner 999 --group 1000 "$root/data"
  # The real image is compiled without the protected mode, which matters only where no file sets a password.
  # shellcheck disable=SC2016
  add_script redis-server '[ -f "$1" ] || set -- "$@" --protected-mode no; exec /redis-server "$@"'
  instruct WORKDIR /data
}

make_postgres() {
  local programs
  programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)
  copy "$programs"/{initdb,postgres,pg_isready,psql} "${programs%/bin}"/lib/*.so /usr/share/{postgresql,zoneinfo}
  libraries_of "$programs"/{initdb,postgres,pg_isready,psql}
  add_user postgres 70 70
  install --directory --owner 70 --group 70 --mode 700 "$root/var/lib/postgresql/data" "$root/var/run/postgresql"
  cp "$(dirname "$0")/start-postgres.sh" "$root/bin"
  instruct ENV "PATH=$programs:/bin" PGDATA=/var/lib/postgresql/data
  instruct USER postgres
  instruct CMD '["sh", "/bin/start-postgres.sh"]'
}

# The program in conda's "bin" is a script.
make_nginx() {
  local nginx
  nginx=$(readlink -f "$(dirname "$(command -v nginx)")/../sbin/nginx")
  copy "$nginx"
  libraries_of "$nginx"
  add_user nginx 101 101
  mkdir -p "$root"/{etc/nginx/conf.d,var/{run,log,tmp}/nginx}
  echo 'daemon off; user nginx; events {} http { access_log off; include /etc/nginx/conf.d/*.conf; }' >"$root/etc/nginx/nginx.conf"
  instruct ENV "LD_LIBRARY_PATH=${nginx%/*}/../lib"
  instruct CMD "[\"$nginx\", \"-p\", \"/\", \"-e\", \"stderr\", \"-c\", \"/etc/nginx/nginx.conf\"]"
}

make_python() {
  local python
  python=$(readlink -f /usr/bin/python3)
  copy "$python" "/usr/lib/${python##*/}"
  libraries_of "$python" "/usr/lib/${python##*/}"/lib-dynload/*.so
  ln -s "$python" "$root/bin/python"
}

add_shell
case $image in
  */dotnet/sdk:*) make_sdk ;;
  */dotnet/aspnet:*) make_runtime ;;
  redis:*) make_redis ;;
  postgres:*) make_postgres ;;
  nginx:*) make_nginx ;;
  python:*) make_python ;;
  curlimages/curl:*) add_programs /usr/bin/curl && add_user curl_user 100 101 && instruct USER curl_user ;;
  # It holds the namespaces of a pod.
  pause) instruct USER 65535:65535 && instruct ENTRYPOINT '["sh", "-c", "trap exit TERM; sleep 2147483647 & wait"]' ;;
  *) echo "There is no stand-in for $image." >&2 && exit 1 ;;
esac
tar --create --directory "$root" . | docker import "${changes[@]}" - "$image"
rm -rf "$root"
