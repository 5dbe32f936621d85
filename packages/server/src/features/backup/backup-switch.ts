/** Holds the server's backup schedule. A reload may create it, end it, or replace it with one for another directory. */
import type { BackupSchedule } from '@quorate/backup/schedule/backup-schedule'
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import type { ServerConfig } from '@quorate/config/server-config'
import type { createSchedule, ServerParts } from './node-schedule.ts'

let create: typeof createSchedule | undefined

/** Must have resolved before a switch sees a configuration with backups. */
export async function loadBackups(): Promise<void> {
  create = (await import('./node-schedule.ts')).createSchedule
}

export class BackupSwitch {
  /** Undefined while backups are off. */
  schedule: BackupSchedule | undefined
  readonly #config: ServerConfig
  readonly #parts: ServerParts
  /** Two schedules never overlap, because they would write the same record. */
  #switching: Promise<void> = Promise.resolve()
  #isStopped = false

  constructor(config: ServerConfig, parts: ServerParts) {
    this.#config = config
    this.#parts = parts
    this.schedule = this.#newSchedule()
  }

  get status(): BackupStatus | undefined {
    return this.schedule?.status
  }

  flush(): Promise<void> | undefined {
    return this.schedule?.flush()
  }

  reloaded(): Promise<void> {
    return (this.#switching = this.#switching.then(() => this.#switch()))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.schedule?.stop()
  }

  async #switch(): Promise<void> {
    const { backup } = this.#config
    if (backup?.directory === this.status?.settings.directory) return this.schedule?.adjust(backup!)
    await this.flush()
    await this.schedule?.stop()
    if (this.#isStopped) return
    this.schedule = this.#newSchedule()
    await this.schedule?.start()
  }

  #newSchedule(): BackupSchedule | undefined {
    const { backup: settings } = this.#config
    return settings && create!(settings, this.#config, this.#parts)
  }
}
