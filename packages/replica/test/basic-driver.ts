/** The parts of a driver and of an observer that most tests do not vary. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { LedgerObserver, ServerDriver } from '../src/composition/server-driver.ts'

/** A driver without observers, with enough disk space, whose fsyncs complete within the current event. */
export abstract class BasicDriver implements Partial<ServerDriver> {
  readonly termObserver = undefined
  readonly ledgerObserver = undefined
  readonly alignedDelayMs = undefined
  readonly isShortOfSpace = false
  readonly logRoomBytes: number = Infinity

  abstract after(delayMs: number, run: () => void): Appointment

  yieldToInput(run: () => void): void {
    this.after(0, run)
  }

  runSyncCompletion(run: () => void): void {
    run()
  }
}

export const quietObserver: LedgerObserver = {
  ignoresReplay: false,
  replaying() {},
  appended() {},
  applying() {},
  applied() {},
  syncing() {},
  synced() {},
  tailTruncated() {},
  loaded() {},
}
