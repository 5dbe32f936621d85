#!/bin/bash
# The image's `quorate`. If the root is read-only, commands such as `backup -` keep their temporary files on a data volume.
# /dev/shm would be too small, and would count against the server's memory limit. It takes only the cached bytecode.
if [[ ${1:-} != server && -z ${TMPDIR:-}${TMP:-}${TEMP:-} && ! -w /tmp ]]; then
  for TMPDIR in "${ZOO_DATA_DIR:-}" /bitnami/zookeeper/data /var/lib/zookeeper/data /data /tmp; do
    [[ ! -w $TMPDIR ]] || break
  done
  export TMPDIR QUORATE_CACHE_DIR=${QUORATE_CACHE_DIR:-/dev/shm}
fi
# The tree has no links to resolve, so its own bin/quorate would only start a second shell.
exec /opt/quorate/runtime/node /opt/quorate/packages/cli/bin/quorate "$@"
