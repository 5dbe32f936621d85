/** The admin commands about the server as a whole. */
import { digestVersion } from '@quorate/protocol/txn/txn-records'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { InspectedServer } from '@quorate/server/four-letter-words/inspected-server'
import { javaAverage } from '@quorate/server/four-letter-words/java-text'
import { monitorValues } from '@quorate/server/four-letter-words/server-words'
import { type CommandFields, Entries, NumberText } from './command-json.ts'

/** A consensus ID is text even if it consists of digits. */
const textMetrics: ReadonlySet<string> = new Set(['version', 'quorate_cluster_id'])
const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i

export function configuration(server: InspectedServer): CommandFields {
  const view = server.configuration
  return {
    client_port: view.clientPort,
    data_dir: view.dataDir,
    data_log_dir: view.dataLogDir,
    tick_time: view.tickTimeMs,
    max_client_cnxns: view.maxClientCnxns,
    min_session_timeout: view.minSessionTimeoutMs,
    max_session_timeout: view.maxSessionTimeoutMs,
    server_id: view.serverId,
    client_port_listen_backlog: view.listenBacklog,
  }
}

export async function dirs(server: InspectedServer): Promise<CommandFields> {
  const { dataDirBytes, dataLogDirBytes } = await server.measureDirectories()
  return { datadir_size: dataDirBytes, logdir_size: dataLogDirBytes }
}

export function hash(server: InspectedServer): CommandFields {
  const groups = server
    .groupDigests()
    .map(([group, digests]) => [String(group), digestFields(digests)] as const)
  return {
    digests: digestFields(server.digests()),
    group_digests: groups.length === 0 ? undefined : new Entries(groups),
  }
}

function digestFields(digests: ReturnType<InspectedServer['digests']>): CommandFields[] {
  return Array.from(digests, ([zxid, digest]) => ({ zxid, digest, digest_version: digestVersion }))
}

/** As in Apache ZooKeeper, −1 stands for an unknown value. */
export async function lastSnapshot(server: InspectedServer): Promise<CommandFields> {
  const { lastSnapshotZxid = -1, lastSnapshotMs } = await server.fileRange()
  return {
    zxid: formatZxid(lastSnapshotZxid),
    timestamp: lastSnapshotMs === undefined ? -1 : Math.floor(lastSnapshotMs / 1_000),
  }
}

export function monitor(server: InspectedServer): CommandFields {
  return Object.fromEntries(
    Array.from(monitorValues(server), ([name, value]) => {
      const isNumber = !textMetrics.has(name) && jsonNumber.test(String(value))
      return [name, isNumber ? new NumberText(String(value)) : value]
    }),
  )
}

export async function serverStats(server: InspectedServer): Promise<CommandFields> {
  const sizes = await server.measureDirectories()
  const view = server.view()
  const proposals = server.ensemble?.leading?.proposalBytes
  const responses = bufferSizes({
    last: view.lastReplyBytes,
    min: view.minReplyBytes,
    max: view.maxReplyBytes,
  })
  return {
    version: server.version,
    read_only: server.mode === 'read-only',
    server_stats: {
      packets_sent: view.sentCount,
      packets_received: view.receivedCount,
      fsync_threshold_exceed_count: server.slowSyncCount,
      client_response_stats: responses,
      data_dir_size: sizes.dataDirBytes,
      log_dir_size: sizes.dataLogDirBytes,
      last_processed_zxid: view.lastZxid,
      outstanding_requests: view.outstandingCount,
      server_state: server.mode,
      avg_latency: new NumberText(javaAverage(view.latency.averageMs)),
      max_latency: view.latency.maxMs,
      min_latency: view.latency.minMs,
      num_alive_client_connections: server.connectionCount,
      uptime: server.uptimeMs,
    },
    client_response: responses,
    proposal_stats: proposals && bufferSizes(proposals),
    node_count: view.nodeCount,
  }
}

function bufferSizes(bytes: Readonly<Record<'last' | 'min' | 'max', number>>): CommandFields {
  return { last_buffer_size: bytes.last, min_buffer_size: bytes.min, max_buffer_size: bytes.max }
}

export function resetStats(server: InspectedServer): CommandFields {
  server.resetServerStats()
  return {}
}

export function setTraceMask(server: InspectedServer, text: string | null): CommandFields {
  const error = 'setTraceMask requires long traceMask argument'
  if (text === null) return { error }
  const mask = /^[+-]?\d{1,64}$/.test(text) ? BigInt(text) : undefined
  if (mask === undefined || mask !== BigInt.asIntN(64, mask))
    return { error: `${error}, got ${text}` }
  server.traceMask = mask
  return { tracemask: mask }
}
