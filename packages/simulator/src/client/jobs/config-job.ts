/**
 * Shares a configuration with other writers. Each version identifies its writer, and an update also identifies the version that it was
 * based on. Occasionally the job writes an invalid configuration.
 */
import { type Config, config, RecipeError } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest, waitMsMax } from './member-job.ts'

export const configPath: string = `${memberRoot}/config`

/** A configuration. No two have the same id. */
export interface Setting {
  readonly id: string
  /** The id of the configuration that this one updates, or null if it was set unconditionally. */
  readonly after: string | null
}

/** The default before the first write. */
export const firstSetting: Setting = { id: 'first', after: null }

/** @throws TypeError if the value is not a valid setting */
export function parseSetting(value: unknown): Setting {
  const { id, after } = (value ?? {}) as Partial<Setting>
  if (typeof id !== 'string' || (after !== null && typeof after !== 'string'))
    throw new TypeError('not a valid setting')
  return { id, after }
}

/** Serialises the setting as the recipe does. */
export function settingText({ id, after }: Setting): string {
  return JSON.stringify({ id, after })
}

const noSetting = 'no setting'

export class ConfigJob implements MemberJob {
  readonly #parts: JobParts
  readonly #config: Config<Setting>
  #count = 0

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#config = config(parts.zk, configPath, {
      schema: { parse: parseSetting },
      default: firstSetting,
    })
    parts.loop(() => this.#step())
    parts.follow(async () => {
      for await (const setting of this.#config) this.#present(setting)
    })
  }

  /** A reader that has only ever seen an invalid configuration has no value. The checker accepts that only while it is stored. */
  rest(): Rest {
    try {
      return { config: settingText(this.#config.value) }
    } catch (error) {
      if (error instanceof RecipeError && error.code === 'NoValue') return { config: noSetting }
      throw error
    }
  }

  async #step(): Promise<void> {
    const { random, zk } = this.#parts
    const kind = random.next()
    if (kind < 0.4) await this.#update()
    else if (kind < 0.7) await this.#set()
    else if (kind < 0.85) await this.#lookBack()
    else if (kind < 0.9) await zk.set(configPath, noSetting)
    else this.#present(this.#config.value, this.#config.version)
  }

  async #update(): Promise<void> {
    let written: Setting | undefined
    const version = await this.#config.update(
      (now) => {
        written = { id: this.#newId(), after: now.id }
        return written
      },
      { deadlineMs: waitMsMax },
    )
    if (written !== undefined) this.#written(written, version)
  }

  async #set(): Promise<void> {
    const setting: Setting = { id: this.#newId(), after: null }
    this.#written(setting, await this.#config.set(setting, { deadlineMs: waitMsMax }))
  }

  async #lookBack(): Promise<void> {
    for (const { value, version } of await this.#config.history({ deadlineMs: waitMsMax }))
      this.#told(value, { version, isPresent: false })
  }

  #newId(): string {
    const { client, nowMs } = this.#parts
    return `${client}-${nowMs()}-${++this.#count}`
  }

  #written(setting: Setting, version: number): void {
    const { client, observe } = this.#parts
    observe({ type: 'configWritten', client, value: settingText(setting), version })
  }

  /** Reports a configuration that the recipe presents as current. */
  #present(setting: Setting, version?: number): void {
    this.#told(setting, { version, isPresent: true })
  }

  #told(
    setting: Setting,
    more: { readonly version: number | undefined; readonly isPresent: boolean },
  ): void {
    const { client, observe } = this.#parts
    observe({ type: 'configSeen', client, value: settingText(setting), ...more })
  }
}
