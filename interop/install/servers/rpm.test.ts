/** Installs the RPM with Debian's rpm, on a machine with systemd. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { machineRoot, Machines } from './machines.ts'
import { dist, reference, shell, version } from './releases.ts'

const root = await machineRoot()
const home = join(root, 'root')
await shell(`${dist} --arch x64 --format rpm`, home)

async function buildStandIn(name: string, number: number, rest: string): Promise<void> {
  const header = `Name: ${name}\nVersion: ${number}\nRelease: 1\nSummary: test\nLicense: none\nAutoReqProv: no`
  writeFileSync(join(home, 'spec'), `${header}\n${rest}`)
  await shell(`rpmbuild -bb -D "_topdir $PWD" -D '_rpmfilename ${name}.rpm' spec`, home)
}

// Debian's RPM database is empty. This stands in for the packages of RHEL 8.
await buildStandIn(
  'system',
  8,
  `Provides: libc.so.6(GLIBC_2.28)(64bit) libstdc++.so.6(GLIBCXX_3.4.25)(64bit) libgcc_s.so.1()(64bit)
Provides: /bin/sh /usr/sbin/useradd bash coreutils findutils grep\n%description\n%files`,
)
// A later release with the same scripts, another sample and no other file in common.
const scripts = await shell(
  "rpm -qp --qf '%%posttrans\n%{POSTTRANS}\n%%preun\n%{PREUN}\n%%postun\n%{POSTUN}\n' release/*.rpm",
  home,
)
await buildStandIn(
  'quorate',
  99,
  `%description\n%install\nmkdir -p %buildroot; cd %buildroot
rpm2archive -n - < ${home}/release/quorate-${version}-1.x86_64.rpm | tar -x ./etc ./usr/bin/quorate ./usr/lib/systemd
echo '# new' >> etc/quorate/zoo_sample.cfg; install -D /bin/echo usr/lib/quorate/package/bin/quorate
%files\n%config(noreplace) /etc/quorate/*\n/usr/bin/*\n/usr/lib/quorate\n/usr/lib/systemd/system/*\n${scripts}`,
)

const machines = new Machines()
const run = (script: string, exitCode = 0) => machines.run(script, 'zk1', exitCode)
const install = `cd release; ${reference('rpm -U')}`
const mainPid = 'systemctl show --value -p MainPID quorate'
before(async () => {
  await machines.start(root, ['zk1'])
  await run('systemctl stop zookeeper; rm /usr/bin/deb-systemd-*')
})
after(() => machines.stop())

it('is refused by a system without the libraries', async () => {
  assert.match(await run(install, 1), /GLIBC_2\.28.* is needed/)
})

it('installs a user and a unit, and starts nothing', async () => {
  await run(`rpm -i RPMS/system.rpm; ${install} rpm --verify quorate; id quorate`)
  assert.equal(
    await run('systemctl is-enabled quorate || systemctl is-active quorate', 3),
    'disabled\ninactive\n',
  )
})

it('runs a server with RocksDB under systemd', async () => {
  await run(`cd /etc/quorate; echo quorate.storage=rocksdb >> zoo_sample.cfg; cp zoo_sample.cfg zoo.cfg
    systemctl enable --now quorate; quorate create /app kept; grep rocksdb-js /proc/$(${mainPid})/maps`)
})

it("shows with the reference's command whether the server runs the package's Node.js", async () => {
  assert.equal(await run(reference('rpm --verify')), 'current\n')
})

it('keeps the running server, its files and edited configuration through an upgrade', async () => {
  const state = `${mainPid}; systemctl is-enabled quorate; cat /etc/quorate/*.cfg`
  const earlier = await run(state)
  assert.match(
    await run('rpm -U RPMS/quorate.rpm; quorate upgraded'),
    /keeps its version.*^upgraded$/ms,
  )
  assert.equal(await run(state), earlier)
  assert.equal(await run(reference('rpm --verify'), 1), '')
  assert.match(await run('curl -fsS http://127.0.0.1:8080/'), /<title>/)
})

it('leaves no file of the previous release in the new tree', async () => {
  assert.equal(await run('ls /usr/lib/quorate/current/'), 'bin\n')
})

it('rolls back, and installs the same version again, with the same command', async () => {
  const pid = await run(mainPid)
  await run(`(${install}); (${install}); grep rocksdb /etc/quorate/zoo_sample.cfg`)
  assert.equal(await run(mainPid), pid)
  assert.match(await run('systemctl restart quorate; quorate get /app'), /^kept/)
})

it('stops the server on removal, and keeps the data, the configuration and the user', async () => {
  await run('rpm -e quorate; id quorate')
  assert.equal(await run(`${mainPid}; find /usr /etc/systemd -name '*quorate*'`), '0\n')
  assert.match(await run(`${install} systemctl start quorate; quorate get /app`), /^kept/m)
})
