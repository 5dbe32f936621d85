/**
 * The network between the servers of a run, and between them and their clients, with what can go wrong on it.
 *
 * 1. A link is one direction between two endpoints, so a connection uses two links.
 * 2. `heal` ends all faults.
 * 3. `dispose` is synchronous and idempotent, and can be called at any time, because it runs at process exit.
 */

/** A server's id, or all clients together. */
export type Endpoint = number | 'clients'

export interface Link {
  readonly from: Endpoint
  readonly to: Endpoint
}

export interface Address {
  readonly host: string
  readonly port: number
}

/** The faults that a network may support besides `cut`, which all support. */
export type Impairment = 'delay' | 'loss' | 'throttle'

/** It applies to all of a server's outgoing traffic. */
export interface Condition {
  readonly impairment: Impairment
  readonly server: number
  /** From 0 to 1. */
  readonly severity: number
}

export interface FaultNetwork {
  /** Describes the implementation, for the report. */
  readonly description: string
  readonly impairments: ReadonlySet<Impairment>
  /** What it can't do, and why. */
  readonly missing: readonly string[]
  /** The `server.N` lines of this server's zoo.cfg. */
  serverLines(viewer: number): readonly string[]
  /** The address at which clients reach a server. */
  clientAddress(server: number): Address
  /** The command prefix that runs a program on this server's host. */
  wrapper(server: number): readonly string[]
  /** Silently drops everything that is sent over these links. */
  cut(links: readonly Link[]): Promise<void>
  impose(condition: Condition): Promise<void>
  heal(): Promise<void>
  dispose(): void
}

export interface NetworkPlan {
  readonly voterCount: number
  readonly observerCount: number
}

export function serverIds({ voterCount, observerCount }: NetworkPlan): readonly number[] {
  return Array.from({ length: voterCount + observerCount }, (_, i) => i + 1)
}

export function roleOf(server: number, { voterCount }: NetworkPlan): 'participant' | 'observer' {
  return server <= voterCount ? 'participant' : 'observer'
}
