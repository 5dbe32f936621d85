/** What a soak writes to its directory as it runs. Times are milliseconds since 1970, and sizes are MiB. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export type FaultKind =
  | `${'stop' | 'kill'} ${'leader' | 'follower'}`
  | `transfer ${'away' | 'back'}`
export type Sample = Readonly<Record<string, number>> & { readonly time: number }

export interface Fault {
  readonly kind: FaultKind | 'setup'
  readonly time: number
  /** When the ensemble tolerated a failure again. */
  readonly endTime: number
}

export interface LogEvent {
  readonly server: number
  readonly time: number
  readonly level: number
  readonly code: string
  readonly msg: string
}

export interface Evidence {
  readonly samples: readonly Sample[]
  readonly faults: readonly Fault[]
  readonly events: readonly LogEvent[]
}

export function readEvidence(directory: string): Evidence {
  const lines = (name: string): readonly string[] => {
    const file = join(directory, name)
    return (existsSync(file) && readFileSync(file, 'utf8').match(/.+(?=\n)/g)) || []
  }
  return {
    samples: lines('samples.jsonl').map((line) => JSON.parse(line) as Sample),
    faults: lines('faults.jsonl').map((line) => JSON.parse(line) as Fault),
    events: [1, 2, 3].flatMap((server) =>
      lines(`server${server}/server.log`).map((msg) =>
        // Node's own warnings, such as the one about leaked listeners, are plain text.
        msg.startsWith('{')
          ? { ...(JSON.parse(msg) as LogEvent), server }
          : { server, time: 0, level: 50, code: 'TEXT', msg },
      ),
    ),
  }
}

/** NaN if there is no value. */
export function quantile(values: readonly (number | undefined)[], share: number): number {
  const sorted = values.filter((it): it is number => Number.isFinite(it)).toSorted((a, b) => a - b)
  return sorted[Math.round(share * (sorted.length - 1))] ?? Number.NaN
}
