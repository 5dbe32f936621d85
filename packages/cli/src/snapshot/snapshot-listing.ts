/** Prints a snapshot or its subtree totals, as Apache ZooKeeper's SnapshotFormatter and SnapshotRecursiveSummary do or as JSON lines. */
import { zxidInName } from '@quorate/log/snapshot/snapshot-copy'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { formatSessionId, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { cacheBySecond } from '../terminal/cache-by-second.ts'
import { dateText } from '../shell/stat-text.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { NodeCounter, NodeStream, type SnapshotNode } from './node-stream.ts'
import type { SummaryRange } from './snapshot-arguments.ts'
import { readSnapshotFile } from './snapshot-file.ts'
import { type SubtreeRow, SubtreeSummary } from './subtree-summary.ts'

export interface ListingOptions {
  /** Whether to print each node's data, in base64. */
  readonly wantsData: boolean
}

/** @throws Error when the file is damaged, after printing everything before the damage */
export function listSnapshot(file: string, output: TextOutput, options: ListingOptions): void {
  // Apache ZooKeeper stores the root under two names, "" and "/", and counts both.
  output.line(`ZNode Details (count=${countNodes(file) + 1}):`)
  let lastZxid = zxidInName(file) ?? 0
  const stream = new NodeStream((node) => {
    lastZxid = Math.max(lastZxid, node.stat.mzxid, node.stat.pzxid)
    output.line(nodeText(node, options))
  })
  readSnapshotFile(file, stream, { printsMeanwhile: true })
  output.line('----\nSession Details (sid, timeout, ephemeralCount):')
  for (const [id, { timeoutMs, ephemeralCount }] of stream.sessions) {
    output.line(`${paddedHex(id)}, ${timeoutMs}, ${ephemeralCount}`)
  }
  output.line(`----\nLast zxid: 0x${formatZxid(lastZxid)}`)
}

/** Prints one object per node, then one per session, then one for the file. The `type` field distinguishes them. */
export function listSnapshotAsJson(
  file: string,
  output: TextOutput,
  options: ListingOptions,
): void {
  const stream = new NodeStream((node) => {
    output.line(printableJson({ type: 'node', ...nodeToJson(node, options) }))
  })
  const { lastZxid } = readSnapshotFile(file, stream, { printsMeanwhile: true })
  for (const [id, session] of stream.sessions) {
    output.line(printableJson({ type: 'session', session: formatSessionId(id), ...session }))
  }
  const counts = { nodeCount: stream.nodeCount, sessionCount: stream.sessions.size }
  const zxid = zxidInName(file) ?? lastZxid
  output.line(
    printableJson({
      type: 'snapshot',
      file,
      ...(zxid !== undefined && hexOf({ zxid })),
      ...counts,
    }),
  )
}

/**
 * Counts the nodes for the header in a separate pass. Damage is ignored here, because printing the nodes reports it.
 * @throws Error when no node can be read
 */
function countNodes(file: string): number {
  const counter = new NodeCounter()
  try {
    readSnapshotFile(file, counter)
  } catch (error) {
    if (counter.count === 0) throw error
  }
  return counter.count
}

function nodeText({ path, stat, data }: SnapshotNode, { wantsData }: ListingOptions): string {
  return `----
${printableText(path)}
  cZxid = ${paddedHex(stat.czxid)}
  ctime = ${dateOf(stat.ctime)}
  mZxid = ${paddedHex(stat.mzxid)}
  mtime = ${dateOf(stat.mtime)}
  pZxid = ${paddedHex(stat.pzxid)}
  cversion = ${stat.cversion}
  dataVersion = ${stat.version}
  aclVersion = ${stat.aversion}
  ephemeralOwner = ${paddedHex(stat.ephemeralOwner)}
  ${wantsData ? `data = ${data === null ? '' : base64(data)}` : `dataLength = ${data?.length ?? 0}`}`
}

function nodeToJson({ path, stat, data, acl }: SnapshotNode, { wantsData }: ListingOptions) {
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner } = stat
  return {
    path,
    ...hexOf({ czxid, mzxid, pzxid }),
    ctimeMs: ctime,
    mtimeMs: mtime,
    version,
    cversion,
    aversion,
    ephemeralOwner: `0x${BigInt.asUintN(64, ephemeralOwner).toString(16)}`,
    dataLength: data?.length ?? 0,
    ...(wantsData && { data: data === null ? null : base64(data) }),
    acl: acl ?? null,
  }
}

function hexOf(zxids: Readonly<Record<string, Zxid>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(zxids).map(([name, zxid]) => [name, `0x${formatZxid(zxid)}`]),
  )
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64')
}

/** Padded to at least fourteen digits. */
function paddedHex(value: number | bigint): string {
  return `0x${BigInt.asUintN(64, BigInt(value)).toString(16).padStart(14, '0')}`
}

const dateOf = cacheBySecond((timeMs) => dateText(timeMs))

/** @throws Error when the file is damaged, because its totals would be wrong, or when it lacks the requested node */
export function summariseSnapshot(
  file: string,
  output: TextOutput,
  options: { readonly range: SummaryRange; readonly wantsJson: boolean },
): void {
  const { range, wantsJson } = options
  const summary = new SubtreeSummary(range)
  const read = (take: (path: string, dataBytes: number) => void): void => {
    readSnapshotFile(file, new NodeStream(({ path, data }) => take(path, data?.length ?? 0)))
  }
  read((path, dataBytes) => summary.add(path, dataBytes))
  summary.sumUp()
  const { rows } = summary
  if (rows.length === 0) throw new Error(`the snapshot has no node "${range.path}"`)
  read((path, dataBytes) => summary.addOwn(path, dataBytes))
  for (const row of rows) {
    output.line(wantsJson ? printableJson({ file, ...row }) : rowText(row))
  }
}

function rowText({ path, level, descendantCount, dataBytes }: SubtreeRow): string {
  const indent = '--'.repeat(level)
  return `${indent} ${printableText(path)}\n${indent}   children: ${descendantCount}\n${indent}   data: ${dataBytes}`
}
