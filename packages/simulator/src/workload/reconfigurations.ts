/**
 * Reconfigures the ensemble from a client that has authenticated as the super user. Voters become observers and back, and servers join and
 * leave. Requests are incremental or give a whole membership, and are unconditional or name the last seen version. If the membership has
 * groups and weights, they are included and changed too.
 *
 * 1. A request leaves at least one voter, and tends towards the usual number.
 * 2. Raft and Paxos change one voter at a time and have no groups. A few requests ask for more, which the leader must refuse.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Answer, Operation } from '../client/operation.ts'
import { superCredentials } from '../client/super-user.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from './workload.ts'

export interface ReconfigurableServer {
  readonly serverId: number
  /** The parts of the server's membership line other than its role: `server.1=host:2888:3888` and `host:2181`. */
  readonly addresses: string
  readonly clientAddress: string
}

export interface ReconfigurationSettings {
  readonly servers: readonly ReconfigurableServer[]
  readonly votersUsual: number
  /** Whether the engine accepts only changes of a single voter. */
  readonly changesOneVoter?: boolean
  /** Called before each change. It is false while a server's disk is lost, because the new membership might have no quorum. */
  mayChange(change?: Operation): boolean
  /** The leader has committed or rejected this change. */
  decided?(change: Operation): void
}

/** A server's role, or undefined if it is not a member. */
type Part = 'participant' | 'observer' | undefined

const configPath = '/zookeeper/config'
const unsupportedChance = 0.2
const decisions: ReadonlySet<number> = new Set([
  ErrorCode.Ok,
  ErrorCode.NoAuth,
  ErrorCode.BadVersion,
  ErrorCode.BadArguments,
  ErrorCode.NewConfigNoQuorum,
  ErrorCode.ReconfigInProgress,
])

export class Reconfigurations implements Workload {
  readonly #random: Prng
  readonly #settings: ReconfigurationSettings
  readonly #credited = new Set<string>()
  /** The last membership that any client read. */
  #parts: ReadonlyMap<number, Part> = new Map()
  #hasGroups = false
  #version: Zxid = -1

  constructor(random: Prng, settings: ReconfigurationSettings) {
    this.#random = random
    this.#settings = settings
  }

  next(client: string): Operation | undefined {
    // Each new connection must authenticate again. This workload is not told of reconnects, so it repeats the auth at random.
    if (!this.#credited.has(client) || this.#random.chance(0.2)) {
      this.#credited.add(client)
      return { type: 'auth', credentials: superCredentials }
    }
    if (this.#parts.size === 0 || this.#random.chance(0.4))
      return { type: 'getData', path: configPath, watch: this.#random.chance(0.5) }
    return this.#allowedChange()
  }

  #allowedChange(): Operation | undefined {
    const change = this.#change()
    return change !== undefined && this.#settings.mayChange(change) ? change : undefined
  }

  /** A random change of this membership, if one is allowed now. */
  changeOf(text: string): Operation | undefined {
    this.#read(text)
    return this.#allowedChange()
  }

  answered(operation: Operation, err: number, answer: Answer): void {
    if (decisions.has(err)) this.#settings.decided?.(operation)
    const isConfig =
      operation.type === 'reconfig' ||
      (operation.type === 'getData' && operation.path === configPath)
    if (!isConfig || err !== ErrorCode.Ok || answer.data === undefined) return
    this.#read(answer.data)
  }

  #read(text: string): void {
    const parts = new Map<number, Part>()
    for (const line of text.split('\n')) {
      const id = /^server\.(\d+)=/.exec(line)?.[1]
      if (id !== undefined)
        parts.set(Number(id), line.includes(':observer') ? 'observer' : 'participant')
      const version = /^version=([0-9a-f]+)$/.exec(line)?.[1]
      if (version !== undefined) this.#version = Number.parseInt(version, 16)
    }
    this.#parts = parts
    this.#hasGroups = text.includes('\ngroup.')
  }

  #change(): Operation | undefined {
    const { servers } = this.#settings
    if (servers.length === 0) return undefined
    const wanted = new Map(this.#parts)
    const changed = new Set<ReconfigurableServer>()
    const count = this.#random.chance(0.7)
      ? 1
      : this.#random.between(2, Math.max(2, servers.length))
    for (let i = 0; i < count; i++) {
      const server = this.#random.pick(servers)
      const part = this.#part(wanted)
      if (!this.#mayAsk(new Map(wanted).set(server.serverId, part))) continue
      changed.add(server)
      wanted.set(server.serverId, part)
    }
    if (votersIn(wanted) === 0) return undefined
    const version = this.#random.chance(0.5) ? this.#version : -1
    const isWhole = this.#random.chance(this.#hasGroups ? 0.9 : 0.4)
    if (isWhole) return { type: 'reconfig', newMembers: this.#membership(wanted), version }
    const joining: string[] = []
    const leaving: number[] = []
    for (const server of changed) {
      const part = wanted.get(server.serverId)
      if (part === undefined) leaving.push(server.serverId)
      else joining.push(lineOf(server, part))
    }
    return {
      type: 'reconfig',
      ...(joining.length > 0 ? { joining: joining.join(',') } : {}),
      ...(leaving.length > 0 ? { leaving: leaving.join(',') } : {}),
      version,
    }
  }

  #mayAsk(wanted: ReadonlyMap<number, Part>): boolean {
    if (this.#settings.changesOneVoter !== true) return true
    const changes = [...wanted].filter(
      ([id, part]) => (part === 'participant') !== (this.#parts.get(id) === 'participant'),
    )
    return changes.length <= 1 || this.#random.chance(unsupportedChance)
  }

  /** Picks a role, with a bias that moves the number of voters towards the usual one. */
  #part(parts: ReadonlyMap<number, Part>): Part {
    const voterChance = votersIn(parts) <= this.#settings.votersUsual ? 0.7 : 0.35
    if (this.#random.chance(voterChance)) return 'participant'
    return this.#random.chance(0.5) ? 'observer' : undefined
  }

  /** A whole membership, in the form of a request. */
  #membership(parts: ReadonlyMap<number, Part>): string {
    const lines: string[] = []
    for (const server of this.#settings.servers) {
      const part = parts.get(server.serverId)
      if (part !== undefined) lines.push(lineOf(server, part))
    }
    // Groups may come and go, too.
    const hasGroups = this.#random.chance(0.1) ? !this.#hasGroups : this.#hasGroups
    const voters = [...parts].filter(([, part]) => part === 'participant').map(([id]) => id)
    if (hasGroups) lines.push(...groupLines(voters, this.#random))
    return lines.join(',')
  }
}

/** Random group and weight lines that cover all these voters. At least one voter in each group has a nonzero weight. */
export function groupLines(voters: readonly number[], random: Prng): readonly string[] {
  const groupCount = voters.length < 5 || random.chance(0.4) ? 1 : random.between(2, 3)
  const groups: number[][] = Array.from({ length: groupCount }, () => [])
  for (const [at, id] of voters.entries()) groups[at % groupCount]!.push(id)
  const lines = groups.map((ids, at) => `group.${at + 1}=${ids.join(':')}`)
  for (const [at, id] of voters.entries()) {
    const leastWeight = at < groupCount ? 1 : 0
    if (random.chance(0.4)) lines.push(`weight.${id}=${random.between(leastWeight, 3)}`)
  }
  return lines
}

function votersIn(parts: ReadonlyMap<number, Part>): number {
  let count = 0
  for (const part of parts.values()) if (part === 'participant') count++
  return count
}

function lineOf({ addresses, clientAddress }: ReconfigurableServer, part: string): string {
  return `${addresses}:${part};${clientAddress}`
}
