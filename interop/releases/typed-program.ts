/** Uses of exported types that compiled with a release. `types.test.ts` compiles them with this checkout. */
import type { SnapshotWriter } from '@quorate/log'
import type { CallName, Calls, Groups, Outcome } from '@quorate/partition'
import type {
  ClientConnection,
  DiskStorage,
  JournalSettings,
  ServiceObserver,
} from '@quorate/replica'
import { SnapshotJob } from '@quorate/server'

// With 0.5.0.
export const settings: JournalSettings = {
  bytesMax: 1e6,
  ageMsMax: 1e6,
  chunkBytes: 1e3,
  cacheBytes: 1e4,
  syncIntervalMs: 1e3,
}
export const journal: DiskStorage['journal'] = settings

type EarlierName = Exclude<CallName, `readSubtree${string}`>

export function table(calls: Pick<Calls, EarlierName>): Calls {
  return calls
}

export function counts(countsByCall: Record<EarlierName, number>): Record<CallName, number> {
  return countsByCall
}

export function observer(slow: Set<ClientConnection>): Pick<ServiceObserver, 'requestSlow'> {
  return { requestSlow: (connection: ClientConnection) => void slow.add(connection) }
}

// With 0.6.0.
export const tuned: JournalSettings = {
  ...settings,
  referredBytesMin: 1,
  logHoldMs: 1,
  heavyBytesPerSecond: 1,
}
export const limitsByCall: Partial<Record<CallName, number>> = { readSubtreeHistory: 1 }

export function readSubtree(groups: Groups, args: Calls['readSubtreeHistory']['args']): void {
  groups.call(0, 'readSubtreeHistory', args, () => {})
}

// With 0.7.0.
export function admittedJob(
  writer: SnapshotWriter,
  admission?: Promise<Error | undefined>,
): SnapshotJob {
  return new SnapshotJob(writer, () => {}, undefined, admission)
}

// With 0.5.0 and 0.6.0.
export function forwarding(groups: Groups): Pick<Groups, 'call'> {
  return {
    call<Name extends CallName>(
      group: number,
      name: Name,
      args: Calls[Name]['args'],
      done: (outcome: Outcome<Name>) => void,
    ) {
      groups.call(group, name, args, done)
    },
  }
}

export function success<Name extends CallName>(value: Calls[Name]['result']): Outcome<Name> {
  return { ok: true, value }
}

export function resultOf<Name extends CallName>(
  outcome: Outcome<Name>,
): Calls[Name]['result'] | undefined {
  return outcome.ok ? outcome.value : undefined
}

// With 0.8.0. The compiler infers parameters from the last overload only.
export const inferredAdmit: ConstructorParameters<typeof SnapshotJob>[3] = () => undefined
