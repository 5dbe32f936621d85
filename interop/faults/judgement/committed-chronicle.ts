/**
 * Reconstructs the committed chronicle from the servers' logs. It reads them regularly during the run, because installing a snapshot removes
 * a log, and again after the servers have converged and stopped.
 *
 * 1. A zxid has the same transaction in every log that ever contained it.
 * 2. The chronicle runs without gaps from the first transaction to the last one of the stopped servers.
 * 3. At the end, no log has a transaction outside the chronicle. Before that, logs may contain uncommitted proposals.
 * 4. The first transaction of an epoch has the same predecessor in every log. Only a log that contains it shows that predecessor: the
 *    greatest zxid that was ever logged in the earlier epoch may have been truncated.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { type DataFile, listLogs, listSnapshots } from '@quorate/log/disk/data-directories'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { decode } from '@quorate/protocol/jute/codec'
import { txn as txnCodec } from '@quorate/protocol/txn/txn-records'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { NodeDisk } from '@quorate/server/disk/node-disk'
import { formatZxid, TxnChronicle } from '@quorate/simulator/history/txn-chronicle'
import type { LogRecords } from './log-evidence.ts'

/** A server whose data directory this process can read. */
export interface LoggingServer {
  readonly name: string
  readonly dataDirectory: string
}

interface Logged {
  readonly zxid: Zxid
  readonly bytes: Uint8Array
  /** The servers whose logs have contained it at any time. */
  readonly servers: Set<string>
}

export interface CommittedChronicle {
  readonly chronicle: TxnChronicle
  readonly problems: readonly string[]
  readonly records: LogRecords
}

export class ChronicleGatherer {
  readonly #members: readonly LoggingServer[]
  readonly #disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
  readonly #logged = new Map<Zxid, Logged>()
  /** For the first transaction of each epoch: the zxids that precede it, each with the servers whose logs show that. */
  readonly #predecessorsByZxid = new Map<Zxid, Map<Zxid, Set<string>>>()
  /** The modification time of each file when it was last read. Logs are preallocated, so their size does not show a change. */
  readonly #writtenAtMs = new Map<string, number>()
  readonly #problems: string[] = []

  constructor(members: readonly LoggingServer[]) {
    this.#members = members
  }

  /** Called while the servers run. A record that is still being written is read the next time. */
  gather(): void {
    for (const member of this.#members) {
      const files = this.#filesOf(member)
      for (const [index, { path }] of files.entries()) {
        const writtenAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
        if (this.#writtenAtMs.get(path) === writtenAtMs) continue
        try {
          this.#readLinked(member, files, index)
          this.#writtenAtMs.set(path, writtenAtMs)
        } catch {
          // The file was removed or is incomplete. It is checked after the servers have stopped.
        }
      }
    }
  }

  /** When all servers have stopped. */
  finish(): CommittedChronicle {
    const finalLogByServer = new Map<string, readonly Zxid[]>()
    for (const member of this.#members) {
      const files = this.#filesOf(member)
      const zxids = files.flatMap((_file, index) => this.#readLinked(member, files, index))
      finalLogByServer.set(member.name, zxids)
    }
    this.#checkPredecessors()
    const atEnd = new Map<Zxid, string>()
    for (const [server, zxids] of finalLogByServer)
      for (const zxid of zxids) atEnd.set(zxid, server)
    const chain = this.#chainTo([...atEnd.keys()].reduce((a, b) => Math.max(a, b), 0))
    const inChain = new Set(chain.map(({ zxid }) => zxid))
    for (const [zxid, server] of atEnd)
      if (!inChain.has(zxid))
        this.#problems.push(`${server} has ${formatZxid(zxid)}, which is not part of the history`)
    const chronicle = new TxnChronicle()
    let last = chronicle.root
    for (const { bytes } of chain) last = chronicle.add(last, decode(txnCodec, bytes), bytes)
    chronicle.commit(last)
    this.#addUncommitted(chronicle)
    const serversByZxid = new Map([...this.#logged].map(([zxid, { servers }]) => [zxid, servers]))
    return { chronicle, problems: this.#problems, records: { finalLogByServer, serversByZxid } }
  }

  #checkPredecessors(): void {
    for (const [zxid, serversByPredecessor] of this.#predecessorsByZxid) {
      if (serversByPredecessor.size === 1) continue
      const versions = [...serversByPredecessor].map(
        ([before, servers]) => `${formatZxid(before)} on ${[...servers].join(', ')}`,
      )
      this.#problems.push(`${formatZxid(zxid)} follows ${versions.join(', but ')}`)
    }
  }

  /** Proposals that were never committed. A read-only server may have exposed them. */
  #addUncommitted(chronicle: TxnChronicle): void {
    for (const { zxid, bytes } of [...this.#logged.values()].toSorted((a, b) => a.zxid - b.zxid)) {
      const predecessor = this.#before(zxid)
      const before = predecessor === undefined ? undefined : chronicle.entryOf(predecessor)
      if (chronicle.entryOf(zxid) === undefined && before !== undefined)
        chronicle.add(before, decode(txnCodec, bytes), bytes)
    }
  }

  #filesOf(member: LoggingServer): readonly DataFile[] {
    return listLogs(this.#disk, versionDirectoryOf(member))
  }

  /**
   * Reads a file and, if it starts an epoch, notes what precedes it.
   * @returns the zxids in the file
   */
  #readLinked(member: LoggingServer, files: readonly DataFile[], index: number): readonly Zxid[] {
    const { path, zxid } = files[index]!
    // The earlier files are read first. A truncation removes this file before it shortens them, so this file cannot be read then.
    const before = counterOf(zxid) === 1 ? this.#lastBefore(member, files, index) : undefined
    const zxids = this.#read(path, member.name)
    if (before !== undefined && zxids.length > 0) this.#link({ before, zxid }, member.name)
    return zxids
  }

  /** The last zxid of the earlier files, or that of the snapshot which the log continues. */
  #lastBefore(member: LoggingServer, files: readonly DataFile[], index: number): Zxid | undefined {
    for (const { path } of files.slice(0, index).toReversed()) {
      const last = this.#read(path, member.name).at(-1)
      if (last !== undefined) return last
    }
    const snapshots = listSnapshots(this.#disk, versionDirectoryOf(member))
    return snapshots.find(({ zxid }) => zxid < files[index]!.zxid)?.zxid
  }

  #link({ before, zxid }: { readonly before: Zxid; readonly zxid: Zxid }, server: string): void {
    const known = this.#predecessorsByZxid.get(zxid) ?? new Map<Zxid, Set<string>>()
    known.set(before, (known.get(before) ?? new Set<string>()).add(server))
    this.#predecessorsByZxid.set(zxid, known)
  }

  /** @returns the zxids in the file */
  #read(path: string, server: string): readonly Zxid[] {
    const reader = new LogFileReader(this.#disk, path)
    const zxids: Zxid[] = []
    try {
      while (reader.next()) {
        const { zxid } = reader
        this.#note(zxid, reader.bytes.slice(reader.start, reader.end), server)
        const before = zxids.at(-1)
        if (before !== undefined && counterOf(zxid) === 1) this.#link({ before, zxid }, server)
        zxids.push(zxid)
      }
    } finally {
      reader.close()
    }
    return zxids
  }

  #note(zxid: Zxid, bytes: Uint8Array, server: string): void {
    const known = this.#logged.get(zxid)
    if (known === undefined) this.#logged.set(zxid, { zxid, bytes, servers: new Set([server]) })
    else if (Buffer.compare(known.bytes, bytes) === 0) known.servers.add(server)
    else
      this.#problems.push(
        `${[...known.servers].join(', ')} and ${server} have different transactions ${formatZxid(zxid)}`,
      )
  }

  /** @returns the chronicle, first to last */
  #chainTo(tip: Zxid): readonly Logged[] {
    const chain: Logged[] = []
    for (let at: Zxid | undefined = tip; at !== undefined && at > 0;) {
      const entry = this.#logged.get(at)
      if (entry === undefined) {
        this.#problems.push(`no log has ${formatZxid(at)}`)
        break
      }
      chain.push(entry)
      at = this.#before(at)
      if (at === undefined)
        this.#problems.push(`no log shows what precedes ${formatZxid(entry.zxid)}`)
    }
    return chain.toReversed()
  }

  /** Undefined if no log shows it. */
  #before(zxid: Zxid): Zxid | undefined {
    if (counterOf(zxid) > 1) return zxid - 1
    const [known] = this.#predecessorsByZxid.get(zxid)?.keys() ?? []
    if (known !== undefined) return known
    return [...this.#logged.keys()].some((other) => other < zxid) ? undefined : 0
  }
}

function versionDirectoryOf({ dataDirectory }: LoggingServer): string {
  return join(dataDirectory, 'version-2')
}
