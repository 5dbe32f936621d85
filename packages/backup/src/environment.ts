/** What the code of backups needs from the process that runs it. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Decompressor } from '@quorate/log/snapshot/compression'

export interface BackupClock {
  readonly wallMs: number
  readonly monotonicMs: number
  /** The timer does not keep the process alive. */
  after(delayMs: number, run: () => void): Appointment
  /** Resolves when the process has handled the input that has arrived. */
  yieldToInput(): Promise<void>
}

export interface BackupEnvironment extends BackupClock {
  readonly decompressor?: Decompressor | undefined
  /** Twice as many random hexadecimal digits. */
  randomHex(byteCount: number): string
  /** A text that a restart leaves as it is, and that differs for a copy of the directory. */
  locationOf(directory: string): Promise<string>
  describeError(error: unknown): string
}

export function sleep(clock: Pick<BackupClock, 'after'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve))
}
