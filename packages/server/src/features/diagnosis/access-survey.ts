/**
 * Lists this member's sessions, each with what a change of the access rules would take from it.
 *
 * 1. A session that has left this member is listed with its last login, but without its watches, which end with the connection.
 * 2. The work yields to the event loop, and a page fits into one answer. No hash of a password leaves the member.
 */
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { unlessThrown } from '@quorate/protocol/platform/if-readable'
import { AccessError } from '@quorate/replica/access/access-rules'
import {
  ChangeEffect,
  type Holding,
  type RulesPatch,
  type SessionEffect,
} from '@quorate/replica/access/change-effect'
import { subjectsByPreference } from '@quorate/replica/access/refusals'
import type { EphemeralListing } from '../../four-letter-words/inspected-server.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { addressOf } from './session-records.ts'
import { sessionWatches } from './watch-counts.ts'

export interface SurveyedSession {
  readonly id: string
  readonly address: string
  /** Its logins and then its address, from the most specific. */
  readonly subjects: readonly string[]
  readonly isConnected: boolean
  readonly effect?: SessionEffect | undefined
}

export interface SurveyPage {
  /** By ascending ID. */
  readonly sessions: readonly SurveyedSession[]
  readonly isLast: boolean
  /** Since when this member has recorded requests without a grant. */
  readonly recordingSinceMs: number | undefined
  /** Why some ephemeral nodes may be missing. */
  readonly omissions: readonly string[]
}

export type SurveyedPartitions = Pick<PartitionHost, 'node' | 'listEphemerals'>

const sessionsMax = 2_048
/** Leaves room for one more session of the largest size. */
const bytesMax = 600_000
const pageMs = 1_000
const sliceMs = 4

/** Resolves with undefined if the patch is malformed. */
export async function surveySessions(
  driver: ReplicaDriver,
  partitions: SurveyedPartitions | undefined,
  patch: RulesPatch,
  after: bigint,
): Promise<SurveyPage | undefined> {
  const { inspection } = driver.replica
  const { lastLogins, recordingSinceMs } = inspection.access
  const change = unlessThrown(
    () => new ChangeEffect(inspection.access, patch, Date.now()),
    AccessError,
  )
  if (change === undefined) return undefined
  const known = [...inspection.connections(), ...lastLogins.bySession.values()]
  const ids = BigUint64Array.from(known, (it) => it.sessionId).filter((id) => id > after)
  const sessions: SurveyedSession[] = []
  let listing: EphemeralListing | undefined
  let bytes = 0
  let sliceCount = 0
  let sliceEndMs = 0
  let isLast = true
  const pause = async (): Promise<void> => {
    await yieldToLoop()
    sliceCount++
    sliceEndMs = performance.now() + sliceMs
  }
  function* holdingsOf(id: SessionId): Iterable<Holding> {
    const paths = listing
      ? listing.pathsBySessionId.get(id)
      : driver.replica.tree.znodes.ephemeralPaths(id)
    for (const path of paths ?? []) yield [path, 'ephemeral']
    yield* sessionWatches(driver, partitions, id)
  }
  for (const id of new Set(ids.toSorted()) as Set<SessionId>) {
    isLast = sessions.length < sessionsMax && bytes < bytesMax && sliceCount * sliceMs < pageMs
    if (!isLast) break
    if (performance.now() > sliceEndMs) await pause()
    const connection = inspection.connectionOf(id)
    const isConnected = connection?.isClosed === false
    const login = isConnected ? lastLogins.completed(connection) : lastLogins.bySession.get(id)
    if (login === undefined || !(isConnected || driver.replica.tree.timeoutMsBySession.has(id)))
      continue
    const tally = change.tallyFor(login.identities)
    if (tally !== undefined) {
      listing ??= await partitions?.listEphemerals()
      for (const holding of holdingsOf(id)) {
        tally.add(holding)
        if (performance.now() > sliceEndMs) await pause()
      }
    }
    const subjects = subjectsByPreference(login.identities)
    sessions.push({
      id: String(id),
      address: addressOf(login),
      subjects,
      isConnected,
      effect: tally?.result(),
    })
    bytes += Buffer.byteLength(JSON.stringify(sessions.at(-1)))
  }
  return { sessions, isLast, recordingSinceMs, omissions: listing?.omissions ?? [] }
}
