/** Slowly and repeatedly reads the files that a restart of one replica would need, so that damage is repaired while that is still easy. */
import { setTimeout } from 'node:timers/promises'
import type { ServerConfig } from '@quorate/config'
import { InvariantError } from '@quorate/protocol'
import { readInBackground } from '../../disk/background-files.ts'
import { describeDiskError } from '../../disk/disk-full.ts'
import type { Machine } from '../../machine.ts'
import type { ServerMeters } from '../../monitoring/server-meters.ts'
import { isStoredMode } from '../tree-stores.ts'
import { CheckPacer } from './check-pacer.ts'
import { CheckRound, type RoundParts } from './check-round.ts'
import { StoreScan } from './store-scan.ts'
import { VerifiedFiles } from './verified-files.ts'

export interface FileCheckParts extends Omit<
  RoundParts,
  'pacer' | 'verified' | 'signal' | 'store'
> {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly meters: ServerMeters
}

export class FileCheck {
  readonly #stopping = new AbortController()
  readonly #ended: Promise<void>

  constructor(parts: FileCheckParts) {
    this.#ended = this.#run(parts)
  }

  /** Resolves when the check has no file open. */
  stop(): Promise<void> {
    this.#stopping.abort()
    return this.#ended
  }

  async #run(parts: FileCheckParts): Promise<void> {
    const { config, machine, meters, log } = parts
    const { signal } = this.#stopping
    const pause = (delayMs: number): Promise<void> =>
      machine.pauseFileCheck?.(delayMs, signal) ??
      setTimeout(delayMs, undefined, { signal, ref: false })
    const { groups = 0, groupsMax = 0 } = config.partitions ?? {}
    const pacer = new CheckPacer(pause, 1 + (groups === 'auto' ? groupsMax : groups))
    const verified = new VerifiedFiles()
    const store = isStoredMode(config) ? new StoreScan(config.dataDir, pacer, signal) : undefined
    // A restart needs these files, if the replica has them, and no round can write them again.
    const identityNames = new Set(['identity.json', 'layout', config.ensemble && 'myid'])
    const list = (): Promise<readonly string[]> =>
      readInBackground(parts.snapshots.disk, (view) => view.list(config.dataDir))
    const namesAtStart = list().catch(() => [])
    let lost: readonly string[] = []
    while (!signal.aborted) {
      let round: CheckRound | undefined
      try {
        await pacer.beforeRound()
        round = new CheckRound({ ...parts, pacer, verified, signal, store })
        if (await round.run()) {
          meters.filesCheckedAtMs = Date.now()
          parts.space.hasOpenFinding = false
        }
        await round.confirmWritable()
        const names = await list()
        lost = (await namesAtStart).filter((it) => identityNames.has(it) && !names.includes(it))
        if (lost.length > 0)
          throw new Error(
            `${config.dataDir} has lost ${lost.join(' and ')}, which you must put back`,
          )
        meters.isUnsaved &&= parts.space.hasOpenFinding
      } catch (error) {
        if (error instanceof InvariantError) throw error
        if (round?.isValid !== true) continue
        meters.isUnsaved = parts.space.hasOpenFinding || lost.length > 0
        const message = `The background check cannot read or repair the data files, and will try again: ${describeDiskError(error)}. Keep the server running, and run "quorate status".`
        log.write({ level: 'error', code: 'FILE_CHECK_FAILED', message })
      }
    }
  }
}
