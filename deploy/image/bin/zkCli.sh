#!/bin/sh
exec "$(dirname "$(realpath "$0")")/zkServer.sh" shell "$@"
