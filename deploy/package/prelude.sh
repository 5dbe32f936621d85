# The start of each script of the Debian package and the RPM. A server loads code on demand, so its files must outlive an upgrade. The
# package manager owns `package`, but processes run from `run-*`, a tree of hard links that it does not replace. `current` points to the
# newest. See docs/adr/0073.
set -e
home=/usr/lib/quorate

has_systemd() { [ -d /run/systemd/system ]; }

# The command line of a process names its tree. The pattern goes through a pipe so that grep does not find itself.
remove_unused_trees() {
  for tree in "$home"/run-*; do
    [ "$tree" -ef "$home/current" ] || echo "/${tree##*/}/" | grep -qsFf - /proc/[0-9]*/cmdline || rm -rf "$tree"
  done
}
