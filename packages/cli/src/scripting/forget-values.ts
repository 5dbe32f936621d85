/** `quorate history --forget`: has the servers forget a subtree's earlier values, and says where copies remain. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ZooKeeperError } from '@quorate/client'
import { askToForget } from '@quorate/client/internal'
import { printableJson } from '@quorate/log'
import type { Client } from '../connection/tool-session.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import type { ScriptArguments } from './script-command.ts'
import { ScriptError } from './script-error.ts'

export async function forget(
  zk: Client,
  { path, isJson }: ScriptArguments,
  output: TextOutput,
): Promise<void> {
  let reply = await askToForget(zk, path).catch((error: ZooKeeperError) => {
    const message =
      'The server runs an earlier release or Apache ZooKeeper, is read-only, or has its history turned off. Upgrade it, or pass another --server. Nothing was forgotten.'
    throw error.code === 'Unimplemented' ? new ScriptError('FORGET_REFUSED', message) : error
  })
  while (reply.code === 'pending') reply = await delay(50).then(() => askToForget(zk, path))
  const { code, message, expiresAtMs, snapshotCount } = reply
  if (code !== 'ok') throw new ScriptError(code as ScriptError['code'], message)
  const notes = [
    `Forgot the earlier values of ${path} and of all nodes below it, on every server. An undo can no longer restore them.`,
    'Present values stay readable. If one is the secret, replace or delete it, and repeat this command.',
    `The bytes are still on the servers' disks. They leave the history's files by ${new Date(expiresAtMs).toISOString()}.`,
    snapshotCount === 0
      ? 'They stay in logs and snapshots until you purge those, because a server has autopurge.purgeInterval=0.'
      : `They leave a server's logs and snapshots at the first purge after it has taken ${snapshotCount} more snapshots and one of those is older than its history. An idle server takes none: see "Forgetting values" in the security reference.`,
    'Backups and exports still hold the values, and clients may have read them, so change a leaked secret.',
  ]
  const fields = { path, forgotten: true, expiresAtMs, snapshotCount, notes }
  for (const line of isJson ? [printableJson(fields)] : notes) output.line(line)
}
