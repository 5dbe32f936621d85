/**
 * Runs the commands of docs/operations and two pages of docs/security as written, one page after another, on one ensemble that follows the
 * production checklist. Its applications start first and keep running. The scripts in this file are the steps that the pages give in prose.
 * Needs root, for the namespaces of the site.
 */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { until } from '../../harness/wait.ts'
import { Application } from './application.ts'
import { onOneMachine, withJoinSecret, withServerLines } from './other-deployments.ts'
import { block, inline, omissions } from './pages.ts'
import { Site, voters } from './site/site.ts'

const site = await Site.create()
after(() => site[Symbol.asyncDispose]())

const config = '/etc/quorate/zoo.cfg'
const asService = 'runuser -u quorate --'
const curl = 'curl --cacert ~/quorate/ca.pem -u "admin:$(cat ~/quorate/admin-password)"'
const application = `. ~/quorate/env; QUORATE_TLS_CERT=~/quorate/client-jobs.pem
  QUORATE_DIGEST_USER=jobs QUORATE_DIGEST_PASSWORD_FILE=~/jobs.password;`
/** The children of /jobs: one for each step so far. */
const written: string[] = []
const running = (['kazoo', 'curator', 'quorate'] as const).map((name) => new Application(name))

const checkUnit = 'quorate server --check-unit quorate'
/** The site has only a stand-in for systemd. interop/install runs the real command. */
const withoutSystemd = (script: string) =>
  script.replace(checkUnit, `env -C / ${asService} quorate server --check ${config}`)
const administer = (script: string) => site.run(`. ~/quorate/env\n${script}`)
const append = (settings: string) => `echo '${settings.trim()}' >> ${config}\n`
const atTime = (script: string, time: Date) =>
  script.replaceAll('2026-03-02T14:30:00Z', time.toISOString())
const awaitReady = (host: string) =>
  `until ${curl} https://${host}:8080/readyz &> /dev/null; do ssh ${host} systemctl is-active quorate; sleep 0.5; done\n`
const awaitHealthy = () =>
  administer(`${voters.map(awaitReady).join('')} until quorate status; do sleep 1; done`)

/**
 * After each step, a new client has all its nodes, can write, and is still confined to its grant. The running applications still work, and
 * have kept their sessions unless the page says that it ends them.
 */
function step(name: string, work: () => Promise<void>, sessions: 'kept' | 'new' = 'kept'): void {
  it(name, { concurrency: true }, async (t) => {
    // Later steps get their chance even if this one fails while servers are stopped.
    await work().catch(async (error: unknown) => {
      await site.onVoters('systemctl start quorate || true')
      throw error
    })
    await site.run(voters.map(awaitReady).join(''))
    const node = `step${10 + written.length}`
    const commands = `create /jobs/${node}\nls /jobs\nget /app`
    const output = await site.run(`${application} quorate shell <<< '${commands}'`, 'operator', 1)
    written.push(node)
    assert.ok(output.includes(`[${written.join(', ')}]`), output)
    assert.match(output, /Insufficient permission : \/app/)
    const checks = running.map((each) =>
      t.test(`the ${each.library} application still works`, () =>
        each.check(sessions).catch(async (error: unknown) => {
          // Only the step that harmed the application is to fail.
          await Promise.allSettled([each.start(site)])
          throw error
        }),
      ),
    )
    await Promise.all(checks)
  })
}

/** The pages chain commands with `&&`, so an exit code does not show that the servers were restarted. */
async function restartWith(...scripts: readonly string[]): Promise<string> {
  const before = await site.onVoters('cat /run/quorate.pid')
  let output = ''
  for (const script of scripts) output += await site.run(script)
  for (const pid of await site.onVoters('cat /run/quorate.pid'))
    assert.ok(!before.includes(pid), output)
  return output
}

async function whileStopped(work: () => Promise<unknown>): Promise<void> {
  await site.onVoters('systemctl stop quorate')
  await work()
  await site.onVoters('systemctl start quorate')
}

/** Waits until the backups cover the present. */
async function awaitArchive(host: string): Promise<void> {
  const nowMs = Date.now()
  await until(async () => {
    const answer = await site.run(`sleep 0.5; ${curl} https://${host}:8080/v1/backups`)
    return (JSON.parse(answer) as { archivedUntilMs: number }).archivedUntilMs > nowMs
  })
}

/** Writes a value, and returns a script that damages its record in a stopped server's log. */
async function prepareDamage(value: string): Promise<string> {
  const findLog = `grep -l ${value} /var/lib/quorate/version-2/log.*`
  await administer(`quorate set /app ${value}`)
  await site.onVoters(`until ${findLog}; do sleep 0.2; done`)
  return `sed -i s/${value}/${value.toUpperCase()}/ $(${findLog})`
}

async function assertChecklist(): Promise<void> {
  await awaitArchive('zk1')
  const status = await administer(inline('checklist', 'quorate status'))
  assert.match(
    status,
    /Voters: 3.*Failure tolerance: 1.*Backups: every 6.* The last one was taken/s,
  )
  assert.doesNotMatch(status, /Backups are|password/)
  const check = withoutSystemd(inline('checklist', checkUnit))
  for (const report of await site.onVoters(check)) assert.match(report, /with no warnings/)
  const ports = (await site.run('ss -Hltn')).match(/(?<=:)\d+(?= )/g)
  assert.deepEqual(new Set(ports), new Set(['2281', '2888', '3888', '8080']))
  await site.run('! curl http://zk1:8080/readyz')
}

it('deploy.md starts a secured ensemble behind a firewall, and the applications connect', async () => {
  await site.run(`nft 'add table ip firewall; add chain ip firewall in { type filter hook input priority 0; }
    add rule ip firewall in tcp dport { 2888, 3888 } ip saddr != 127.0.0.11-127.0.0.14 drop'`)
  await site.run(block('deploy', 'quorate certificates'))
  assert.match(await site.run(block('deploy', 'until scp')), /Failure tolerance: 1/)
  await administer(`umask 077; quorate certificates --client jobs --client orders --out ~/quorate
    openssl rand -hex 16 > orders.password
    quorate users add jobs --save-password jobs.password; quorate grants add jobs /jobs --allow write
    quorate shell <<< 'create /jobs\ncreate /app\ncreate /app/value kept'`)
  await Promise.all(running.map((each) => each.start(site)))
})

step('access.md enforces only the grants that the report proposes', async () => {
  await administer(block('access', 'mode report'))
  const [report, , ...enforce] = block('access', 'mode enforce').split('\n')
  // The applications have sent no request since the mode was set.
  const proposed = (await administer(report!)).match(/^quorate grants add .*/gm) ?? []
  await administer([...proposed, ...enforce].join('\n'))
})

const asBilling = (file: string) =>
  `${application} QUORATE_DIGEST_USER=billing QUORATE_DIGEST_PASSWORD_FILE=${file} quorate`

step('access.md grants a whole subtree, and adds, rotates and revokes another user', async () => {
  assert.doesNotMatch(await administer(block('access', 'mode enforce')), /^user:orders /m)
  await administer(block('access', 'users add billing'))
  await using billing = await site.start(`${asBilling('billing.password')} shell`)
  billing.write('create /billing\ncreate -e /billing/owner\nstat /billing/owner\n')
  const [id] = await billing.awaitOutput(/(?<=ephemeralOwner = )0x\w+/)
  await administer(block('access', '--keep-old'))
  for (const file of ['billing.password', 'billing-2.password'])
    assert.match(await site.run(`${asBilling(file)} ls /billing`), /owner/)
  assert.match(await administer(block('access', '.password --dry-run')), new RegExp(id))
  await administer(block('access', 'users remove'))
  const wait = { timeoutMs: 15_000 }
  await until(async () => !(await administer('quorate ls /billing')).includes('owner'), wait)
})

step('damage.md lets a member repair itself', async () => {
  const damage = await prepareDamage('repairable')
  await site.run(`systemctl stop quorate; ${damage}; systemctl start quorate`, 'zk2')
  await until(() => site.journal('zk2').includes(inline('damage', 'DATA_REPAIRED')))
  await awaitHealthy()
  assert.match(await administer('quorate get /app --server zk2:2281'), /^repairable/)
})

step('damage.md discards the history of a member', async () => {
  const discard = block('damage', '--discard')
  await site.run(`systemctl stop quorate\n${discard}\nsystemctl start quorate`, 'zk2')
  await awaitHealthy()
  assert.match(await administer('quorate get /app --server zk2:2281'), /^repairable/)
})

// This precedes the first backup, because a loss starts a new history, which every later restore would have to name.
step('damage.md accepts a loss on every member', async () => {
  const damage = await prepareDamage('irreparable')
  await whileStopped(() => site.onVoters(`${damage}\n${block('damage', 'zoo.cfg --dry-run')}`))
  await awaitHealthy()
  assert.match(await administer('quorate get /app'), /^repairable/)
})

step('rolling-restart.md applies scheduled backups and a new password', async () => {
  await site.run(block('deploy', '> admin-password'))
  await site.onVoters(`${block('backup', 'quorate.backup.dir=/')}
    ${append(inline('checklist', 'datadir.autocreate=false'))}
    scp root@operator:admin-password /var/lib/quorate/`)
  // This only shortens the later steps in which servers join.
  await site.onVoters(append('quorate.autopilot.stableAfterMs=1000'))
  await site.run('mv admin-password ~/quorate')
  await restartWith(block('rolling-restart', 'systemctl restart'))
})

step('checklist.md holds', assertChecklist)

step('deploy.md changes a setting', async () => {
  await site.onVoters(append('quorate.slowRequestMs=2000'))
  assert.match(await site.run(inline('deploy', 'systemctl reload quorate'), 'zk1'), /applied/)
  const reloaded = await administer(inline('deploy', 'quorate reload'))
  assert.equal(reloaded.match(/applied +quorate.slowRequestMs/g)?.length, 2, reloaded)
})

step('admin-server.md, console.md and monitor.md show the ensemble', async () => {
  assert.match(await site.run(block('admin-server', 'https://')), /ready/i)
  const url = inline('console', 'http://127.0.0.1:8080/').replace('http://127.0.0.1', 'https://zk1')
  const anonymous = 'curl --cacert ~/quorate/ca.pem'
  assert.match(await site.run(`${anonymous} ${url}`), /<title>.*Quorate/)
  assert.match(await site.run(block('monitor', 'quorate status')), /Healthy: 3 of 3/)
  const scrape = `${anonymous} https://zk{1,2,3}:8080${inline('monitor', '/metrics')}`
  assert.match(await site.run(scrape), /^quorate_failure_tolerance\S* 1/m)
})

step('console.md admits a stored user with a certificate for a browser', async () => {
  const [, password] = /password (\w+)/.exec(await site.run(block('console', '--browser')))!
  const whoami = `curl --cacert ~/quorate/ca.pem --cert-type P12 --cert ~/quorate/client-ann.p12:${password} -u "ann:$(cat ann.password)" https://zk1:8080/v1/whoami`
  assert.match(await site.run(whoami), /"user".*"ann"/)
})

step('certificates.md renews the certificates without a restart', async () => {
  await site.run(`rm ~/quorate/server-zk?.pem\n${block('certificates', 'quorate certificates')}`)
  const event = inline('certificates', 'TLS_CERTIFICATE_RELOADED')
  await until(() => voters.every((host) => site.journal(host).includes(event)))
})

step('diagnose.md explains an expired session', async () => {
  const client = await site.start(`${application} quorate shell --server zk1:2281 --timeout 1000`)
  client.write('create -e /jobs/owner\nstat /jobs/owner\n')
  const [id] = await client.awaitOutput(/(?<=ephemeralOwner = )0x\w+/)
  await client.kill()
  await until(() => new RegExp(`SESSION_EXPIRY_CAUSE.*${id}`).test(site.journal('zk1')))
  const answers = await site.run(block('diagnose', '/v1/sessions').replace(/0x\w+/, id))
  assert.equal(answers.match(/"cause":"connection-lost"/g)?.length, 2, answers)
  // The rolling restart has moved the leadership.
  assert.match(await site.run(block('diagnose', '/v1/timeline')), /"cause":"LEADER_HANDED_OVER"/)
})

step('slow.md finds and limits a path', async () => {
  // An operator would end `top` with Ctrl-C.
  const run = (part: string) => administer(block('slow', part).replace(/top$/m, 'top --once'))
  const limits = () => site.run(`${curl} https://zk2:8080/v1/limits`)
  await using busy = await site.start(
    `${application} while echo ls /jobs; do sleep 0.05; done | quorate shell`,
  )
  await busy.awaitOutput(/(?:\[step10.*\n){40}/)
  await site.run(block('slow', 'quorate status'))
  assert.match(await run('--sort bytes'), /\/jobs .*jobs/)
  assert.match(await run('quorate du'), /\/app.*\/jobs\/step/s)
  assert.match(await run('--report-only'), /\/jobs +500 requests\/s +report/)
  await run('500\nquorate top')
  assert.match(await administer('quorate limits'), /\/jobs +500 requests\/s +enforce/)
  await run('limits remove')
  await until(async () => !(await limits()).includes('/jobs'))
})

step('upgrade.md checks and restarts each server', async () => {
  const output = await restartWith(
    ...voters.map((host) => withoutSystemd(block('upgrade', 'dpkg -i')).replaceAll('zk1', host)),
  )
  assert.equal(output.match(/\.deb\n.*?with no warnings/gs)?.length, 3, output)
})

step('rolling-restart.md drains a server and transfers the leadership', async () => {
  assert.match(await site.run(block('rolling-restart', 'quorate drain')), /zk3:2281\) is drained/)
  await site.run(block('rolling-restart', 'transfer-leader'))
  assert.match(await awaitHealthy(), /zk2:2281 +leader/)
})

step('rolling-restart.md stops and starts the whole ensemble', async () => {
  await restartWith(
    block('rolling-restart', 'systemctl stop'),
    block('rolling-restart', 'systemctl start'),
  )
})

step('failures.md shows a lost leader, and membership.md replaces its disk', async () => {
  await site.run('systemctl kill --signal KILL quorate; rm -r /var/lib/quorate', 'zk2')
  await administer('quorate set /app elected')
  const status = await site.run(block('failures', 'quorate status'), 'operator', 1)
  assert.match(status, /zk2:2281 .*unreachable/)
  await site.run(`${block('membership', 'version-2')} systemctl start quorate`, 'zk2')
  assert.match(await awaitHealthy(), /^4 +zk2:2281 +follower/m)
})

step('membership.md adds a server, changes its address, and removes it', async () => {
  const deploy = block('deploy', 'quorate certificates').replaceAll('zk1 zk2 zk3', 'zk4')
  await site.run(deploy.replace('quorate.bootstrap=true\n', '') + awaitReady('zk4'))
  assert.match(await administer('quorate get /app/value --server zk4:2281'), /^kept/)
  const [locally] = block('membership', 'quorate leave').split('\n')
  const leave = async (): Promise<void> => {
    assert.match(await site.run(locally!, 'zk4'), /zk4.* has left/)
    await site.run('while systemctl is-active quorate; do sleep 0.2; done', 'zk4')
  }
  await leave()
  await site.run(
    `mkdir old; mv /var/lib/quorate/* old
    sed -i 's/^quorate.advertise=zk4$/&:2889:3889/' ${config}; systemctl start quorate`,
    'zk4',
  )
  await site.run(awaitReady('zk4'))
  assert.match(await administer('quorate get /zookeeper/config'), /zk4:2889:3889/)
  await leave()
})

step('backup.md takes backups and undoes a mistake', async () => {
  await site.run(
    `${block('backup', 'backup before')} quorate snapshot --verify before-upgrade.snap`,
  )
  const time = new Date()
  const typed = `{ ${block('backup', 'POST')} } <<< "$(cat ~/quorate/admin-password)"`
  assert.ok(Number(/"timeMs":(\d+)/.exec(await site.run(typed))?.[1]) >= time.getTime())
  await administer('quorate delete --recursive /app')
  await site.run(block('backup', 'quorate undo'))
  assert.match(await administer('quorate get /app/value'), /^kept/)
})

step('backup.md copies a subtree to a standalone server, and restores that', async () => {
  const standalone = block('deploy', 'quorate certificates')
    .replaceAll('zk1 zk2 zk3', 'staging')
    .replaceAll(/^quor(?:ate\.|um).*\n|; systemctl enable --now quorate/gm, '')
  await site.run(standalone)
  await site.run(
    `scp root@operator:quorate/admin-password /etc/quorate; chown quorate /etc/quorate/admin-password
    ${append('quorate.adminPasswordFile=/etc/quorate/admin-password')}
    ${block('backup', 'quorate.backup.dir=/')} systemctl start quorate`,
    'staging',
  )
  try {
    await site.run(awaitReady('staging') + block('backup', 'quorate export'))
    await awaitArchive('staging')
    const restore = `systemctl stop quorate\n${block('backup', '--replace')} systemctl start quorate`
    assert.match(await site.run(restore, 'staging'), /Restored 1 server/)
    assert.match(await administer('quorate get /copy/app/value --server staging:2281'), /^kept/)
  } finally {
    await site.run('systemctl stop quorate', 'staging')
  }
})

step(
  'backup.md restores the ensemble to a time',
  async () => {
    const time = new Date()
    await administer('quorate delete --recursive /jobs')
    await awaitArchive('zk1')
    await whileStopped(async () => {
      await site.onVoters(`mkdir old; mv /var/lib/quorate/* old\n${block('backup', 'version-2')}`)
      await site.run(atTime(block('backup', 'quorate /var/lib/quorate --to-time'), time), 'zk3')
    })
    await site.run(block('deploy', 'until scp'))
  },
  'new',
)

step('storage.md changes to RocksDB, and one server back', async () => {
  await site.onVoters(append(block('storage', 'quorate.storage=')))
  await restartWith(block('rolling-restart', 'systemctl restart'))
  await site.onVoters('test -d /var/lib/quorate/store')
  const convert = inline('storage', 'quorate convert --storage memory --yes ZOO.CFG')
  await site.run(
    `systemctl stop quorate; sed -i /^quorate.storage/d ${config}
    ${asService} ${convert.replace('ZOO.CFG', config)}
    test ! -e /var/lib/quorate/store; systemctl start quorate`,
    'zk1',
  )
})

step('engines.md converts the ensemble to Raft', async () => {
  const convert = block('engines', '--exchange')
  const convertAfter = (host: string) =>
    `scp -r root@${host}:/tmp/exchange /tmp; chown -R quorate /tmp/exchange\n${convert}`
  await whileStopped(async () => {
    await site.run(convert, 'zk1', 4)
    await site.run(convertAfter('zk1'), 'zk2', 4)
    await site.run(convertAfter('zk2'), 'zk3')
    for (const host of ['zk1', 'zk2']) await site.run(convertAfter('zk3'), host)
  })
  assert.match(await awaitHealthy(), /leader +raft/)
})

step('partitioning.md partitions the ensemble', async () => {
  await administer('quorate create --parents /tenants/acme/value kept')
  const settings = block('partitioning', 'groups=auto').replace('/tenants/*', '$&,/orders/*')
  await whileStopped(() => site.onVoters(append(settings)))
  await awaitHealthy()
  const list = inline('partitioning', 'quorate partitions list')
  for (const unit of [
    '/tenants/acme',
    ...running.map(({ library }) => `/orders/${library}-[0-9]+`),
  ])
    await administer(`until ${list} | grep -E '^${unit} +[1-9]'; do sleep 1; done`)
})

step(
  'partitioning.md merges the groups',
  async () => {
    await site.run(block('partitioning', 'partitions merge'))
    assert.match(await administer('! quorate create /late x'), /NotReadOnly/)
    const restore = block('partitioning', 'quorate restore')
    await whileStopped(async () => {
      await site.onVoters(
        `sed -i /^quorate.partitions/d ${config}; scp root@operator:merged.snap /tmp`,
      )
      const proposal = await site.run(restore.replace('--epoch EPOCH', '|| true'), 'zk1')
      await site.onVoters(
        restore.replace('EPOCH', /--epoch (\d+)/.exec(proposal)?.[1] ?? assert.fail(proposal)),
      )
    })
    await awaitHealthy()
    assert.match(await administer('quorate get /tenants/acme/value'), /^kept/)
  },
  'new',
)

step('zones.md moves the leader into its zone', async () => {
  // The server that restarts last is a follower afterwards.
  for (const [at, host] of voters.entries())
    await site.run(append(block('zones', 'leaderZone').replace('1b', `1${'cba'[at]}`)), host)
  await restartWith(block('rolling-restart', 'systemctl restart'))
  const event = inline('zones', 'LEADER_ZONE_TRANSFER')
  await until(() => voters.some((host) => site.journal(host).includes(event)), {
    timeoutMs: 90_000,
  })
  await administer(`until quorate status | grep -E 'zk3:2281 +leader'; do sleep 1; done`)
})

step('checklist.md still holds, and the backups can be restored', async () => {
  await assertChecklist()
  await site.run(
    `${asService} quorate restore /var/backups/quorate /tmp/rehearsal --dry-run`,
    'zk1',
  )
})

it('the commands for other deployments work', { concurrency: true }, async (t) => {
  await site[Symbol.asyncDispose]()
  await Promise.all([
    t.test('with a join secret', withJoinSecret),
    t.test('with server lines', withServerLines),
    t.test('on one machine', onOneMachine),
  ])
})

it('every page and shell block is run, or exempt for a reason', () => {
  assert.deepEqual(omissions(), [])
})
