/** Counts the traffic between servers from outside, so that every system is counted in the same way. Needs `ss` from iproute2. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Seat } from '../peers/contenders.ts'

/** The TCP segments with data that have been sent on the open connections between these servers, in both directions. */
export async function peerSegmentCount(seats: readonly Seat[]): Promise<number> {
  const filter = seats
    .flatMap(({ peerPort, electionPort }) => [peerPort, electionPort])
    .map((port) => `sport = :${port} or dport = :${port}`)
    .join(' or ')
  const { stdout } = await promisify(execFile)('ss', ['-tinH', `( ${filter} )`])
  return [...stdout.matchAll(/\bdata_segs_out:(\d+)/g)].reduce((sum, [, n]) => sum + Number(n), 0)
}
