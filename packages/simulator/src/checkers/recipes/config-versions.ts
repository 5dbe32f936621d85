import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { parseSetting, type Setting } from '../../client/jobs/config-job.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ConfigSeen, ConfigWritten, Observation, Rested } from '../../history/observation.ts'
import { charsOf } from '../../history/tree-view.ts'
import { CommittedCursor } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * Clients see the committed versions of a configuration, in order.
 *
 * 1. Each version that the recipe writes is added to the history in the same transaction. No version is written twice.
 * 2. A value derived from a version directly follows that version, so no update is silently lost.
 * 3. A write that the recipe reports as successful has the reported version.
 * 4. Every value that a client sees is committed and valid, and is never followed by an older one.
 * 5. After a period without changes, every client has the last version, unless that version is invalid.
 */
export class ConfigVersions implements Checker {
  readonly name = 'config-versions'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'configSeen',
    'configWritten',
    'memberEnded',
    'rested',
  ]
  readonly #cursor: CommittedCursor
  readonly #path: string
  readonly #versionByValue = new Map<string, number>()
  readonly #seenByClient = new Map<string, number>()
  #present: { readonly version: number; readonly value: string }

  /** @param first the configuration that every client has before a version is written */
  constructor(
    committed: CommittedTree,
    { path, first }: { readonly path: string; readonly first: string },
  ) {
    this.#cursor = new CommittedCursor(committed.chronicle)
    this.#path = path
    this.#present = { version: -1, value: first }
    this.#versionByValue.set(first, -1)
  }

  observe(observation: Observation): string | undefined {
    const problem = this.#follow()
    if (problem !== undefined) return problem
    switch (observation.type) {
      case 'configSeen':
        return this.#seen(observation)
      case 'configWritten':
        return this.#written(observation)
      case 'memberEnded':
        this.#seenByClient.delete(observation.client)
        return undefined
      case 'rested':
        return this.#rested(observation)
      default:
        return undefined
    }
  }

  #follow(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const bodies = effectiveBodies(next.txn)
      for (const body of bodies) {
        const value = writtenTo(this.#path, body)
        const problem = value === undefined ? undefined : this.#committed(value, bodies)
        if (problem !== undefined) return problem
      }
    }
    return undefined
  }

  #committed(value: string, bodies: readonly TxnBody[]): string | undefined {
    const before = this.#present
    const version = before.version + 1
    this.#present = { version, value }
    const setting = settingOf(value)
    if (setting === undefined) return undefined
    const what = `version ${version} of ${this.#path}, ${value},`
    if (this.#versionByValue.has(value)) return `${what} is written a second time`
    this.#versionByValue.set(value, version)
    const name = `${this.#path}/history/${String(version).padStart(10, '0')}`
    if (!bodies.some((body) => writtenTo(name, body) === value))
      return `${what} is not in the history`
    const { after } = setting
    return after === null || settingOf(before.value)?.id === after
      ? undefined
      : `${what} was derived from ${after}, but follows ${before.value}`
  }

  #seen({ client, value, version, isPresent }: ConfigSeen): string | undefined {
    const seen = this.#versionByValue.get(value)
    if (seen === undefined)
      return `${client} sees ${value} in ${this.#path}, a value that it had not held yet`
    if (version !== undefined && seen !== version)
      return `${client} sees ${value} as version ${version}, but it is version ${seen}`
    if (!isPresent) return undefined
    const last = this.#seenByClient.get(client) ?? -1
    this.#seenByClient.set(client, seen)
    return seen >= last
      ? undefined
      : `${client} sees version ${seen} of ${this.#path}, after version ${last}`
  }

  #written({ client, value, version }: ConfigWritten): string | undefined {
    const written = this.#versionByValue.get(value)
    if (written === version) return undefined
    return `${client} was wrongly told that ${value} is version ${version} of ${this.#path}`
  }

  #rested({ client, config }: Rested): string | undefined {
    const { value } = this.#present
    if (config === undefined) return undefined
    if (settingOf(value) === undefined || config === value) return undefined
    return `${client} has ${config} at the end, but ${this.#path} holds ${value}`
  }
}

function settingOf(text: string): Setting | undefined {
  try {
    return parseSetting(JSON.parse(text))
  } catch {
    return undefined
  }
}

/** The data that this operation writes to `path`, if any. */
function writtenTo(path: string, body: TxnBody): string | undefined {
  const { type } = body
  const isWrite = type === OpCode.setData || type === OpCode.create || type === OpCode.create2
  return isWrite && body.path === path ? (charsOf(body.data) ?? '') : undefined
}
