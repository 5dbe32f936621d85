/** The formats that 0.8.0 added open whole. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { adminProperties, forEachOfFew, superuser } from '../built-command.ts'
import { withFields } from './fixture-session.ts'
import { Fixtures } from './fixtures.ts'
import { bucketVariables, serveBucket } from './folder-bucket.ts'
import { create, remove } from './requests.ts'
import { assertNoComplaint, Servers } from './servers.ts'
import { historyOf } from './stored-changes.ts'
import { callAdmin } from './stored-features.ts'

/** The last column has the versions and values that the reader sees, oldest first. */
type History = readonly [cause: string, login: string | undefined, path: string, shown: string]

const histories: readonly History[] = [
  // One subtree is in the root group, and one in a data group.
  ...['/app', '/tenants/orders'].flatMap((root): History[] => [
    ['a later grant', 'late:late-password', `${root}/value`, '3 d, 4 e, 5 f, 6 g'],
    [
      'an interrupted grant',
      'paused:paused-password',
      `${root}/value`,
      '0 a, 1 b, 3 d, 4 e, 5 f, 6 g',
    ],
    ['forgotten values', superuser, `${root}/secrets/key`, '2 next, 3 last'],
  ]),
  ['a later role', 'promoted:promoted-password', '/app/value', '4 e, 5 f, 6 g'],
  ['the end of enforcement', undefined, '/app/value', '5 f, 6 g'],
  ['a node that a private one replaced', undefined, '/app/replaced', ''],
  [
    'a restored version',
    superuser,
    '/app/epoch',
    '0 , 1 epoch 1, 2 epoch 2, 3 epoch 3, 4 epoch 4, 5 epoch 5, 6 epoch 6, 7 epoch 7, 0 epoch 7, 7 epoch 7',
  ],
]

const fixtures = await Fixtures.ofRelease('0.8.0')
const pastNodes = fixtures.expectedNodes('past')

test('each reader sees the same history as in 0.8.0, also after an edit of the grants', async () => {
  const server = await fixtures.standalone('past', {
    keys: ['quorate.partitions=/tenants/*', 'quorate.partitions.groups=1'],
    properties: adminProperties(fixtures.adminPort()),
  })
  await server.assertNodes(pastNodes)
  const body = { subject: 'sasl:another', path: '/another', allow: 'read' }
  await callAdmin(fixtures, 'PUT /v1/access/grants', { body })
  await forEachOfFew(histories, async ([cause, login, path, expected]) => {
    const shown = (await historyOf(fixtures, path, login))
      // The value that was present when its path was forgotten may be shown or hidden.
      .filter(({ value }) => value !== undefined && value !== 'present')
      .map(({ version, value }) => `${version} ${value}`)
    assert.deepEqual([cause, path, shown.toReversed().join(', ')], [cause, path, expected])
  })
  assertNoComplaint(await server.kill())
})

test('the complete backup in a bucket of 0.8.0 is restored, and an export keeps its versions', async (context) => {
  const bucketPort = fixtures.ports[10]!
  const bucket = await serveBucket(fixtures.path('bucket'), bucketPort)
  context.after(() => void bucket.close())
  await fixtures.output(['restore', 's3://bucket/backups', 'restored'], bucketVariables(bucketPort))
  const server = await fixtures.standalone('restored')
  await server.assertNodes(pastNodes)

  const exported = Object.entries(pastNodes).filter(([path]) => /^\/app(\/|$)/.test(path))
  const session = await server.open({ login: superuser })
  for (const [path] of exported.toReversed()) await session.perform(remove(path))
  await fixtures.asSuperuser('import', 'files/export.json')
  const fields = ['data', 'version', 'acl'] as const
  assert.deepEqual(
    withFields(await server.readTree('/app'), fields),
    withFields(Object.fromEntries(exported), fields),
  )
})

// The last member lacks the last write. A build that mistook its spare files for an epoch or a ballot would elect it.
for (const engine of ['zab', 'raft', 'paxos'])
  test(`the spare files of 0.8.0 do not count in a ${engine} election`, async () => {
    const servers = await Servers.together([1, 2].map((machine) => startMember(engine, machine)))
    await servers.assertNodes(fixtures.expectedNodes(engine))
    const session = await servers.open({ port: servers.ports.at(-1)! })
    await session.perform(create('/app/new'))
    assertNoComplaint(await servers.kill())
  })

function startMember(engine: string, machine: number): Promise<Servers> {
  const folder = `${engine}/member${machine}`
  const { clientPorts } = fixtures
  fixtures.write(`${folder}/myid`, [`${machine + 1}`])
  fixtures.write(`${folder}.cfg`, [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${fixtures.path(folder)}`,
    `quorate.consensus=${engine}`,
    ...clientPorts.map(
      (port, index) => `server.${index + 1}=${fixtures.peerAddress(index)};127.0.0.1:${port}`,
    ),
  ])
  return fixtures.serve(['server', `${folder}.cfg`], [clientPorts[machine]!])
}
