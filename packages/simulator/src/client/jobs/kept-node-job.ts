/**
 * Exercises a recipe that maintains a node: opens it, writes it, closes it and opens it again. Occasionally it deletes the node directly,
 * as another client might.
 */
import { type SessionId, ZooKeeperError } from '@quorate/client/core'
import { persistentNode, persistentTtlNode } from '@quorate/recipes'
import {
  type JobParts,
  type MemberJob,
  memberRoot,
  type Rest,
  sessionOf,
  waitMsMax,
} from './member-job.ts'

interface Deadline {
  readonly deadlineMs: number
}

/** The common interface of the recipes that maintain a node. */
export interface KeptNode {
  ready(options: Deadline): Promise<void>
  set(value: string, options: Deadline): Promise<void>
  close(): Promise<void>
}

export interface KeptNodeSettings {
  readonly path: string
  readonly isEphemeral: boolean
  /** Converts a value to the node's data. */
  readonly dataOf: (value: string) => string
  /** If it returns a promise, the promise resolves once the node exists. A rejection means that no node is left behind. */
  readonly open: (value: string, options: Deadline) => KeptNode | Promise<KeptNode>
}

const closeChance = 0.15
const removalChance = 0.1
const ttlMs = 1_500

class KeptNodeJob implements MemberJob {
  readonly #parts: JobParts
  readonly #settings: KeptNodeSettings
  #kept: KeptNode | undefined
  #valueCount = 0

  constructor(parts: JobParts, settings: KeptNodeSettings) {
    this.#parts = parts
    this.#settings = settings
    parts.loop(() => this.#orEnd(() => this.#step()))
    // A stopping process may learn only after its last step that its node was refused, because a create's outcome can take that long.
    parts.follow(async () => {
      if (parts.isStopping()) await this.#orEnd(async () => this.#kept?.ready(this.#deadline()))
    })
  }

  rest(): Rest {
    return {}
  }

  /** Runs the step, and closes the node if it is refused. Servers may be configured to refuse ephemeral nodes of local sessions. */
  async #orEnd(step: () => Promise<void>): Promise<void> {
    try {
      await step()
    } catch (error) {
      if (isRefused(error) && this.#kept !== undefined) await this.#close(this.#kept)
      throw error
    }
  }

  async #step(): Promise<void> {
    const { random, zk } = this.#parts
    const kept = this.#kept
    if (kept === undefined) await this.#open()
    else if (random.chance(closeChance)) await this.#close(kept)
    else if (random.chance(removalChance)) await zk.delete(this.#settings.path)
    else await this.#set(kept)
  }

  async #open(): Promise<void> {
    const value = this.#newValue()
    this.#wants(value)
    const deadline = this.#deadline()
    try {
      this.#kept = await this.#settings.open(value, deadline)
    } catch (error) {
      this.#left(undefined)
      throw error
    }
    await this.#kept.ready(deadline)
    this.#holds(value)
  }

  async #set(kept: KeptNode): Promise<void> {
    const value = this.#newValue()
    this.#wants(value)
    await kept.set(value, this.#deadline())
    this.#holds(value)
  }

  async #close(kept: KeptNode): Promise<void> {
    const { client, observe } = this.#parts
    const session = sessionOf(this.#parts)
    observe({ type: 'nodeLeaving', client, path: this.#settings.path })
    this.#kept = undefined
    await kept.close()
    this.#left(session)
  }

  /** @param session the session in which the node was removed; undefined if that is unknown or the node is removed later */
  #left(session: SessionId | undefined): void {
    const { client, observe } = this.#parts
    const isSame = session === sessionOf(this.#parts)
    const { path } = this.#settings
    observe({ type: 'nodeLeft', client, path, session: isSame ? session : undefined })
  }

  #deadline(): Deadline {
    return { deadlineMs: 1 + this.#parts.random.below(waitMsMax) }
  }

  /** No two values are equal. */
  #newValue(): string {
    const { client, nowMs } = this.#parts
    return `${client}-${nowMs()}-${++this.#valueCount}`
  }

  #wants(value: string): void {
    const { client, observe } = this.#parts
    const { path, isEphemeral, dataOf } = this.#settings
    observe({ type: 'nodeWanted', client, path, value: dataOf(value), isEphemeral })
  }

  #holds(value: string): void {
    const { client, observe, zk } = this.#parts
    const { path, dataOf } = this.#settings
    observe({ type: 'nodeHeld', client, path, value: dataOf(value), zxid: zk.lastZxid })
  }
}

/** Whether the servers permanently refuse ephemeral nodes for this session. */
function isRefused(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.code === 'EphemeralOnLocalSession'
}

export function keepNode(parts: JobParts, settings: KeptNodeSettings): MemberJob {
  return new KeptNodeJob(parts, settings)
}

export function keepPersistentNode(parts: JobParts): MemberJob {
  const path = `${memberRoot}/persistent/${parts.client}`
  const open = (value: string): KeptNode => persistentNode(parts.zk, path, value)
  return new KeptNodeJob(parts, { path, isEphemeral: true, dataOf: (value) => value, open })
}

export function keepTtlNode(parts: JobParts): MemberJob {
  const path = `${memberRoot}/ttl/${parts.client}`
  const open = (value: string): KeptNode => persistentTtlNode(parts.zk, path, value, { ttlMs })
  return new KeptNodeJob(parts, { path, isEphemeral: false, dataOf: (value) => value, open })
}
