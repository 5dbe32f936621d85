/** The formats that 0.7.0 added open whole. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { acceptsSessions } from '../../../harness/raw-client.ts'
import { until } from '../../../harness/wait.ts'
import { FixtureSession, type StoredSession, withFields } from './fixture-session.ts'
import { century, filesIn, Fixtures, type Tree, zxidOf } from './fixtures.ts'
import { assertNoComplaint, Servers } from './servers.ts'
import { assertShadowResumes } from './stored-features.ts'

interface SlicedExpectation extends Tree {
  readonly sessions: Readonly<Record<'alive' | 'ended' | 'ending', StoredSession>>
}

const fixtures = await Fixtures.ofRelease('0.7.0')

for (const storage of ['memory', 'rocksdb'])
  test(`a delete is undone from the undo files of 0.7.0, with ${storage} storage`, async () => {
    const server = await startWithUndo({ folder: storage, storage })
    await server.assertNodes(fixtures.expectedNodes(storage))
    await assertDeleteIsUndone(server, storage)
    assertNoComplaint(await server.kill())
  })

// A build that ignores the mark opens intact data too, so only a loss shows that it is read.
test('the durable mark of 0.7.0 stops a server that has lost its newest log', async () => {
  cpSync(join(fixtures.untouched, 'memory'), fixtures.path('shortened'), { recursive: true })
  const logs = filesIn(fixtures.path('shortened/logs/version-2'), /\/log\./)
  rmSync(logs.toSorted((a, b) => zxidOf(a) - zxidOf(b)).at(-1)!)
  rmSync(fixtures.path('shortened/data/quorate.lastlog'))
  const server = await startWithUndo({ folder: 'shortened', storage: 'memory' })
  const program = server.programs[0]!
  await until(async () => !program.isRunning || (await acceptsSessions(server.port)))
  assert.equal(program.exitCode, 3, program.logTail())
})

test('the end of a large session that 0.7.0 has begun is finished', async () => {
  const { nodes, sessions } = fixtures.expected('sliced') as SlicedExpectation
  // The fixture has no history, because its log was truncated.
  const server = await fixtures.standalone('sliced', { keys: ['quorate.history.maxSizeMb=0'] })
  const alive = await server.open({ session: sessions.alive })
  for (const name of ['ended', 'ending'] as const) {
    const outcome = await FixtureSession.dial(server.port, sessions[name])
    assert.ok(!(outcome instanceof FixtureSession), `the session "${name}" can be resumed`)
  }
  // The session's timeout is 40 s, so an ordinary expiry cannot satisfy this wait.
  await until(async () => (await alive.childrenOf('/ending')).length === 0, { timeoutMs: 20_000 })
  await server.assertNodes(nodes)
  assertNoComplaint(await server.kill())
})

test('a cluster of 0.7.0 links by its stored key, and finishes a repair', async () => {
  const folder = fixtures.path('joined/machine2/version-2')
  const setAside = (): string[] =>
    readdirSync(folder)
      .filter((name) => name.startsWith('damaged.'))
      .toSorted()
  const setAsideBefore = setAside()
  const keys = [`quorate.history.maxAge=${century}`]
  const servers = await Servers.together(
    [0, 1, 2].map((machine) => fixtures.machine(machine, `secret${machine}`, { keys })),
  )
  await servers.assertNodes(fixtures.expectedNodes('joined'))
  await until(() => !existsSync(join(folder, 'repair.json')))
  assert.deepEqual(setAside(), setAsideBefore)
  await assertDeleteIsUndone(servers, 'joined')
  await servers.kill()
  // The third member reports the damage that it repairs.
  for (const { output, errors } of servers.programs.slice(0, 2)) assertNoComplaint(output + errors)
})

test('a new shadow takes over the directory of 0.7.0', () => assertShadowResumes(fixtures))

/** The logs have a directory of their own, so there are two `undo-1` folders. */
function startWithUndo({ folder, storage }: { folder: string; storage: string }): Promise<Servers> {
  const keys = [`dataLogDir=${fixtures.path(folder, 'logs')}`, `quorate.storage=${storage}`]
  return fixtures.standalone(`${folder}/data`, { keys })
}

async function assertDeleteIsUndone(servers: Servers, name: string): Promise<void> {
  await fixtures.asSuperuser('undo', '/old', '--deleted', '--yes')
  const { old } = fixtures.expected(name) as { old: object }
  assert.deepEqual(withFields(await servers.readTree('/old'), ['data', 'acl', 'numChildren']), old)
}
