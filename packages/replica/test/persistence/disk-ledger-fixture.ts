/** Transaction ledgers and their trees, snapshot streams as a leader sends them, and disks that fail or stall on demand. */
import assert from 'node:assert/strict'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Disk, DiskFile, Done, WriteOptions } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import { handOver, StepQueue } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { aclList, openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../../src/persistence/disk-ledger-options.ts'
import { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import { Tree, type TreeOptions } from '@quorate/tree/tree'
import type { SimulatedDisk } from '../../../simulator/src/disk/simulated-disk.ts'
import { type GatedImage, LedgerImageGate } from '../../src/persistence/ledger-image-gate.ts'

export const root = '/member'
export const folder: string = `${root}/version-2`

const treeOptions: TreeOptions = { extendedTypesEnabled: true }

/** A transaction that creates a node whose name and data are unique to it. */
export function proposal(zxid: Zxid, branch = 'a'): Proposal {
  const body: TxnBody = {
    type: OpCode.create,
    path: `/n${zxid.toString(16)}`,
    data: utf8Encode(`${branch} ${zxid}`),
    acl: openAcl,
    ephemeral: false,
    parentCVersion: -1,
  }
  const header = { clientId: 1n as SessionId, cxid: 1, zxid, time: 1_000, type: OpCode.create }
  return { zxid, bytes: encode(txn, { header, body, digest: undefined }) }
}

export function proposals(epoch: number, counters: readonly number[], branch = 'a'): Proposal[] {
  return counters.map((counter) => proposal(makeZxid(epoch, counter), branch))
}

export function treeOf(ledger: readonly Proposal[]): Tree {
  const tree = new Tree(treeOptions)
  tree.createSystemNodes()
  for (const { bytes } of ledger) tree.apply(bytes, 0, bytes.length)
  return tree
}

/** The zxid and the digest: equal for equal ledgers only. */
export function stateOf(tree: Tree): string {
  const { high, low } = tree.digest
  return `${tree.lastZxid.toString(16)} ${high} ${low}`
}

/** What a leader with this tree sends after SNAP, including the signature. Only Quorate servers exchange the tail. */
export function streamOf(tree: Tree, { hasTail = false } = {}): Uint8Array {
  const writer = new JuteWriter(1_024)
  const gate = new LedgerImageGate(() => {})
  gate.enterTree(tree)
  let image!: GatedImage
  gate.open((opened) => (image = opened))
  while (image.writeNext(writer, 1_000));
  for (let hasMore = hasTail; hasMore;) hasMore = image.writeNextOfTail?.(writer, 1_000) ?? false
  image.close()
  writer.writeString('BenWasHere')
  return writer.copy()
}

/** {@link streamOf} as Apache's leader may send it: the nodes came after the table of ACLs was written. */
export function streamWithoutAcls(tree: Tree): Uint8Array {
  const whole = streamOf(tree)
  const reader = new JuteReader(whole)
  assert.equal(reader.readInt(), 0, 'there is no session')
  for (let count = reader.readInt(); count > 0; count--) {
    reader.readLong()
    aclList.decode(reader)
  }
  return Uint8Array.of(...new Uint8Array(8), ...whole.subarray(reader.position))
}

export function ledgerOptions(disk: Disk): DiskLedgerOptions {
  return {
    membershipWrites: new StepQueue(),
    disk,
    dataDirectory: root,
    logDirectory: root,
    treeOptions,
    recentCountMax: 500,
    failed: assert.ifError,
    abortSnapshot() {},
    applied() {},
    reported() {},
    report() {},
    imageOpening() {},
    storeFlushed() {},
  }
}

/** A member's ledger, and the failures that it has reported. */
export class TestLedger {
  readonly membershipWrites = new StepQueue()
  readonly ledger: DiskLedger
  failures: Error[] = []
  abortCount = 0

  constructor(disk: Disk, options: Partial<DiskLedgerOptions> = {}) {
    this.ledger = new DiskLedger({
      ...ledgerOptions(disk),
      membershipWrites: this.membershipWrites,
      failed: (error) => this.failures.push(error),
      abortSnapshot: () => this.abortCount++,
      ...options,
    })
  }

  /** Appends, syncs and applies. */
  log(ledger: readonly Proposal[]): void {
    for (const one of ledger) this.ledger.append(one)
    this.ledger.sync(() => {
      for (const one of ledger) this.ledger.apply(one)
    })
  }

  /** Writes a periodic snapshot on a disk that completes at once. */
  snapshot(disk: Disk): void {
    this.ledger.roll()
    this.ledger.openImage((image) => {
      writeSnapshot(new SnapshotWriter(disk, folder, image), (error) => assert.ifError(error))
    })
  }

  /** Takes the whole stream, in parts of this length, and installs it. */
  replace(tree: Tree, partBytes = 1 << 20): boolean {
    return this.replaceBy(streamOf(tree), tree.lastZxid, partBytes)
  }

  replaceBy(stream: Uint8Array, zxid: Zxid, partBytes = 1 << 20): boolean {
    const receiver = this.ledger.receiveState(zxid)
    for (let at = 0; at < stream.length; at += partBytes)
      receiver.push(stream, at, Math.min(at + partBytes, stream.length))
    let isDone = false
    receiver.install(() => (isDone = true))
    return isDone
  }
}

/** Starts on a disk that completes at once. */
export function started(disk: Disk, options: Partial<DiskLedgerOptions> = {}): TestLedger {
  const test = new TestLedger(disk, options)
  let isDone = false
  test.ledger.start(() => (isDone = true))
  assert.deepEqual(test.failures, [])
  assert.ok(isDone)
  return test
}

/** A disk on which the machine dies in place of a chosen operation. Only operations that change something count. */
export class DyingDisk extends MemoryDisk {
  /** The number of operations that still succeed. All later ones fail. */
  left = Infinity

  get isDead(): boolean {
    return this.left < 0
  }

  override openForWrite(path: string, options: WriteOptions): DiskFile {
    const file = this.#attempt(() => super.openForWrite(path, options))
    return {
      ...file,
      write: (...write) => this.#attempt(() => file.write(...write)),
      sync: (done) => this.#attempt(() => file.sync(done)),
      truncate: (size) => this.#attempt(() => file.truncate(size)),
    }
  }

  override rename(from: string, to: string): void {
    this.#attempt(() => super.rename(from, to))
  }

  override remove(path: string): void {
    this.#attempt(() => super.remove(path))
  }

  override syncNames(directory: string, done: Done): void {
    handOver((synced) => this.#attempt(() => super.syncNames(directory, synced)), done)
  }

  #attempt<T>(operation: () => T): T {
    if (--this.left < 0) throw new DiskError('EIO', 'the machine is dead')
    return operation()
  }
}

/** From now on, the fsync of a file waits in the returned list if `isHeld` is true for its path. */
export function holdSyncs(disk: Disk, isHeld = (_path: string): boolean => true): (() => void)[] {
  const syncs: (() => void)[] = []
  const openForWrite = disk.openForWrite.bind(disk)
  disk.openForWrite = (path, options) => {
    const file = openForWrite(path, options)
    const hold = (done: Done): void =>
      void syncs.push(() => handOver((synced) => file.sync(synced), done))
    return { ...file, sync: (done) => (isHeld(path) ? hold(done) : file.sync(done)) }
  }
  return syncs
}

/** The names and contents of the files in a version-2 folder. */
export function contentsOf(
  disk: Pick<SimulatedDisk, 'list' | 'contents'>,
  directory: string = folder,
): readonly unknown[] {
  return disk
    .list(directory)
    .toSorted()
    .map((name) => [name, disk.contents(`${directory}/${name}`)])
}
