/** The formats that 0.6.0 added open whole. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ttlMax } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { adminProperties, superuser } from '../built-command.ts'
import { withFields } from './fixture-session.ts'
import { century, Fixtures, type Tree } from './fixtures.ts'
import { get, set } from './requests.ts'
import type { Servers } from './servers.ts'
import { assertChangesKept } from './stored-changes.ts'
import { assertBackupsContinue, assertShadowResumes, callAdmin } from './stored-features.ts'

interface AccessExpectation extends Tree {
  readonly rules: { readonly users: readonly { name: string; oldPasswordUntil?: string }[] }
  /** A time that the clock showed twice. */
  readonly repeatedTime: string
}

const fixtures = await Fixtures.ofRelease('0.6.0')
const access = fixtures.expected('access') as AccessExpectation

test('the journal of 0.6.0 keeps its changes and counters, and a delete is undone', async (context) => {
  const nodes = fixtures.expectedNodes('journal')
  const server = await fixtures.standalone('journal')
  await server.assertNodes(nodes)
  await assertChangesKept(fixtures, 'journal', server)
  const session = await server.open()
  assert.equal(await session.createNext('/app/queue'), '/app/queue/n-2000000000')
  if (Date.now() < nodes['/app']!.mtime) {
    context.diagnostic('This clock is behind that of the fixture, so the undo is not checked.')
    return
  }
  const { time } = fixtures.expected('old') as { time: string }
  await fixtures.asSuperuser('undo', '/old', '--to-time', time, '--yes')
  await assertOldIsBack(server)
})

test('a partitioned server of 0.6.0 keeps its users, grants, changes and backups', async () => {
  const folder = fixtures.path('access/version-2')
  const record = join(folder, 'backups.json')
  writeFileSync(record, readFileSync(record, 'utf8').replace('@LOCATION@', locationOf(folder)))
  const server = await fixtures.standalone('access', {
    keys: [
      'quorate.partitions=/tenants/*',
      'quorate.partitions.groups=2',
      `quorate.backup.dir=${fixtures.path('access-backups')}`,
      `quorate.backup.interval=${century}`,
    ],
    properties: adminProperties(fixtures.adminPort()),
  })
  await server.assertNodes(access.nodes)
  await assertChangesKept(fixtures, 'access', server)
  assert.equal(
    stableFields(await callAdmin(fixtures, 'GET /v1/access')),
    stableFields(access.rules),
  )
  await assertGrantsHold(server)
  await fixtures.output(
    ['get', '/tenants/billing', '--server', `127.0.0.1:${server.port}`, '--sasl-user', 'billing'],
    { QUORATE_SASL_PASSWORD: 'billing-password' },
  )
  await assertBackupsContinue(fixtures, 'access-backups')
})

test('a backup of 0.6.0 is restored with its grants, to a time that the clock showed twice', async () => {
  const backups = join(fixtures.untouched, 'access-backups')
  const { status, output, errors } = await fixtures.run([
    'restore',
    backups,
    'restored',
    '--to-time',
    access.repeatedTime,
  ])
  assert.equal(status, 0, errors)
  assert.match(output + errors, /clock/i)
  const server = await fixtures.standalone('restored')
  await server.assertNodes(access.nodes)
  await assertGrantsHold(server)
})

test('an export of 0.6.0 is imported with its types and counters', async () => {
  const ensemble = await fixtures.emptyEnsemble('imported')
  await ensemble.open()
  await fixtures.asSuperuser('import', 'files/export.json')
  await assertOldIsBack(ensemble)
})

test('a new shadow takes over the directory of 0.6.0', () => assertShadowResumes(fixtures))

/** What the release writes into backups.json to tell a directory from its copies. */
function locationOf(folder: string): string {
  const isMachine = existsSync('/etc/machine-id') && statSync('/etc/machine-id').size > 0
  return `${isMachine ? hostname() : ''}:${folder}:${statSync(folder, { bigint: true }).ino}`
}

function stableFields(rules: unknown): string {
  const fields = 'mode users name roles isRevoked grants subject path allow revocations'
  return JSON.stringify(rules, fields.split(' '), 1)
}

/** /old has its values, ACLs, types and sequence counter. */
async function assertOldIsBack(servers: Servers): Promise<void> {
  const session = await servers.open({ login: superuser })
  const found = withFields(await session.readTree('/old'), ['data', 'acl', 'numChildren'])
  assert.deepEqual(found, fixtures.expectedNodes('old'))
  const { nodes } = JSON.parse(await fixtures.asSuperuser('export', '/old')) as {
    nodes: { path: string; type: string; ttl?: number | null }[]
  }
  const types = nodes
    .filter(({ type }) => /container|ttl/.test(type))
    .map(({ path, type, ttl }) => `${path} ${type} ${ttl ?? '-'}`)
  assert.deepEqual(types.toSorted(), [
    '/old/container container -',
    '/old/ttl-due ttl 5000',
    `/old/ttl-long ttl ${ttlMax}`,
  ])
  assert.ok(Number((await session.createNext('/old/queue')).slice(-10)) >= 1_000_000)
}

async function assertGrantsHold(servers: Servers): Promise<void> {
  const requestsByName = {
    'read orders': get('/tenants/orders/private'),
    'write orders': set('/tenants/orders/multi'),
    'read billing': get('/tenants/billing'),
    'write billing': set('/tenants/billing'),
    'read public': get('/public'),
    'write public': set('/public'),
    'write local': set('/local'),
  }
  const everyone = ['read public', 'write local']
  const orders = ['read orders', 'write orders', 'read billing', ...everyone]
  const { oldPasswordUntil } = access.rules.users.find(({ name }) => name === 'orders')!
  const allowedByLogin = {
    anonymous: everyone,
    'billing:billing-password': ['read billing', 'write billing', ...everyone],
    'former:former-password': 'refused',
    'orders:third-password': orders,
    'orders:second-password': Date.now() < Date.parse(oldPasswordUntil!) ? orders : 'refused',
    'orders:first-password': 'refused',
  }
  for (const [login, allowed] of Object.entries(allowedByLogin)) {
    const session = await servers.open()
    const isAccepted = login === 'anonymous' || (await session.logIn(login))
    assert.equal(isAccepted, allowed !== 'refused', login)
    if (!isAccepted) continue
    for (const [name, request] of Object.entries(requestsByName))
      assert.equal(
        await session.code(request),
        allowed.includes(name) ? 0 : ErrorCode.NoAuth,
        `${login}: ${name}`,
      )
  }
}
