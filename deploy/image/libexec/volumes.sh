# shellcheck shell=bash
# Part of zkServer.sh. Finds out which image the container was configured for, and where its data is.
#
# 1. A vendor's directory is used only if it is a volume or has data, so new data never goes to the container's own layer. Data in /data stays there.
# 2. The server does not start while another known directory holds, or may hold, data that it would need.

declare -A data_dir_of=([bitnami]=/bitnami/zookeeper/data [confluent]=/var/lib/zookeeper/data)
bitnami_conf_dir=/opt/bitnami/zookeeper/conf

has_files() { compgen -G "$1/version-2/$2.[0-9a-f]*" >/dev/null; }
has_data() { has_files "$1" snapshot || has_files "$1" log; }

is_mount_point() { grep -qsE "^([^ ]+ ){4}$1 " /proc/self/mountinfo; }
is_mounted() { [[ -n $1 ]] && { is_mount_point "$1" || is_mounted "${1%/*}"; }; }
is_volume() { has_data "$1" || is_mounted "$1"; }

# Prints each vendor for which there is evidence, the strongest first. Containers often carry variables that their image never read.
print_vendors() {
  local name each own=${ZOO_DATA_DIR:-/data}
  [[ ${ZOO_SERVERS:-} != *=* && ! -e ${ZOO_CONF_DIR:-/conf}/zoo.cfg && "$*" != start-foreground\ [!-]* ]] || echo official
  [[ ! ${ZOO_SERVERS:-} =~ $member_list ]] || echo bitnami
  [[ ! ${ZOOKEEPER_SERVERS:-} =~ $member_list ]] || echo confluent
  if has_data "$own"; then
    sed -nE 's/ZOO_\*/official/; s/^# Generated from the ([a-z]+) .*/\1/p' "$own/conf/zoo.cfg" 2>/dev/null
    [[ $own -ef ${data_dir_of[bitnami]} ]] && has_files "$own" log && echo bitnami || echo official
  fi
  [[ ! -e $bitnami_conf_dir/zoo.cfg ]] || echo bitnami
  for each in bitnami confluent; do
    [[ -n ${ZOO_DATA_DIR:-} || ${ZOO_CFG_EXTRA:-} == *dataDir=* ]] || ! is_volume "${data_dir_of[$each]}" || echo $each
  done
  echo "${QUORATE_IMAGE_TARGET:-}"
  for each in official bitnami confluent; do
    for name in "${!ZOO@}"; do [[ -z ${!name} || $name =~ $client_names || ${vendors_of[$name]:-} != "$each " ]] || echo "$each"; done
  done
  [[ -n ${!ZOOKEEPER_AUTH_PROVIDER_*} ]] && echo confluent || echo official
}

choose_layout() {
  read -r vendor _ <<<"${QUORATE_IMAGE_VENDOR:-$(print_vendors "$@" | tr '\n' ' ')}"
  [[ -n ${cell[$vendor (id)]:-} ]] || fail 2 IMAGE_VARIABLE_INVALID "QUORATE_IMAGE_VENDOR is ${vendor@Q}. Set it to official, bitnami or confluent."
  local place=${data_dir_of[$vendor]:-}
  conf_dir=/conf data_dir=/data data_log_dir=/datalog
  [[ $vendor != bitnami || -e /conf/zoo.cfg ]] || conf_dir=$bitnami_conf_dir
  [[ -n ${ZOO_DATA_DIR:-} || -e $conf_dir/zoo.cfg ]] || has_data "$place" || ! has_data /data || place=
  # A mounted zoo.cfg names the vendor's directory whether it is a volume or not.
  if [[ -n $place ]] && { is_volume "$place" || [[ -e $conf_dir/zoo.cfg ]]; }; then
    data_dir=${ZOO_DATA_DIR:-$place} data_log_dir=/var/lib/zookeeper/log
    # A server that was created without Confluent's log volume keeps its logs with its snapshots, as Bitnami's servers do.
    is_volume $data_log_dir || [[ -d $data_dir/version-2 ]] || data_log_dir=$data_dir
    [[ $vendor != bitnami && $(value_in "$data_dir/conf/zoo.cfg" dataLogDir) != "$data_dir" ]] || data_log_dir=$data_dir
  fi
  conf_dir=${ZOO_CONF_DIR:-$conf_dir} data_dir=${ZOO_DATA_DIR:-$data_dir} data_log_dir=${ZOO_DATA_LOG_DIR:-$data_log_dir}
  # On the data volume, because the root file system may be read-only and a reconfiguration rewrites the file.
  generated=$data_dir/conf/zoo.cfg
  [[ -e $conf_dir/zoo.cfg ]] && config=$conf_dir/zoo.cfg || config=$generated
}

ensure_writable() {
  local path=$1 remedy="Mount a volume there. For a directory of the host, run: chown -R $(id -u) DIRECTORY"
  if [[ -e $1/version-2 ]]; then
    [[ -w $1/version-2 ]] || path=$1/version-2
    remedy="Run the container as user $(stat -c %u:%g "$1/version-2"), who owns the data, or run: chown -R $(id -u) DIRECTORY"
  fi
  mkdir -p "$path" 2>/dev/null && [[ -w $path ]] || fail 3 IMAGE_VOLUME_NOT_WRITABLE "User $(id -u) cannot write to $path. $remedy"
}

# Outside Kubernetes, Confluent's image keeps its data in anonymous volumes. Below a mounted parent, they leave an empty mount point.
check_data_volume() {
  local problem="No volume is mounted at ${data_dir_of[confluent]}, where Confluent's image keeps its data. If this container replaces one, mount its volumes, which may be anonymous. For a new server, set ZOO_DATA_DIR=$data_dir."
  [[ $vendor == confluent && -z ${ZOO_DATA_DIR:-}${KUBERNETES_SERVICE_HOST:-} && ${ZOO_CFG_EXTRA:-} != *dataDir=* ]] && ! has_data "$data_dir" || return 0
  [[ $data_dir == /data ]] || { [[ -d $data_dir && -z $(ls -A "$data_dir") ]] && ! is_mount_point "$data_dir"; } || return 0
  [[ $data_dir == /data || -e /var/lib/zookeeper/.quorate ]] && report IMAGE_VOLUME_MISSING "$problem" || fail 3 IMAGE_VOLUME_MISSING "$problem"
}

# Every server creates the log's version-2 before its first snapshot.
check_log_volume() {
  [[ $vendor != official && -z ${ZOO_CFG_dataLogDir:-} && ${ZOO_CFG_EXTRA:-} != *dataLogDir=* ]] || return 0
  { [[ -d $data_log_dir/version-2 ]] || ! has_files "$data_dir" snapshot; } &&
    { [[ $data_log_dir != /var/lib/zookeeper/log ]] || is_volume "$data_log_dir"; } ||
    fail 3 IMAGE_LOG_MISSING "The volume with the transaction log of $data_dir is not mounted at $data_log_dir. Mount it; it may be an anonymous volume of the old container. To start from a snapshot alone, create version-2 in an empty volume there."
}

# Up to release 0.9.0, the image turned purging off, and the server did not record which files were ZooKeeper's. Before the first purge
# by default, all files are therefore linked into `inherited`, where the server keeps ZooKeeper's. A change to RocksDB has left none of those.
keep_unpurged_files() {
  local key=autopurge.purgeInterval data logs
  [[ $(value_in "$generated" $key) == 0 && -z ${setting[$key]} && -n $(print_setting $key 0) ]] || return 0
  data=$(value_in "$generated" dataDir) logs=$(value_in "$generated" dataLogDir)
  ! compgen -G "$data/store/tree.*" >/dev/null || return 0
  link_inherited "$data" snapshot && link_inherited "${logs:-$data}" log && return
  setting[$key]=0
  report IMAGE_PURGE_OFF "Purging stays off, because the old snapshots and logs cannot be linked into the folder inherited. To purge them too, set ${variable[$key]}=1."
}

# Arguments: dataDir or dataLogDir, and the kind of file. The guard file of a partitioned server is not a log.
link_inherited() {
  local - path paths=()
  set +f
  for path in "$1/version-2/$2".[0-9a-f]*; do
    [[ ! -e $path || -e $1/inherited/${path##*/} || $path == *.tmp || $path == */log.1fffffffffffff ]] || paths+=("$path")
  done
  ((${#paths[@]} > 0)) || return 0
  # The files hold every value, so no more users may read them than before.
  [[ -d $1/inherited ]] || mkdir -m "$(printf %o $((8#$(stat -Lc %a "$1/version-2") & 8#750)))" "$1/inherited" || return 1
  ln "${paths[@]}" "$1/inherited" 2>/dev/null && sync "$1/inherited" "$1"
}

# The arguments are options of `quorate server`.
check_volumes() {
  local data logs place path places=(/data /datalog "${data_dir_of[@]}" /var/lib/zookeeper/log)
  local remedy='Set ZOO_DATA_DIR and ZOO_DATA_LOG_DIR (dataDir and dataLogDir in a mounted zoo.cfg) to the right data, or unmount the other volume.'
  data=$(value_in "$config" dataDir) logs=$(value_in "$config" dataLogDir)
  data=${data//[\"\']/} logs=${logs//[\"\']/}
  data=${data:-$data_dir} logs=${logs:-$data}
  if ! has_files "$logs" log; then
    # shellcheck disable=SC2207 # one path per line
    places+=(/bitnami /bitnami/zookeeper /var/lib/zookeeper $(compgen -G '/bitnami/zookeeper/*' || true) $(compgen -G '/opt/zookeeper*/data' || true))
  elif [[ -n ${ZOO_DATA_DIR:-} || $data != "$data_dir" || $config != "$generated" ]]; then
    return 0
  fi
  for place in "${places[@]}"; do
    [[ ! $place -ef $data && ! $place -ef $logs && "$* " != *[\ =]"$place "* && ! $place =~ /(lost\+found|retired)$ ]] || continue
    # A copy beside a restored snapshot is a backup, but a directory without snapshots may hold its logs.
    [[ $place != /bitnami/zookeeper/* || $data != /bitnami/zookeeper/data ]] || ! has_files "$data" snapshot ||
      ! has_files "$place" snapshot || continue
    ! has_data "$place" ||
      fail 3 IMAGE_DATA_ELSEWHERE "$place has ZooKeeper data, but this server would read snapshots from $data and logs from $logs. $remedy"
    for path in "$place" "$place/version-2"; do
      [[ ! -d $path || (-r $path && -x $path) ]] || ! is_mounted "$path" ||
        fail 3 IMAGE_DATA_ELSEWHERE "$path may have ZooKeeper data, but user $(id -u) cannot read it. Run the container as user $(stat -c %u:%g "$path"), or unmount it."
    done
  done
}
