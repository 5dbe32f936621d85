/** `quorate transfer-leader` and `quorate drain`, through the admin servers of one ensemble. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import {
  administrator,
  administratorLogin,
  administratorSettings,
  send,
} from '../../../admin/test/admin-fixture.ts'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { run as drain } from '../../src/maintenance/drain-command.ts'
import { run as transferLeader } from '../../src/maintenance/transfer-leader-command.ts'
import { run as status } from '../../src/status/status-command.ts'
import { runTool } from '../tool-run.ts'
import { until } from '../../../../harness/wait.ts'

const settings = {
  ...administratorSettings,
  'quorate.admin.requestsPerSecond': 0,
  '4lw.commands.whitelist': 'srvr',
}
const ensemble = await startEnsemble(3, { admin: true, settings })
after(() => ensemble[Symbol.asyncDispose]())

const [user, password] = administratorLogin.split(':')
const passwordFile = join(temporaryDirectory(), 'password')
writeFileSync(passwordFile, password, { mode: 0o600 })
const login = ['--digest-user', user, '--digest-password-file', passwordFile]

/** @returns the exit code and all that the command has printed */
async function ask(
  command: typeof drain,
  server: string | { connectString: string },
  ...args: string[]
) {
  const address = typeof server === 'string' ? server : server.connectString
  const { code, output, notices } = await runTool(command, ['--server', address, ...args])
  return `${code} ${output}${notices.join('\n')}`
}

/** Waits until every running member serves. */
async function roles() {
  const leader = await ensemble.leader()
  const [first, second] = ensemble.members.filter((member) => member !== leader)
  await until(async () => (await runTool(status, [ensemble.connectString])).code === 0)
  return { leader, first, second }
}

it('rejects invalid arguments', async () => {
  const [server] = ensemble.members
  assert.match(await ask(transferLeader, server, '--to', 'two'), /^2 .*Invalid --to "two"/)
  assert.match(await ask(drain, server, '--force', '--undo'), /^2 .*cannot be combined/)
  const body = { to: '2' }
  const options = { method: 'POST', headers: administrator, body }
  assert.equal((await send(`${server.adminUrl}/v1/leader/transfer`, options)).status, 400)
})

it('needs an administrator', async () => {
  const [server] = ensemble.members
  const denied = /^1 .*HTTP 401.*--digest-user.*\(MAINTENANCE_DENIED\)$/
  assert.match(await ask(transferLeader, server), denied)
  assert.match(await ask(drain, server), denied)
  assert.match(await ask(drain, server, '--undo'), denied)
  assert.match(await ask(drain, server, ...login.with(1, 'other')), /^1 .*HTTP 403.*are wrong/)
})

it('finds the admin port of each member, and still takes an admin address', async () => {
  await roles()
  for (const { id, connectString, adminUrl } of ensemble.members) {
    const undone = `0 Server ${id} (${connectString}) is no longer draining.\n`
    for (const server of [connectString, adminUrl, new URL(adminUrl).host])
      assert.equal(await ask(drain, server, '--undo', ...login), undone)
    assert.equal(await ask(drain, ensemble, '--undo', '--id', `${id}`, ...login), undone)
  }
  assert.match(await ask(drain, ensemble, ...login), /^2 .*choose one with --id/)
})

it('transfers the leadership through any member, and refuses an unknown target', async () => {
  const { leader, first, second } = await roles()
  const transfer = (to: number | string) => ask(transferLeader, first, '--to', String(to), ...login)
  assert.match(await transfer(9), /^3 .*\(TRANSFER_REFUSED\)$/)
  assert.equal(
    await transfer(leader.id),
    `0 Server ${leader.id} (${leader.connectString}) is already the leader.\n`,
  )
  assert.match(await transfer('127.0.0.1'), /^2 .*exactly one of the servers 1 \(127/)
  assert.match(
    await transfer(second.connectString),
    new RegExp(
      `^0 Server ${second.id} \\(${second.connectString}\\) is the leader. It took over from server ${leader.id} \\(${leader.connectString}\\) in`,
    ),
  )
  assert.equal(await ensemble.leader(), second)
})

it('drains the leader, shows that in the status, and undoes it', async () => {
  const { leader } = await roles()
  assert.match(
    await ask(drain, leader, ...login),
    /^0 .*Server \d \((\S+)\) is drained\..*--undo --server \1/s,
  )
  assert.notEqual(await ensemble.leader(), leader)
  const { code, output } = await runTool(status, [ensemble.connectString])
  assert.equal(code, 1)
  assert.match(output, /not-ready \(DRAINING\).*quorate drain --undo/s)
  const alone = await runTool(status, [leader.connectString])
  assert.match(alone.output, /a draining server opens no session/)

  const alias = leader.connectString.replace('127.0.0.1', 'localhost')
  assert.equal(
    await ask(drain, alias, '--undo', ...login),
    `0 Server ${leader.id} (${leader.connectString}, reached as ${alias}) is no longer draining.\n`,
  )
  assert.equal((await send(`${leader.adminUrl}/readyz`)).status, 200)
})

it('drains a server that the quorum needs only by force', async () => {
  const { leader, first, second } = await roles()
  await second.kill()
  const hosts = `${second.connectString},${first.connectString}`
  assert.match(await ask(transferLeader, hosts, '--to', `${leader.id}`, ...login), /^0 .*already/)
  assert.match(await ask(drain, second, ...login), /^1 .*connection refused.*SERVER_UNREACHABLE/)
  const metrics = async () => (await send(`${leader.adminUrl}/metrics`)).text
  await until(async () => /^quorate_failure_tolerance 0$/m.test(await metrics()))
  assert.match(await ask(drain, first, ...login), /^3 .*\(DRAIN_UNSAFE\)$/)
  assert.match(await ask(drain, first, '--force', ...login), /^0 .*is drained\..*quorum/s)
})
