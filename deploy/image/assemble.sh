#!/bin/bash
# Assembles the image's file system in an empty directory. Run it on Debian, in a built checkout, with the packages that the
# Containerfile installs. /opt/quorate is the tree of the server packages, which is built unless TREE names one.
set -euo pipefail
umask 022

root=$(realpath -m "${1:?usage: assemble.sh DIRECTORY [TREE]}")
tree=${2:+$(realpath "$2")}
cd "$(dirname "$0")/../.."
if [[ -e $root && -n $(ls -A "$root") ]]; then
  echo "assemble.sh: $root is not empty." >&2
  exit 2
fi
app=$root/opt/quorate
# This needs root. image-archive.ts, which passes TREE, instead gives this owner to the directories with mode 775 when it packs them.
owner=(-o 1000 -g 0)
[[ -z $tree ]] || owner=()

# Copies a file of this system to the same path, with the copyright notice of its Debian package.
copy_system_file() {
  [[ -e $root$1 ]] || install -D "$1" "$root$1"
  local real
  real=$(realpath "$1")
  system_files+=("$real" "${real#/usr}")
}

copy_libraries_of() {
  local libraries library
  libraries=$(ldd "$@" | grep -oP '(?:^\s+|=> )\K/\S+' | sort -u)
  for library in $libraries; do copy_system_file "$library"; done
}

add_directories() {
  mkdir -p "$root"/{dev,etc,proc,sys,usr/{bin,lib,lib64,local/bin}} "$app"
  for name in bin lib lib64; do ln -s "usr/$name" "$root/$name"; done
  install -d -m 1777 "$root/tmp"
  # The ID is that of ZooKeeper's image, so that its volumes can be used. Group 0 is for platforms that assign a random user.
  install -d "${owner[@]}" -m 775 "$root"/{backup,conf,data,datalog}
  printf '%s\n' 'root:x:0:0::/:/bin/sh' 'zookeeper:x:1000:1000::/:/bin/sh' >"$root/etc/passwd"
  printf '%s\n' 'root:x:0:' 'zookeeper:x:1000:' >"$root/etc/group"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
  # The paths of Bitnami's and Confluent's images. A new volume gets the owner of its directory.
  install -d "${owner[@]}" -m 775 "$root"/{bitnami/zookeeper{,/data},opt/bitnami/zookeeper/{conf,logs},var/lib/zookeeper{,/data,/log},etc/zookeeper/secrets}
  echo "This volume was created from Quorate's image, so its empty folders are not old mount points." >"$root/var/lib/zookeeper/.quorate"
  install -D -t "$root/usr/local/libexec" deploy/image/libexec/*
  for name in {,opt/bitnami/scripts/zookeeper/}{entrypoint,run}.sh opt/bitnami/scripts/zookeeper/healthcheck.sh \
    opt/bitnami/zookeeper/bin/zk{Cli,Server}.sh etc/confluent/docker/run usr/bin/{cub,curl,pgrep,zookeeper-shell}; do
    mkdir -p "$(dirname "$root/$name")"
    ln -s /usr/local/libexec/vendor-command.sh "$root/$name"
  done
}

add_quorate() {
  if [[ -n $tree ]]; then cp -alT "$tree" "$app"; else node --experimental-strip-types scripts/packaging/main.ts --tree "$app"; fi
  ln -s /opt/quorate/runtime/node "$root/usr/local/bin"
  ln -s ../libexec/quorate.sh "$root/usr/local/bin/quorate"
  install deploy/image/bin/* "$root/usr/local/bin"
  # Commands written for ZooKeeper's image call bin/zkServer.sh relative to the working directory, which is / here.
  ln -s ../local/bin/zk{Cli,Server}.sh "$root/usr/bin"
  install deploy/image/docker-entrypoint.sh "$root"
}

add_programs() {
  # The timeout of BusyBox orphans a process at each call, which stays a zombie because the server does not reap it. GNU's does not.
  local kerberos addons applet file programs=(/bin/bash /bin/busybox /bin/nc.openbsd /usr/bin/timeout)
  # Loaded at run time, so no program lists it.
  kerberos=$(PATH=$PATH:/sbin ldconfig -p | awk '$1 == "libgssapi_krb5.so.2" && !found++ { print $NF }')
  for file in "${programs[@]}" "${kerberos:?install libgssapi-krb5-2}"; do copy_system_file "$file"; done
  # Health checks written for ZooKeeper's image use options, such as -z, that the nc of BusyBox lacks.
  ln -s nc.openbsd "$root/bin/nc"
  for applet in $(busybox --list); do
    [[ -e $root/bin/$applet ]] || ln -s busybox "$root/bin/$applet"
  done
  mapfile -t addons < <(find "$app" -name '*.node')
  copy_libraries_of "$app/runtime/node" "${programs[@]}" "$kerberos" "${addons[@]}"
}

# Records the Debian packages that files came from, where vulnerability scanners look for them, and their licences.
add_package_records() {
  local package
  install -D -m 644 /usr/lib/os-release "$root/etc/os-release"
  mkdir -p "$root/var/lib/dpkg/status.d"
  # Each file is registered under only one of its two paths, so dpkg-query always reports failures.
  for package in $(dpkg-query --search "${system_files[@]}" 2>/dev/null | grep -v '^diversion' | sed 's|: .*||' | sort -u); do
    # A library is named with its architecture, because the system may have it for several.
    dpkg-query --status "$package" >"$root/var/lib/dpkg/status.d/${package%:*}"
    package=${package%:*}
    if [[ -e /usr/share/doc/$package/copyright ]]; then
      install -D -m 644 "/usr/share/doc/$package/copyright" "$root/usr/share/doc/$package/copyright"
    fi
  done
}

system_files=()
add_directories
add_quorate
add_programs
add_package_records
