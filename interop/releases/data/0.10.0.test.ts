/** The formats that 0.10.0 added open whole. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { cpSync, existsSync, readFileSync, renameSync } from 'node:fs'
import { test } from 'node:test'
import { until } from '../../../harness/wait.ts'
import { type StoredSession, withFields } from './fixture-session.ts'
import { filesIn, Fixtures, type Tree } from './fixtures.ts'
import { assertNoComplaint, Servers } from './servers.ts'

interface RecipesExpectation extends Tree {
  /** It owns the partitioner's nodes. */
  readonly session: StoredSession
  /** The output of `quorate jobs --json`. */
  readonly firings: string
  /** Issued to a client without a login, before `/watched` got the value "later". */
  readonly cursor: string
}

const fixtures = await Fixtures.ofRelease('0.10.0')
const recipes = fixtures.expected('recipes') as RecipesExpectation
const address = ['--server', `127.0.0.1:${fixtures.port}`]

test('the recipes of 0.10.0 keep their firings, disabled instances and shards', async () => {
  const server = await startRecipes('for-recipes')
  const owner = await server.open({ session: recipes.session })
  using _ = owner.keepAlive()
  await server.assertNodes(recipes.nodes)

  assert.partialDeepStrictEqual(
    JSON.parse(await fixtures.client(['jobs', '/job', '--json'])),
    JSON.parse(recipes.firings),
  )

  await fixtures.start(['register', '/services/web', '--port', '80', '--id', 'off', ...address])
  const list = (): Promise<string> => fixtures.client(['register', '/services/web', '--list'])
  await until(async () => /^off\b.*\bdisabled\b/m.test(await list()))
  assertNoComplaint(await server.kill())
})

test('a signed cursor of 0.10.0 resumes a stream without a login', async () => {
  await startRecipes('for-cursor')
  const args = ['watch', '/watched', '--json', '--from', recipes.cursor, ...address]
  const watch = await fixtures.start(args)
  await watch.awaitOutput(/"value":"later"/)
})

test('a directory that 0.10.0 has exported is applied', async () => {
  const server = await fixtures.standalone('applied')
  await server.open()
  await fixtures.client(['apply', 'files/tree', '/tree'])
  const found = withFields(await server.readTree('/tree'), ['data', 'numChildren'])
  assert.deepEqual(found, fixtures.expected('files'))
})

test('a member of 0.10.0 with another history stays out, unless it has discarded it', async () => {
  const majority = await startMembers('conflict', [1, 2])
  await majority.assertNodes(fixtures.expectedNodes('conflict'))
  const diverged = await fixtures.member('conflict', 3)
  await diverged.programs[0]!.awaitOutput(/HISTORY_CONFLICT/)
  await diverged.kill()

  const discarded = await fixtures.member('discarded', 3)
  await discarded.assertNodes(fixtures.expectedNodes('conflict'))
  assert.ok(existsSync(fixtures.path('discarded/3/version-2/replaced-1')))
})

test('a member gives up the commits whose loss was accepted with 0.10.0', async () => {
  const majority = await startMembers('accepted', [1, 2])
  await majority.assertNodes(fixtures.expectedNodes('accepted'))
  const intact = await fixtures.member('accepted', 3)
  await intact.assertNodes(fixtures.expectedNodes('accepted'))
})

test('the members that 0.10.0 has restored start with the backup', async () => {
  const servers = await startMembers('bound', [1, 2, 3])
  await servers.assertNodes(fixtures.expectedNodes('bound'))
  assertNoComplaint(await servers.kill())
})

test('a founder of 0.10.0 that has lost its disk waits for its former members', async () => {
  // The file's name is derived from the server's line, whose ports differ in each run.
  const line = `${fixtures.peerAddress(0)}:observer;127.0.0.1:${fixtures.port}`
  const file = fixtures.path(`founder/quorate-members-${hash('sha256', line).slice(0, 16)}.json`)
  renameSync(filesIn(fixtures.path('founder'), /quorate-members-/)[0]!, file)
  const founder = await fixtures.founder('empty')
  await founder.programs[0]!.awaitOutput(/JOIN_WAITING.*quorate-members-/)
  assert.match(readFileSync(file, 'utf8'), new RegExp(`:${fixtures.clientPorts[1]}"`))
})

test('a founder that 0.10.0 has stopped for a second ensemble refuses to start', async () => {
  const founder = await fixtures.founder('founder/second')
  const program = founder.programs[0]!
  await until(() => !program.isRunning)
  assert.match(program.output + program.errors, /JOIN_SECOND_ENSEMBLE/)
})

/** Starts a copy, in which a history needs a login or a signed cursor. */
async function startRecipes(folder: string): Promise<Servers> {
  cpSync(`${fixtures.untouched}/recipes`, fixtures.path(folder), { recursive: true })
  const server = await fixtures.standalone(folder, {
    keys: ['quorate.history.allowAnonymous=false'],
  })
  await server.open()
  return server
}

function startMembers(folder: string, ids: readonly number[]): Promise<Servers> {
  return Servers.together(ids.map((id) => fixtures.member(folder, id)))
}
