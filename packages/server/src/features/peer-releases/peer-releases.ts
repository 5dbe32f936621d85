/**
 * Follows the releases of Quorate that the other members run, and reports once per term those that are too old to run beside this one.
 * Their handshakes may look like those of a supported release, so this server asks each member for its version. It keeps asking, because a
 * follower can be rolled back within a term. A member that states no version is never reported.
 */
import { oldestPeerRelease, peerTooOld } from '@quorate/consensus/parts/peers/old-peer'
import type { NoAnswer } from '../../ensemble/peer-questions.ts'

export interface PeerReleasesParts {
  /** The other members, without those that run Apache ZooKeeper, which would log an error for a question. */
  readonly peerIds: () => readonly number[]
  /** Sends the question `srvr`. Never rejects. */
  readonly ask: (serverId: number) => Promise<object | NoAnswer>
  /** The member has stated a release for the first time, or another one than before. */
  readonly changed: (serverId: number) => void
  readonly report: (report: ReturnType<typeof peerTooOld>) => void
  readonly nowMs: () => number
}

/** The pause before the members are asked again. It is longer than a question may take. */
const retryMs = 10_000

export class PeerReleases {
  readonly #parts: PeerReleasesParts
  /** What each member stated last. */
  readonly #releaseById = new Map<number, string>()
  /** The members that have been reported in this term. */
  readonly #reportedIds = new Set<number>()
  #dueAtMs = Infinity

  constructor(parts: PeerReleasesParts) {
    this.#parts = parts
  }

  /** False also while a member has never stated its version to this server. */
  areAtLeast(release: string): boolean {
    const rank = rankOf(release)
    return this.#parts.peerIds().every((id) => rankOf(this.#releaseById.get(id) ?? '0') >= rank)
  }

  termStarted(): void {
    this.#reportedIds.clear()
    this.#dueAtMs = 0
  }

  /** Without a leader, this server does not know which members run Apache ZooKeeper. */
  termEnded(): void {
    this.#dueAtMs = Infinity
  }

  ticked(): void {
    const { nowMs, peerIds } = this.#parts
    if (nowMs() < this.#dueAtMs) return
    this.#dueAtMs = nowMs() + retryMs
    for (const id of peerIds()) void this.#check(id)
  }

  async #check(serverId: number): Promise<void> {
    const release = releaseIn(await this.#parts.ask(serverId))
    if (release === undefined) return
    if (release !== this.#releaseById.get(serverId)) this.#parts.changed(serverId)
    this.#releaseById.set(serverId, release)
    if (rankOf(release) >= rankOf(oldestPeerRelease) || this.#reportedIds.has(serverId)) return
    this.#reportedIds.add(serverId)
    this.#parts.report(peerTooOld(serverId, release))
  }
}

/** Undefined also if the member does not serve, because `srvr` then has no version. */
function releaseIn(answer: object | NoAnswer): string | undefined {
  if (typeof answer === 'string' || !('text' in answer) || typeof answer.text !== 'string')
    return undefined
  return /^Zookeeper version: [\d.]+-quorate-(\d{1,3}\.\d{1,3}\.\d{1,3})\b/.exec(answer.text)?.[1]
}

function rankOf(release: string): number {
  return release.split('.').reduce((rank, part) => rank * 1_000 + Number(part), 0)
}
