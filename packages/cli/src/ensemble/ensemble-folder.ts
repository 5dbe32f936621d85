/**
 * The folder of an ensemble on this machine:
 *
 *     quorate.lock              held while the ensemble runs
 *     ensemble.json             its members, their ports and engine, and the folder's own path
 *     session-secret            the secret of the session passwords; folders made before 0.3.0 have none
 *     tls/                      the CA and the key stores, with --tls
 *     autoscale/                the join secret and the observers, with --autoscale
 *     server1/zoo.cfg           the configuration of server 1
 *     server1/data/myid         its id
 *     server1/data/version-2/   its data
 *     server1/server.log        its log; server.log.1 is the previous one
 *
 * An unedited zoo.cfg is rewritten when the plan changes. One that the user or a reconfiguration has changed is left alone.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { parseJson } from '@quorate/protocol/platform/json'
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { rethrow } from '@quorate/log/disk/steps'
import type { MembershipFiles } from '@quorate/config/membership/membership-files'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { makeDurableDirectory } from '@quorate/server/disk/durable-directory'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import { blockingConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import { FileMembershipStore } from '@quorate/server/membership-store/file-membership-store'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { DataLock } from '@quorate/server/storage/data-lock'
import { checkPartitioning } from '@quorate/server/storage/partition-check'
import { checkStorage } from '@quorate/server/storage/tree-stores'
import { EnsembleError } from './ensemble-error.ts'
import {
  checkedPlan,
  type EnsemblePlan,
  isUnchangedZooCfg,
  type MemberPlan,
  writtenDirectory,
  zooCfg,
} from './ensemble-plan.ts'

export const planName = 'ensemble.json'

export interface MemberFiles {
  readonly directory: string
  readonly configuration: string
  readonly log: string
}

export class EnsembleFolder {
  readonly path: string
  readonly #lock: DataLock

  private constructor(path: string, lock: DataLock) {
    this.path = path
    this.#lock = lock
  }

  /**
   * Makes the folder if it is missing, and locks it.
   * @throws EnsembleError ENSEMBLE_FOLDER_IN_USE, ENSEMBLE_FOLDER_UNUSABLE
   */
  static open(directory: string): EnsembleFolder {
    const path = resolve(directory)
    try {
      const lock = DataLock.acquire(path, { create: true })
      return new EnsembleFolder(realpathSync(path), lock)
    } catch (error) {
      if (!(error instanceof ServerError)) throw error
      const isInUse = error.code === 'DATA_DIRECTORY_IN_USE'
      throw new EnsembleError(
        isInUse ? 'ENSEMBLE_FOLDER_IN_USE' : 'ENSEMBLE_FOLDER_UNUSABLE',
        isInUse
          ? `An ensemble is already running in ${path}. Stop it, or choose another directory with --data-dir. ${error.message}`
          : error.message,
        { cause: error },
      )
    }
  }

  close(): void {
    this.#lock.release()
  }

  filesOf({ id }: MemberPlan): MemberFiles {
    return memberFilesIn(join(this.path, `server${id}`))
  }

  /**
   * The plan of the folder's last start; undefined for a new folder.
   * @throws EnsembleError ENSEMBLE_FOLDER_UNUSABLE
   */
  readPlan(): EnsemblePlan | undefined {
    const file = join(this.path, planName)
    const text = readIfThere(file)
    return text === undefined ? undefined : checkedPlan(parseJson(text), file)
  }

  /**
   * Saves the plan and writes the members' files.
   * @throws EnsembleError ENSEMBLE_CONTRADICTION when an edited zoo.cfg would have to change, ENSEMBLE_MEMBER_REFUSED when a server
   *   could not start with its new one
   */
  keep(plan: EnsemblePlan): void {
    const before = this.readPlan()
    if (before === undefined) this.#createSessionSecret()
    const stale = plan.members.filter((member) => this.#isStale(plan, member, before))
    for (const member of plan.members)
      writeFile(join(this.#dataDirectoryOf(member), 'myid'), `${member.id}\n`)
    const { members } = this.withoutRemoved(plan)
    for (const member of stale) if (members.includes(member)) this.#checkCanStart(plan, member)
    for (const member of stale)
      writeFile(this.filesOf(member).configuration, this.#configurationOf(plan, member))
    this.writePlan(plan)
  }

  /**
   * Undoes {@link keep} after a failed start, unless the servers have since written data that needs the new plan.
   * @param before undefined if the folder was new
   */
  revert(before: EnsemblePlan | undefined): void {
    try {
      if (before !== undefined) return this.keep(before)
      const { members = [] } = this.readPlan() ?? {}
      const hasData = (member: MemberPlan): boolean =>
        listSnapshots(toolDisk, versionDirectory(this.#dataDirectoryOf(member))).length > 0
      if (!members.some(hasData)) rmSync(join(this.path, planName), { force: true })
    } catch {
      // The caller reports why the start failed, which matters more.
    }
  }

  /** Writes only `ensemble.json`. */
  writePlan(plan: EnsemblePlan): void {
    const text = JSON.stringify({ path: this.path, ...plan }, undefined, 2)
    writeFile(join(this.path, planName), `${text}\n`)
  }

  /** Where the folder was at its last start, if it has been moved or copied since. */
  get formerPath(): string | undefined {
    const description = parseJson(readIfThere(join(this.path, planName)) ?? '')
    const before = (description as { readonly path?: string } | undefined)?.path
    return before === this.path ? undefined : before
  }

  /** @throws EnsembleError ENSEMBLE_FOLDER_UNUSABLE if `quorate convert` has not finished */
  checkNotConverting(): void {
    for (const member of this.readPlan()?.members ?? []) {
      const dataDir = this.#dataDirectoryOf(member)
      try {
        readDataEngine(toolDisk, { dataDir, dataLogDir: dataDir })
      } catch (error) {
        // The server reports other problems itself.
        if (!(error instanceof ServerError) || error.code !== 'CONVERSION_UNFINISHED') continue
        throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', error.message, { cause: error })
      }
    }
  }

  /**
   * Restricts the plan to the newest membership in any member's configuration, after a reconfiguration or a recovery. Removed servers would
   * refuse to start, or could run as the old ensemble alongside the new one.
   */
  withoutRemoved(plan: EnsemblePlan): EnsemblePlan {
    const newest = this.#newestMembership(plan)?.found
    if (newest === undefined || newest.version === 0) return plan
    return { ...plan, members: plan.members.filter(({ id }) => newest.memberById.has(id)) }
  }

  /**
   * Gives the newest membership to each server that was removed and then added again while it was stopped. Its stored membership does not
   * include it, so it would refuse to start.
   */
  readmit(plan: EnsemblePlan): void {
    const newest = this.#newestMembership(plan)
    if (newest === undefined) return
    for (const member of plan.members) {
      const { configuration: configFile } = this.filesOf(member)
      const found = membershipIn(configFile)
      if (!(found instanceof ConfigError) || found.code !== 'MYID_NOT_A_MEMBER') continue
      const files = { ...newest, serverId: member.id, configFile, areKept: true }
      const store = FileMembershipStore.open(files, ({ message }) => {
        throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', message)
      })
      store.setCommitted(newest.found)
    }
  }

  #newestMembership({ members }: EnsemblePlan): MembershipFiles | undefined {
    return members
      .flatMap((member) => {
        const found = membershipIn(this.filesOf(member).configuration)
        return found === undefined || found instanceof ConfigError ? [] : found
      })
      .toSorted((a, b) => b.found.version - a.found.version)[0]
  }

  /** Whether the member's configuration is missing, or was written for another plan or location. */
  #isStale(plan: EnsemblePlan, member: MemberPlan, before: EnsemblePlan | undefined): boolean {
    const { configuration } = this.filesOf(member)
    const text = this.#configurationOf(plan, member)
    const found = readIfThere(configuration)
    if (found === undefined) return true
    if (isUnchangedZooCfg(found)) return found !== text
    this.#checkPlace(configuration, found)
    // The file was edited, which is fine as long as the plan for this member is unchanged.
    if (before !== undefined && this.#configurationOf(before, member) === text) return false
    if (before !== undefined && before.storage !== plan.storage) {
      throw new EnsembleError(
        'ENSEMBLE_CONTRADICTION',
        `Cannot change the storage mode, because ${configuration} was edited and will not be overwritten. Set quorate.storage in that file, and start without --storage.`,
      )
    }
    if (before !== undefined && !isDeepStrictEqual(before.partitions, plan.partitions)) {
      throw new EnsembleError(
        'ENSEMBLE_CONTRADICTION',
        `Cannot change the partitioning, because ${configuration} was edited and will not be overwritten. Set quorate.partitions in that file, and start without --partitions and --partition-groups.`,
      )
    }
    if (before !== undefined && before.tls !== plan.tls) {
      throw new EnsembleError(
        'ENSEMBLE_CONTRADICTION',
        `Cannot turn TLS ${plan.tls ? 'on' : 'off'}, because ${configuration} was edited and will not be overwritten. Choose another directory with --data-dir.`,
      )
    }
    throw new EnsembleError(
      'ENSEMBLE_CONTRADICTION',
      `The ensemble's ports must change, but ${configuration} was edited and will not be overwritten. Free the ports listed in ${join(this.path, planName)}, or choose another directory with --data-dir.`,
    )
  }

  /** Comes before any server starts, because the first start changes the data, for example by marking it as partitioned. */
  #checkCanStart(plan: EnsemblePlan, member: MemberPlan): void {
    const file = {
      path: this.filesOf(member).configuration,
      text: this.#configurationOf(plan, member),
    }
    try {
      const { config } = resolveConfig({ file, environment: process.env })
      checkStorage(toolDisk, config)
      checkPartitioning(toolDisk, config)
    } catch (cause) {
      // The server reports a configuration error itself, with its warnings.
      if (cause instanceof ConfigError) return
      if (!(cause instanceof ServerError)) throw cause
      const message = `Server ${member.id} cannot start with these options, so they were not saved. ${cause.message}`
      throw new EnsembleError('ENSEMBLE_MEMBER_REFUSED', message, { cause })
    }
  }

  /** Rejects an edited file with paths from before the folder was moved or copied. The server would use the old data, or start empty. */
  #checkPlace(configuration: string, text: string): void {
    const before = this.formerPath
    if (before === undefined || !text.includes(writtenDirectory(join(before, 'server')))) return
    throw new EnsembleError(
      'ENSEMBLE_CONTRADICTION',
      `${configuration} was edited and still refers to ${before}, where this directory was before it was moved or copied. Replace that path with ${this.path}.`,
    )
  }

  #configurationOf(plan: EnsemblePlan, member: MemberPlan): string {
    const secretFile = existsSync(this.#sessionSecretFile) ? this.#sessionSecretFile : undefined
    return zooCfg(plan, member, this.#dataDirectoryOf(member), secretFile)
  }

  get #sessionSecretFile(): string {
    return join(this.path, 'session-secret')
  }

  /** Only for a new folder: adding a secret to an existing ensemble would invalidate the passwords of its sessions. */
  #createSessionSecret(): void {
    if (readIfThere(this.#sessionSecretFile)) return
    try {
      const secret = `${randomBytes(32).toString('hex')}\n`
      writeFileSync(this.#sessionSecretFile, secret, { mode: 0o600, flush: true })
    } catch (cause) {
      throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', (cause as Error).message, { cause })
    }
  }

  #dataDirectoryOf(member: MemberPlan): string {
    return join(this.filesOf(member).directory, 'data')
  }
}

/** Undefined for a standalone server. A configuration error is returned, not thrown, because the server reports it itself. */
function membershipIn(configuration: string): MembershipFiles | ConfigError | undefined {
  try {
    const file = readConfigFile(configuration)
    return resolveConfig({ file }).config.ensemble?.membershipFiles
  } catch (error) {
    if (error instanceof ConfigError) return error
    throw error
  }
}

export function readIfThere(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', (error as Error).message, { cause: error })
  }
}

/** Also creates the directory. The write is durable, because a file left empty by a power failure would no longer describe the data. */
export function writeFile(file: string, text: string): void {
  if (readIfThere(file) === text) return
  try {
    makeDurableDirectory(dirname(file))
    blockingConfigurationDisk.replace(file, Buffer.from(text), rethrow)
  } catch (error) {
    throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', (error as Error).message, { cause: error })
  }
}

export function memberFilesIn(directory: string): MemberFiles {
  return {
    directory,
    configuration: join(directory, 'zoo.cfg'),
    log: join(directory, 'server.log'),
  }
}
