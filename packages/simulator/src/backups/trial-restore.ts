/** Runs the decisions of `quorate restore` on a copy of the store, so that later writes of the servers do not disturb it. */
import { loadScheduled } from '@quorate/backup/restore/load-scheduled'
import { highestZxidAround } from '@quorate/backup/restore/neighbouring-backups'
import type { RestorePorts } from '@quorate/backup/restore/restore-ports'
import { chooseEpoch } from '@quorate/backup/restore/restored-epoch'
import type { BackupState } from '@quorate/log/backup/backup-state'
import { findBackups, manifestName } from '@quorate/log/backup/stored-backups'
import type { BackupStore } from './backup-store.ts'
import { FolderDisk } from './folder-disk.ts'

export interface TrialRequest {
  /** The whole directory, a chain or a backup. */
  readonly named: string
  readonly toTimeMs: number | undefined
}

export interface TrialOutcome {
  readonly state: BackupState
  readonly folder: string
  readonly epoch: number
}

const newMachines = { highestEpoch: 0, hasData: false, isWholeEnsemble: true, isJoined: false }

/** @throws BackupError */
export async function tryRestore(
  store: BackupStore,
  { named, toTimeMs }: TrialRequest,
): Promise<TrialOutcome> {
  const { disk, fetch } = mirrorOf(store)
  const ports: RestorePorts = {
    files: { disk },
    fetch,
    say() {},
    warn() {},
    scratch: undefined,
    runLoad: runAtOnce,
    runReplay: runAtOnce,
  }
  await fetch(named, 'manifests')
  const { backups } = findBackups(disk, named)
  const source = await loadScheduled(backups, { toZxid: undefined, toTimeMs }, ports)
  source.state.checkConsistent()
  const request = { backup: named, logs: [], epoch: undefined }
  const zxid = await highestZxidAround(source, request, { ...ports, targetOf: (path) => path })
  const epoch = chooseEpoch(newMachines, zxid, undefined)
  return { state: source.state, folder: source.folder!, epoch }
}

/** As with a bucket, a file can be read only after it has been fetched. */
function mirrorOf(store: BackupStore): Pick<RestorePorts, 'fetch'> & { readonly disk: FolderDisk } {
  const files = store.disk.paths.map((path) => ({ path, bytes: store.disk.contents(path) }))
  const disk = new FolderDisk()
  const markers = { manifests: `/${manifestName}`, snapshot: '/snapshot.', logs: '/log.' }
  const fetch: RestorePorts['fetch'] = (folder, part) => {
    for (const { path, bytes } of files)
      if (path.startsWith(`${folder}/`) && path.includes(markers[part])) disk.install(path, bytes)
    return Promise.resolve()
  }
  return { disk, fetch }
}

function runAtOnce<T>(steps: Generator<unknown, T, undefined>): Promise<T> {
  for (let step = steps.next(); ; step = steps.next())
    if (step.done === true) return Promise.resolve(step.value)
}
