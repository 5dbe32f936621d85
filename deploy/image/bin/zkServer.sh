#!/bin/bash
# Starts and probes the server in a container. It accepts the variables and volumes of the official, Bitnami and Confluent images.
# See docs/operations/containers.md.
set -euo pipefail
# The lists in ZOO_SERVERS and ZOO_CFG_EXTRA are split into words, and may contain `*`.
set -f

libexec=$(dirname "$(realpath "$0")")/../libexec
source "$libexec/variables.sh"
source "$libexec/volumes.sh"

report() {
  echo "zkServer.sh: $2 ($1)" >&2
}

fail() {
  report "$2" "$3"
  exit "$1"
}

# Prints the last value of a key in a file, or nothing. The key is a regular expression.
value_in() {
  [[ ! -f $1 ]] || sed -nE "s/^[[:space:]]*$2[[:space:]]*[=:][[:space:]]*([^[:space:]]*).*/\1/p" "$1" | tail -n 1
}

# Whether the server gets its ID and its peers from the ensemble. The arguments are options of `quorate server`.
joins() {
  local pattern='(^|[[:space:]=])(--(join([[:space:]=]|$)|bootstrap)|quorate\.(join=|bootstrap=true))'
  local settings="${ZOO_CFG_EXTRA:-} quorate.bootstrap=${setting[quorate.bootstrap]:-} ${setting[quorate.join]:+--join}"
  [[ $config == "$generated" ]] || settings=$(sed -E '/^[[:space:]]*[#!]/d; s/[[:space:]]*=[[:space:]]*/=/' "$config")
  [[ "$* $settings" =~ $pattern ]] || [[ ${#members[@]} == 0 && -e $data_dir/identity.json ]]
}

# A reconfiguration replaces the server lines with dynamicConfigFile. That membership is kept until the list of members changes.
print_membership() {
  local dynamic
  dynamic=$(value_in "$generated" dynamicConfigFile)
  if [[ -n $dynamic && -f $generated.servers && $(<"$generated.servers") == "$*" ]]; then
    echo "dynamicConfigFile=$dynamic"
  else
    printf '%s\n' "$@"
  fi
}

# Writes the lines to a file that only the user can read, because they may contain passwords.
write_private() {
  rm -f "$1.new"
  (umask 077 && printf '%s\n' "${@:2}" >"$1.new")
  sync "$1.new"
  mv "$1.new" "$1"
}

generate_config() {
  local key servers=("${members[@]}")
  if joins "$@"; then
    setting[standaloneEnabled]=
  elif [[ $vendor == official && ${#servers[@]} == 0 ]]; then
    # A standalone server would warn that it ignores the peer ports of a server line.
    servers=("$(print_setting clientPort 2181)")
    [[ ${ZOO_STANDALONE_ENABLED:-true} == true && ${ZOO_CFG_EXTRA:-} != *standaloneEnabled=* ]] || servers=('server.1=localhost:2888:3888;2181')
  fi
  keep_unpurged_files
  ensure_writable "${generated%/*}"
  chmod 700 "${generated%/*}" 2>/dev/null || true
  if ((${#jaas[@]} > 0)); then
    write_private "$generated.jaas" "${jaas[@]}"
    # A mounted java.env may replace JVMFLAGS.
    export _JAVA_OPTIONS="${_JAVA_OPTIONS:-} -Djava.security.auth.login.config=$generated.jaas"
  else
    rm -f "$generated.jaas"
  fi
  # shellcheck disable=SC2086 # one line per word
  write_private "$generated" "# Generated from the $vendor variables at each start. Do not edit." \
    "$(for key in "${!setting[@]}"; do [[ $key == \(* ]] || print_setting "$key" "${setting[$key]}"; done | sort)" \
    "$(print_membership "${servers[@]}")" ${ZOO_CFG_EXTRA:-}
  echo "${servers[*]}" >"$generated.servers"
}

# Omits a key that has no value, or that ZOO_CFG_EXTRA overrides.
print_setting() {
  [[ -z $2 || " ${ZOO_CFG_EXTRA:-}" == *[[:space:]]"$1="* ]] || echo "$1=$2"
}

write_my_id() {
  local id=${setting['(id)']} name=${variable['(id)']}
  [[ ${#members[@]} -gt 1 || $id =~ ^[0-9]+$ || ($vendor == official && -n $id) ]] || id=1
  if [[ -s $data_dir/myid ]]; then
    # Only Confluent's image lets the variable replace the file.
    [[ $vendor != confluent || ${#members[@]} -lt 2 || $(tr -cd 0-9 <"$data_dir/myid") == "$id" ]] ||
      fail 2 MYID_INVALID "$name is ${id@Q}, but $data_dir/myid has another ID. Correct the variable, or mount this server's own volume."
    return 0
  fi
  [[ $id =~ ^[0-9]+$ ]] ||
    fail 2 MYID_INVALID "$name is ${id@Q}, which is not a server ID. Set it to this server's number in ${variable['(members)']}."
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
  translate_variables "$@"
  if [[ $config == "$generated" ]]; then
    check_data_volume
    ensure_writable "$data_dir"
    check_log_volume
    ensure_writable "$data_log_dir"
    generate_config "$@"
  else
    check_mounted_config "$@"
  fi
  check_volumes "$@"
  joins "$@" || write_my_id
  if [[ -n ${ZOO_ADMIN_PASSWORD_FILE:-} ]]; then
    create_password "$ZOO_ADMIN_PASSWORD_FILE"
    set -- --set "quorate.adminPasswordFile=$ZOO_ADMIN_PASSWORD_FILE" "$@"
  fi
  # These defaults go into JAVA_TOOL_OPTIONS, which has the lowest precedence, and which a mounted java.env does not usually replace.
  # ZooKeeper's admin server listens on all addresses. Quorate's default, loopback, cannot be reached from outside a container.
  if [[ -z $(value_in "$config" 'admin\.serverAddress') ]]; then
    export JAVA_TOOL_OPTIONS="-Dzookeeper.admin.serverAddress=0.0.0.0 ${JAVA_TOOL_OPTIONS:-}"
  fi
  # Docker and Podman send SIGKILL 10 s after SIGTERM, and an image cannot change that. A setting in zoo.cfg or JVMFLAGS takes precedence.
  if [[ -z $(value_in "$config" 'quorate\.drainTimeout') ]]; then
    export JAVA_TOOL_OPTIONS="-Dquorate.drainTimeout=7000 ${JAVA_TOOL_OPTIONS:-}"
  fi
  export ZOOCFGDIR=${ZOOCFGDIR:-$conf_dir}
  # The server would warn that it does not read these.
  unset "${!vendors_of[@]}" "${variable[@]}" ZOO_CFG_EXTRA ZOO_DATA_DIR ZOO_DATA_LOG_DIR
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

read_table
choose_layout "$@"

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
  shell)
    if [[ $vendor == bitnami && -n ${ZOO_CLIENT_USER:-} && -z ${QUORATE_SASL_USER:-} ]] && is_on ZOO_ENABLE_AUTH; then
      export QUORATE_SASL_USER=$ZOO_CLIENT_USER QUORATE_SASL_PASSWORD=${ZOO_CLIENT_PASSWORD:-}
    fi
    exec quorate "$@"
    ;;
  version) exec quorate --version ;;
  *) fail 2 COMMAND_LINE_INVALID 'usage: zkServer.sh start-foreground [ZOO.CFG] [options of quorate server] | status | alive | version' ;;
esac
