/** Judges a soak's evidence. The first third of a run is its warm-up. The other two have the same faults, and are compared. */
import { type Evidence, type Fault, type LogEvent, quantile, type Sample } from './evidence.ts'

/** A low quantile finds the level after garbage collections, and the highest the level before purges. */
// prettier-ignore
const rules: readonly (readonly [series: string, share: number, limit: (earlier: number) => number])[] = [
  ['resident', 0.5, (it) => it + 8],
  ['heap', 0.02, (it) => it + 2],
  ['buffers', 0.02, (it) => it + 4],
  ['connections', 0.5, (it) => it + 5],
  ['other descriptors', 0.5, (it) => it + 2],
  ['threads', 0.5, (it) => it],
  ['dataDir', 1, (it) => it * 1.15],
  ['version-2', 1, (it) => it * 1.15],
  ['changes', 1, (it) => it * 1.15],
  ['backups', 1, (it) => it * 1.15],
  ['median', 0.5, (it) => it * 1.25 + 1],
  ['slowest', 0.5, (it) => it * 1.5 + 5],
]

export interface Level {
  readonly series: string
  readonly earlier: number
  readonly later: number
  readonly isLevel: boolean
}

export function levels(samples: readonly Sample[]): readonly Level[] {
  const third = Math.floor(samples.length / 3)
  return rules.map(([series, share, limit]) => {
    const values = samples.map((sample) => sample[series])
    const earlier = quantile(values.slice(third, -third), share)
    const later = quantile(values.slice(-third), share)
    return { series, earlier, later, isLevel: later <= limit(earlier) }
  })
}

/** A new client that waits for a second dials another server too, and cancels the slower handshake. */
const waiting = ['REQUEST_SLOW', 'SESSION_UNCONFIRMED', 'CLIENT_TLS_FAILED']
const election = [...waiting, 'LEADER_LOST', 'LEADER_LEFT', 'VOTER_LEFT']
const handover = [...election, 'LEADER_HANDED_OVER']
/** Autopilot reports the missing voter, and a dial to it can end during the handshake. A new client also gives up on it while it loads its data. */
const absence = ['AUTOPILOT_WAITING', 'PEER_TLS_FAILED', 'CLIENT_TLS_FAILED']
/** The second voter reconnects when it is promoted. If that is slow, the first loses its quorum. */
const growth = [
  'AUTOPILOT_WAITING',
  'MEMBERSHIP_CHANGED',
  'LEADER_WITHOUT_QUORUM',
  'LEADER_AVOIDED',
]
const codesByFault: Readonly<Record<Fault['kind'], readonly string[]>> = {
  setup: [...handover, ...growth],
  'transfer away': handover,
  'transfer back': handover,
  'stop follower': absence,
  'stop leader': [...absence, ...handover],
  'kill follower': [...absence, 'LOG_TAIL_CUT'],
  'kill leader': [...absence, ...election, 'LEADER_UNREACHABLE', 'LOG_TAIL_CUT'],
}
const aftermathMs = 5_000

/** A fault explains only the warnings that its kind can cause, and only while it lasts. Nothing explains an error. */
export function unexplainedWarnings({ events, faults }: Omit<Evidence, 'samples'>): LogEvent[] {
  const isExplained = ({ time, code }: LogEvent): boolean =>
    faults.some(
      (it) =>
        time >= it.time && time <= it.endTime + aftermathMs && codesByFault[it.kind].includes(code),
    )
  return events.filter((event) => event.level > 40 || (event.level === 40 && !isExplained(event)))
}

/** What a full run must have done for its levels to count. */
export function omissions({ events, samples }: Omit<Evidence, 'faults'>): string[] {
  const own = events.filter(({ server, code }) => server === 1 || code === 'BACKUP_SAVED')
  const leading = samples.filter((it) => it['leads'] === 1).length / samples.length
  return [
    ...Object.entries({ SNAPSHOT_WRITTEN: 10, PURGED: 3, BACKUP_SAVED: 30 })
      .filter(([code, countMin]) => own.filter((it) => it.code === code).length < countMin)
      .map(([code, countMin]) => `${code} was logged fewer than ${countMin} times`),
    ...(leading > 0.25 && leading < 0.75 ? [] : ['server 1 did not both lead and follow']),
  ]
}
