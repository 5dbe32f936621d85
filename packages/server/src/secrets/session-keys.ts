/**
 * Loads and stores a server's {@link EnsembleSecret}. Its key is the first of:
 *
 * 1. that of `quorate.sessionSecretFile`;
 * 2. the one in `session-secret.json`;
 * 3. a new one. It is derived from the join secret if `quorate.sessionProtection` asks for a key, as in 0.9.0, and otherwise random.
 *
 * Only a server without data starts with secret passwords. Other data may have sessions whose passwords were computed. A server whose file
 * is damaged proposes them too, so that damage alone never turns the protection off.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import type { SessionSecret, SessionTerms } from '@quorate/cluster/join/session-secret'
import type { ServerConfig } from '@quorate/config/server-config'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { folderOf } from '@quorate/log/directory/file-kinds'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { monotonicMs } from '../event-loop/timers.ts'
import type { LogSink } from '../logging/server-log.ts'
import { type Machine, thisMachine } from '../machine.ts'
import { isJustRestored } from '../storage/restored-data.ts'
import { EnsembleSecret, fingerprintOf, issuesComputed } from './ensemble-secret.ts'
import {
  readSecretFile,
  realSecretDisk,
  replaceSecretFile,
  reportDamagedSecret,
  type SecretDisk,
} from './secret-file.ts'
import {
  formatStoredSecret,
  readStoredSecret,
  secretFileName,
  type StoredSecret,
} from './stored-secret.ts'

export class SessionKeys {
  readonly #config: ServerConfig
  readonly #path: string
  readonly #secretDisk: SecretDisk
  readonly #configuredKey: string | undefined
  readonly #wasDamaged: boolean
  #secret: EnsembleSecret
  /** The content of the file, if it exists. */
  #savedText: string | undefined

  /** It writes nothing. @throws ServerError SECURITY_UNUSABLE */
  constructor(config: ServerConfig, machine: Machine = thisMachine) {
    const { sessionSecretFile, dataDir } = config
    this.#config = config
    this.#path = join(dataDir, secretFileName)
    this.#configuredKey =
      sessionSecretFile === undefined ? undefined : keyOf(sessionSecretFile, 'session secret')
    this.#secretDisk = machine.secretDisk ?? realSecretDisk
    const stored = readStoredSecret(this.#secretDisk, this.#path)
    this.#wasDamaged = stored === 'damaged'
    if (stored === 'damaged') {
      this.#secret = this.#open(this.#propose(true), false)
      return
    }
    this.#savedText = stored && formatStoredSecret(stored)
    // Recovery reports a directory that cannot be read.
    const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
    const isNew = stored === undefined && ifReadable(() => hasOnlyNewData(disk, config)) === true
    const hasServedStreams = (): boolean => disk.list(folderOf('journal', dataDir)).length > 0
    const isUpgrade = stored?.signsCursors !== true && ifReadable(hasServedStreams) === true
    this.#secret = this.#open(stored ?? this.#propose(isNew), isUpgrade)
  }

  /** A join replaces it, so read it once the server is a member. */
  get secret(): EnsembleSecret {
    return this.#secret
  }

  /** The configured protection and key ID, which the member that admits this server compares with its own. */
  get configuredTerms(): SessionTerms {
    const key = this.#configuredKey
    return { protection: this.#config.sessionProtection, keyId: key && fingerprintOf(key) }
  }

  report(log: LogSink): void {
    if (this.#wasDamaged) reportDamagedSecret(log, this.#path)
  }

  /** What a joining server receives. */
  current(): SessionSecret & SessionTerms {
    const { key, protection } = this.#secret
    return { key, protection, keyId: fingerprintOf(key) }
  }

  /** Stores the secret of an ensemble that this server creates. */
  create(): void {
    this.store({ protection: 'require', key: this.#secret.key })
  }

  /** Stores the secret that a join has brought. @param secret undefined if the ensemble has none yet */
  store(secret: SessionSecret | undefined): void {
    this.#secret = this.#open(secret ?? this.#propose(false), false)
    this.#savedText = formatStoredSecret(this.#secret.stored)
    replaceSecretFile(this.#path, this.#savedText)
  }

  /** Brings the file up to date. The data directory must be locked, and no earlier call may be in flight. */
  async save(): Promise<void> {
    const text = formatStoredSecret(this.#secret.stored)
    if (text === this.#savedText) return
    await this.#secretDisk.save(this.#path, text)
    this.#savedText = text
  }

  /** The settings are stored with the secret, so that they stay in effect when they are removed. */
  #open(stored: StoredSecret, isUpgrade: boolean): EnsembleSecret {
    const { sessionProtection: configuredProtection, join: joining } = this.#config
    const configuredKey = this.#configuredKey
    const { protection } = stored
    const awaitsSwitch =
      configuredProtection === 'require' &&
      configuredKey === undefined &&
      issuesComputed(protection)
    const keyed: StoredSecret =
      joining !== undefined && configuredKey !== undefined
        ? { protection, key: configuredKey }
        : stored
    return new EnsembleSecret({
      secret: {
        ...keyed,
        protection: awaitsSwitch ? protection : (configuredProtection ?? protection),
      },
      configuredKey,
      configuredProtection,
      isUpgrade,
      nowMs: monotonicMs,
    })
  }

  #propose(isNew: boolean): StoredSecret {
    const { sessionProtection = 'off', join: joining, ensemble } = this.#config
    const joinSecretFile = sessionProtection === 'off' ? undefined : joining?.secretFile
    return {
      protection: isNew ? 'require' : 'off',
      key:
        joinSecretFile === undefined
          ? randomBytes(32).toString('hex')
          : keyOf(joinSecretFile, 'join secret'),
      generatedAtMs: Date.now(),
      isProposal: ensemble === undefined ? undefined : true,
    }
  }
}

/** A restore ends all sessions. */
function hasOnlyNewData(disk: Disk, config: ServerConfig): boolean {
  const snapshots = listSnapshots(disk, versionDirectory(config.dataDir))
  const logs = listLogs(disk, versionDirectory(config.dataLogDir))
  return snapshots.length + logs.length === 0 || isJustRestored(disk, config)
}

/** The key is derived, so that a server that receives it does not learn the content of the file. */
function keyOf(path: string, name: string): string {
  return createHmac('sha256', readSecretFile(path, name))
    .update('quorate session key')
    .digest('hex')
}
