/** An operator who reads the status and the listing of the backups, and tries to restore the times that they offer. */
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import { BackupError } from '@quorate/log/backup/backup-error'
import type { BackupState } from '@quorate/log/backup/backup-state'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { digestOf, viewTree } from '../history/tree-view.ts'
import type { Prng } from '../prng.ts'
import { isMark } from '../workload/marks.ts'
import type { World } from '../world.ts'
import type { BackupStore } from './backup-store.ts'
import { type TrialRequest, tryRestore } from './trial-restore.ts'

/** A state that an ensemble can be started from. */
export interface Restoration {
  readonly state: BackupState
  readonly marks: ReadonlySet<string>
  readonly epoch: number
  /** The numbers of the ensembles that had a backup in the directory. */
  readonly archivedEnsembles: ReadonlySet<number>
}

export interface InspectorParts {
  readonly world: World
  readonly store: BackupStore
  readonly ensembleByChain: ReadonlyMap<string, number>
}

interface Trial extends TrialRequest {
  /** A backup that offers the time. */
  readonly meant: StoredBackup
  readonly calmSinceMs?: number | undefined
}

export class BackupInspector {
  readonly #parts: InspectorParts
  readonly #random: Prng

  constructor(parts: InspectorParts) {
    this.#parts = parts
    this.#random = parts.world.random.fork('inspector')
  }

  readStatus(server: string, { last, archivedUntilMs: timeMs }: BackupStatus): void {
    if (last === undefined || timeMs === undefined) return
    const { world, store } = this.#parts
    const ranges = store.backups
      .filter(({ path }) => chainFolderOf(path) === chainFolderOf(last.path))
      .map(({ manifest }) => [manifest.fromMs, manifest.untilMs] as const)
    world.observe({ type: 'timeOffered', server, timeMs, ranges, withdrawnMs: store.withdrawnMs })
  }

  /** Restores some time that some backup offers, and names the directory, the chain or the backup. */
  async restoreAny(): Promise<Restoration | undefined> {
    const { store } = this.#parts
    const random = this.#random
    const offering = store.backups.filter(({ manifest }) => manifest.fromMs <= manifest.untilMs)
    if (offering.length === 0) return undefined
    const meant = random.pick(random.chance(0.5) ? offering : offering.slice(-2))
    const { fromMs, untilMs } = meant.manifest
    const toTimeMs = random.pick([0, fromMs, untilMs, random.between(fromMs, untilMs)]) || undefined
    const named = random.pick([store.directory, chainFolderOf(meant.path), meant.path])
    return await this.#restore({ named, toTimeMs, meant })
  }

  /** Restores the latest state of the chain that a backup belongs to. */
  restoreLatest(meant: StoredBackup, calmSinceMs?: number): Promise<Restoration | undefined> {
    const named = chainFolderOf(meant.path)
    return this.#restore({ named, toTimeMs: undefined, meant, calmSinceMs })
  }

  async #restore(trial: Trial): Promise<Restoration | undefined> {
    const { world, store, ensembleByChain } = this.#parts
    const { named, toTimeMs, meant, calmSinceMs } = trial
    const all = store.backups
    const candidates = all.filter(({ path }) => `${path}/`.startsWith(`${named}/`))
    const damagedPaths = new Set(store.damagedPaths)
    const ensembleOf = ({ manifest }: StoredBackup): number =>
      ensembleByChain.get(manifest.history)!
    const command = `restore ${named}${toTimeMs === undefined ? '' : ` --to-time ${toTimeMs}`}`
    if (candidates.length === 0) return undefined
    const outcome = await tryRestore(store, trial).catch(asRefusal)
    if (outcome instanceof BackupError) {
      const { code, message } = outcome
      world.scheduler.note('operator', '% is refused: %', command, message)
      world.reported(`BACKUPS refusals with ${code}`)
      const isDamaged = candidates.some(({ path }) => damagedPaths.has(path))
      const attempt = { ensemble: ensembleOf(meant), command, toTimeMs, isDamaged }
      const chains = new Set(candidates.map(({ manifest }) => manifest.history))
      const ensembles = Array.from(chains, (chain) => ensembleByChain.get(chain)!)
      world.observe({ type: 'restoreRefused', ...attempt, code, message, ensembles })
      // The refusal tells the operator to name one chain.
      if (code === 'BACKUP_AMBIGUOUS' && named === store.directory)
        return await this.#restore({ ...trial, named: chainFolderOf(meant.path) })
      return undefined
    }
    const { state, folder, epoch } = outcome
    const used = all.find(({ path }) => path === folder)!
    const offers = candidates
      .map(({ manifest }) => manifest)
      .filter((it) => it.history === used.manifest.history && it.fromMs <= it.untilMs)
    const marks = new Set([...viewTree(state.tree).nodes.keys()].filter(isMark))
    const { lastZxid: zxid } = state.tree
    world.scheduler.note(
      'operator',
      '% uses %',
      command,
      `${folder} ${JSON.stringify(used.manifest)}`,
    )
    world.reported('BACKUPS trial restores')
    const archivedEnsembles = new Set(all.map(ensembleOf))
    world.observe({
      type: 'restored',
      ensemble: ensembleOf(used),
      command,
      toTimeMs,
      isDamaged: damagedPaths.has(folder),
      offeredMs: Math.max(...offers.map(({ untilMs }) => untilMs)),
      calmSinceMs,
      marks,
      state: used.manifest.isPartitioned ? undefined : { zxid, digest: digestOf(state.tree) },
      epoch,
      archivedEnsembles,
    })
    return { state, marks, epoch, archivedEnsembles }
  }
}

function chainFolderOf(backupPath: string): string {
  return backupPath.slice(0, backupPath.lastIndexOf('/'))
}

function asRefusal(error: unknown): BackupError {
  if (error instanceof BackupError) return error
  throw error
}
