/**
 * Compares the tree's digest with the one that the leader put into each transaction.
 *
 * A digest is a sum over all nodes, so a wrong node leaves a constant offset between the two. Only a transaction that changes the offset
 * is reported, and only if none of its nodes is already suspect.
 */
import { posix } from 'node:path'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { crc32 } from '@quorate/protocol/platform/crc32'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { Tree } from '@quorate/tree/tree'
import { NodeDigester } from '@quorate/tree/store/node-digest'
import type { Observations } from './observations.ts'

/** Beyond this, a node may be reported again under the path of a child. */
const suspectsMax = 10_000

export class DigestComparison {
  readonly #seen: Observations
  readonly #suspects = new Set<string>()
  #offset = 0n
  /** The offset after the transaction that is being applied, if the tree has reported one. */
  #mismatch: bigint | undefined
  /** The epoch of the last comparison. Undefined after a snapshot. */
  #epoch: number | undefined

  constructor(seen: Observations) {
    this.#seen = seen
  }

  loaded(): void {
    this.#epoch = this.#mismatch = undefined
  }

  /** The tree does not call this while it is fuzzy. */
  mismatched({ expected, found }: { readonly expected: string; readonly found: string }): void {
    this.#mismatch = BigInt.asIntN(64, BigInt(`0x${expected}`) - BigInt(`0x${found}`))
  }

  applied(tree: Tree, zxid: Zxid, txn: Uint8Array): void {
    const { high, low } = tree.digest
    const isEqual =
      readInt32(txn, txn.length - 8) === high && readInt32(txn, txn.length - 4) === low
    const offset = isEqual ? 0n : this.#mismatch
    this.#mismatch = undefined
    this.#seen.counts.transactions++
    if (offset === undefined) return
    this.#seen.counts.digests++
    if (offset !== this.#offset) this.#offsetChanged(tree, zxid, txn, offset)
    this.#offset = offset
    this.#epoch = epochOf(zxid)
  }

  #offsetChanged(tree: Tree, zxid: Zxid, txn: Uint8Array, offset: bigint): void {
    if (offset === 0n) return this.#suspects.clear()
    const type = readInt32(txn, txnHeaderLength - 4)
    const paths = pathsOf(txn)
    const [path = '/'] = paths
    const isCreate = type === OpCode.create || type === OpCode.create2
    const isContainer =
      isCreate && [offset, offset - this.#offset].includes(containerOffset(tree, path))
    const keepsParent = type === OpCode.setData || type === OpCode.setACL || isContainer
    const changed = keepsParent ? paths : paths.flatMap((each) => [each, posix.dirname(each)])
    const isKnown = changed.some((each) => this.#suspects.has(each))
    for (const each of changed) if (this.#suspects.size < suspectsMax) this.#suspects.add(each)
    if (isContainer) {
      const message = `A client made ${path} with a plain create and the container flag. ZooKeeper keeps such nodes, but a Quorate leader creates containers, and deletes them once they are empty.`
      return this.#seen.note({ code: 'CONTAINER_FLAG', message })
    }
    if (isKnown) return
    const others =
      paths.length > 1 ? ` of ${paths.length} paths (${paths.slice(0, 5).join(', ')})` : ''
    const message = `The digests differ after this ${opName(type)}${others}.${this.#caveat(zxid)}`
    this.#seen.differ({ kind: 'digest', path, zxid: `0x${formatZxid(zxid)}`, message })
  }

  #caveat(zxid: Zxid): string {
    if (this.#epoch === epochOf(zxid)) return ''
    return this.#epoch === undefined
      ? ' It is the first comparison after a snapshot, so any node can be the cause.'
      : ' It is the first comparison with a new leader, whose data may differ from that of the previous one.'
  }
}

export function pathsOf(txn: Uint8Array): string[] {
  return Tree.pathsOf(txn, 0, txn.length).map((path) => Buffer.from(path).toString())
}

/** What a new node would add to the digest as a container. For a plain create with that flag, an Apache leader predicts this wrongly. */
function containerOffset({ znodes }: Tree, path: string): bigint {
  const bytes = Buffer.from(path)
  const node = znodes.find(bytes, 0, bytes.length)
  if (node === absent) return 0n
  const content = Buffer.concat([bytes, znodes.dataCopy(node) ?? new Uint8Array()])
  const crc = crc32(0, content, 0, content.length)
  const czxid = znodes.czxid(node)
  const ctime = znodes.ctime(node)
  const times = { czxid, mzxid: czxid, pzxid: czxid, ctime, mtime: ctime }
  const stat = { ...times, version: 0, cversion: 0, aversion: 0, ownerLow: 0 }
  const digest = (ownerHigh: number): number =>
    new NodeDigester().digest(crc, { ...stat, ownerHigh }) >>> 0
  return BigInt(digest(-(2 ** 31)) - digest(0))
}
