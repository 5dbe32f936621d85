/** Derives what the parts of a partitioned server need from the driver of its root replica. */
import type { ServerDriver, TermObserver } from '@quorate/replica/composition/server-driver'
import type { ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { Environment } from '../ports/environment.ts'

export function environmentOf({ driver, options }: ServerReplicaParts): Environment {
  return {
    serverId: options.serverId,
    // V8 does not inline the getters of an object literal.
    clock: new (class {
      readonly after: ServerDriver['after'] = (delayMs, run) => driver.after(delayMs, run)
      get nowMs(): number {
        return driver.monotonicMs
      }
    })(),
    wallMs: () => driver.wallMs,
    defer: (run) => driver.yieldToInput(run),
    random: options.random,
    report: (report) => driver.report(report),
  }
}

/** The same driver with a second observer of terms. */
export function observingTerms(driver: ServerDriver, observer: TermObserver): ServerDriver {
  return {
    termObserver: {
      termStarted(...term) {
        driver.termObserver?.termStarted(...term)
        observer.termStarted(...term)
      },
      termEnded() {
        driver.termObserver?.termEnded()
        observer.termEnded()
      },
    },
    get ledgerObserver() {
      return driver.ledgerObserver
    },
    get logRoomBytes() {
      return driver.logRoomBytes
    },
    get isShortOfSpace() {
      return driver.isShortOfSpace
    },
    get monotonicMs() {
      return driver.monotonicMs
    },
    get wallMs() {
      return driver.wallMs
    },
    after: (delayMs, run) => driver.after(delayMs, run),
    alignedDelayMs: driver.alignedDelayMs,
    yieldToInput: (run) => driver.yieldToInput(run),
    runSyncCompletion: (run) => driver.runSyncCompletion(run),
    requestTurnEnd: () => driver.requestTurnEnd(),
    writeSnapshot: (image, ended) => driver.writeSnapshot(image, ended),
    abortSnapshot: () => driver.abortSnapshot(),
    report: (report) => driver.report(report),
    failed: (error) => driver.failed(error),
  }
}
