/**
 * Reloads the configuration of one server process. It outlives the `Server`, which is rebuilt after a full disk or a restore.
 *
 * 1. Reloads run one at a time, and each reads the files after it was requested.
 * 2. Everything that can fail happens before the first value changes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { ConfigError, type ConfigErrorCode } from '@quorate/config/problems/config-problem'
import type { ConfigReader } from '@quorate/config/reload/config-reader'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import { type ConfigChanges, planReload } from '@quorate/config/reload/reload-plan'
import type { ConfigState } from '@quorate/config/server-config'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { AuditLog } from '../audit/audit-log.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { LiveSecrets } from '../secrets/live-secrets.ts'

/** Why a server has not reloaded, besides a `ConfigError`. */
export type ReloadErrorCode =
  /** The server did not answer. If it is running, it may still reload. */
  | 'RELOAD_UNANSWERED'
  /** The server is Apache ZooKeeper, an earlier Quorate, or embedded in a program. Restart it instead. */
  | 'RELOAD_UNSUPPORTED'
  /** The server could not begin the reload, or cannot use a password or secret file. */
  | 'RELOAD_FAILED'

export interface ReloadOutcome extends ConfigChanges {
  readonly error: {
    readonly code: ConfigErrorCode | ReloadErrorCode
    readonly message: string
  } | null
}

/** Changes its values at once. A promise, which must not reject, stands for work that follows. */
type Follower = (live: LiveConfig) => Promise<void> | void

const pendingMax = 8
const messageLengthMax = 4_096
/** The followers' work may wait for a stalled disk. It then continues after the answer. */
const followMsMax = 5_000

export function failedReload(code: ConfigErrorCode | ReloadErrorCode, text: string): ReloadOutcome {
  const error = { code, message: text.replaceAll('\n', ' ').slice(0, messageLengthMax) }
  return { applied: [], needsRestart: [], warnings: [], error }
}

export class ConfigReloader {
  /** The current server, once there is one. */
  server: { readonly membership: Membership | undefined } | undefined
  /** Set while the audit log is open. */
  audit: AuditLog['record'] | undefined
  /** Set once the server has read its secrets. */
  secrets: LiveSecrets | undefined
  readonly #reader: Pick<ConfigReader, 'read'>
  readonly #log: LogSink
  readonly #prepare: (live: LiveConfig) => Promise<void>
  readonly #followers = new Set<Follower>()
  #state: ConfigState
  #last: Promise<unknown> = Promise.resolve()
  #pendingCount = 0

  /** @param prepare loads what the new values need, and refuses the reload if it rejects */
  constructor(
    state: ConfigState,
    reader: Pick<ConfigReader, 'read'>,
    log: LogSink,
    prepare: (live: LiveConfig) => Promise<void>,
  ) {
    this.#prepare = prepare
    this.#state = state
    this.#reader = reader
    this.#log = log
  }

  /** The values in effect. */
  get state(): Pick<ConfigState, 'live' | 'settings'> {
    return this.#state
  }

  /** Calls `follower` now, and after each reload until the returned function is called. */
  follow(follower: Follower): () => void {
    this.#followers.add(follower)
    void follower(this.#state.live)
    return () => void this.#followers.delete(follower)
  }

  /** Never rejects. */
  async reload(): Promise<ReloadOutcome> {
    if (this.#pendingCount === pendingMax)
      return failedReload('RELOAD_FAILED', `${pendingMax} reloads are waiting. Try again later.`)
    this.#pendingCount++
    const reloading = this.#last
      .then(() => this.#reload())
      .catch((error: Error) => this.#refuse(error))
    this.#last = reloading
    return await reloading.finally(() => this.#pendingCount--)
  }

  async #reload(): Promise<ReloadOutcome> {
    const { secrets } = this
    const read = await this.#reader.read(secrets?.paths)
    const { state, ...settings } = planReload(
      { running: this.#state, read },
      this.server?.membership,
    )
    const { apply, ...changes } = secrets?.plan(read, settings) ?? { ...settings, apply: undefined }
    await this.#prepare(state.live)
    // The event must appear if either the old or the new log level shows it.
    const isHiddenAfter = !['trace', 'debug', 'info'].includes(state.live.logLevel)
    if (isHiddenAfter) this.#report(changes)
    this.#state = state
    apply?.()
    const work = Array.from(this.#followers, async (follower) => await follower(state.live))
    if (!isHiddenAfter) this.#report(changes)
    await Promise.race([Promise.all(work), delay(followMsMax, undefined, { ref: false })])
    return { ...changes, error: null }
  }

  #report({ applied, needsRestart, warnings }: ConfigChanges): void {
    const change = applied.map(({ key, to }) => `${key}=${to ?? ''}`).join(', ') || 'nothing'
    const waiting = needsRestart.map(({ key }) => key).join(', ') || 'nothing'
    const summary = `Reloaded the configuration. Applied: ${change}. Needs a restart: ${waiting}.`
    const message = [summary, ...warnings].join(' ')
    this.#log.write({ level: 'info', code: 'CONFIG_RELOADED', message })
    this.audit?.([{ session: '0x0', operation: 'reloadConfig', change, result: 'success' }])
  }

  #refuse(error: Error): ReloadOutcome {
    const code = error instanceof ConfigError ? error.code : 'RELOAD_FAILED'
    const outcome = failedReload(code, error.message)
    const message = `The configuration was not reloaded, and nothing has changed. ${outcome.error!.message} (${code})`
    this.#log.write({ level: 'error', code: 'CONFIG_RELOAD_FAILED', message })
    this.audit?.([{ session: '0x0', operation: 'reloadConfig', result: 'failure' }])
    return outcome
  }
}
