#!/bin/bash
# Stands in for the programs of Bitnami's and Confluent's images that charts and Compose files call. assemble.sh links them to this file.
usage() {
  echo "This image supports only: $1 (COMMAND_LINE_INVALID)" >&2
  exit 2
}

case ${0##*/} in
  entrypoint.sh) exec "$@" ;;
  run.sh) QUORATE_IMAGE_VENDOR=bitnami exec zkServer.sh start-foreground "$@" ;;
  run) QUORATE_IMAGE_VENDOR=confluent exec zkServer.sh start-foreground "$@" ;;
  # Bitnami's check needs no quorum either.
  healthcheck.sh) QUORATE_IMAGE_VENDOR=bitnami exec zkServer.sh alive ;;
  zkCli.sh | zkServer.sh) exec "/usr/local/bin/${0##*/}" "$@" ;;
  zookeeper-shell) exec zkCli.sh -server "$@" ;;
  curl)
    pattern='^(-[sSfL]+ |--silent |--fail |(-m|--max-time) [0-9]+ )*((http://)?[[:alnum:].-]+:[0-9]+[^ ]*)$'
    [[ $* =~ $pattern ]] || usage 'curl [-sSfL] [-m SECONDS] http://HOST:PORT/PATH'
    [[ $* =~ (-m|--max-time)\ ([0-9]+) ]]
    exec timeout "${BASH_REMATCH[2]:-0}" wget -q -Y off -O - "${!#}"
    ;;
  pgrep)
    [[ $* == '-f zookeeper' ]] || usage 'pgrep -f zookeeper'
    exec pidof node
    ;;
  cub)
    [[ $# == 3 && $1 == zk-ready && $3 =~ ^[0-9]+$ ]] || usage 'cub zk-ready HOST:PORT[,HOST:PORT...] SECONDS'
    servers=${2%%/*}
    while true; do
      for server in ${servers//,/ }; do
        echo srvr | timeout 3 nc "${server%:*}" "${server##*:}" | grep '^Mode: ' && exit
      done
      ((SECONDS < 10#$3)) || exit 1
      sleep 1
    done
    ;;
esac
