/** The commands that the pages give for deployments other than the secured ensemble. Each has a site of its own. */
import assert from 'node:assert/strict'
import { block, inline } from './pages.ts'
import { Site, voters } from './site/site.ts'

/** The connection variables, changed as the page says for servers without TLS. */
function plainVariables(): string {
  return block('deploy', 'until scp')
    .replace(/.*QUORATE_TLS_.*\n/, '')
    .replaceAll('2281', '2181')
}

export async function withJoinSecret(): Promise<void> {
  await using site = await Site.create()
  const [secret, ...server] = block('deploy', '> join.secret').split('\n')
  await site.run(`${secret}; mkdir quorate; for n in 1 2 3 4; do scp join.secret root@zk$n:; done`)
  for (const host of voters) await site.start(server.join('\n'), host)
  await site.run(`${plainVariables()} quorate create /app kept`)
  assert.match(await site.run(block('admin-server', 'http://'), 'zk1'), /ready/i)
  const login = '--digest-user admin --digest-password-file /var/lib/quorate/admin-password'
  assert.match(await site.run(`quorate backup b.snap ${inline('backup', login)}`, 'zk1'), /^Saved/)

  const added = await site.start(block('membership', 'quorate server --join'), 'zk4')
  await added.awaitLogRecord('TERM_STARTED')
  assert.match(await site.run('quorate get /app --server zk4'), /^kept/)
  const [, ...remotely] = block('membership', 'quorate leave').split('\n')
  assert.match(await site.run(remotely.join('\n')), /zk4.* has left/)
  assert.equal(await added.eventually('its exit', () => added.exitCode ?? undefined), 0)
}

export async function withServerLines(): Promise<void> {
  await using site = await Site.create()
  const settings = `${block('deploy', 'server.1=')}${inline('membership', 'reconfigEnabled=true')}
${inline('deploy', 'quorate.adminPasswordFile')}=/var/lib/quorate/admin-password`
  const start = (host: string, ownLine = '') =>
    site.start(
      `mkdir /var/lib/quorate; echo ${host.at(-1)} > /var/lib/quorate/myid
      scp root@operator:admin-password /var/lib/quorate
      echo '${settings}\n${ownLine}' > zoo.cfg; quorate server zoo.cfg`,
      host,
    )
  await site.run(`${block('deploy', '> admin-password')} mkdir quorate`)
  for (const host of voters) await start(host)
  await site.run(plainVariables())
  const add = block('membership', 'reconfig -add')
  await (await start('zk4', /'(.*)'/.exec(add)![1])).awaitLogRecord('TERM_STARTED')
  assert.match(await site.run(add), /server\.4=zk4:2888:3888:participant/)
  const remove = inline('membership', 'quorate shell reconfig -remove 4')
  assert.match(await site.run(`. ~/quorate/env; ${remove}`), /server\.3=.*\nversion=/)
}

export async function onOneMachine(): Promise<void> {
  await using site = await Site.create()
  const ensemble = await site.start(
    `echo $$ > pid; exec ${block('partitioning', 'quorate ensemble')}`,
  )
  await ensemble.awaitOutput(/connection string/)
  assert.match(await site.run(block('partitioning', 'partitions move')), /acme.* group 2/)
  await site.run('kill $(cat pid)')
  await ensemble.exited

  await site.run('for n in 1 2 3; do ln -s quorate-data/server$n zk$n; done')
  await site.run(block('engines', 'zk1/zoo.cfg'))
  for (const host of voters) await site.start(`quorate server ${host}/zoo.cfg`)
  const converted = await site.run('until quorate status; do sleep 1; done; quorate ls /tenants')
  assert.match(converted, /leader +raft.*acme/s)
}
