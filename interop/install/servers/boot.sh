# boot.sh ROOT NAME: process 1 of a machine. It starts systemd in a writable layer over ROOT, with read-only kernel settings.
set -eu
[ $$ = 1 ]
hostname "$2"
mkdir "$2"
mount -t tmpfs tmpfs "$2"
cd "$2"
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$1,upperdir=upper,workdir=work" root
cd root
echo "$2" > etc/hostname
# Debian's installer gives a machine's own name this address.
sed -i "s/.* $2\$/127.0.1.1 $2/" etc/hosts
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . mnt
umount -l /mnt
mount --make-rshared /
echo booting
exec env -i container=test setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read \
  /lib/systemd/systemd
