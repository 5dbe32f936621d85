/**
 * Writes the fixture that every new release gets: a standalone server that was killed. It holds every kind of node twice, once
 * in a snapshot and once only in the log.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { type Acl, creatorAcl, openAcl, Perms, readAcl } from '@quorate/protocol/client/acl'
import { CreateMode, ttlMax } from '@quorate/protocol/client/create-mode'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { runChecked } from '../../../harness/run-program.ts'
import { until } from '../../../harness/wait.ts'
import type { StoredSession } from './fixture-session.ts'
import { filesIn, Fixtures, promptRemoval, templates, zxidOf } from './fixtures.ts'
import type { FullExpectation } from './full-check.ts'
import {
  create,
  createSequential,
  exists,
  multi,
  remove,
  type Request,
  set,
  setAcl,
} from './requests.ts'
import type { Servers } from './servers.ts'

export const standardName = 'standard'

export async function writeStandardFixture(archive: string): Promise<void> {
  await using fixtures = await Fixtures.empty()
  const first = await fixtures.standalone(standardName, {
    properties: { ...promptRemoval, 'zookeeper.snapCount': 100 },
  })
  const inSnapshot = await fill(first, '/in-snapshot')
  await writeUntilSnapshot(first, fixtures.path(standardName))
  await first.stop()

  const second = await fixtures.standalone(standardName, { properties: promptRemoval })
  const inLog = await fill(second, '/in-log')
  const session = await second.open()
  await session.perform(
    set('/bulk/n-0000000001', 'changed after the snapshot'),
    remove('/bulk/n-0000000002'),
    create('/last-write', 'the last write in the log'),
  )
  const expectation: FullExpectation = {
    sessions: { '/in-snapshot': inSnapshot, '/in-log': inLog },
    nodes: await second.readTree(),
  }
  await second.kill()

  fixtures.write(`expected/${standardName}.json`, [JSON.stringify(expectation, undefined, 1)])
  for (const file of filesIn(fixtures.directory, templates))
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(fixtures.directory, '@ROOT@'))
  const flags = '--owner=0 --group=0 --numeric-owner --sort=name --sparse --exclude=quorate.lock*'
  await runChecked([
    'tar',
    ...flags.split(' '),
    '-czf',
    archive,
    '-C',
    fixtures.directory,
    standardName,
    'expected',
  ])
}

/** Writes below /bulk until a snapshot covers all earlier writes. */
async function writeUntilSnapshot(server: Servers, folder: string): Promise<void> {
  const session = await server.open()
  const { zxid } = await session.raw.create('/bulk')
  await until(async () => {
    await session.perform(...Array.from({ length: 20 }, () => createSequential('/bulk/n-', 'bulk')))
    return filesIn(folder, /\/snapshot\.[0-9a-f]+$/).some((file) => zxidOf(file) > zxid)
  })
}

/** Creates every kind of node below `root`. @returns the session that owns its ephemeral node, which stays open */
async function fill(server: Servers, root: string): Promise<StoredSession> {
  const owner = await server.open({ login: 'alice:a' })
  const requests = [
    ...values(root),
    ...acls(root),
    ...kinds(root),
    ...multis(root),
    ...quotas(root),
  ]
  for (const request of requests) await owner.perform(request)
  // A failed multi is logged too.
  await owner.code(
    multi(creation(`${root}/rolled-back`), { type: OpCode.check, path: root, version: 99 }),
  )
  assert.equal(await owner.code(create(root)), ErrorCode.NodeExists)
  const brief = await server.open()
  await brief.perform(create(`${root}/closed-`, '', { flags: CreateMode.ephemeralSequential }))
  await brief.raw.close()
  await until(async () => (await owner.code(exists(`${root}/reaped`))) === ErrorCode.NoNode)
  return owner.stored
}

function values(root: string): readonly Request[] {
  return [
    create(root),
    create(`${root}/null`, null),
    create(`${root}/empty`),
    create(`${root}/größe 日本`, 'ünï'),
    create(
      `${root}/binary`,
      Uint8Array.from({ length: 256 }, (_, index) => index),
    ),
    create(`${root}/zeros`, Buffer.alloc(9_000)),
    create(`${root}/large`, '0123456789'.repeat(30_000)),
    create(`${root}/set`, '0'),
    set(`${root}/set`, '1'),
    set(`${root}/set`, '2'),
    create(`${root}/again`, 'first'),
    remove(`${root}/again`),
    create(`${root}/again`, 'second'),
  ]
}

function digestEntry(login: string, perms: number): Acl {
  return { perms, id: { scheme: 'digest', id: digestId(login) } }
}

function acls(root: string): readonly Request[] {
  const users = [digestEntry('alice:a', Perms.all), digestEntry('bob:b', Perms.read)]
  const loopback = [{ perms: Perms.read, id: { scheme: 'ip', id: '127.0.0.0/8' } }]
  return [
    create(`${root}/acl-digest`, 'secret', { acl: users }),
    create(`${root}/acl-auth`, 'secret', { acl: creatorAcl }),
    create(`${root}/acl-ip`, 'secret', { acl: loopback }),
    create(`${root}/acl-set`),
    setAcl(`${root}/acl-set`, readAcl),
  ]
}

function kinds(root: string): readonly Request[] {
  const container = { flags: CreateMode.container }
  return [
    create(`${root}/ttl-long`, '', { flags: CreateMode.persistentWithTtl, ttl: ttlMax }),
    create(`${root}/ttl-seq-`, '', { flags: CreateMode.persistentSequentialWithTtl, ttl: ttlMax }),
    create(`${root}/container`, '', container),
    create(`${root}/container/child`),
    create(`${root}/container-unused`, '', container),
    create(`${root}/reaped`, '', container),
    create(`${root}/reaped/child`),
    remove(`${root}/reaped/child`),
    create(`${root}/seq`),
    ...[0, 1, 2, 3, 4].map((number) => createSequential(`${root}/seq/n-`, `${number}`)),
    remove(`${root}/seq/n-0000000004`),
    create(`${root}/ephemeral`, '', { flags: CreateMode.ephemeral }),
  ]
}

function creation(path: string, flags: CreateMode = CreateMode.persistent): MultiOp {
  return { type: OpCode.create, path, data: Buffer.alloc(0), acl: openAcl, flags }
}

function multis(root: string): readonly Request[] {
  const due = { data: null, acl: openAcl, flags: CreateMode.persistentWithTtl, ttl: 500 }
  return [
    // Only its child keeps this node alive.
    multi(
      { type: OpCode.createTTL, path: `${root}/ttl-due`, ...due },
      creation(`${root}/ttl-due/child`),
    ),
    multi(
      creation(`${root}/multi`),
      creation(`${root}/multi/a`),
      creation(`${root}/multi/s-`, CreateMode.persistentSequential),
      { type: OpCode.setData, path: `${root}/multi`, data: Buffer.from('set'), version: -1 },
      { type: OpCode.check, path: `${root}/multi`, version: 1 },
      { type: OpCode.delete, path: `${root}/multi/a`, version: -1 },
    ),
  ]
}

function quotas(root: string): readonly Request[] {
  const limitsByPath = {
    [`${root}/soft`]: 'count=2,bytes=100',
    [`${root}/hard`]: 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3',
  }
  return [
    create(`/zookeeper/quota${root}`),
    ...Object.entries(limitsByPath).flatMap(([path, limits]) => [
      create(path),
      create(`/zookeeper/quota${path}`),
      create(`/zookeeper/quota${path}/zookeeper_limits`, limits),
      create(`/zookeeper/quota${path}/zookeeper_stats`, 'count=0,bytes=0'),
      create(`${path}/a`, 'four'),
    ]),
  ]
}
