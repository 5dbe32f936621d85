/** Random ledgers with the changes that they should leave in a journal, and a member's ledger that has a journal. */
import assert from 'node:assert/strict'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../../src/persistence/disk-ledger-options.ts'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { Prng } from '../../../simulator/src/prng.ts'
import { ChangeJournal, type ChangeJournalParts } from '../../src/change-journal/change-journal.ts'
import type { JournalPosition } from '../../src/change-journal/chunk.ts'
import type { JournalReader } from '../../src/change-journal/journal-reader.ts'
import {
  type JournalSettings,
  journalSettingsOf,
} from '../../src/change-journal/journal-settings.ts'
import { root, TestLedger, treeOf } from '../persistence/disk-ledger-fixture.ts'

export const startMs = 1_700_000_000_000

export function aclOf(name: string): readonly Acl[] {
  return [{ perms: 31, id: { scheme: 'digest', id: `${name}:hash` } }]
}

export function create(path: string, text: string | null = 'a', acl = openAcl): TxnBody {
  const data = text === null ? null : utf8Encode(text)
  return { type: OpCode.create, path, data, acl, ephemeral: false, parentCVersion: -1 }
}

export function set(path: string, text: string | null, version = 1): TxnBody {
  return { type: OpCode.setData, path, data: text === null ? null : utf8Encode(text), version }
}

export function setAcl(path: string, acl: readonly Acl[], version = 1): TxnBody {
  return { type: OpCode.setACL, path, acl, version }
}

export function remove(path: string): TxnBody {
  return { type: OpCode.delete, path }
}

export function proposalOf(zxid: Zxid, body: TxnBody, time = startMs): Proposal {
  const header = { clientId: 7n as SessionId, cxid: 1, zxid, time, type: body.type }
  return { zxid, bytes: encode(txn, { header, body, digest: undefined }) }
}

export function positionOf({ position, digest }: Tree): JournalPosition {
  return { zxid: position, digestHigh: digest.high, digestLow: digest.low }
}

interface ShownNode {
  readonly value: string | null
  readonly stat: string
  readonly acl: readonly Acl[]
}

export interface Step {
  readonly proposal: Proposal
  readonly position: JournalPosition
  /** As {@link linesOf} shows it. Undefined if the transaction changes nothing. */
  readonly line: string | undefined
}

/** Extends a ledger by random transactions, and derives their changes from a tree without a journal. */
export function extended(
  steps: readonly Step[],
  epoch: number,
  count: number,
  random: Prng,
): Step[] {
  const tree = treeOf(steps.map(({ proposal }) => proposal))
  const first = Math.max(tree.lastZxid, makeZxid(epoch, 0)) + 1
  const added = Array.from({ length: count }, (_, at): Step => {
    const path = `/n${random.below(6)}`
    const before = describeNode(tree, path)
    const text = random.pick([null, '', `v${at}`, `long ${at} `.repeat(90)])
    const acl = random.pick([openAcl, aclOf('x'), aclOf(`user${at}`)])
    const [type, body] = random.chance(0.2)
      ? [undefined, { type: OpCode.error, err: -101 } as const]
      : before === undefined
        ? [ChangeType.created, create(path, text, acl)]
        : random.pick([
            [ChangeType.changed, set(path, text, at)],
            [ChangeType.acl, setAcl(path, acl, at + 1)],
            [ChangeType.deleted, remove(path)],
          ] as const)
    const proposal = proposalOf(first + at, body)
    tree.apply(proposal.bytes, 0, proposal.bytes.length)
    const node = describeNode(tree, path) ?? { ...before, value: null }
    const line =
      type && JSON.stringify([proposal.zxid, type, path, node.value, node.stat, node.acl])
    return { proposal, position: positionOf(tree), line }
  })
  return [...steps, ...added]
}

function describeNode(tree: Tree, path: string): ShownNode | undefined {
  const node = tree.znodes.find(utf8Encode(path), 0, path.length)
  if (node === absent) return undefined
  const data = tree.znodes.dataCopy(node)
  const stat = new Uint8Array(68)
  tree.writeStat(node, stat, 0)
  return { value: data && utf8Decode(data, 0, data.length), stat: stat.join(), acl: tree.acl(node) }
}

export function textOf(bytes: Uint8Array, start: number, end: number): string | null {
  return end < start ? null : utf8Decode(bytes, start, end)
}

export function changesOf<T>(reader: JournalReader, show: (reader: JournalReader) => T): T[] {
  const changes: T[] = []
  while (reader.nextEntry()) while (reader.nextChange()) changes.push(show(reader))
  return changes
}

export function linesOf(reader: JournalReader): string[] {
  return changesOf(reader, ({ zxid, type, bytes, pathStart, pathEnd, statAt, acl }) => {
    const value = textOf(reader.valueBytes, reader.valueStart, reader.valueEnd)
    const stat = bytes.subarray(statAt, statAt + 68).join()
    return JSON.stringify([zxid, type, textOf(bytes, pathStart, pathEnd), value, stat, acl])
  })
}

/** Reads everything in both directions. The journal must have exactly the changes after where it begins. */
export function assertExact(journal: ChangeJournal, steps: readonly Step[]): void {
  const beginZxid = journal.begin.zxid
  const lines = linesOf(journal.readAfter(beginZxid, () => true))
  const backwards = linesOf(journal.readBefore(Infinity, () => true))
  // Damage is found when a chunk is read from its file, in either direction.
  if (journal.begin.zxid > beginZxid) return assertExact(journal, steps)
  const retained = steps.filter(({ position }) => position.zxid > journal.begin.zxid)
  assert.deepEqual(
    lines,
    retained.flatMap(({ line }) => line ?? []),
  )
  assert.deepEqual(backwards, lines.toReversed())
  for (const { position } of steps) {
    const older = journal.gap === undefined ? 'expired' : 'gap'
    assert.equal(journal.check(position), position.zxid < journal.begin.zxid ? older : 'ok')
  }
}

export class JournalServer {
  readonly disk: MemoryDisk
  readonly codes: string[] = []
  monotonicMs = 0
  wallMs: number = startMs
  journal!: ChangeJournal
  test!: TestLedger
  readonly #settings: JournalSettings
  readonly #options: Partial<DiskLedgerOptions> & Pick<ChangeJournalParts, 'group'>

  constructor(
    settings: Partial<JournalSettings> = {},
    options: Partial<DiskLedgerOptions> & Pick<ChangeJournalParts, 'group'> = {},
  ) {
    this.disk = (options.disk as MemoryDisk | undefined) ?? new MemoryDisk()
    this.#settings = journalSettingsOf({ chunkBytes: 600, cacheBytes: 2_500, ...settings })
    this.#options = options
    this.start()
  }

  get files(): readonly string[] {
    return this.disk.pathsBelow(`${root}/changes`)
  }

  report({ code }: { readonly code: string }): void {
    this.codes.push(code)
  }

  start(): void {
    const settings = this.#settings
    const disk: Disk = settings.disk ?? this.disk
    const { group } = this.#options
    const parts = { settings, disk, dataDirectory: root, driver: this, group }
    const changeJournal = (this.journal = new ChangeJournal(parts))
    const treeOptions = { extendedTypesEnabled: true, recorder: changeJournal.recorder }
    this.test = new TestLedger(this.disk, { ...this.#options, changeJournal, treeOptions })
    this.test.ledger.start(() => changeJournal.termStarting(this.test.ledger.tree))
    assert.deepEqual(this.test.failures, [])
  }

  killAndStart(): void {
    this.disk.kill()
    this.start()
  }

  apply(steps: readonly Step[]): void {
    this.test.log(steps.map(({ proposal }) => proposal))
  }

  /** Returns the position after the last one. */
  commit(...bodies: readonly TxnBody[]): JournalPosition {
    const { ledger } = this.test
    for (const body of bodies) this.test.log([proposalOf(ledger.lastZxid + 1, body, this.wallMs)])
    return positionOf(ledger.tree)
  }

  snapshot(): void {
    this.test.snapshot(this.disk)
  }

  /** Installs a leader's snapshot of this ledger. */
  replace(steps: readonly Step[]): void {
    assert.ok(this.test.replace(treeOf(steps.map(({ proposal }) => proposal))))
    this.journal.termStarting(this.test.ledger.tree)
  }

  /** Copies chunks for as long as the other server has them. */
  fillFrom(peer: JournalServer): void {
    for (let gap; (gap = this.journal.gap) !== undefined;) {
      const chunk = peer.journal.exportChunk(gap)
      if (chunk === undefined) return
      assert.ok(this.journal.importChunk(chunk))
    }
  }
}
