/** The words about the server as a whole: srvr, stat, conf, dirs, envi, mntr. */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { dataLines } from '../monitoring/data-problems.ts'
import { briefConnection } from './connection-words.ts'
import type { DirectorySizes, InspectedServer } from './inspected-server.ts'
import { javaAverage } from './java-text.ts'
import { mntrValuesOf } from './mntr-values.ts'
import { servingEnsembleOf, viewMetrics } from './view-metrics.ts'

export function srvr(server: InspectedServer): string {
  return `${heading(server)}${statistics(server)}`
}

export function stat(server: InspectedServer): string {
  let text = `${heading(server)}Clients:\n`
  for (const connection of server.connections()) text += `${briefConnection(connection)})\n`
  return `${text}\n${statistics(server)}`
}

function heading({ version, mode, ensemble }: InspectedServer): string {
  // A standalone server with a full disk serves reads to all clients, not only read-only ones.
  const isWithoutQuorum = mode === 'read-only' && ensemble !== undefined
  return `Zookeeper version: ${version}\n${isWithoutQuorum ? 'READ-ONLY mode; serving only read-only clients\n' : ''}`
}

function statistics(server: InspectedServer): string {
  const view = server.view()
  const { minMs, averageMs, maxMs } = view.latency
  return (
    `Latency min/avg/max: ${minMs}/${javaAverage(averageMs)}/${maxMs}\n` +
    `Received: ${view.receivedCount}\n` +
    `Sent: ${view.sentCount}\n` +
    `Connections: ${server.connectionCount}\n` +
    `Outstanding: ${view.outstandingCount}\n` +
    `Zxid: 0x${formatZxid(view.lastZxid)}\n` +
    `Mode: ${server.mode}\n` +
    `Node count: ${view.nodeCount}\n` +
    proposalSizes(server) +
    consensusLine(server) +
    healthLines(server) +
    damageLines(server) +
    backupLine(server) +
    riskLine(server)
  )
}

/** Compatibility: while grants are enforced, a line names the ways around them. */
function riskLine({ enforcesGrants, openRisks }: InspectedServer): string {
  return enforcesGrants && openRisks ? `Open risks: ${openRisks.join() || 'none'}\n` : ''
}

/** Compatibility: Raft and Paxos members add a last line to `srvr` and `stat`, because `srvr` is the only word that is always enabled. */
function consensusLine({ ensemble }: InspectedServer): string {
  const consensus = ensemble?.consensus ?? 'zab'
  return consensus === 'zab' ? '' : `Consensus: ${consensus}\n`
}

/** Compatibility: `srvr` and `stat` end with extra health lines, but only in states that Apache ZooKeeper does not have. */
function healthLines({ health, mode, unavailableGroupCount = 0 }: InspectedServer): string {
  const zone = health?.leaderZone
  const showsTolerance = health?.isManaged === true || health?.isWeighted === true
  const values = {
    'Leader zone': zone && `${zone.name} ${zone.isOwn ? 'inside' : 'outside'}`,
    'Failure tolerance': showsTolerance ? health.failureTolerance : undefined,
    'Degraded groups': health?.degradedGroupCount || undefined,
    'Unavailable groups': unavailableGroupCount || undefined,
    'Lagging servers': health?.laggingIds.join(',') || undefined,
    Memory: health?.memory,
    Disk: health?.disk,
    'Not ready': mode === 'read-only' ? undefined : health?.notReady,
  }
  return Object.entries(values)
    .map(([name, value]) => (value === undefined ? '' : `${name}: ${value}\n`))
    .join('')
}

/** Compatibility: further lines name damaged, disputed or diverged data, and count repairs once they are repeated. */
export function damageLines({ health }: InspectedServer): string {
  const { dataProblems, damagedPeers, repairCount = 0 } = health ?? {}
  const repairs = repairCount > 1 ? `Repairs: ${repairCount}\n` : ''
  return dataLines(dataProblems) + dataLines(damagedPeers) + repairs
}

/** Compatibility: a server with scheduled backups adds a line to `srvr` and `stat`. Its times are in seconds. */
function backupLine({ backups }: InspectedServer): string {
  if (backups === undefined) return ''
  const { settings, last, ageMs, logAgeMs, isOverdue, problem } = backups
  const state = isOverdue ? 'overdue' : problem === undefined ? 'ok' : 'failing'
  const taken = last && ` age=${seconds(ageMs)} logAge=${seconds(logAgeMs)} server=${last.serverId}`
  // Anyone may send this word, so it names only the action and the code of a `BucketError`.
  const [, action, code] = /s3:(\w+) failed \((\w{1,64})/.exec(problem ?? '') ?? []
  const cause = code === undefined ? '' : ` cause=${action}:${code}`
  return `Backups: ${state} interval=${seconds(settings.intervalMs)}${taken ?? ''}${cause}\n`
}

function seconds(durationMs: number): number {
  return Math.floor(durationMs / 1_000)
}

function proposalSizes({ ensemble }: InspectedServer): string {
  if (ensemble?.leading === undefined) return ''
  const { last, min, max } = ensemble.leading.proposalBytes
  return `Proposal sizes last/min/max: ${last}/${min}/${max}\n`
}

export function conf(server: InspectedServer, sizes: DirectorySizes): string {
  const configuration = server.configuration
  const text = lines([
    ['clientPort', configuration.clientPort],
    // Apache prints -1 for a port that is not set.
    ['secureClientPort', configuration.secureClientPort ?? -1],
    ['dataDir', configuration.dataDir],
    ['dataDirSize', sizes.dataDirBytes],
    ['dataLogDir', configuration.dataLogDir],
    ['dataLogSize', sizes.dataLogDirBytes],
    ['tickTime', configuration.tickTimeMs],
    ['maxClientCnxns', configuration.maxClientCnxns],
    ['minSessionTimeout', configuration.minSessionTimeoutMs],
    ['maxSessionTimeout', configuration.maxSessionTimeoutMs],
    ['clientPortListenBacklog', configuration.listenBacklog],
    ['serverId', configuration.serverId],
  ])
  return text + ensembleLines(server)
}

function ensembleLines({ ensemble, mode }: InspectedServer): string {
  if (ensemble === undefined) return ''
  const text = lines([
    ['initLimit', ensemble.initLimit],
    ['syncLimit', ensemble.syncLimit],
    ['electionAlg', 3],
    ['electionPort', ensemble.electionPorts.join('|')],
    ['quorumPort', ensemble.quorumPorts.join('|')],
    ['peerType', ensemble.isObserver ? 1 : 0],
  ])
  // As in the znode, the text has no final newline. A read-only Apache ZooKeeper server does not print the membership.
  return mode === 'read-only' ? text : `${text}membership: \n${ensemble.membershipText}`
}

export function dirs(sizes: DirectorySizes): string {
  return `datadir_size: ${sizes.dataDirBytes}\nlogdir_size: ${sizes.dataLogDirBytes}\n`
}

/** The digests of a partitioned server's data groups follow those of the root group, each under a heading. */
export function hash(server: InspectedServer): string {
  let text = digestLines(server.digests())
  for (const [group, digests] of server.groupDigests())
    text += `Group ${group}:\n${digestLines(digests)}`
  return text
}

function digestLines(digests: ReturnType<InspectedServer['digests']>): string {
  return Array.from(digests, ([zxid, digest]) => `${formatZxid(zxid)}: ${digest}\n`).join('')
}

export function envi(server: InspectedServer): string {
  return `Environment:\n${lines(server.environment())}`
}

function lines(entries: Iterable<readonly [string, string | number]>): string {
  let text = ''
  for (const [name, value] of entries) text += `${name}=${value}\n`
  return text
}

/**
 * Compatibility: `mntr` prints a subset of ZooKeeper's roughly 500 metrics, most of which describe stages of a request pipeline
 * that Quorate does not have. A metric with a ZooKeeper name has ZooKeeper's meaning.
 */
export function mntr(server: InspectedServer): string {
  let text = ''
  for (const [name, value] of monitorValues(server)) text += `zk_${name}\t${value}\n`
  return text
}

/** The values of `mntr`, by their names without `zk_`. */
export function* monitorValues(
  server: InspectedServer,
): Iterable<readonly [string, string | number]> {
  yield ['version', server.version]
  yield ['server_state', server.mode]
  const ensemble = servingEnsembleOf(server)
  if (ensemble !== undefined) yield ['peer_state', ensemble.peerState]
  yield* mntrValuesOf(viewMetrics.measure(server))
  yield* server.metrics()
}
