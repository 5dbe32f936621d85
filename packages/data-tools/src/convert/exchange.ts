/**
 * The directory through which the machines of an ensemble learn about each other. It is shared, or copied from machine to machine.
 *
 *     server-<id>.json          the report of a frozen server
 *     server-<id>/version-2/    its ledger, unless an equal or better one was there first
 *     server-<id>/groups/<n>/   likewise, its ledger of a data group
 *
 * Each server writes only its own files, and its ledger before its report. Copies from different machines can therefore be merged.
 */
import type { Disk } from '@quorate/log/disk/disk'
import type { Directories } from '@quorate/server/storage/log-marker'
import { writeJson } from '../commit/replica-files.ts'
import { copyLedger, placesOfGroup, verifiedLedger } from '../history/ledger-files.ts'
import { type LedgerReport, readReport, type ServerReport } from './conversion-files.ts'
import { byLedger } from './conversion-plan.ts'
import { ConvertError } from './convert-error.ts'
import { replicasOf } from './group-plan.ts'

export class Exchange {
  readonly path: string
  readonly #disk: Disk

  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.path = path
  }

  /** @throws ConvertError CONVERT_EXCHANGE_UNUSABLE */
  reports(): readonly ServerReport[] {
    return this.#disk
      .list(this.path)
      .filter((name) => /^server-\d+\.json$/.test(name))
      .toSorted()
      .flatMap((name) => {
        const report = readReport(this.#disk, `${this.path}/${name}`)
        if (report === undefined || name === `server-${report.serverId}.json`) return report ?? []
        throw new ConvertError(
          'CONVERT_EXCHANGE_UNUSABLE',
          `${this.path}/${name} is the report of server ${report.serverId}. Restore its original name.`,
        )
      })
  }

  ledgerOf(serverId: number): Directories {
    const directory = `${this.path}/server-${serverId}`
    return { dataDir: directory, dataLogDir: directory }
  }

  /** Writes a server's ledger and report to the exchange directory. The server must already be blocked from starting. */
  publish(report: ServerReport, places: Directories): void {
    const { serverId, lastZxid } = report
    const known = this.reports()
    if (known.some((other) => other.serverId === serverId)) return
    const offer = (own: LedgerReport, others: readonly LedgerReport[], group: number): void => {
      if (!others.every((other) => byLedger(own, other) < 0)) return
      const files = verifiedLedger(this.#disk, placesOfGroup(places, group), own.lastZxid)
      if (typeof files === 'string') throw new Error(files)
      copyLedger(this.#disk, files, placesOfGroup(this.ledgerOf(serverId), group))
    }
    if (lastZxid > 0) offer(report, known, 0)
    for (const replica of report.partitions?.replicas ?? [])
      if (replica.from !== null) offer(replica, replicasOf(known, replica.group), replica.group)
    writeJson(this.#disk, `${this.path}/server-${serverId}.json`, report)
  }
}
