/**
 * Spares an idle member from reading the same snapshot and logs in every round. A program that changes, replaces or removes one of these
 * files changes its status, so the next round reads them again. Damage by the disk itself does not, so they are also read after a while.
 */
import { stat } from 'node:fs/promises'
import { inPoolShare } from '../../disk/pool-shares.ts'

/** About an hour. */
export const skippedRoundsMax = 60

export class VerifiedFiles {
  #intactStatus: string | undefined
  #skippedCount = 0

  /**
   * Calls `scan`, unless it has recently found the same files intact.
   * @param position identifies the part of the ledger that the files must hold
   * @param scan returns its findings
   */
  async check<Found>(
    paths: readonly string[],
    position: string,
    scan: () => Promise<readonly (Found | undefined)[]>,
  ): Promise<readonly (Found | undefined)[]> {
    const status = await statusOf(paths, position).catch(() => undefined)
    const isUnchanged = status !== undefined && status === this.#intactStatus
    if (isUnchanged && this.#skippedCount++ < skippedRoundsMax) return []
    this.#intactStatus = undefined
    this.#skippedCount = 0
    const findings = await scan()
    if (findings.every((finding) => finding === undefined)) this.#intactStatus = status
    return findings
  }
}

async function statusOf(paths: readonly string[], position: string): Promise<string> {
  const lines = [position]
  for (const path of paths) {
    const { ino, size, ctimeNs } = await inPoolShare(() => stat(path, { bigint: true }))
    lines.push(`${path} ${ino} ${size} ${ctimeNs}`)
  }
  return lines.join('\n')
}
