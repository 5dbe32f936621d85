/**
 * A copy of a subtree that is built only from the lines of `quorate watch --json`. Each line must follow from the copy:
 *
 * 1. A change raises its node's version, or its ACL's version, by one.
 * 2. The copy counts each node's child changes itself. They must match the node's Stat, which reveals a skipped creation and deletion.
 * 3. Zxids never fall, and no value is written twice.
 */
import assert from 'node:assert/strict'
import { posix } from 'node:path'

/** A node's value and Stat, in the JSON form of the commands. */
export interface MirroredNode {
  readonly value?: string | null
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  readonly czxid: string
  readonly mzxid: string
  readonly pzxid: string
  readonly numChildren: number
}

interface Line extends MirroredNode {
  readonly type: 'initial' | 'ready' | 'created' | 'changed' | 'deleted' | 'acl'
  readonly path: string
  readonly cursor: string
  readonly zxid: string
  readonly endsTransaction: boolean
}

export class Mirror {
  readonly nodeByPath: Map<string, MirroredNode> = new Map()
  readonly writtenValues: Set<unknown> = new Set()
  readonly countByType: Map<string, number> = new Map()
  /** That of the last line. */
  cursor: string | undefined
  isReady = false
  readonly #orderOf: (path: string) => string
  readonly #zxidByOrder = new Map<string, bigint>()
  /** The listing hides changes to children that it has not reached, so these nodes' counters are taken from their next change. */
  readonly #uncounted = new Set<string>()

  /** @param orderOf returns the same key for paths whose zxids are comparable */
  constructor(orderOf: (path: string) => string) {
    this.#orderOf = orderOf
  }

  /** @throws Error if the line does not follow from the earlier ones */
  fold(text: string): void {
    const line = JSON.parse(text) as Line
    const before = this.nodeByPath.get(line.path)
    try {
      this.#apply(line, before)
    } catch (cause) {
      throw new Error(`The line ${text} does not follow ${JSON.stringify(before)}`, { cause })
    }
    this.cursor = line.cursor
    this.countByType.set(line.type, (this.countByType.get(line.type) ?? 0) + 1)
  }

  #apply(line: Line, before: MirroredNode | undefined): void {
    const { type, path, zxid, cursor: _cursor, endsTransaction: _ends, ...node } = line
    if (type === 'initial' || type === 'ready') assert.ok(!this.isReady, 'a second listing')
    if (type === 'ready') return void (this.isReady = true)
    assert.equal(before === undefined, type === 'initial' || type === 'created')
    if (type !== 'initial') this.#checkOrder(path, BigInt(zxid))
    if (type === 'created') assert.deepEqual([node.version, node.czxid], [0, zxid])
    if (before !== undefined) this.#checkStep(line, before)
    if (type === 'created' || type === 'changed') {
      assert.ok(!this.writtenValues.has(node.value), 'a repeated write')
      this.writtenValues.add(node.value)
    }
    if (type === 'created' || type === 'deleted') this.#countChild(line)
    if (this.isReady) this.#uncounted.delete(path)
    else this.#uncounted.add(path)
    if (type === 'deleted') this.nodeByPath.delete(path)
    else this.nodeByPath.set(path, node)
  }

  #checkOrder(path: string, zxid: bigint): void {
    const order = this.#orderOf(path)
    assert.ok(zxid >= (this.#zxidByOrder.get(order) ?? 0n), 'a change is out of order')
    this.#zxidByOrder.set(order, zxid)
  }

  #checkStep(line: Line, before: MirroredNode): void {
    assert.equal(line.czxid, before.czxid)
    assert.equal(line.version, before.version + Number(line.type === 'changed'))
    assert.equal(line.aversion, before.aversion + Number(line.type === 'acl'))
    assert.equal(line.mzxid, line.type === 'changed' ? line.zxid : before.mzxid)
    if (this.#uncounted.has(line.path)) return
    for (const counter of ['cversion', 'numChildren', 'pzxid'] as const)
      assert.equal(line[counter], before[counter], counter)
  }

  #countChild({ type, path, zxid }: Line): void {
    const parent = this.nodeByPath.get(posix.dirname(path))
    assert.ok(parent !== undefined, 'a node without a parent')
    const numChildren = parent.numChildren + (type === 'created' ? 1 : -1)
    const counters = { cversion: parent.cversion + 1, numChildren, pzxid: zxid }
    this.nodeByPath.set(posix.dirname(path), { ...parent, ...counters })
  }
}
