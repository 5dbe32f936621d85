# shellcheck shell=bash
# Part of zkServer.sh. Translates the variables of $vendor's image into settings, server lines and JAAS sections.
#
# 1. A variable that asks for members, authentication or TLS takes effect, or the start is refused with its name.
# 2. A value stays within its line of zoo.cfg or its quotes in the JAAS file, and no message shows a value that may be secret.

# By vendor and key: the table's cell. By name: the vendors that have the variable. By key: the value, and the variable that it is from.
declare -A cell=() vendors_of=() setting=() variable=()
keys=() members=() jaas=()
protected_names='AUTH|SASL|SSL|TLS|SECUR|KERBEROS|KRB|JAAS|X509|SUPER|(KEY|TRUST)_?STORE|UNIFICATION|USERS|PASSWORDS|QUORUM|SERVERS|SERVER_[0-9]|MEMBERS|ENSEMBLE|PEER|GROUPS|WEIGHTS|RECONFIG|DYNAMIC'
# These apply with every vendor, or configure only Java and its tools.
other_names='^ZOO_(CFG_EXTRA|ADMIN_PASSWORD_FILE|(CONF|DATA|DATA_LOG)_DIR|DATADIR_.*|LOG.*|HEAP_SIZE|FIPS_MODE|HC_TIMEOUT)$|^ZOOKEEPER_(SASL_ENABLED|.*LOG4J.*|.*_CNXN_(FACTORY|SOCKET))$'
# Applications read these too, often from an environment file that they share with the server.
client_names='^ZOO(KEEPER)?_(SERVERS$|CLIENT_(PORT$|USER|PASSWORD)|JUTE_|SSL_((KEY|TRUST)STORE|ENABLED_PROTOCOLS|CIPHER|HOSTNAME|CRL))'
# Unlike a client's connect string, a list of members has keys, or two ports outside the brackets of an IPv6 address.
member_list='^[[:alnum:].]+=|:[0-9]+:[0-9]+[^]]*(\[|$)'

read_table() {
  local name key official bitnami confluent column file
  # Kubernetes and Docker's links describe other services in variables such as ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.1:2181.
  for name in "${!ZOO_@}" "${!ZOOKEEPER_@}"; do
    [[ ! $name =~ _SERVICE_(HOST$|PORT)|_PORT_[0-9]+_(TCP|UDP|SCTP)|_ENV_ && ! $name=${!name} =~ _PORT=(tcp|udp|sctp):// ]] || unset "$name"
  done
  while read -r key official bitnami confluent; do
    [[ $key != \#* ]] || continue
    keys+=("$key")
    for column in official bitnami confluent; do
      [[ ${!column} != - ]] || continue
      cell[$column $key]=${!column}
      vendors_of[${!column%%=*}]+="$column "
    done
  done <"$libexec/variables.txt"
  for name in "${!vendors_of[@]}" JVMFLAGS ZOO_DATA_LOG_DIR ALLOW_ANONYMOUS_LOGIN; do
    file=${name}_FILE
    [[ -n ${!file:-} && (-e ${!file:-} || $name == *SERVERS || ! $name =~ $client_names) ]] || continue
    [[ -r ${!file} && ! -d ${!file} ]] ||
      fail 2 IMAGE_VARIABLE_INVALID "User $(id -u) cannot read the file that $file names. Check its mount and its permissions."
    export "$name=$(<"${!file}")"
    unset "$file"
  done
}

is_on() {
  local value=${!1:-no}
  value=${value//[[:space:]]/}
  [[ ${value,,} =~ ^(yes|true|1|no|false|0)$ ]] || fail 2 IMAGE_VARIABLE_INVALID "$1 is ${value@Q}. Set it to yes or no."
  [[ ${value,,} =~ ^(yes|true|1)$ ]]
}

# Arguments: the key, its variable and its default. As in the vendors' images, a backslash in the value starts an escape of zoo.cfg.
assign() {
  local value=${!2:-${3:-}}
  [[ $value =~ [^[:space:]](.*[^[:space:]])? ]] && value=${BASH_REMATCH[0]} || value=
  [[ $1 != '(members)' ]] || value=${value//[[:space:]]/ }
  [[ $value != *[$'\n\r']* && ${value//\\\\/} != *\\ ]] ||
    fail 2 IMAGE_VARIABLE_INVALID "$2 contains a line break or ends with a backslash. Write it on one line, and double the backslash."
  if [[ ${vendors_of[$2]:-} == bitnami* && $2 == *ENABLE* && -n $value ]]; then
    is_on "$2" && value=true || value=false
  fi
  setting[$1]=$value
  variable[$1]=$2
}

translate_variables() {
  local key entry name lacks_peers='' ids=" ${ZOO_MY_ID:-} ${ZOO_SERVER_ID:-} ${ZOOKEEPER_SERVER_ID:-} ${ZOOKEEPER_ID:-} "
  assign dataDir ZOO_DATA_DIR "$data_dir"
  assign dataLogDir ZOO_DATA_LOG_DIR "$data_log_dir"
  for key in "${keys[@]}"; do
    entry=${cell[$vendor $key]:-}
    [[ ! $entry =~ ^([^=]+)=?(.*) ]] || assign "$key" "${BASH_REMATCH[@]:1}"
  done
  entry=${setting['(members)']}
  # An ID above 1 implies other members, so a new server that knows of none cannot ignore a list.
  [[ ! $ids =~ \ 0*([2-9]|[1-9][0-9]+)[[:space:]] || $entry =~ $member_list || $config != "$generated" ]] ||
    [[ "${ZOO_CFG_EXTRA:-} ${!ZOO_CFG_*}" =~ server[._][0-9]|dynamicConfigFile ]] || has_data "$data_dir" || joins "$@" || lacks_peers=yes
  if [[ -n $entry && ! $entry =~ $member_list ]]; then
    # A member must not start alone. Its data has an epoch, and a new member's mistyped list has several entries.
    [[ $config != "$generated" ]] || joins "$@" || { [[ -z $lacks_peers && ! -e $data_dir/version-2/currentEpoch ]] && { [[ $entry != *[,\;\ ]* ]] || has_data "$data_dir"; }; } ||
      refuse_member "$entry" 'a host with its quorum port and its election port'
    report IMAGE_VARIABLE_IGNORED "${variable['(members)']} has no effect, because it has no peer ports, like a client's connect string."
    setting['(members)']=
  fi
  # Another image's variable is better than the default ID, which every member would share.
  for name in "${variable['(id)']}" ZOO_MY_ID ZOO_SERVER_ID ZOOKEEPER_SERVER_ID; do
    [[ -z ${!name:-} || -z ${setting['(members)']} ]] || { assign '(id)' "$name" && break; }
  done
  [[ -z ${ALLOW_ANONYMOUS_LOGIN:-} ]] || is_on ALLOW_ANONYMOUS_LOGIN || is_on ZOO_ENABLE_AUTH ||
    fail 2 IMAGE_VARIABLE_UNSUPPORTED "ALLOW_ANONYMOUS_LOGIN=$ALLOW_ANONYMOUS_LOGIN has no effect without ZOO_ENABLE_AUTH. Turn that on, or remove the variable."
  "translate_$vendor"
  check_member_count "$@"
  for name in "${!ZOO_@}" "${!ZOOKEEPER_@}"; do
    [[ -n ${!name} && ! $name =~ $other_names && "${vendors_of[$name]:-}" != *$vendor* && " ${variable[*]} " != *" $name "* ]] || continue
    entry="is not one of the $vendor variables. Name its image in QUORATE_IMAGE_VENDOR, or move its setting to ZOO_CFG_EXTRA as key=value."
    ! must_take_effect "$name" || fail 2 IMAGE_VARIABLE_UNSUPPORTED "$name concerns members, authentication or TLS, but $entry"
    report IMAGE_VARIABLE_IGNORED "$name has no effect, because it $entry"
  done
}

# A missing separator, a misspelt key or a repeated ID can reduce several members to one, which would run standalone.
check_member_count() {
  local list=${setting['(members)']} problem
  # The server validates a single line itself.
  [[ -n $list && ${#members[@]} != 1 && $(sed 's/\[[^]]*\]//g' <<<"$list") =~ :[0-9]+[^0-9].*:[0-9]+:[0-9]+ ]] || return 0
  (($(printf '%s\n' "${members[@]}" | grep -oE '^server\.[0-9]+' | sort -u | wc -l) < 2)) || return 0
  problem="${variable['(members)']} is ${list@Q}, which has the addresses of several servers but defines at most one."
  [[ $config != "$generated" ]] || joins "$@" || { has_data "$data_dir" && [[ ! -e $data_dir/version-2/currentEpoch ]]; } ||
    fail 2 IMAGE_VARIABLE_INVALID "$problem Put a separator between the members, and give each its own ID."
  report IMAGE_VARIABLE_IGNORED "$problem It forms no ensemble. Servers that have run standalone have different data, so keep the data of only one when you correct the list."
}

# Whether a variable asks a server for members, authentication or TLS, rather than telling applications how to reach one.
must_take_effect() {
  [[ ${1^^} =~ $protected_names && ! ${!1,,} =~ ^(no|false|0)$ ]] || return 1
  case ${1^^} in
    *SSL_QUORUM | *SSLQUORUM | *_QUORUM_AUTH* | *REQUIRE* | *ENFORCE* | *PROVIDER* | *SUPER* | *DYNAMIC* | *SERVER_[2-9]) true ;;
    *SERVERS* | *SERVER_[01] | *QUORUM | *MEMBERS | *ENSEMBLE* | *PEERS) [[ ${!1} =~ $member_list || -n $lacks_peers ]] ;;
    *PEER_PORT | *QUORUM_PORT | *QUORUM_HOSTS | *QUORUM_LISTEN_* | *RECONFIG_ENABLED) false ;;
    *) [[ $1 == ZOO_* || $vendor == confluent || (-n ${vendors_of[$1]:-} && ! $1 =~ $client_names) ]] ;;
  esac
}

translate_official() {
  local entry
  for entry in ${setting['(members)']}; do
    [[ $entry == *=* || ! $entry =~ :[0-9]+:[0-9]+ || $entry == server.* ]] || refuse_member "$entry" 'server.ID=HOST:PORT:PORT;PORT'
    members+=("$entry")
  done
}

refuse_member() {
  fail 2 IMAGE_VARIABLE_INVALID "${variable['(members)']} contains ${1@Q}. Write each member as $2."
}

translate_confluent() {
  local entry number kind name list template=/etc/confluent/docker/zookeeper.properties.template
  [[ ! -e $template ]] ||
    fail 2 IMAGE_VARIABLE_UNSUPPORTED "The image cannot fill in $template. Mount the finished file as $conf_dir/zoo.cfg instead."
  for kind in members:server groups:group weights:weight; do
    list=${setting[(${kind%:*})]} number=0
    for entry in ${list//;/ }; do
      entry=${entry#"server.$((number + 1))="}
      [[ $kind != members:* || $entry =~ ^[^=,\\]+:[0-9]+:[0-9]+(:[a-zA-Z]+)?$ ]] || refuse_member "$entry" 'HOST:PORT:PORT, with semicolons between them'
      members+=("${kind#*:}.$((++number))=${entry//\\/}")
    done
  done
  for name in "${!ZOOKEEPER_AUTH_PROVIDER_@}"; do
    entry=${name#*PROVIDER_}
    assign "authProvider.${entry,,}" "$name"
  done
  [[ -n ${setting[clientPort]}${setting[secureClientPort]} ]] || setting[clientPort]=2181
}

translate_bitnami() {
  local entry key name
  for entry in ${setting['(members)']//[;,]/ }; do
    [[ $entry =~ ^([^=]+:[0-9]+:[0-9]+(:observer|:participant)?)(::([0-9]+))?$ ]] || refuse_member "$entry" 'HOST:PORT:PORT[:observer][::ID]'
    members+=("server.${BASH_REMATCH[4]:-$((${#members[@]} + 1))}=${BASH_REMATCH[1]};${setting[clientPort]}")
  done
  # A list of one means a standalone server. A member waits until its own name resolves.
  ((${#members[@]} > 1)) && setting[electionPortBindRetry]=0 || members=()
  for key in "${!variable[@]}"; do
    case $key in
      ssl.quorum.*) name=ZOO_TLS_QUORUM_ENABLE ;;
      ssl.* | secureClientPort) name=ZOO_TLS_CLIENT_ENABLE ;;
      '(users)') name=ZOO_ENABLE_AUTH ;;
      '(peer-users)') name=ZOO_ENABLE_QUORUM_AUTH ;;
      *) continue ;;
    esac
    ! is_on $name || continue
    entry=${variable[$key]} setting[$key]=
    [[ -z ${!entry:-} || -n ${!name:-} || $key == secureClientPort ]] ||
      fail 2 IMAGE_VARIABLE_UNSUPPORTED "$entry has no effect without $name. Set that to yes, or to no, which Bitnami's image assumes."
  done
  ! is_on ZOO_ENABLE_PROMETHEUS_METRICS || setting[metricsProvider.className]=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
  [[ $config != "$generated" ]] || translate_logins
  for name in "${!ZOO_CFG_@}"; do
    key=${name#ZOO_CFG_}
    [[ $key == EXTRA || -z $key ]] || assign "${key//_/.}" "$name"
  done
}

translate_logins() {
  local key module='org.apache.zookeeper.server.auth.DigestLoginModule required'
  for key in '('{,peer-}{users,passwords}')' '(own-peer-'{user,password}')'; do
    [[ ${setting[$key]} != *[\"\\]* ]] ||
      fail 2 IMAGE_VARIABLE_INVALID "${variable[$key]} contains a double quote or a backslash. Change it, or name a JAAS file of your own in JVMFLAGS instead."
  done
  if is_on ZOO_ENABLE_AUTH; then
    add_users Server '(users)' '(passwords)'
    setting[authProvider.1]=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    if ! is_on ALLOW_ANONYMOUS_LOGIN; then
      setting[sessionRequireClientSASLAuth]=true
    elif [[ ${setting['(id)']} == 1 && -z ${ZOO_CFG_sessionRequireClientSASLAuth:-} ]] && ! has_data "$data_dir"; then
      fail 2 IMAGE_VARIABLE_UNSUPPORTED "With ALLOW_ANONYMOUS_LOGIN, ZOO_ENABLE_AUTH would not protect a new tree, because this image sets no ACL on /. If this server rejoins an ensemble, or you will set that ACL, set ZOO_CFG_sessionRequireClientSASLAuth=false. Otherwise remove ALLOW_ANONYMOUS_LOGIN."
    fi
  fi
  is_on ZOO_ENABLE_QUORUM_AUTH || return 0
  add_users QuorumServer '(peer-users)' '(peer-passwords)'
  [[ -n ${setting['(own-peer-user)']} && -n ${setting['(own-peer-password)']} ]] ||
    fail 2 IMAGE_VARIABLE_INVALID 'ZOO_ENABLE_QUORUM_AUTH is on. Set ZOO_QUORUM_LEARNER_USER and ZOO_QUORUM_LEARNER_PASSWORD.'
  jaas+=("QuorumLearner { $module username=\"${setting['(own-peer-user)']}\" password=\"${setting['(own-peer-password)']}\"; };")
  setting+=([quorum.auth.learnerRequireSasl]=true [quorum.auth.serverRequireSasl]=true)
}

# Arguments: the JAAS section, and the keys of its two lists.
add_users() {
  # shellcheck disable=SC2206 # split into words
  local at users=(${setting[$2]//[;,]/ }) passwords=(${setting[$3]//[;,]/ })
  ((${#users[@]} > 0 && ${#users[@]} == ${#passwords[@]})) ||
    fail 2 IMAGE_VARIABLE_INVALID "${variable[$2]} has ${#users[@]} entries, and ${variable[$3]} has ${#passwords[@]}. List at least one user, and one password for each."
  jaas+=("$1 { $module")
  for at in "${!users[@]}"; do jaas+=("\"user_${users[at]}\"=\"${passwords[at]}\""); done
  jaas+=('; };')
}

# A mounted zoo.cfg replaces the variables, so it must have the members and the protection that they ask for.
check_mounted_config() {
  local key name line found
  [[ -r $config ]] || return 0
  for key in "${!variable[@]}"; do
    name=${variable[$key]} line=$key
    [[ -n ${!name:-} && ${setting[$key]:-false} != false ]] || continue
    case $key in
      '(members)') ((${#members[@]} > 1)) && ! joins "$@" && line='server\.[0-9]+|dynamicConfigFile' || continue ;;
      '(sasl)') line='authProvider\.[^=]+' ;;
      '(tls)') line=secureClientPort ;;
      '(users)' | '(peer-users)')
        grep -qsF java.security.auth.login.config - "$config" "$conf_dir/java.env" <<<"${JVMFLAGS:-} ${SERVER_JVMFLAGS:-} ${KAFKA_OPTS:-}" && continue
        fail 2 IMAGE_VARIABLE_UNSUPPORTED "$config replaces the variables, so $name creates no users. Name a JAAS file in JVMFLAGS, or remove the variable."
        ;;
      ssl.*clientAuth)
        found=$(value_in "$config" "$key")
        [[ ${setting[$key],,} == need && ${found,,} =~ ^(none|want)$ ]] || continue
        fail 2 IMAGE_VARIABLE_UNSUPPORTED "$config replaces the variables, and has $key=$found although $name is need. Make them agree."
        ;;
      \(* | ssl.* | quorumListenOnAllIPs | peerType) continue ;;
      *) [[ ${name^^} =~ $protected_names ]] || continue ;;
    esac
    found=$(grep -E "^[[:space:]]*($line)[[:space:]=:]" "$config" || true)
    [[ -n $found && ! ${found,,} =~ [[:space:]=:]false ]] ||
      fail 2 IMAGE_VARIABLE_UNSUPPORTED "$config replaces the variables, and lacks the setting that $name asks for. Add it to the file, or remove the variable."
  done
}
