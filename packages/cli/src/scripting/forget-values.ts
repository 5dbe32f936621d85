/** `quorate history --forget`: has the servers forget a subtree's earlier values, and says what that covers and where copies remain. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ZooKeeperError } from '@quorate/client'
import { askToForget } from '@quorate/client/changes/undo-calls'
import { hex } from '@quorate/client/node/json-fields'
import { hasCode } from '@quorate/client/zookeeper-error'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { printableJson } from '@quorate/log/tools/printable-text'
import type { ForgetReply } from '@quorate/protocol/client/subtree-records'
import type { Client } from '../connection/tool-session.ts'
import { confirm, isAttended } from '../terminal/confirmation.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import type { ScriptArguments } from './script-command.ts'
import { ScriptError } from './script-error.ts'

export interface ForgetArguments extends ScriptArguments {
  readonly isConfirmed: boolean
}

/** @returns the exit code */
export async function forget(
  zk: Client,
  { path, isJson, isConfirmed }: ForgetArguments,
  { say, warn }: Messages,
  output: TextOutput,
): Promise<number> {
  if (!isConfirmed && !isJson && isAttended() && (await mayAffectOthers(zk, path))) {
    warn(
      `This forgets the earlier values of ${path} and of all present and deleted nodes below it. "quorate undo" and "quorate history" can then no longer use them.`,
    )
    if (!(await confirm('Forget them?'))) {
      warn('Nothing was forgotten.')
      return 1
    }
  }
  const { code, message, expiresAtMs, snapshotCount, until } = await outcomeOf(zk, path)
  const coverage = coverageOf(path, until)
  if (code !== 'ok')
    throw new ScriptError(code as ScriptError['code'], until ? `${message} ${coverage}` : message)
  const notes = [
    `Forgot the earlier values of ${path} and of all nodes below it, on every server. ${coverage}`,
    'Present values stay readable. If one is the secret, replace or delete it, and repeat this command.',
    `The bytes are still on the servers' disks, where "quorate undo --from DATADIR" can read them. They leave the history's files by ${formatTime(expiresAtMs)}.`,
    snapshotCount === 0
      ? 'They stay in logs and snapshots until you purge those, because a server has autopurge.purgeInterval=0.'
      : `They leave a server's logs and snapshots at the first purge after it has taken ${snapshotCount} more snapshots and one of those is older than its history. An idle server takes none: see "Forgetting values" in the security reference.`,
    'Backups and exports still hold the values, and clients may have read them, so change a leaked secret.',
  ]
  const untilTimeMs = until?.timeMs ?? null
  const untilZxid = until?.zxid === undefined ? null : hex(until.zxid)
  const fields = { path, forgotten: true, untilTimeMs, untilZxid, expiresAtMs, snapshotCount }
  if (isJson) output.line(printableJson({ ...fields, notes }))
  else for (const line of notes) say(line)
  return 0
}

/** False only if neither the node nor its history shows a descendant. */
async function mayAffectOthers(zk: Client, path: string): Promise<boolean> {
  const { HistoryPages } = await import('@quorate/data-tools/undo/history-pages')
  const { UndoError } = await import('@quorate/data-tools/undo/undo-error')
  try {
    const stat = await zk.exists(path)
    if (stat !== null && (stat.numChildren > 0 || stat.cversion !== 0)) return true
    // An earlier node at the path may have had children.
    const pages = new HistoryPages(zk, { top: path, has: (it) => it !== path })
    let isFound = false
    const gapMs = await pages.walk(
      { sinceMs: 0, wanted: [] },
      (changes, page) => (isFound ||= changes.length > 0 || page.isDenied),
    )
    return isFound || gapMs !== undefined
  } catch (error) {
    if (error instanceof UndoError || hasCode(error, 'NoAuth')) return true
    throw error
  }
}

async function outcomeOf(zk: Client, path: string): Promise<ForgetReply> {
  let reply = await askToForget(zk, path).catch((error: ZooKeeperError) => {
    const message =
      'The server runs Apache ZooKeeper, is read-only, or has its history turned off. Pass another --server. Nothing was forgotten.'
    throw error.code === 'Unimplemented' ? new ScriptError('FORGET_REFUSED', message) : error
  })
  while (reply.code === 'pending') reply = await delay(50).then(() => askToForget(zk, path))
  return reply
}

function coverageOf(path: string, until: ForgetReply['until']): string {
  const zxid = until?.zxid === undefined ? '' : ` (zxid ${hex(until.zxid)})`
  const point = until === undefined ? 'now' : formatTime(until.timeMs) + zxid
  return `That covers every value at or below ${path} that was replaced or deleted up to ${point}. "quorate undo" and "quorate history" can no longer use those values.`
}
