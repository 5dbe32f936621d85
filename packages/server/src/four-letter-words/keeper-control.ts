/**
 * Executes the words of ClickHouse Keeper that change the server's state. Their sender is not authenticated, so:
 *
 * 1. A word does nothing that the configuration denies to an administrator.
 * 2. Each word runs one at a time, and at most once per interval. A refusal does not count, and neither do the admin server's commands.
 * 3. A snapshot is taken only if purging limits the space of old ones.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { ServerConfig } from '@quorate/config/server-config'
import type { KeeperControlWord } from '@quorate/config/admin/words'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LogSink } from '../logging/server-log.ts'
import type { RequestedSnapshots } from '../storage/requested-snapshots.ts'
import type { InspectedServer } from './inspected-server.ts'

export interface KeeperControlParts {
  readonly config: ServerConfig
  readonly inspection: InspectedServer
  readonly snapshots: RequestedSnapshots
  readonly transferLeadership: (to: number | undefined) => Promise<TransferOutcome>
  readonly log: LogSink
}

/** `refused` means that nothing has changed. */
interface Outcome {
  readonly type: 'done' | 'refused' | 'failed'
  readonly message: string
}

export type TransferOutcome =
  | { readonly type: 'done'; readonly leaderId: number }
  | { readonly type: 'refused' | 'failed'; readonly message: string }

/** Keeper's replies, which scripts compare. */
const sentByWord = {
  rqld: 'Sent leadership request to leader.',
  ydld: 'Sent yield leadership request to leader.',
}
const failedByWord = {
  csnp: 'Failed to schedule snapshot creation task.',
  rqld: 'Failed to send leadership request to leader.',
  ydld: 'Failed to send yield leadership request to leader.',
}

/** Keeper replies at once. Waiting this long lets the reply report a refusal by the leader. */
const replyMsMax = 3_000
const transferIntervalMs = 5_000
/** Applies without an admin server, and is the default of `admin.rateLimiterIntervalInMS`. */
const snapshotIntervalMsDefault = 300_000

export class KeeperControl {
  /** The last snapshot that `csnp` has completed, or 0. */
  snapshotZxid: Zxid = 0
  readonly #parts: KeeperControlParts
  /** Infinity while the word is running. */
  readonly #allowedAtMsByWord = { csnp: 0, rqld: 0, ydld: 0 }

  constructor(parts: KeeperControlParts) {
    this.#parts = parts
  }

  /** Never rejects. */
  async answer(word: KeeperControlWord, remoteAddress: string): Promise<string> {
    const { inspection, snapshots } = this.#parts
    const failure = (reason: string): string => `${failedByWord[word]}\n${reason}\n`
    if (!inspection.isServing)
      return failure('This server is starting, stopping or without a leader. Try again later.')
    if (word !== 'csnp' && this.#hasRole(word)) return sentByWord[word]
    const obstacle = this.#prohibitionOf(word) ?? this.#waitOf(word)
    if (obstacle !== undefined) return failure(obstacle)
    const success = word === 'csnp' ? String(snapshots.lastZxid) : sentByWord[word]
    const timeout = delay(replyMsMax, undefined, { ref: false })
    const outcome = await Promise.race([this.#run(word, remoteAddress), timeout])
    return outcome === undefined || outcome.type === 'done' ? success : failure(outcome.message)
  }

  /** Whether the server already has the role that the word asks for. */
  #hasRole(word: 'rqld' | 'ydld'): boolean {
    const { mode, ensemble } = this.#parts.inspection
    return (mode === 'leader' || ensemble === undefined) === (word === 'rqld')
  }

  #prohibitionOf(word: KeeperControlWord): string | undefined {
    const { admin, purgeIntervalMs, purgeSizeBytes } = this.#parts.config
    if (word !== 'csnp')
      return admin?.isReadOnly === true
        ? 'Leadership transfers are disabled by quorate.admin.readOnly.'
        : undefined
    if (admin?.isSnapshotEnabled === false)
      return 'Snapshots are disabled by admin.snapshot.enabled.'
    return purgeIntervalMs === 0 || purgeSizeBytes === 0
      ? 'Snapshots could fill the disk, because autopurge.purgeInterval or quorate.purgeSizeMb is 0. Enable both, or use /commands/snapshot on the admin server.'
      : undefined
  }

  #waitOf(word: KeeperControlWord): string | undefined {
    const waitMs = this.#allowedAtMsByWord[word] - performance.now()
    if (waitMs === Infinity) return `The previous ${word} is still running. Try again later.`
    return waitMs > 0 ? `${word} is allowed again in ${Math.ceil(waitMs / 1_000)} s.` : undefined
  }

  async #run(word: KeeperControlWord, remoteAddress: string): Promise<Outcome> {
    const { config, log } = this.#parts
    const isSnapshot = word === 'csnp'
    this.#allowedAtMsByWord[word] = Infinity
    const running = isSnapshot ? this.#snapshot() : this.#transfer(word)
    const outcome = await running.catch(({ message }: Error): Outcome => ({
      type: 'failed',
      message,
    }))
    this.#allowedAtMsByWord[word] = 0
    if (outcome.type === 'refused') return outcome
    const intervalMs = isSnapshot
      ? (config.admin?.rateLimiterIntervalMs ?? snapshotIntervalMsDefault)
      : transferIntervalMs
    this.#allowedAtMsByWord[word] = performance.now() + intervalMs
    const message = `A client at ${remoteAddress} has sent ${word}. ${outcome.message}`
    log.write({ level: 'info', code: 'MAINTENANCE_REQUESTED', message })
    return outcome
  }

  async #snapshot(): Promise<Outcome> {
    const outcome = await this.#parts.snapshots.take()
    if (outcome.type === 'failed')
      return { type: 'failed', message: `Cannot write the snapshot: ${outcome.reason}.` }
    if (outcome.type === 'unavailable') {
      const message =
        'This server has no leader, or its disk is full. Use a member that is part of the quorum.'
      return { type: 'refused', message }
    }
    this.snapshotZxid = outcome.zxid
    return { type: 'done', message: 'The snapshot has been written.' }
  }

  async #transfer(word: 'rqld' | 'ydld'): Promise<Outcome> {
    const { transferLeadership, inspection } = this.#parts
    const requested = word === 'rqld' ? inspection.configuration.serverId : undefined
    const outcome = await transferLeadership(requested)
    if (outcome.type !== 'done') return outcome
    return { type: 'done', message: `Server ${outcome.leaderId} leads now.` }
  }
}
