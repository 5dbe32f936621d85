/**
 * Divides the limit of open files between connections and everything else. RocksDB and the threads of data groups open files at any time
 * and cannot use the reserve in `descriptor-reserve.ts`, so connections must leave them all that they may ever need.
 *
 * The limit belongs to the process, so all of its client and HTTP ports share one count.
 */
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { ServerConfig } from '@quorate/config/server-config'
import { plainDescriptorOf } from './sockets/tcp-handle.ts'

export interface DescriptorShares {
  /** Client and HTTP connections together. */
  readonly connectionsMax: number
  /** The table files that one RocksDB database keeps open. */
  readonly storeFilesMax: number
}

type SharedSettings = Pick<ServerConfig, 'storage' | 'partitions'>

/** Free descriptors for looking up, dialling and accepting other servers, above all when a leader is lost. */
const peerDescriptorsMax = 32
/** Node.js itself, the ports, the root group's files and the reserve. */
const processDescriptors = 64
/** A data group's event loop, files and connections to other servers. */
const groupDescriptors = 32
/** RocksDB's manifest, lock and log, and the files of a flush and a compaction. */
const storeWorkDescriptors = 32
/** RocksDB keeps one file open in each of the 64 shards of its table cache, even if it is asked for fewer. */
const storeFilesMin = 64
const storeFilesMax = 262_144
/** HTTP connections that are accepted even when clients have taken their whole share, so that probes are answered. */
const probeConnectionsMax = 4

let openFilesMax: number | undefined
let connectionsMax = Infinity
let connectionCount = 0
let probeConnectionCount = 0

/** @param limit default: that of this process */
export function descriptorSharesOf(
  { storage, partitions }: SharedSettings,
  limit: number = openFilesLimit(),
): DescriptorShares {
  const groups = partitions?.groups ?? 0
  const groupCount = groups === 'auto' ? partitions!.groupsMax : groups
  const replicaCount = 1 + groupCount
  const files = Math.min(
    Math.max(Math.floor(limit / 8 / replicaCount), storeFilesMin),
    storeFilesMax,
  )
  // A replica has a second database open while it receives a snapshot or reads a checkpoint.
  const forStore = storage.mode === 'rocksdb' ? 2 * files + storeWorkDescriptors : 0
  const needed = groupCount * groupDescriptors + replicaCount * forStore
  const left = needed === 0 ? Infinity : limit - processDescriptors - peerDescriptorsMax - needed
  // A low limit does not cover the worst case, but the server must still serve some clients.
  return { connectionsMax: Math.max(left, Math.floor(limit / 8)), storeFilesMax: files }
}

/** Keeps connections within the share that this configuration leaves them. */
export function limitConnections(config: SharedSettings): void {
  connectionsMax = descriptorSharesOf(config).connectionsMax
}

/**
 * Counts a connection that has just been accepted.
 * @returns the function to call, once, when it has closed; undefined if it must be refused
 */
export function admitConnection(descriptor: number): (() => void) | undefined {
  const limit = openFilesLimit()
  // The system assigns the lowest free descriptor, so its number shows how many are in use. The last few are kept for peers.
  const isForPeers = descriptor >= limit - Math.min(peerDescriptorsMax, limit / 8)
  if (isForPeers || connectionCount >= connectionsMax) return undefined
  connectionCount++
  return () => void connectionCount--
}

/** Like {@link admitConnection}, for the admin and metrics ports. */
export function admitHttpConnection(socket: Socket): (() => void) | undefined {
  if (probeConnectionCount >= probeConnectionsMax) return admitConnection(plainDescriptorOf(socket))
  probeConnectionCount++
  return () => void probeConnectionCount--
}

/** Known only on Linux. */
function openFilesLimit(): number {
  try {
    openFilesMax ??= Number(
      /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity,
    )
  } catch {
    openFilesMax = Infinity
  }
  return openFilesMax
}
