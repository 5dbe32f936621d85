import type { ClientProcess } from './client/client-process.ts'

/** A part of a run whose code is loaded on demand and works with any topology, as that of backups does. */
export interface Addition {
  /** They keep working until the addition has met its target. */
  readonly clients: readonly ClientProcess[]
  /** Whether the run ends with its fault phase. */
  readonly endsAfterFaults: boolean
  /** The time that it has for its target, once the clients have been served after the faults. */
  readonly boundMs: number
  faultsBegin(): void
  faultsEnded(): void
  /** What has yet to happen after the faults. */
  unmetTarget(): string | undefined
  /** Called when the run is over. It must not wait for an event. */
  finish(): Promise<void>
}
