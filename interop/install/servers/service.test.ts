/** One standalone server under systemd: upgrades, its variables and directories, failed starts and the journal. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { machineRoot, Machines } from './machines.ts'
import { debianPackageAt, dist, shell } from './releases.ts'

const root = await machineRoot()
await shell(
  `${dist} --arch x64 --format deb; cp '${await debianPackageAt('6e8d362e')}' old.deb
  cp '${await debianPackageAt('4f1b63d4')}' 0.8.0.deb`,
  join(root, 'root'),
)
const machines = new Machines()
before(() => machines.start(root, []))
after(() => machines.stop())

const run = (script: string, exitCode = 0) => machines.run(script, 'operator', exitCode)
const write = (path: string, text: string, mode = 644) =>
  run(`install -Dm ${mode} /dev/stdin ${path} <<'END'\n${text}\nEND\nsystemctl daemon-reload`)
const configure = (text: string) => write('/etc/quorate/own.cfg', `clientPort=2181\n${text}`)
const dropIn = (text: string) =>
  write('/etc/systemd/system/quorate.service.d/test.conf', `[Service]\n${text}`)
const check = 'quorate server --check-unit quorate'
const restart = 'systemctl restart quorate'
const usual = 'dataDir=/var/lib/quorate'
const journal = (priority: string, part: string) =>
  run(`until journalctl -u quorate -o cat -p ${priority} | grep '${part}'; do sleep 0.2; done`)

/** Some settings of the running server. */
async function inEffect(): Promise<string> {
  const get = 'curl -fs localhost:8080/commands/system_properties'
  const answer = JSON.parse(await run(`until ${get}; do sleep 0.2; done`)) as object
  return Object.entries(answer)
    .filter(([name]) => /snapCount|maxbuffer|preAllocSize|maxClientCnxns/.test(name))
    .map(([name, value]) => `${name.replace(/.*\./, '')}=${value}`)
    .toSorted()
    .join(' ')
}

it("an upgrade from 0.7.0 and a rollback keep the operator's variables and drop-in", async () => {
  await run('systemctl stop zookeeper; dpkg -i old.deb')
  await configure(usual)
  await write(
    '/etc/systemd/system/quorate.service.d/override.conf',
    `[Service]
Environment="SERVER_JVMFLAGS=-Dzookeeper.preAllocSize=777 -Xmx1g"
ExecStartPre=/bin/sh -c "echo started >> /var/lib/quorate/starts"
ExecStart=
ExecStart=/usr/bin/env quorate server /etc/quorate/own.cfg \\
  $OPTIONS`,
  )
  const defaults = `; It's for root alone.
JVMFLAGS = -Djute.maxbuffer=2000000 -Dzookeeper.snapCount=1234
export SERVER_JVMFLAGS=-Xmx2g
OPTIONS=--set maxClientCnxns=77 --set admin.enableServer=true`
  await write('/etc/default/quorate', defaults, 600)
  await run('systemctl enable --now quorate; quorate create /app kept')
  const expected = await inEffect()
  assert.match(expected, /maxbuffer=2000000 preAllocSize=777 snapCount=1234/)
  for (const file of ['release/*.deb', 'old.deb', 'release/*.deb']) {
    await run(`dpkg -i ${file}; systemctl is-active quorate; systemctl reload quorate; ${restart}`)
    assert.equal(await inEffect(), expected)
  }
  assert.match(await run(check), /maxClientCnxns=77.*with no warnings/s)
  assert.equal(await run('wc -l < /var/lib/quorate/starts; ls /run/systemd/system'), '4\n')
})

it('the service and its check read shell lines alike, and a reload keeps them', async () => {
  await dropIn('ExecStopPost=\nRuntimeDirectoryMode=0755')
  assert.equal(await run(`${restart}; stat -c %a:%U /run/quorate/defaults`), '600:quorate\n')
  const defaults = `export JVMFLAGS="-Djute.maxbuffer=3000000"
JVMFLAGS="$JVMFLAGS \\
  -Dzookeeper.snapCount=4321" # It's a comment.
SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.admin.enableServer=true"`
  await write('/etc/default/quorate', defaults, 600)
  const report = await run(
    `${check}; ${restart}; rm /etc/default/quorate; systemctl reload quorate`,
  )
  for (const setting of ['maxbuffer=3000000', 'preAllocSize=777', 'snapCount=4321'])
    for (const text of [report, await inEffect()]) assert.ok(text.includes(setting), text)
})

it('a start returns with its port open, also without the optional native package', async () => {
  const serves = `${restart}; exec 3<> /dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3`
  assert.match(await run(serves), /Mode: standalone/)
  await dropIn('InaccessiblePaths=/usr/lib/quorate/current/node_modules/koffi')
  assert.match(await run(serves), /Mode: standalone/)
  await dropIn('InaccessiblePaths=/usr/bin/systemd-notify')
  assert.match(await run(serves), /Mode: standalone/)
})

it('a check of a changed user leaves the running server its files', async () => {
  await dropIn('User=zookeeper')
  assert.match(await run(check, 1), /systemd cannot run/)
  assert.equal(await run('stat -c %U /var/lib/quorate /run/quorate'), 'quorate\nquorate\n')
  await dropIn('')
})

it('an invalid configuration fails the restart, and the journal has priorities', async () => {
  await configure(`${usual}\ntickTime=soon\nticktim=1`)
  assert.match(await run(check, 2), /tickTime=soon/)
  await run(restart, 1)
  await run('until systemctl status quorate | grep Status:.*tickTime=soon; do sleep 0.2; done')
  assert.match(await journal('err', 'CONFIG_VALUE_INVALID'), /^FATAL .*tickTime=soon/)
  assert.match(await journal('warning..warning', 'ticktim'), /^WARN /)
  await run('quorate debug --output - > /tmp/debug.tar.gz', 4)
  const archived = (name: string) => run(`tar -xzOf /tmp/debug.tar.gz --wildcards '*/${name}'`)
  assert.match(await archived('check-unit.txt'), /tickTime=soon.*The exit code is 2/s)
  assert.match(await archived('warnings.txt'), /FATAL .*tickTime=soon/)
  assert.match(await archived('state.txt'), /StatusText=.*tickTime=soon|ActiveState=activating/)
  await configure(`${usual}\nquorate.logFormat=json\nother=1`)
  await run(restart)
  assert.equal(JSON.parse(await journal('warning', 'key other')).code, 'CONFIG_KEY_UNKNOWN')
})

it('each line of the defaults file applies or is named, also for the backup process', async () => {
  await dropIn('')
  const defaults = `AWS_EC2_METADATA_DISABLED=true
export AWS_SECRET_ACCESS_KEY="plum tree"
Environment="AWS_SESSION_TOKEN=plum"
AWS_REGION=us-east-1 # plum
OTEL_SERVICE_NAME='a #b $c'`
  await write('/etc/default/quorate', defaults.replaceAll('\n', '\r\n'), 600)
  await configure(`${usual}\nquorate.backup.dir=/var/lib/quorate/backups`)
  const report = await run(check)
  for (const named of [/line 2: .*SECRET/, /line 3: .*TOKEN/, /line 4: AWS_REGION/, /3 warnings/])
    assert.match(report, named)
  assert.doesNotMatch(report, /plum/)
  await run(`${restart}
    until grep -sxz 'AWS_SECRET_ACCESS_KEY=plum tree' /proc/[0-9]*/environ; do sleep 0.2; done`)
  await run(`sed -i '1s/^/\\xef\\xbb\\xbf/' /etc/default/quorate`)
  assert.match(await run(check), /line 1: systemd has not passed .*METADATA/)
  assert.equal(await run('systemctl stop quorate; rm /etc/default/quorate; ls /run/quorate'), '')
})

it('the check and the server name the place of a relative data directory', async () => {
  await configure('dataDir=relative/data')
  assert.match(
    await run(check),
    /dataDir is \/var\/lib\/quorate\/relative\/data \(does not exist\)/,
  )
  await run(restart)
  assert.match(
    await journal('warning', 'dataDir=relative'),
    /quorate\/relative\/data, which has no data/,
  )
  await run('systemctl stop quorate; rm -r /var/lib/quorate/relative')
})

it('a restart keeps data and backups in any directory, whatever the name of the unit', async () => {
  await run(`cd /etc/systemd/system; cp /usr/lib/systemd/system/quorate.service copy.service
    install -d -o quorate /home/zk; mkdir copy.service.d; cp quorate.service.d/override.conf $_`)
  await dropIn('ReadWritePaths=/home/zk')
  for (const [unit, data, logs, backups] of [
    ['quorate', '/dev/shm', '/home/zk', '/tmp'],
    ['copy', '/tmp', '/var/tmp', '/dev/shm'],
    ['quorate', '/run/quorate', '/dev/shm', '/var/tmp'],
  ]) {
    const directories = `${data}/data ${logs}/logs ${backups}/backups`
    await configure(
      `dataDir=${data}/data\ndataLogDir=${logs}/logs\nquorate.backup.dir=${backups}/backups`,
    )
    const output = await run(`systemctl start ${unit}; quorate create /new kept
      until [ -d ${backups}/backups ]; do sleep 0.2; done; systemctl stop ${unit}; ls -d ${directories}
      systemctl start ${unit}; quorate get /new; systemctl stop ${unit}; rm -r ${directories}`)
    assert.match(output, /^kept/m)
  }
})

it("0.8.0's unit under another name cannot take data that it would erase", async () => {
  await run(`dpkg-deb --fsys-tarfile 0.8.0.deb |
    tar -xO ./usr/lib/systemd/system/quorate.service > /etc/systemd/system/copy.service`)
  const checkCopy = 'quorate server --check-unit copy'
  for (const setting of ['dataDir=/tmp/zookeeper', `${usual}\ndataLogDir=/var/tmp/log`]) {
    await configure(setting)
    assert.match(await run(checkCopy, 2), /PrivateTmp/)
    await run('systemctl restart copy', 1)
  }
  await run('systemctl stop copy')
  await configure('dataDir=/dev/shm/zookeeper')
  assert.match(await run(checkCopy, 2), /RemoveIPC/)
  assert.match(await run(check), /^warning: dataDir=\S+ is in \/dev\/shm, which a reboot/m)
  await configure(usual)
  assert.match(await run(checkCopy), /with no warnings/)
})

it('data in the private /tmp of a drop-in is refused, unless the real one is mounted', async () => {
  await run('cp -a /var/lib/quorate /tmp/real')
  await configure('dataDir=/tmp/real\nquorate.backup.dir=/tmp/backups')
  await dropIn('PrivateTmp=yes')
  assert.match(await run(check, 2), /PrivateTmp/)
  await dropIn('PrivateTmp=yes\nBindPaths=/tmp/real')
  assert.match(await run(`${check}; ${restart}; quorate get /app`), /backups .*PrivateTmp.*^kept/ms)
})

it('another service can run a test server in its private /tmp', async () => {
  await run(`systemd-run -u agent -p PrivateTmp=yes sh -c 'quorate server --data-dir /tmp/test --client-port 2182 --set admin.enableServer=false & wait'
    until quorate ls / --server localhost:2182; do sleep 0.2; done; systemctl stop agent`)
})

it('the server starts by itself once its password file and its volume have arrived', async () => {
  await configure('dataDir=/srv\ndatadir.autocreate=false\nquorate.adminPasswordFile=/run/password')
  await dropIn('ReadWritePaths=/srv')
  await run(restart, 1)
  await run('echo the-password-of-this-test | install -o quorate -m 600 /dev/stdin /run/password')
  assert.match(await journal('err', 'DATA_DIRECTORY_UNUSABLE'), /is mounted/)
  await run('mount --bind /tmp/real /srv; until systemctl is-active quorate; do sleep 0.2; done')
  assert.match(await run('quorate get /app'), /^kept/)
  await dropIn('')
  assert.match(await run(check, 3), /read-only.*ReadWritePaths/)
})

it('an upgrade of a running 0.8.0 keeps its data, and no longer hides /tmp', async () => {
  await configure(usual)
  await run(`dpkg -i 0.8.0.deb; ${restart}; dpkg -i release/*.deb`)
  assert.match(await run(check), /dataDir is \/var\/lib\/quorate \(newest snapshot.*no warnings/s)
  assert.match(await run(`${restart}; quorate get /app`), /^kept/)
  await run('ls /proc/$(systemctl show --value -p MainPID quorate)/root/tmp/real')
})
