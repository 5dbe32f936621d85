/**
 * Copies the entries that this replica's journal lacks from other members: after a snapshot from the leader, on a new member, or after
 * damage. A round asks all members for the chunks that lead up to the gap, and the copy continues with the first one that has them.
 *
 * 1. The copy runs only during a term, when the journal's entries are committed. The journal verifies each chunk by its position.
 * 2. A gap is given up only when every other member has answered that it lacks the entries. Those that do not answer are asked again.
 * 3. Readers wait for such members only for a few seconds after the last progress.
 */
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { buffer, int, record, vector, zxid } from '@quorate/protocol/jute/codec'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { ServerDriver } from '../../composition/server-driver.ts'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import { chunkStartOf, isSamePosition, type JournalPosition } from '../../change-journal/chunk.ts'
import type { MemberLink, NoAnswer, QuestionType } from './member-link.ts'

interface Chunks {
  /** Newest first. Each ends where the previous one begins. */
  readonly chunks: readonly (Uint8Array | null)[]
}

/** question = long zxid · long digest; answer = vector<buffer chunk> */
export const chunksBefore: QuestionType<JournalPosition, Chunks> = {
  id: 1,
  question: record({ zxid, digestHigh: int, digestLow: int }),
  answer: record({ chunks: vector(buffer) }),
}

/** An answer ends with the chunk that reaches either limit. Each end handles it in about a millisecond. */
const answerBytes = 65_536
const answerChunksMax = 64
/** The pause between two questions, which limits a copy to about 16 MB/s. */
const pauseMs = 4
const waitTicks = 5
const waitMsMin = 5_000
const silenceMsMin = 2_000
const retryMsMin = 50
const retryMsMax = 60_000
/** An unreachable member is tried this often, so that the length of an outage does not delay the copy. */
const redialMs = 1_000

/** A member that is behind or between terms may still get the entries, so it does not say that it lacks them. */
export function exportChunks(
  journal: ChangeJournal,
  until: JournalPosition,
  host: { readonly isInTerm: boolean },
  done: (answer: Chunks | NoAnswer) => void,
): void {
  const chunks: Uint8Array[] = []
  let bytes = 0
  // Each chunk is a read of its own, because a read starts again whenever it has waited for the disk.
  const read = (position: JournalPosition): void =>
    journal.whenRead(() => journal.exportChunk(position), add)
  const add = (chunk: Uint8Array | undefined): void => {
    if (chunk !== undefined) chunks.push(chunk)
    bytes += chunk?.length ?? 0
    const start = chunk && chunkStartOf(chunk)
    if (start !== undefined && bytes < answerBytes && chunks.length < answerChunksMax) read(start)
    else if (chunks.length > 0) done({ chunks })
    else done(host.isInTerm && until.zxid <= journal.end.zxid ? 'none' : 'unavailable')
  }
  read(until)
}

export interface GapFillerParts {
  readonly journal: ChangeJournal
  readonly driver: Pick<ServerDriver, 'after' | 'monotonicMs' | 'report'>
  readonly serverId: number
  readonly tickTimeMs: number
  readonly memberships: Pick<MembershipStore, 'committed'>
  /** A new link to each member that can be asked. */
  readonly linkMembers: () => readonly MemberLink[]
}

export class GapFiller {
  readonly #parts: GapFillerParts
  /** The members that have a question in flight, or the source during a pause. */
  readonly #links = new Set<MemberLink>()
  #timer: Appointment | undefined
  #isInTerm = false
  #progressAtMs = 0
  /** The gap for which readers no longer wait. */
  #overdueGap: JournalPosition | undefined
  #copiedBytes = 0

  constructor(parts: GapFillerParts) {
    this.#parts = parts
  }

  /** Whether a reader of the entries before the gap should try again. */
  get isFilling(): boolean {
    const { gap } = this.#parts.journal
    return gap !== undefined && !isSame(gap, this.#overdueGap)
  }

  termStarted(): void {
    this.#isInTerm = true
    this.review()
  }

  termEnded(): void {
    this.#isInTerm = false
    this.#cancel()
  }

  /** Starts a copy if there is a gap. Damage can open one at any time. */
  review(): void {
    const isBusy = this.#timer !== undefined || this.#links.size > 0
    if (!this.#isInTerm || isBusy || this.#parts.journal.gap === undefined) return
    this.#restart()
  }

  #restart(): void {
    this.#cancel()
    this.#progressAtMs = this.#parts.driver.monotonicMs
    this.#after(0, () => this.#askAll())
  }

  #askAll(): void {
    const { journal, linkMembers } = this.#parts
    const { gap } = journal
    this.#cancel()
    if (gap === undefined) return this.#finish()
    const links = linkMembers()
    const lackingIds = new Set<number>()
    if (links.length === 0) return this.#giveUp()
    for (const link of links) this.#links.add(link)
    for (const link of links)
      this.#ask(link, gap, (answer) => {
        link.close()
        this.#links.delete(link)
        if (answer === 'none') lackingIds.add(link.memberId)
        if (this.#links.size > 0) return
        if (!isSame(gap, journal.gap)) this.#askAll()
        else if (lackingIds.size === links.length) this.#giveUp()
        else this.#retryLater(gap, lackingIds, links)
      })
  }

  #ask(link: MemberLink, gap: JournalPosition, failed: (answer: NoAnswer) => void): void {
    const { journal, tickTimeMs } = this.#parts
    link.ask(chunksBefore, gap, Math.max(silenceMsMin, tickTimeMs), (answer) => {
      if (typeof answer === 'string') return failed(answer)
      // The import may wait for the disk, while the next read from any socket overwrites the answer.
      const left = answer.chunks.map((chunk) => chunk && new Uint8Array(chunk))
      journal.whenRead(
        () => this.#import(left),
        () => {
          if (!this.#links.has(link)) return
          // A member whose chunks are refused has not said that it lacks them.
          if (left.length === answer.chunks.length) failed('unavailable')
          else this.#continueWith(link)
        },
      )
    })
  }

  #continueWith(link: MemberLink): void {
    const { journal, driver } = this.#parts
    this.#progressAtMs = driver.monotonicMs
    this.#links.delete(link)
    this.#cancel()
    this.#links.add(link)
    this.#after(pauseMs, () => {
      if (journal.gap === undefined) this.#askAll()
      else this.#ask(link, journal.gap, () => this.#askAll())
    })
  }

  /** Removes the chunks that the journal takes. It also refuses those that lie beyond the gap. */
  #import(chunks: (Uint8Array | null)[]): void {
    while (chunks[0] && this.#parts.journal.importChunk(chunks[0]))
      this.#copiedBytes += chunks.shift()!.length
  }

  #retryLater(
    gap: JournalPosition,
    lackingIds: ReadonlySet<number>,
    links: readonly MemberLink[],
  ): void {
    const { journal, driver, serverId, tickTimeMs, memberships } = this.#parts
    const waitedMs = driver.monotonicMs - this.#progressAtMs
    // After a restore or an upgrade, all journals begin at the same place. A member that is down is then not worth waiting for.
    const isOrigin =
      !journal.hasOlderRun &&
      memberships.committed.quorums.isQuorum((id) => id === serverId || lackingIds.has(id))
    const readersLeftMs = Math.max(waitTicks * tickTimeMs, waitMsMin) - waitedMs
    if (this.isFilling && (isOrigin || readersLeftMs <= 0)) {
      this.#overdueGap = gap
      driver.report({
        level: journal.hasOlderRun ? 'warn' : 'info',
        code: 'CHANGES_UNAVAILABLE',
        message: `No reachable member has the changes up to zxid 0x${formatZxid(gap.zxid)}. Earlier cursors expire on this server, unless a member that has these changes returns.`,
        fields: { zxid: gap.zxid },
      })
    }
    const delayMs = Math.min(
      retryMsMin + Math.floor(waitedMs / 2),
      this.isFilling ? readersLeftMs : retryMsMax,
    )
    this.#redialUntil(driver.monotonicMs + delayMs, links)
  }

  /** Asks only the unreachable members until the next round is due, or one of them is reached. */
  #redialUntil(dueAtMs: number, failed: readonly MemberLink[]): void {
    const { journal, driver, linkMembers } = this.#parts
    const ids = new Set(failed.filter((it) => it.isUnreachable).map((it) => it.memberId))
    const leftMs = Math.max(0, Math.ceil(dueAtMs - driver.monotonicMs))
    if (ids.size === 0 || leftMs <= redialMs) return this.#after(leftMs, () => this.#askAll())
    this.#after(redialMs, () => {
      const { gap } = journal
      const links = linkMembers().filter(({ memberId }) => ids.has(memberId))
      if (gap === undefined || links.length === 0) return this.#askAll()
      for (const link of links) this.#links.add(link)
      for (const link of links)
        this.#ask(link, gap, () => {
          link.close()
          this.#links.delete(link)
          if (!link.isUnreachable) this.#restart()
          else if (this.#links.size === 0) this.#redialUntil(dueAtMs, links)
        })
    })
  }

  #giveUp(): void {
    this.#parts.journal.closeGap()
    this.#finish()
  }

  #finish(): void {
    const { journal, driver } = this.#parts
    const bytes = this.#copiedBytes
    this.#copiedBytes = 0
    if (bytes === 0) return
    const { zxid: beginZxid } = journal.begin
    driver.report({
      level: 'info',
      code: 'CHANGES_COPIED',
      message: `Copied ${bytes} bytes of retained changes from other members. This server has all changes after zxid 0x${formatZxid(beginZxid)}.`,
      fields: { bytes, zxid: beginZxid },
    })
  }

  #after(delayMs: number, run: () => void): void {
    this.#timer = this.#parts.driver.after(delayMs, () => {
      this.#timer = undefined
      run()
    })
  }

  #cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const link of this.#links) link.release()
    this.#links.clear()
  }
}

function isSame(position: JournalPosition, other: JournalPosition | undefined): boolean {
  return other !== undefined && isSamePosition(position, other)
}
