/** Forgets the earlier values of a subtree: checks the members and the client, stores the entry, and waits for every member (ADR 78). */
import { addAbortListener } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { readAcl, type ZooKeeper } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { unless } from '@quorate/client/zookeeper-error'
import { clusterPath } from '@quorate/cluster/registry/registry-format'
import { pathProblem } from '@quorate/protocol/client/path'
import type { ForgetReply } from '@quorate/protocol/client/subtree-records'
import { formatSessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { loginAdvice } from '@quorate/protocol/client/login-advice'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import {
  addForgotten,
  type ForgetClient,
  forgottenPath,
  type ForgottenPath,
  parseForgotten,
  singleZxidOf,
} from '@quorate/replica/access/forgotten-paths'
import { usersOf as auditUsersOf } from '@quorate/replica/audit/auditor'
import { mayReadHistory } from '@quorate/replica/change-streams/serving/past-guard'
import { accessAcl } from '@quorate/replica/access/access-rules'
import { isSuper } from '@quorate/tree/acl/identity'
import { agentClient } from '../../core/agent-client.ts'
import type { ServerCore } from '../../core/server-core.ts'
import type { ForgetReport, MemberReports } from '../diagnosis/member-reports.ts'
import type { NoAnswer } from '../../ensemble/peer-questions.ts'
import { historyCutOf } from '../../monitoring/history-cut.ts'
import { authorize, Refusal } from './forget-authority.ts'

export interface ForgetParts {
  readonly core: ServerCore
  readonly members: Pick<MemberReports, 'ask'>
  /** Aborted when the server stops. */
  readonly signal: AbortSignal
}

/** Half of it is reserved for administrators. */
const listBytesMax = 262_144
const confirmMsMax = 5_000

/** Rejects if the outcome is unknown. */
export async function forgetHistory(
  parts: ForgetParts,
  client: ForgetClient,
  path: string,
): Promise<Partial<ForgetReply>> {
  if (pathProblem(path) !== undefined || isAtOrBelow(path, '/zookeeper'))
    return { code: 'BadArguments', message: 'The path must be valid, and outside /zookeeper.' }
  const { core, signal } = parts
  const { config, log, inspection, security } = core
  signal.throwIfAborted()
  const ip = client.link.remoteAddress
  const users = auditUsersOf(client.identities)
  const session = formatSessionId(client.sessionId)
  const zk = agentClient(core.clientPort)
  using _ = addAbortListener(signal, () => void zk.close({ deadlineMs: 0 }).catch(() => {}))
  const audit = (result: 'success' | 'failure' | 'invoked'): void =>
    security.audit?.record([
      { session, users, ip, operation: 'forgetHistory', znode: path, result },
    ])
  try {
    // Forgetting takes away the administrator's undo, and its refusals tell what the history holds.
    if (!mayReadHistory(config, client.identities))
      throw new Refusal('NoAuth', `Forgetting values needs a verified login. ${loginAdvice}`)
    await zk.sync('/zookeeper')
    const reports = await checkMembers(parts)
    // The journal removes whole segments, so a change outlasts its age limit by a little.
    const retainedMs = Math.ceil(1.125 * Math.max(...reports.map((it) => it.ageMsMax)))
    const entry = { path, ...(await historyCutOf(core)) }
    await authorize(zk, { config, access: inspection.access }, client.identities, entry)
    const bytesMax =
      Math.min(listBytesMax, config.juteMaxBuffer - 512) / (isSuper(client.identities) ? 1 : 2)
    const zxid = await store(zk, entry, { bytesMax, expiredMs: entry.timeMs - retainedMs })
    audit('success')
    const message = 'A client has made the earlier values of a subtree unreadable.'
    const identities = users.map((it) => `${it.scheme}:${it.name}`)
    log.write({ level: 'info', code: 'HISTORY_FORGOTTEN', message, fields: { path, identities } })
    const late = [...(await askMembers(parts, zxid))].filter(([, it]) => typeof it === 'string')
    const counts = reports.map((it) => it.snapshotCount)
    return {
      code: 'ok',
      expiresAtMs: entry.timeMs + retainedMs,
      snapshotCount: counts.includes(0) ? 0 : Math.max(...counts),
      until: { timeMs: entry.timeMs, zxid: singleZxidOf(entry) },
      ...(late.length > 0 && {
        code: 'FORGET_UNCONFIRMED',
        message: `The earlier values of ${path} are forgotten, except on ${late.map(([id]) => `server ${id}`).join(' and ')}, which did not confirm it. A server forgets them as it catches up, unless it runs an earlier release. Start or remove it, and repeat the command to be sure. Disks and backups still hold the bytes.`,
      }),
    }
  } catch (error) {
    if (!signal.aborted) audit(error instanceof Refusal ? 'failure' : 'invoked')
    if (!(error instanceof Refusal)) throw error
    return { code: error.code, message: `${error.message} Nothing was forgotten.` }
  } finally {
    await zk.close().catch(() => {})
  }
}

/** A member that is down must not keep a secret readable on the others. @returns the reports of those that answer */
async function checkMembers(parts: ForgetParts): Promise<readonly ForgetReport[]> {
  const answers = await askMembers(parts, 0)
  const reports = [...answers.values()].filter((it) => typeof it !== 'string')
  for (const [id, answer] of answers)
    if (
      answer === 'unsupported' ||
      (answer === 'unreachable' && reports.some((it) => it.learnerIds.includes(id)))
    )
      throw new Refusal(
        'FORGET_REFUSED',
        `Server ${id} runs an earlier release or Apache ZooKeeper, or its quorum port refuses this server. Upgrade or remove it.`,
      )
  return reports
}

/** A member counts as silent unless it soon has the list that `zxid` stored. */
async function askMembers(
  { core, members }: ForgetParts,
  zxid: Zxid,
): Promise<ReadonlyMap<number, ForgetReport | NoAnswer>> {
  const { serverId, membership } = core.inspection
  const ids = new Set([serverId, ...(membership?.memberById.keys() ?? [])])
  const endMs = performance.now() + confirmMsMax
  const ask = async (id: number): Promise<[number, ForgetReport | NoAnswer]> => {
    for (; performance.now() < endMs; await delay(50)) {
      const answer = (await members.ask(id, { type: 'forgotten' })) as ForgetReport | NoAnswer
      if (typeof answer === 'string' || answer.zxid >= zxid) return [id, answer]
    }
    return [id, 'silent']
  }
  return new Map(await Promise.all(Array.from(ids, ask)))
}

async function store(
  zk: ZooKeeper,
  entry: ForgottenPath,
  limits: Parameters<typeof addForgotten>[2],
): Promise<Zxid> {
  const path = forgottenPath
  for (const [node, acl] of [
    [clusterPath, readAcl],
    [path, accessAcl],
  ] as const)
    await unless(zk.create(node, '', { codec: 'utf8', acl }), 'NodeExists')
  const add = (text: string): string => {
    const entries = parseForgotten(text)
    if (entries === 'unreadable')
      throw new Refusal('FORGET_REFUSED', `Cannot read ${path}. Upgrade this server.`)
    const added = addForgotten(entries, entry, limits)
    if (added !== undefined) return added
    const full = `The list of forgotten paths would exceed ${limits.bytesMax} bytes. Forget a common ancestor of earlier paths, or ask an administrator.`
    throw new Refusal('FORGET_REFUSED', full)
  }
  return (await zk.update(path, add, { codec: lenientText })).stat.mzxid
}
