/**
 * What the commit of a recovery does to the survivors of one group.
 *
 * 1. Before anything is changed, every survivor has a durable copy of what will change, and a record that a commit has begun.
 * 2. Each file is replaced atomically and made durable before the next, so a crash leaves either its old or its new version.
 * 3. Epochs are written before memberships, so no server can lead in the new membership until all have accepted the new epoch. As always,
 *    acceptedEpoch is written before currentEpoch.
 * 4. Only servers with the chosen ledger get the new currentEpoch, because servers with the same currentEpoch must share one ledger. Raft
 *    and Paxos store both epochs in one file, together with a new consensus ID that keeps the lost servers out.
 * 5. After a failure at any point, repeating the command finishes the work, with a still later epoch.
 */
import { randomBytes } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { rethrow } from '@quorate/log/disk/steps'
import { acceptedLossName, writeAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { dynamicFilePath, formatDynamicFile } from '@quorate/config/membership/dynamic-file'
import { hardStateFileName, memberHardState } from '@quorate/consensus/engine/hard-state'
import { makeDurableDirectory } from '@quorate/server/disk/durable-directory'
import { blockingConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import { FileMembershipStore } from '@quorate/server/membership-store/file-membership-store'
import type { Change } from '../commit/commit.ts'
import { editConfigFile, withClusterId } from '../commit/config-edit.ts'
import { ReplicaFiles, writeJson, writeText } from '../commit/replica-files.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { backupFolder, type CommitRecord, membershipCopyPath, recordPath } from './commit-record.ts'
import { hasSameLedger } from './new-membership.ts'
import { type RecoveryPlan, unfinishedEpochs } from './recovery-plan.ts'
import type { Survivor } from './survivor.ts'

export class RecoveryChange implements Change {
  readonly #plan: RecoveryPlan
  readonly #unfinished: ReadonlySet<number>

  constructor(plan: RecoveryPlan) {
    this.#plan = plan
    this.#unfinished = unfinishedEpochs(plan.survivors)
  }

  record(): void {
    for (const survivor of this.#plan.survivors) {
      this.#backUp(survivor)
      this.#writeRecord(survivor, 'begun')
    }
  }

  install(): void {
    const { consensus, survivors, start, epoch } = this.#plan
    this.#acceptLoss()
    if (consensus !== 'zab') return this.#writeHardStates(consensus)
    for (const survivor of survivors) filesOf(survivor).writeEngineState('zab', epoch)
    for (const survivor of survivors)
      if (hasSameLedger(survivor, start)) filesOf(survivor).writeCurrentEpoch('zab', epoch)
  }

  configure(): void {
    for (const survivor of this.#plan.survivors) this.#writeMembership(survivor)
  }

  release(): void {
    for (const survivor of this.#plan.survivors) this.#writeRecord(survivor, 'finished')
  }

  /** Lets a lost server that returns give up its later commits. The chosen ledger goes first, so a crash never favours another. */
  #acceptLoss(): void {
    const { survivors, start, epoch } = this.#plan
    for (const { dataDir } of new Set([start, ...survivors])) {
      toolDisk.makeDirectory(versionDirectory(dataDir))
      writeAcceptedLoss(toolDisk, versionDirectory(dataDir), epoch, rethrow)
    }
  }

  #writeHardStates(engine: 'raft' | 'paxos'): void {
    const { survivors, start, epoch } = this.#plan
    const clusterId = randomBytes(8).toString('hex')
    const raised = memberHardState({ engine, clusterId, epoch })
    for (const survivor of survivors) {
      const { ledger, configuration } = survivor
      if (configuration !== undefined)
        editConfigFile(configuration.path, (text) => withClusterId(text, clusterId))
      // A server without data gets its term or ballot from the leader.
      if (ledger.hardState === undefined) continue
      const { acceptedEpoch } = hasSameLedger(survivor, start) ? raised : ledger.hardState
      filesOf(survivor).writeHardState({ ...raised, acceptedEpoch })
    }
  }

  #backUp(survivor: Survivor): void {
    const folder = backupFolder(survivor.dataDir, this.#plan.epoch)
    makeDurableDirectory(folder)
    for (const file of this.#filesBefore(survivor)) {
      const bytes = blockingConfigurationDisk.read(file)
      if (bytes !== undefined)
        blockingConfigurationDisk.replace(join(folder, basename(file)), bytes, rethrow)
    }
  }

  /** The files to back up. After an unfinished attempt, these are its backups, so that an undo never restores partly changed files. */
  #filesBefore(survivor: Survivor): readonly string[] {
    const { dataDir, configuration } = survivor
    const kept = this.#keptFiles(survivor)
    const version = versionDirectory(dataDir)
    const names =
      this.#plan.consensus === 'zab' ? ['acceptedEpoch', 'currentEpoch'] : [hardStateFileName]
    const files =
      kept.length > 0 ? kept : [...names, acceptedLossName].map((name) => join(version, name))
    // The earlier attempt may have been run without the configuration file.
    const isKept = (path: string): boolean => kept.some((file) => basename(file) === basename(path))
    if (configuration === undefined || isKept(configuration.path)) return files
    const { path, committed } = configuration
    // A server that has joined, and a data group, keep their membership in a file of its own.
    const { configFile = path } = configuration.files
    const next = `${configFile}.dynamic.next`
    return [
      ...new Set([...files, path, configFile, next, dynamicFilePath(path, committed.version)]),
    ]
  }

  #keptFiles({ dataDir, commits: [last] }: Survivor): readonly string[] {
    if (last === undefined || !this.#unfinished.has(last.epoch)) return []
    const folder = backupFolder(dataDir, last.epoch)
    return readdirSync(folder).map((name) => join(folder, name))
  }

  #writeRecord({ dataDir, ledger }: Survivor, state: CommitRecord['state']): void {
    const { epoch, start, membership, newMembership } = this.#plan
    const record: CommitRecord = {
      state,
      epoch,
      startServerId: start.serverId,
      currentEpochBefore: ledger.currentEpoch,
      membershipBefore: membership.text,
      membership: newMembership.text,
    }
    writeJson(toolDisk, recordPath(dataDir, epoch), record)
  }

  #writeMembership({ dataDir, configuration }: Survivor): void {
    const { epoch, newMembership } = this.#plan
    const copy = membershipCopyPath(dataDir, epoch, newMembership.version)
    writeText(toolDisk, copy, formatDynamicFile(newMembership))
    if (configuration === undefined) return
    const { path, files } = configuration
    const store = FileMembershipStore.open({ ...files, areKept: true }, ({ message, fields }) => {
      throw new Error(typeof fields?.['reason'] === 'string' ? fields['reason'] : message)
    })
    // Disable standalone mode first. With only the new membership written, even a repeated recovery would see a standalone server.
    if (newMembership.quorums.voterIds.length === 1 && files.isSingleFile !== true)
      keepPeerPorts(path)
    store.setCommitted(newMembership)
  }
}

function filesOf(survivor: Survivor): ReplicaFiles {
  return new ReplicaFiles(toolDisk, survivor)
}

/**
 * Sets standaloneEnabled=false. A single voter would otherwise run standalone, and could neither announce the new membership nor be joined
 * by other servers.
 */
function keepPeerPorts(path: string): void {
  // Add two newlines, because the last line may be unterminated or end with a continuation backslash.
  editConfigFile(path, (lines) => `${lines}\n\nstandaloneEnabled=false\n`)
}
