/** The data of 0.5.0 opens whole. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { until } from '../../../harness/wait.ts'
import { adminProperties, type Properties } from '../built-command.ts'
import { FixtureSession } from './fixture-session.ts'
import { century, Fixtures, type Tree } from './fixtures.ts'
import { checkFully, verifyFiles } from './full-check.ts'
import { get, set } from './requests.ts'
import { Servers } from './servers.ts'
import { assertChangesKept } from './stored-changes.ts'
import { assertBackupsContinue, callAdmin } from './stored-features.ts'

interface Limits {
  readonly limits: readonly { readonly subject: string }[]
}

type BackupStates = Readonly<Record<'earlier' | 'latest', Tree & { readonly time?: string }>>

const fixtures = await Fixtures.ofRelease('0.5.0')

test('a joined cluster of 0.5.0 keeps its changes, secrets, limits and backups', () =>
  checkFully(fixtures, {
    name: 'joined',
    start: (properties) =>
      Servers.together([0, 1, 2].map((machine) => startMachine(machine, properties))),
    more: async (servers) => {
      const { who: login } = fixtures.expected('joined') as { who: string }
      await assertChangesKept(fixtures, 'joined', servers)
      await assertPasswordsSecret(servers)
      await assertLimitsHold(servers, login)
      await assertBackupsContinue(fixtures, 'joined-backups', { login })
    },
  }))

test('a partitioned ensemble of 0.5.0 keeps its changes and secrets', () =>
  checkFully(fixtures, {
    name: 'partitioned',
    start: (properties) =>
      fixtures.ensemble('partitioned', {
        properties: { ...properties, ...retention('partitioned') },
      }),
    more: async (servers) => {
      await assertChangesKept(fixtures, 'partitioned', servers)
      await assertPasswordsSecret(servers)
    },
  }))

test('the logs and snapshots of 0.5.0 pass verification', () => verifyFiles(fixtures))

for (const name of ['joined-backups', 'partitioned-backups'])
  for (const [point, { nodes, time }] of Object.entries(fixtures.expected(name) as BackupStates))
    test(`the ${point} state in the ${name} of 0.5.0 is restored`, async () => {
      const folder = `${name}-${point}`
      const flags = time === undefined ? [] : ['--to-time', time]
      await fixtures.output(['restore', join(fixtures.untouched, name), folder, ...flags])
      const server = await fixtures.standalone(folder)
      await server.assertNodes(nodes)
    })

test('--bootstrap creates an ensemble from a directory that 0.5.0 has restored', async () => {
  const { latest } = fixtures.expected('joined-backups') as BackupStates
  const server = await fixtures.standalone('restored', {
    flags: [
      '--bootstrap',
      '--join-secret-file',
      'joined/join.secret',
      '--advertise',
      fixtures.peerAddress(0),
    ],
  })
  await server.assertNodes(latest.nodes)
})

function retention(name: string): Properties {
  return {
    'quorate.history.maxAge': century,
    'quorate.history.allowAnonymous': 'true',
    'quorate.backup.dir': fixtures.path(`${name}-backups`),
    'quorate.backup.interval': century,
  }
}

function startMachine(machine: number, properties: Properties): Promise<Servers> {
  return fixtures.zonedMachine(machine, {
    keys: ['quorate.keeperApi=true'],
    properties: {
      ...properties,
      ...retention('joined'),
      ...adminProperties(fixtures.adminPort(machine)),
      // The administrator's password is then the one in the data directory.
      'zookeeper.DigestAuthenticationProvider.superDigest': undefined,
    },
  })
}

/** Apache ZooKeeper derives a session's password from its ID, with Java's 48-bit linear congruential generator. */
function apachePassword(id: string): string {
  const multiplier = 0x5deece66dn
  const bytes = Buffer.alloc(16)
  let state = BigInt(id) ^ 0xb3415c00n ^ multiplier
  for (let offset = 0; offset < bytes.length; offset += 4) {
    state = BigInt.asUintN(48, state * multiplier + 11n)
    bytes.writeUInt32LE(Number(state >> 16n), offset)
  }
  return bytes.toString('hex')
}

async function assertPasswordsSecret(servers: Servers): Promise<void> {
  const { id } = (await servers.open()).stored
  const outcome = await FixtureSession.dial(servers.port, { id, password: apachePassword(id) })
  assert.ok(!(outcome instanceof FixtureSession), "Apache ZooKeeper's password is accepted")
}

async function assertLimitsHold(servers: Servers, login: string): Promise<void> {
  const listed = (await callAdmin(fixtures, 'GET /v1/limits', { login })) as Limits
  for (const limit of (fixtures.expected('joined') as Limits).limits) {
    const found = listed.limits.find(({ subject }) => subject === limit.subject)
    assert.deepEqual(found, { ...found, ...limit })
  }
  const carol = await servers.open({ login: 'carol:c' })
  const tooLarge = set('/in-log/empty', Buffer.alloc(101))
  await until(async () => (await carol.code(tooLarge)) === ErrorCode.QuotaExceeded)
  // This value exceeds a limit that only reports.
  await carol.perform(set('/in-log/empty', Buffer.alloc(100)))
  await carol.perform(get('/in-log/null', { watch: true }))
  assert.equal(await carol.code(get('/in-log/set', { watch: true })), ErrorCode.QuotaExceeded)
}
