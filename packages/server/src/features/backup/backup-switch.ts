/** Holds the server's backup schedule. A reload may create it, end it, or replace it with one for another directory. */
import type { ServerConfig } from '@quorate/config'
import type { BackupSchedule, ScheduleParts } from './backup-schedule.ts'
import type { BackupStatus } from '../../monitoring/backup-status.ts'

type SwitchParts = Omit<ScheduleParts, 'settings' | 'dataDir' | 'dataLogDir'>

let Schedule: typeof BackupSchedule | undefined

/** Must have resolved before a switch sees a configuration with backups. */
export async function loadBackups(): Promise<void> {
  Schedule = (await import('./backup-schedule.ts')).BackupSchedule
}

export class BackupSwitch {
  /** Undefined while backups are off. */
  schedule: BackupSchedule | undefined
  readonly #config: ServerConfig
  readonly #parts: SwitchParts
  /** Two schedules never overlap, because they would write the same record. */
  #switching: Promise<void> = Promise.resolve()
  #isStopped = false

  constructor(config: ServerConfig, parts: SwitchParts) {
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
    const { backup: settings, dataDir, dataLogDir } = this.#config
    return settings && new Schedule!({ ...this.#parts, settings, dataDir, dataLogDir })
  }
}
