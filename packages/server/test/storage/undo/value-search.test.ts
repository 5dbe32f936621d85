import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import {
  frameLength,
  logHeaderLength,
  writeLogHeader,
  writeRecord,
} from '@quorate/log/txn-log/log-format'
import { openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { listFiles } from '@quorate/log/directory/inventory'
import { undoSourcesOf } from '@quorate/log/directory/undo-files'
import type { WantedValue } from '@quorate/replica/change-journal/value-archive'
import * as fc from 'fast-check'
import { NodeDisk } from '../../../src/disk/node-disk.ts'
import { keepCommitted } from '../../../src/storage/undo/kept-files.ts'
import { ValueSearch } from '../../../src/storage/undo/value-search.ts'
import { standaloneConfig, temporaryDirectory } from '../../server-fixture.ts'

const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const sourcesIn = (directory: string) =>
  undoSourcesOf(listFiles(disk, standaloneConfig(directory)), { isStored: false })
const noSession = 0n as SessionId
const set = (path: string, value: string, version: number): TxnBody => ({
  type: OpCode.setData,
  path,
  data: Buffer.from(value),
  version,
})
const create = (path: string, value: string): TxnBody => ({
  type: OpCode.createContainer,
  path,
  data: Buffer.from(value),
  acl: openAcl,
  parentCVersion: 1,
})
const offsetTo = (zxidOffset: number): TxnBody => ({
  type: OpCode.partition,
  changes: [],
  zxidOffset,
  cleanUp: noSession,
  unit: '',
  page: null,
  purgeCount: 0,
  keepsTop: false,
  result: 'null',
})

function logOf(firstZxid: number, bodies: readonly TxnBody[]): Buffer {
  const head = new Uint8Array(logHeaderLength)
  writeLogHeader(head, 0)
  const records = bodies.map((body, index) => {
    const header = {
      clientId: noSession,
      cxid: 0,
      zxid: firstZxid + index,
      time: 1,
      type: body.type,
    }
    const bytes = encode(txn, { header, body, digest: undefined })
    const record = new Uint8Array(frameLength + bytes.length)
    writeRecord(record, 0, bytes)
    return record
  })
  return Buffer.concat([head, ...records])
}

/** The base is unreadable, so all values come from the logs. */
async function search(logs: Record<string, Buffer>, wanted: readonly WantedValue[], options = {}) {
  const directory = temporaryDirectory()
  mkdirSync(`${directory}/undo-1`)
  for (const [name, bytes] of Object.entries({ ...logs, 'snapshot.0': '' }))
    writeFileSync(`${directory}/undo-1/${name}`, bytes)
  const files = sourcesIn(directory)
  const request = {
    top: '/app',
    wanted,
    files,
    lastZxid: 1_000,
    hasOffset: false,
    index: { directory, bytesMax: Infinity },
    ...options,
  }
  const values = new ValueSearch(request, () => false)
  const { found } = values.find(request)
  values.close()
  return found!.map((value) => value && utf8Decode(value))
}

test('a folder of version 1 is read only within the subtree, and only as far as it is committed', async () => {
  const log = logOf(1, [set('/app', 'a', 1), set('/apple', 'b', 1), set('/app', 'c', 2)])
  const any = { mzxidMin: 0, mzxidMax: 8, mtime: undefined, endZxid: 9 }
  const wanted = [
    { ...any, path: '/app', version: 1 },
    { ...any, path: '/apple', version: 1 },
    { ...any, path: '/app', version: 2 },
  ]
  assert.deepEqual(await search({ 'log.1': log }, wanted), ['a', undefined, 'c'])
  assert.deepEqual(await search({ 'log.1-2': log }, wanted), ['a', undefined, undefined])
  assert.deepEqual(await search({ 'log.1': log }, wanted, { lastZxid: 2 }), [
    'a',
    undefined,
    undefined,
  ])
})

test('before an installation, the committed files are linked and their end is marked', async () => {
  const directory = temporaryDirectory()
  mkdirSync(`${directory}/version-2`)
  for (const name of ['snapshot.0', 'log.1', 'log.5', 'snapshot.8', 'log.9'])
    writeFileSync(`${directory}/version-2/${name}`, '')
  await keepCommitted(standaloneConfig(directory), sourcesIn(directory), 6)
  await keepCommitted(standaloneConfig(directory), sourcesIn(directory), 6)
  assert.deepEqual(readdirSync(`${directory}/undo-1`), [
    'log.1',
    'log.5-6',
    'log.7-6',
    'snapshot.0',
  ])
})

const step = fc.record({
  ops: fc.array(fc.tuple(fc.constantFrom('/app/a', '/app/b'), fc.boolean()), {
    minLength: 1,
    maxLength: 4,
  }),
  kind: fc.constantFrom('write', 'write', 'write', 'failure', 'arrival'),
})

test('whole logs give each earlier value, and logs with gaps never give a wrong one', async () => {
  const steps = fc.array(step, { minLength: 10, maxLength: 30 })
  const property = fc.asyncProperty(steps, fc.array(fc.nat(30)), async (history, lost) => {
    const nodes = new Map<
      string,
      { czxid: number; mzxid: number; version: number; value: string }
    >()
    const bodies = [offsetTo(0)]
    const wanted = [] as WantedValue[]
    const expected = [] as (string | undefined)[]
    let offset = 0
    for (const { ops, kind } of history) {
      const zxid = bodies.length + 1 + offset
      const apply = ([path, deletes]: [string, boolean], index: number): TxnBody => {
        const node = nodes.get(path)
        const value = `${zxid}.${index}`
        nodes.set(path, {
          czxid: node?.czxid ?? zxid,
          mzxid: zxid,
          version: (node?.version ?? -1) + 1,
          value,
        })
        if (node === undefined) return create(path, value)
        const [mzxidMin, mzxidMax] = deletes ? [node.mzxid, node.mzxid] : [node.czxid, zxid - 1]
        wanted.push({
          path,
          version: node.version,
          mzxidMin,
          mzxidMax,
          mtime: undefined,
          endZxid: zxid,
        })
        expected.push(node.mzxid < zxid ? node.value : undefined)
        if (!deletes) return set(path, value, node.version + 1)
        nodes.delete(path)
        return { type: OpCode.delete, path }
      }
      if (kind === 'arrival') bodies.push(offsetTo((offset += 2 * ops.length)))
      else if (kind === 'write') bodies.push({ type: OpCode.multi, txns: ops.map(apply) })
      else
        bodies.push({
          type: OpCode.multi,
          txns: [create(ops[0][0], 'failed'), { type: OpCode.error, err: -101 }],
        })
    }
    const logs = bodies.map(
      (body, at) => [`log.${(at + 1).toString(16)}`, logOf(at + 1, [body])] as const,
    )
    const options = { hasOffset: offset > 0 }
    assert.deepEqual(await search(Object.fromEntries(logs), wanted, options), expected)
    const rest = Object.fromEntries(logs.filter((_, at) => !lost.includes(at)))
    for (const [at, value] of (await search(rest, wanted, options)).entries())
      assert.equal(value ?? expected[at], expected[at])
  })
  await fc.assert(property, { seed: 71, numRuns: 40 })
})
