# boot.sh CLONE NODE: process 1 of a site. It builds the machines in the working directory, mounts that at /mnt, and runs until its input closes.
set -eu
[ $$ = 1 ]
umask 022
chmod 755 .
ip link set lo up
cc -shared -fPIC -o own-address.so "${0%/*}/own-address.c"
cp -r "${0%/*}/bin" .
mkdir clone backups
mkdir -m 1777 cache
touch bin/node
mount --bind -o ro "$1" clone
mount --bind -o ro "$2" bin/node
ln -s ../clone/packages/cli/bin/quorate bin/quorate

cat > hosts <<END
127.0.0.1 localhost
127.0.0.1 operator
127.0.0.11 zk1
127.0.0.12 zk2
127.0.0.13 zk3
127.0.0.14 zk4
127.0.0.20 staging
END
for host in operator zk{1,2,3,4} staging; do (
  mkdir -p $host/{etc/{pam.d,systemd/system},var/{lib,log,backups},run}
  cd $host
  mkdir -m 700 root
  mkdir -m 1777 tmp
  cp ../hosts /etc/login.defs etc
  echo root:x:0:0::/root:/bin/bash > etc/passwd
  echo root:x:0: > etc/group
  echo 'hosts: files' > etc/nsswitch.conf
  printf '%s required pam_permit.so\n' auth account session > etc/pam.d/runuser
  printf '%s\n' fail-with-body silent show-error > root/.curlrc
) done
# Debian's Java, which an application needs, has links into /etc.
cp -a /etc/alternatives /etc/java* operator/etc
mkdir operator/root/release
touch "operator/root/release/quorate_$("$2" -p 'require("./clone/package.json").version')_amd64.deb"

mount --rbind . /mnt
echo ready
read -r
