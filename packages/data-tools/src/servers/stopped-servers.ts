/** Finds the servers that a command line names, checks that they are stopped, and keeps them from starting while a tool works. */
import { mkdirSync } from 'node:fs'
import { connect } from 'node:net'
import type { StorageMode } from '@quorate/config/keys/storage-keys'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Member } from '@quorate/consensus/quorum/member'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import { DataLock, lockDirectories, type Releasable } from '@quorate/server/storage/data-lock'
import type { Directories } from '@quorate/server/storage/log-marker'
import type { StoredMembership } from './stored-config.ts'

export interface ServerList {
  /** The zoo.cfg or the data directory of each server. */
  readonly names: readonly string[]
  readonly launcher?: Launcher
}

/** A program such as `quorate ensemble`, which writes the servers' configuration files. It cannot run until it is released. */
export interface Launcher extends Releasable {
  /** Edits a zoo.cfg so that the launcher still recognizes it as its own. */
  edit(text: string, edit: (text: string) => string): string
  remember(settings: { readonly consensus?: ConsensusName; readonly storage?: StorageMode }): void
}

export interface StoppedServer extends Directories {
  readonly serverId?: number | undefined
  /** Whether a missing `version-2` is accepted. Default: false. */
  readonly createsDataDir?: boolean
  /** Apache ZooKeeper takes no lock, so a running one shows only by these ports. */
  readonly ports?:
    | { readonly kind: 'election' | 'client'; readonly addresses: Member['electionAddresses'] }
    | undefined
}

export interface ServerSearch<Server> {
  readonly open?: () => ServerList
  readonly read: (names: readonly string[]) => readonly Server[]
  /** Whether to lock all servers before the work begins. */
  readonly locks?: boolean
  /** Turns a failure to find or lock a server into an error with one of the tool's codes. */
  readonly refuse: (cause: Error) => Error
}

export interface FoundServers<Server> {
  readonly servers: readonly Server[]
  readonly launcher: Launcher | undefined
  /** The lock ends with the work at the latest. With `creates`, missing directories are created, accessible only to this user. */
  readonly lock: (server: Server, options?: { readonly creates: boolean }) => Releasable
}

export class ServerRuns extends Error {}

export async function withStoppedServers<Server extends StoppedServer, Result>(
  { open, read, locks = false, refuse }: ServerSearch<Server>,
  work: (found: FoundServers<Server>) => Result | Promise<Result>,
): Promise<Result> {
  const refusing = <T>(step: () => T, server?: Server): T => {
    try {
      return step()
    } catch (cause) {
      const isLocked = cause instanceof ServerError && cause.code === 'DATA_DIRECTORY_IN_USE'
      if (!isLocked || server === undefined) throw refuse(cause as Error)
      throw refuse(running(server, 'is running, or another tool is using its data', cause))
    }
  }
  const { names = [], launcher } = refusing(() => open?.()) ?? {}
  const held: Releasable[] = []
  const lock = (server: Server, { creates = false } = {}): Releasable => {
    for (const each of creates ? [server.dataDir, server.dataLogDir] : [])
      refusing(() => mkdirSync(each, { recursive: true, mode: 0o700 }))
    held.push(refusing(() => lockDirectories({ createsDataDir: creates, ...server }), server))
    return held.at(-1)!
  }
  try {
    const servers = refusing(() => read(names))
    for (const server of servers) {
      const { dataDir, dataLogDir, ports } = server
      for (const each of [dataDir, dataLogDir]) refusing(() => DataLock.checkFree(each), server)
      for (const { host, port } of ports?.addresses ?? []) {
        if (!(await acceptsConnection(host === '0.0.0.0' ? '127.0.0.1' : host, port))) continue
        const sign = `its ${ports!.kind} port ${host}:${port} accepts connections`
        throw refuse(running(server, `seems to be running: ${sign}`))
      }
    }
    if (!locks) return await work({ servers, launcher, lock })
    for (const server of servers) lock(server)
    // A server may have run, and been reconfigured, since its files were read.
    return await work({ servers: refusing(() => read(names)), launcher, lock })
  } finally {
    for (const each of [...held, launcher]) each?.release()
  }
}

function running({ serverId, dataDir }: StoppedServer, sign: string, cause?: unknown): ServerRuns {
  const message =
    serverId === undefined
      ? `The server in ${dataDir} ${sign}. Stop it first.`
      : `Server ${serverId} ${sign}. Stop the whole ensemble first.`
  return new ServerRuns(message, { cause })
}

export function electionPortsOf({ files, committed }: StoredMembership): StoppedServer['ports'] {
  const addresses = committed.memberById.get(files.serverId)?.electionAddresses ?? []
  return { kind: 'election', addresses }
}

/** Every two servers, in the order of the list. */
export function pairsOf<Server>(
  servers: readonly Server[],
): readonly (readonly [Server, Server])[] {
  return servers.flatMap((b, at) => servers.slice(0, at).map((a) => [a, b] as const))
}

const answerWithinMs = 1_000

/** Whether the address accepts a connection. */
export function acceptsConnection(host: string, port: number): Promise<boolean> {
  // A server line may omit the client host. Connecting to the wildcard address would reach this machine, not the lost server.
  if (host === '0.0.0.0' || host === '::') return Promise.resolve(false)
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerWithinMs })
    const end = (isThere: boolean) => () => {
      socket.destroy()
      resolve(isThere)
    }
    socket.on('connect', end(true)).on('error', end(false)).on('timeout', end(false))
  })
}
