#!/bin/bash
# Starts and probes the server in a container. It accepts the ZOO_* variables of ZooKeeper's official image, with the same defaults.
# See docs/operations/containers.md.
set -euo pipefail
# The lists in ZOO_SERVERS and ZOO_CFG_EXTRA are split into words, and may contain `*`.
set -f

conf_dir=${ZOO_CONF_DIR:-/conf}
data_dir=${ZOO_DATA_DIR:-/data}
data_log_dir=${ZOO_DATA_LOG_DIR:-/datalog}
# On the data volume, because the root file system may be read-only and a reconfiguration rewrites the file.
generated=$data_dir/conf/zoo.cfg
config=$conf_dir/zoo.cfg
[[ -e $config ]] || config=$generated

fail() {
  echo "zkServer.sh: $3 ($2)" >&2
  exit "$1"
}

# Prints the last value of a key in a file, or nothing. The key is a regular expression.
value_in() {
  [[ ! -f $1 ]] || sed -nE "s/^[[:space:]]*$2[[:space:]]*[=:][[:space:]]*([^[:space:]]*).*/\1/p" "$1" | tail -n 1
}

# Whether the server gets its ID and its peers from the ensemble. The arguments are options of `quorate server`.
joins() {
  local pattern='(^|[[:space:]=])(--(join([[:space:]=]|$)|bootstrap)|quorate\.(join=|bootstrap=true))'
  local settings=${ZOO_CFG_EXTRA:-}
  [[ $config == "$generated" ]] || settings=$(sed -E '/^[[:space:]]*[#!]/d; s/[[:space:]]*=[[:space:]]*/=/' "$config")
  [[ "$* $settings" =~ $pattern ]] || [[ -z ${ZOO_SERVERS:-} && -e $data_dir/identity.json ]]
}

ensure_writable() {
  mkdir -p "$1" 2>/dev/null && [[ -w $1 ]] ||
    fail 3 IMAGE_VOLUME_NOT_WRITABLE "User $(id -u) cannot write to $1. Mount a volume there. For a directory of the host, run: chown -R $(id -u) DIRECTORY"
}

# A reconfiguration replaces the server lines with dynamicConfigFile. That membership is kept until ZOO_SERVERS changes.
print_membership() {
  local dynamic
  dynamic=$(value_in "$generated" dynamicConfigFile)
  if [[ -n $dynamic && -f $generated.servers && $(<"$generated.servers") == "$*" ]]; then
    echo "dynamicConfigFile=$dynamic"
  else
    printf '%s\n' "$@"
  fi
}

# A standalone server would warn that it ignores the peer ports of a server line.
default_server() {
  if [[ ${ZOO_STANDALONE_ENABLED:-true} == true && ${ZOO_CFG_EXTRA:-} != *standaloneEnabled=* ]]; then
    print_setting clientPort 2181
  else
    echo 'server.1=localhost:2888:3888;2181'
  fi
}

generate_config() {
  local servers
  # shellcheck disable=SC2206 # split into words
  servers=(${ZOO_SERVERS:-})
  ((${#servers[@]} > 0)) || joins "$@" || servers=("$(default_server)")
  ensure_writable "${generated%/*}"
  # ZOO_CFG_EXTRA may contain passwords.
  chmod 700 "${generated%/*}" 2>/dev/null || true
  {
    echo '# Generated from the ZOO_* variables at each start. Do not edit.'
    print_setting dataDir "$data_dir"
    print_setting dataLogDir "$data_log_dir"
    print_setting tickTime "${ZOO_TICK_TIME:-2000}"
    print_setting initLimit "${ZOO_INIT_LIMIT:-5}"
    print_setting syncLimit "${ZOO_SYNC_LIMIT:-2}"
    print_setting maxClientCnxns "${ZOO_MAX_CLIENT_CNXNS:-60}"
    print_setting autopurge.purgeInterval "${ZOO_AUTOPURGE_PURGEINTERVAL:-0}"
    print_setting autopurge.snapRetainCount "${ZOO_AUTOPURGE_SNAPRETAINCOUNT:-3}"
    print_setting admin.enableServer "${ZOO_ADMINSERVER_ENABLED:-true}"
    print_setting 4lw.commands.whitelist "${ZOO_4LW_COMMANDS_WHITELIST:-}"
    joins "$@" || print_setting standaloneEnabled "${ZOO_STANDALONE_ENABLED:-true}"
    print_membership "${servers[@]}"
    # shellcheck disable=SC2086 # one line per word
    printf '%s\n' ${ZOO_CFG_EXTRA:-}
  } >"$generated.new"
  sync "$generated.new"
  mv "$generated.new" "$generated"
  echo "${servers[*]}" >"$generated.servers"
}

# Omits a key that has no value, or that ZOO_CFG_EXTRA overrides.
print_setting() {
  [[ -z $2 || " ${ZOO_CFG_EXTRA:-}" == *[[:space:]]"$1="* ]] || echo "$1=$2"
}

write_my_id() {
  local id=${ZOO_MY_ID:-1}
  [[ ! -s $data_dir/myid ]] || return 0
  [[ $id =~ ^[[:space:]]*[0-9]+[[:space:]]*$ ]] ||
    fail 2 MYID_INVALID "ZOO_MY_ID is ${id@Q}, which is not a server ID. Set it to the N of this server's server.N entry."
  ensure_writable "$data_dir"
  echo "$id" >"$data_dir/myid"
}

# Containers that share the file may start together. Unlike a rename, a link never replaces the password of another one.
create_password() {
  [[ ! -e $1 ]] || return 0
  ensure_writable "$(dirname "$1")"
  local new
  new=$(mktemp "$1.XXXXXX")
  od -An -v -N16 -tx1 /dev/urandom | tr -d ' ' >"$new"
  sync "$new"
  ln "$new" "$1" 2>/dev/null || [[ -e $1 ]] || mv "$new" "$1"
  rm -f "$new"
}

start() {
  # Process 1 ignores a signal for which it has no handler.
  trap 'exit 0' TERM INT
  [[ ! -d $config ]] ||
    fail 2 CONFIG_UNREADABLE "$config is a directory. The engine creates one when the source of a mount does not exist; check that path."
  if [[ $config == "$generated" ]]; then
    ensure_writable "$data_dir"
    ensure_writable "$data_log_dir"
    generate_config "$@"
  fi
  joins "$@" || write_my_id
  if [[ -n ${ZOO_ADMIN_PASSWORD_FILE:-} ]]; then
    create_password "$ZOO_ADMIN_PASSWORD_FILE"
    set -- --set "quorate.adminPasswordFile=$ZOO_ADMIN_PASSWORD_FILE" "$@"
  fi
  # ZooKeeper's admin server listens on all addresses. Quorate's default, loopback, cannot be reached from outside a container.
  if [[ -z $(value_in "$config" 'admin\.serverAddress') ]]; then
    export SERVER_JVMFLAGS="-Dzookeeper.admin.serverAddress=0.0.0.0 ${SERVER_JVMFLAGS:-}"
  fi
  # Docker and Podman send SIGKILL 10 s after SIGTERM, and an image cannot change that. A setting in zoo.cfg or JVMFLAGS takes precedence.
  if [[ -z $(value_in "$config" 'quorate\.drainTimeout') ]]; then
    export SERVER_JVMFLAGS="-Dquorate.drainTimeout=7000 ${SERVER_JVMFLAGS:-}"
  fi
  export ZOOCFGDIR=${ZOOCFGDIR:-$conf_dir}
  # These have been applied. The server warns about the variables of other images that remain.
  unset ZOO_MY_ID ZOO_SERVERS ZOO_CFG_EXTRA ZOO_4LW_COMMANDS_WHITELIST ZOO_DATA_DIR ZOO_DATA_LOG_DIR ZOO_TICK_TIME
  exec quorate server "$config" "$@"
}

# Prints the host and the port on which this server accepts clients.
client_address() {
  local id='[0-9]+' directory members line host port
  directory=$(value_in "$config" dataDir)
  directory=${directory:-$data_dir}
  [[ ! -s $directory/myid ]] || id=$(tr -cd 0-9 <"$directory/myid")
  members=$(value_in "$config" dynamicConfigFile)
  line=$(value_in "${members:-$config}" "server\.$id")
  host=$(value_in "$config" clientPortAddress)
  port=$(value_in "$config" clientPort)
  if [[ $line =~ \;((.*):)?([0-9]+)$ ]]; then
    host=${host:-${BASH_REMATCH[2]}}
    port=${port:-${BASH_REMATCH[3]}}
  fi
  host=${host//[][]/}
  [[ $host != 0.0.0.0 && $host != :: ]] || host=
  echo "${host:-127.0.0.1} ${port:-2181}"
}

# `srvr` is answered whatever the whitelist says. Give `timeout` only commands that have no children: the server is process 1,
# and does not reap orphans.
ask_srvr() {
  # shellcheck disable=SC2046 # two words: a host and a port
  echo srvr | timeout 3 nc $(client_address) 2>/dev/null || true
}

# For a server that has no plaintext client port.
ask_admin() {
  local port
  port=$(value_in "$config" 'admin\.serverPort')
  timeout 3 wget -q -Y off -O - "http://127.0.0.1:${port:-8080}$1" 2>/dev/null
}

status() {
  ask_srvr | grep '^Mode: ' && return
  ask_admin /readyz | sed -nE 's/.*"mode": *"([a-z-]+)".*/Mode: \1/p' | grep . && return
  echo 'The server is not running, or has no quorum.'
  return 1
}

case ${1:-} in
  start-foreground)
    shift
    if [[ ${1:--} != -* ]]; then
      [[ $1 == */* ]] && config=$1 || config=$conf_dir/$1
      shift
    fi
    start "$@"
    ;;
  status) status ;;
  alive) [[ -n $(ask_srvr) ]] || ask_admin /livez >/dev/null || exit 1 ;;
  version) exec quorate --version ;;
  *) fail 2 COMMAND_LINE_INVALID 'usage: zkServer.sh start-foreground [ZOO.CFG] [options of quorate server] | status | alive | version' ;;
esac
