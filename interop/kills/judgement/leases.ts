/**
 * Checks leases against the monotonic clock that all processes share.
 *
 * 1. Two leases on the same lock or partitioner item never overlap, because a lease ends before the servers can grant it to another
 *    client. Read locks and semaphores overlap only up to their limit.
 *
 * A claim lasts from a time when the lease had been granted to the last time when it was still valid. The worker reads the clock before
 * it checks the lease, so a pause in between can only shorten the claim.
 */
import { holdersMax } from '@quorate/simulator/workload/contended'
import type { Findings, WorkerEntry, CheckInput } from './check-input.ts'

interface Claim {
  readonly by: string
  readonly holding: string
  readonly fromUs: number
  toUs: number
  /** How many may hold it together with this one. */
  readonly most: number
}

export function judgeLeases({ workerEntries }: CheckInput): Findings {
  const claims = claimsOf(workerEntries)
  const problems = [...Map.groupBy(claims, ({ holding }) => holding).values()].flatMap(
    (all) => overlap(all) ?? [],
  )
  return {
    problems,
    figures: [
      ['held by a lease', claims.length],
      ['item leases', claims.filter(({ holding }) => holding.startsWith('item ')).length],
    ],
  }
}

function claimsOf(workerEntries: readonly WorkerEntry[]): readonly Claim[] {
  const claims: Claim[] = []
  /** By the node or the share. */
  const open = new Map<string, readonly Claim[]>()
  const keep = (key: string, asOfUs: number): void => {
    for (const claim of open.get(key) ?? []) claim.toUs = Math.max(claim.toUs, asOfUs)
  }
  for (const { by, atUs, event } of workerEntries) {
    const claim = (holding: string, most: number): Claim => {
      const made = { by, holding, fromUs: atUs, toUs: 0, most }
      claims.push(made)
      return made
    }
    if (event.type === 'granted' && event.lossPolicy === 'lease')
      open.set(event.path, [claim(event.lock, holdersMax(event.lock, event.path))])
    else if (event.type === 'shareTaken')
      open.set(
        event.share,
        event.items.map((item) => claim(`item ${item}`, 1)),
      )
    else if (event.type === 'woke' && event.isHeld) keep(event.path, event.asOfUs)
    else if (event.type === 'shareKept') keep(event.share, event.asOfUs)
  }
  return claims.filter(({ fromUs, toUs }) => toUs > fromUs)
}

/** @param claims all claims to one resource */
function overlap(claims: readonly Claim[]): string | undefined {
  let current: Claim[] = []
  for (const claim of claims.toSorted((a, b) => a.fromUs - b.fromUs)) {
    current = [...current.filter(({ toUs }) => toUs > claim.fromUs), claim]
    const most = Math.min(...current.map((each) => each.most))
    if (current.length <= most) continue
    const names = current.map(({ by }) => by).join(' and ')
    return `${claim.holding} was held by more than ${most} at one time, by their leases: ${names}`
  }
  return undefined
}
