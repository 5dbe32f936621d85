/** Asks a server, Quorate or Apache ZooKeeper, for its state with four-letter words. `srvr` is enabled on every server. */
import { connect } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { hostResolver } from '@quorate/client/node/host-resolver'
import type { FourLetterWord } from '@quorate/config/admin/words'
import type { EngineName } from '@quorate/consensus/engine/engine'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { type DataProblem, parseDataLines } from '../monitoring/data-problems.ts'
import { notServing } from './answer.ts'
import type { ServerMode } from './inspected-server.ts'

export interface ServingMember {
  readonly state: 'serving'
  readonly role: ServerMode
  /** The last transaction that the member has applied. */
  readonly zxid: Zxid
  /** Without the build date. This is the remote server's text: escape it before display. */
  readonly version: string
  readonly engine: EngineName
  readonly nodeCount: number
  readonly connectionCount: number
  readonly outstandingCount: number
  /** The data groups of a partitioned ensemble that the member cannot use. Absent if there are none. */
  readonly unavailableGroupCount?: number
  /** The data groups that lack a replica, or have one that is not in sync. Only from the leader, and absent if there are none. */
  readonly degradedGroupCount?: number
  /** Only from the leader of an ensemble that is partitioned, runs autopilot, lets servers join, or has weights or groups. */
  readonly failureTolerance?: number
  /** The code with which the member's `/readyz` fails, such as JOINING. */
  readonly notReady?: string
  /** Its damaged, disputed or diverged replicas, and the peers that it knows to be damaged or diverged. Absent if there are none. */
  readonly dataProblems?: readonly DataProblem[]
  /** Present if the member has been repaired more than once. */
  readonly repairCount?: number
  /** The servers that have fallen behind this one. Absent if there are none. */
  readonly laggingIds?: readonly number[]
  /** Set while the server cannot keep enough disk space free by itself. */
  readonly disk?: 'low' | undefined
  /** Set near the memory budget. At `full`, the server refuses new load. */
  readonly memory?: 'low' | 'full' | undefined
  /** `quorate.leaderZone`, and whether the member is in it. */
  readonly leaderZone?: { readonly name: string; readonly isOwn: boolean }
  /** Only from a server with scheduled backups. It describes the whole ensemble. */
  readonly backups?: ProbedBackups
  /** The codes of the ways around the grants that the member leaves open. Present only while it enforces grants. */
  readonly openRisks?: readonly string[]
  /** The values of `mntr` by name, without `zk_`. Present if requested and if the whitelist allows the word. */
  readonly metrics?: ReadonlyMap<string, string>
}

interface ProbedBackups {
  /** `failing`: the last attempt has failed. `overdue`: none has succeeded for two intervals and ten minutes, or the log was last archived over ten minutes ago. */
  readonly state: 'ok' | 'failing' | 'overdue'
  readonly intervalMs: number
  /** The request to an object store that has failed, and its error, such as `PutObject:AccessDenied`. */
  readonly cause?: string
  /** The last verified backup, and the age of the latest state that can be restored. */
  readonly last?: { readonly ageMs: number; readonly logAgeMs: number; readonly serverId: number }
}

export type MemberProbe =
  | ServingMember
  /** The process answers, but it is starting, stopping or without a quorum. */
  | ({ readonly state: 'not-serving' } & Pick<
      ServingMember,
      'notReady' | 'dataProblems' | 'repairCount'
    >)
  | { readonly state: 'unreachable'; readonly reason: string }

export interface ProbeOptions {
  /** The limit for each word, including the connection. Default 2000. */
  readonly timeoutMs?: number
  /** Whether to ask `mntr` too. Default false. */
  readonly withMetrics?: boolean
}

export type WordAnswer =
  | { readonly text: string; readonly problem?: undefined }
  | { readonly text?: undefined; readonly problem: string }

const timeoutMsDefault = 2_000
const answerLengthMax = 1_048_576
const reasonsByCode: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  ENOTFOUND: 'unknown host',
}

/**
 * Never rejects.
 * @param tls options for `tls.connect`; undefined for a plaintext port
 */
export async function probeMember(
  address: HostPort,
  tls?: ConnectionOptions,
  options: ProbeOptions = {},
): Promise<MemberProbe> {
  const { text, problem } = await askWord(address, 'srvr', tls, options.timeoutMs)
  if (text === undefined) return { state: 'unreachable', reason: problem }
  const probe = parseSrvr(text)
  if (probe.state !== 'serving' || options.withMetrics !== true) return probe
  const monitored = await askWord(address, 'mntr', tls, options.timeoutMs)
  const lines = [...(monitored.text ?? '').matchAll(/^zk_(\S+)\t(.*)$/gm)]
  if (lines.length === 0) return probe
  return { ...probe, metrics: new Map(lines.map(([, name, value]) => [name!, value!])) }
}

export function parseSrvr(text: string): MemberProbe {
  const notReady = /^Not ready: ([A-Z_]{1,40})$/m.exec(text)?.[1]
  const repairs = /^Repairs: (\d{1,15})$/m.exec(text)?.[1]
  const dataProblems = parseDataLines(text)
  const readiness = {
    ...(notReady !== undefined && { notReady }),
    ...(dataProblems.length > 0 && { dataProblems }),
    ...(repairs !== undefined && { repairCount: Number(repairs) }),
  }
  if (text.startsWith(notServing)) return { state: 'not-serving', ...readiness }
  const field = (pattern: RegExp): string | undefined => pattern.exec(text)?.[1]
  const role = field(/^Mode: (standalone|leader|follower|observer|read-only)\r?$/m)
  const zxid = field(/^Zxid: 0x([\da-f]{1,16})\r?$/m)
  const version = field(/^Zookeeper version: ([^,\r\n]{1,100})/m)
  const nodeCount = field(/^Node count: (\d{1,15})\r?$/m)
  const connectionCount = field(/^Connections: (\d{1,15})\r?$/m)
  const outstandingCount = field(/^Outstanding: (-?\d{1,15})\r?$/m)
  if (!role || !zxid || !version || !nodeCount || !connectionCount || !outstandingCount)
    return { state: 'unreachable', reason: 'the answer is not from a ZooKeeper client port' }
  // A read-only server without the READ-ONLY banner is a standalone server with a full disk.
  const isStandalone = role === 'standalone' || (role === 'read-only' && !/^READ-ONLY/m.test(text))
  const named = field(/^Consensus: (raft|paxos)$/m) as EngineName | undefined
  const unavailable = field(/^Unavailable groups: (\d{1,15})$/m)
  const degraded = field(/^Degraded groups: (\d{1,15})$/m)
  const tolerance = field(/^Failure tolerance: (-?\d{1,15})$/m)
  const memory = field(/^Memory: (low|full)$/m) as ServingMember['memory']
  const risks = field(/^Open risks: ([\w,]{1,1000})$/m)
  const [, zone, side] = /^Leader zone: ([\w.-]{1,63}) (inside|outside)$/m.exec(text) ?? []
  const lagging = field(/^Lagging servers: (\d{1,16}(?:,\d{1,16}){0,1023})$/m)
  return {
    state: 'serving',
    role: role as ServerMode,
    zxid: Number(BigInt.asIntN(64, BigInt(`0x${zxid}`))),
    version,
    engine: named ?? (isStandalone ? 'standalone' : 'zab'),
    nodeCount: Number(nodeCount),
    connectionCount: Number(connectionCount),
    outstandingCount: Number(outstandingCount),
    ...(unavailable !== undefined && { unavailableGroupCount: Number(unavailable) }),
    ...(degraded !== undefined && { degradedGroupCount: Number(degraded) }),
    ...(tolerance !== undefined && { failureTolerance: Number(tolerance) }),
    ...(memory !== undefined && { memory }),
    ...(field(/^Disk: (low)$/m) !== undefined && { disk: 'low' }),
    ...(lagging !== undefined && { laggingIds: lagging.split(',').map(Number) }),
    ...(risks !== undefined && { openRisks: risks === 'none' ? [] : risks.split(',') }),
    ...(zone !== undefined && { leaderZone: { name: zone, isOwn: side === 'inside' } }),
    ...readiness,
    ...backupsIn(text),
  }
}

function backupsIn(text: string): Pick<ServingMember, 'backups'> {
  const line =
    /^Backups: (ok|failing|overdue) interval=(\d{1,15})(?: age=(\d{1,15}) logAge=(\d{1,15}) server=(\d{1,15}))?/m
  const [, state, interval, age, logAge, serverId] = line.exec(text) ?? []
  if (state === undefined) return {}
  const last = age && {
    last: {
      ageMs: Number(age) * 1_000,
      logAgeMs: Number(logAge) * 1_000,
      serverId: Number(serverId),
    },
  }
  const intervalMs = Number(interval) * 1_000
  const cause = /^Backups: .* cause=(?<cause>\w{1,64}:\w{1,64})/m.exec(text)?.groups
  return { backups: { state: state as ProbedBackups['state'], intervalMs, ...last, ...cause } }
}

/** Sends one word and reads the answer until the server closes the connection. Never rejects. */
export async function askWord(
  { host, port }: HostPort,
  word: FourLetterWord,
  tls?: ConnectionOptions,
  timeoutMs: number = timeoutMsDefault,
): Promise<WordAnswer> {
  try {
    const target = { host, port, lookup: hostResolver.lookup }
    const socket =
      tls === undefined
        ? connect(target)
        : (await import('@quorate/client/node/certificates/second-verification')).connectTls({
            ...tls,
            ...target,
          })
    const timer = setTimeout(
      () => socket.destroy(new Error(`no answer within ${timeoutMs} ms`)),
      timeoutMs,
    )
    let text = ''
    try {
      socket.setEncoding('utf8').write(word)
      for await (const chunk of socket) {
        text += chunk as string
        if (text.length > answerLengthMax) return { problem: 'the answer is longer than 1 MiB' }
      }
    } finally {
      clearTimeout(timer)
    }
    return text === '' ? { problem: 'connection closed without an answer' } : { text }
  } catch (error) {
    const { code = '', reason, message } = error as NodeJS.ErrnoException & { reason?: string }
    return { problem: reasonsByCode[code] ?? (reason || message || code) }
  }
}

/**
 * The number of transactions by which a member is behind its leader. A member that has applied nothing from the leader's epoch
 * lacks exactly that epoch's transactions, because it was synchronised before it began to serve.
 */
export function zxidLag(leaderZxid: Zxid, memberZxid: Zxid): number {
  if (memberZxid >= leaderZxid) return 0
  return epochOf(memberZxid) === epochOf(leaderZxid)
    ? leaderZxid - memberZxid
    : counterOf(leaderZxid)
}
