/** Follows the migration guide on machines with Debian's ZooKeeper as it is shipped, and a unit that depends on it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { codeBlocksOf } from '../../../scripts/code-blocks.ts'
import { block } from '../../runbooks/pages.ts'
import { machineRoot, Machines, servers } from './machines.ts'
import { dist, shell } from './releases.ts'

const root = await machineRoot()
await shell(`${dist} --arch x64 --format deb`, join(root, 'root'))
const machines = new Machines()
before(() => machines.start(root))
after(() => machines.stop())

const blocks = codeBlocksOf('docs/guides/migrate-from-apache.md')
const healthy = 'until quorate status --server localhost:2181; do sleep 1; done'
const brokerPid = 'systemctl is-active broker; systemctl show -p MainPID broker'
const password = 'the-password-of-this-test'
const value = 'the-value-of-a-node'
const written: string[] = []
let brokers: readonly string[] | undefined

function guide(part: string): string {
  const found = blocks.filter(({ text }) => text.includes(part))
  assert.equal(found.length, 1, part)
  return found[0]!.text
}

/** A script that lists the files in which an account can read the administrator's password or the value of a node. */
function secretsReadableBy(user: string, group = 'nogroup'): string {
  return `setpriv --reuid ${user} --regid ${group} --clear-groups \
    grep -rlsF -D skip -e ${password} -e ${value} /etc /run /tmp /var/{backups,lib,log,tmp} || [ $? -lt 3 ]`
}

async function onEach(...scripts: readonly string[]): Promise<void> {
  for (const host of servers) for (const script of scripts) await machines.run(script, host)
}

/** After each step, every server has all earlier writes, and the dependent unit has not been restarted. */
function step(name: string, program: 'java' | 'node', work: () => Promise<void>): void {
  it(name, async () => {
    await work()
    written.push(`step${10 + written.length}`)
    await machines.run(
      `${healthy}; quorate create --parents /app/${written.at(-1)} ${value}`,
      'zk1',
    )
    for (const output of await machines.onServers(`quorate shell <<< 'sync /\nls /app'`))
      assert.ok(output.includes(`[${written.join(', ')}]`), output)
    for (const programs of await machines.onServers('readlink /proc/[0-9]*/exe || true'))
      assert.deepEqual(new Set(programs.match(/\b(?:java|node)$/gm)), new Set([program]))
    brokers ??= await machines.onServers(brokerPid)
    assert.deepEqual(await machines.onServers(brokerPid), brokers)
  })
}

// Its own name is 127.0.1.1 on each machine. The usual remedy is 0.0.0.0 in its own line.
step('ZooKeeper forms an ensemble, with a separate log on one server', 'java', async () => {
  await machines.onServers(`systemctl stop zookeeper; rm -rf /tmp/zookeeper; install -d -o zookeeper /tmp/zookeeper
    printf '\n%s' server.{1=zk1,2=zk2,3=zk3}:2888:3888 | sed s/$HOSTNAME/0.0.0.0/ >> /etc/zookeeper/conf/zoo.cfg
    [ $HOSTNAME != zk3 ] || printf '\ndataLogDir=/var/log/zookeeper' >> /etc/zookeeper/conf/zoo.cfg
    echo 'JAVA_OPTS=-Djute.maxbuffer=2000000' >> /etc/default/zookeeper
    echo \${HOSTNAME#zk} > /tmp/zookeeper/myid; systemctl start broker; dpkg -i release/*.deb`)
})

step('a shadow finds no difference, and the check warns of data in /tmp', 'java', async () => {
  await machines.run(guide('quorate shadow').replace('24h', '10s'), 'zk1')
  await machines.onServers(`mkdir /etc/systemd/system/quorate.service.d; cd $_
    echo '${guide('[Service]')}' > override.conf
    [ $HOSTNAME != zk3 ] || echo ReadWritePaths=/var/log/zookeeper >> override.conf
    systemctl daemon-reload`)
  const report = await machines.run('quorate server --check-unit quorate', 'zk1')
  assert.match(report, /dataDir is \/tmp\/zookeeper \(newest snapshot.*^warning: .*a reboot/ms)
})

step('the data leaves /tmp, and the servers are prepared', 'java', async () => {
  await onEach(guide('/tmp/zookeeper'), 'rm -r /tmp/zookeeper', guide('/tmp/zookeeper'))
  await machines.run('apt-mark auto zookeeperd', 'zk2')
  await machines.onServers('apt-mark showauto | grep -x zookeeper')
  await onEach(guide('apt-mark'))
  await machines.run(guide('/var/backups/zookeeper'), 'zk1')
  await machines.run(`grep -r ${value} /var/backups/zookeeper`, 'zk1')
  assert.equal(await machines.run(secretsReadableBy('nobody'), 'zk1'), '')
})

step('a start beside the running ZooKeeper changes none of its files', 'java', async () => {
  const files = 'stat -c "%n %s" /var/lib/zookeeper/version-2/*'
  const earlier = await machines.run(files, 'zk1')
  await machines.run('systemctl start quorate', 'zk1', 1)
  assert.equal(await machines.run(`systemctl stop quorate; ${files}`, 'zk1'), earlier)
})

step('nothing moves while ZooKeeper runs', 'java', async () => {
  await machines.run(guide('--from=zookeeper'), 'zk1', 3)
})

const purge = `{ ${guide('apt purge')} } <<< y`
const migrate = () => onEach(guide('disable zookeeper'), guide('journalctl'))

step('each server is migrated', 'node', migrate)
step('each server is switched back', 'java', () => onEach(guide('enable zookeeper')))

step('each server is migrated again, and has an administrator', 'node', async () => {
  await migrate()
  await machines.run(guide('users list'), 'zk1')
})

step('apt autoremove --purge keeps the data, even without zookeeperd', 'node', async () => {
  await machines.onServers('apt autoremove --purge -y')
  await machines.run('apt remove -y zookeeperd; apt autoremove --purge -y', 'zk1')
  await machines.onServers(
    'ls /etc/{zookeeper/conf/zoo.cfg,default/zookeeper} /var/lib/zookeeper/version-2/snapshot.*',
  )
})

step('the purge is withheld while the service needs the package', 'node', async () => {
  await machines.run(purge, 'zk1', 1)
  await machines.run('ls /etc/zookeeper/conf/zoo.cfg', 'zk1')
})

step('nothing moves while a volume is mounted in the data directory', 'node', async () => {
  await machines.run('mount --mkdir -t tmpfs tmpfs /var/lib/zookeeper/volume', 'zk1')
  await machines.run(guide('--from=zookeeper'), 'zk1', 1)
  await machines.run('umount /var/lib/zookeeper/volume', 'zk1')
})

step("the files move to Quorate's paths, and a repetition changes nothing", 'node', async () => {
  await machines.onServers(
    `echo ${password} | install -g zookeeper -m 640 /dev/stdin /etc/zookeeper/conf/jaas.conf`,
  )
  await machines.run(
    `chown :zookeeper /etc/zookeeper; chmod 750 /etc/zookeeper; chmod 644 /etc/zookeeper/conf/jaas.conf`,
    'zk2',
  )
  await onEach(guide('--from=zookeeper'), guide('daemon-reload'))
  await machines.run(guide('--from=zookeeper'), 'zk1', 1)
})

step('the purge is withheld while the data is also mounted at an old path', 'node', async () => {
  await machines.run('mount --bind /var/lib/quorate /var/log/zookeeper', 'zk1')
  await machines.run(purge, 'zk1', 1)
  await machines.run('umount /var/log/zookeeper', 'zk1')
})

step('the purge neither stops Quorate nor leaves a secret to another user', 'node', async () => {
  const pids = await machines.onServers('systemctl show -p MainPID quorate')
  const scripts = [
    'uid=$(id -u zookeeper); gid=$(id -g zookeeper)',
    `${purge} > /dev/null 2>&1; if id zookeeper 2> /dev/null; then exit 1; fi`,
    secretsReadableBy('$uid', '$gid'),
    secretsReadableBy('nobody'),
  ]
  assert.deepEqual(await machines.onServers(scripts.join('\n')), ['', '', ''])
  assert.deepEqual(await machines.onServers('systemctl show -p MainPID quorate'), pids)
})

step('the dependent unit starts Quorate, with its settings and files', 'node', async () => {
  brokers = undefined
  await machines.onServers(
    `${block('backup', 'quorate.backup.dir=/')} systemctl stop broker quorate`,
  )
  const reports = await machines.onServers(`systemctl start broker; systemctl is-enabled quorate
    ! find /{etc,var/lib,var/log,var/backups}/quorate -nouser -o -nogroup -o -xtype l | grep . &&
      quorate server --check-unit quorate`)
  for (const report of reports) assert.match(report, /jute.maxbuffer=2000000.*with no warnings/s)
  const administer = guide('users list').replace('/var/lib/zookeeper', '/var/lib/quorate')
  await machines.run(`${healthy}; ${administer}`, 'zk2')
})

it('the standalone server that Debian ships is migrated, and its package purged', async () => {
  await machines.run(`dpkg -i release/*.deb; quorate create /app kept; mkdir /etc/systemd/system/quorate.service.d
    echo '${guide('[Service]')}' > $_/override.conf; systemctl daemon-reload`)
  const prepare = ['/tmp/zookeeper', 'apt-mark', '/var/backups/zookeeper']
  for (const part of [...prepare, 'disable zookeeper', '--from=zookeeper', 'daemon-reload'])
    await machines.run(guide(part))
  await machines.run(purge)
  assert.match(await machines.run('systemctl restart quorate broker; quorate get /app'), /^kept/)
})

it("a purge of Quorate removes its unit's alias, and keeps the data", async () => {
  await machines.run('apt purge -y quorate; ls /var/lib/quorate/version-2/log.*', 'zk1')
  assert.equal(await machines.run("find /etc/systemd -lname '*quorate*'", 'zk1'), '')
})
