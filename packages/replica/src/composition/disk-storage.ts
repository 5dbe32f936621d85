/** Where a replica keeps its ledger, and how that ledger reports to the driver. */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { RecoveryReport } from '@quorate/log/recovery/recovery'
import { LoadProgressReporter } from '@quorate/log/recovery/sliced-load'
import type { DiskLedgerOptions } from '../persistence/disk-ledger-options.ts'
import { ChangeJournal } from '../change-journal/change-journal.ts'
import { type JournalSettings, journalSettingsOf } from '../change-journal/journal-settings.ts'
import type { TermHost } from './term-host.ts'

/** How the log and the snapshots are written and read. */
export type LedgerSettings = Pick<
  DiskLedgerOptions,
  | 'treeOptions'
  | 'logOptions'
  | 'snapshotOptions'
  | 'decompressor'
  | 'trustsEmptySnapshot'
  | 'loadSliceBytes'
  | 'store'
  | 'checkpointSaved'
  | 'explainDamage'
  | 'findLostFiles'
> & {
  /** Default: a change journal with the default limits. */
  readonly journal?: Partial<JournalSettings> | undefined
}

export type DiskStorage = LedgerSettings &
  Pick<DiskLedgerOptions, 'disk' | 'backgroundDisk' | 'dataDirectory' | 'logDirectory'>

const codeByReportType: Record<RecoveryReport['type'], LogCode> = {
  tailCut: 'LOG_TAIL_CUT',
  snapshotFailed: 'SNAPSHOT_SKIPPED',
  storeFailed: 'STORE_SKIPPED',
}

/** Undefined if the journal is turned off. */
export function changeJournalOf(
  storage: DiskStorage,
  { driver, options }: TermHost,
  { isDiskless }: { readonly isDiskless: boolean },
): ChangeJournal | undefined {
  const settings = journalSettingsOf(storage.journal)
  if (settings.bytesMax === 0) return undefined
  const disk = isDiskless ? undefined : (settings.disk ?? storage.backgroundDisk ?? storage.disk)
  const { dataDirectory } = storage
  const { group } = options
  return new ChangeJournal({ settings, disk, dataDirectory, driver, group })
}

/** The ledger options that do not depend on the deployment. */
export function ledgerOptionsOf(
  storage: DiskStorage,
  terms: TermHost,
  changeJournal: ChangeJournal | undefined,
): Omit<DiskLedgerOptions, 'membershipWrites' | 'recentCountMax' | 'failed'> {
  const { driver, options } = terms
  const progress = new LoadProgressReporter((event) => driver.report(event))
  return {
    ...storage,
    treeOptions: {
      ...storage.treeOptions,
      refusesPartitions: options.group === undefined,
      recorder: changeJournal?.recorder,
      digestMismatched: (mismatch) => {
        storage.treeOptions.digestMismatched?.(mismatch)
        terms.digests?.mismatched(mismatch.zxid, terms.connectedService !== undefined)
      },
    },
    changeJournal,
    observer: driver.ledgerObserver,
    after: (delayMs, run) => driver.after(delayMs, run),
    abortSnapshot: () => terms.ledgerChanges(),
    applied: (proposal) => terms.appliedBetweenTerms(proposal),
    reported: ({ type, file, offset, reason }) => {
      driver.report({
        level: 'warn',
        code: codeByReportType[type],
        message: `${file}: ${reason}`,
        fields: { file, offset },
      })
    },
    report: (report) => driver.report(report),
    imageOpening: () => terms.applyDelivered(),
    storeFlushed: () => terms.requestTurnEnd(),
    pauseLoad: (load) => {
      progress.sliceLoaded(load.progress, driver.monotonicMs)
      driver.yieldToInput(() => load.resume())
    },
  }
}
