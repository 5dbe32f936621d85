/** A page of a node's history in its JSON form. */
import { hex } from '@quorate/client/node/json-fields'
import type { HistoryQuery, NodeHistory } from '../contract/changes.ts'
import { statJson, valueJson } from '../tree/node-json.ts'
import type { UserClient } from '../users/user-client.ts'

/** A reply is encoded within one event-loop iteration. It ends with the value that takes it past this size. */
const valueBytesMax = 2 * 1_048_576
/** A page may take a scan of all retained changes. It must end before the idle timeout of the admin port. */
const deadlineMs = 25_000

export async function nodeHistory(
  zk: UserClient,
  { path, before, limit = 50 }: HistoryQuery,
  signal: AbortSignal,
): Promise<NodeHistory> {
  const { entries, next, beginsAt } = await zk.history(path, { before, limit, deadlineMs, signal })
  let bytes = 0
  const count = entries.findIndex(({ value }) => (bytes += value?.length ?? 0) > valueBytesMax) + 1
  if (count > 0 && count < entries.length)
    return await nodeHistory(zk, { path, before, limit: count }, signal)
  return {
    path,
    entries: entries.map(({ type, zxid, timeMs, value, stat, sessionId, address, ...entry }) => ({
      type,
      zxid: hex(zxid),
      timeMs,
      ...(value !== undefined && { value: valueJson(value) }),
      ...(entry.isForgotten && { forgotten: true }),
      stat: stat === undefined ? null : statJson(stat),
      sessionId: sessionId === undefined ? null : hex(sessionId),
      address: address ?? null,
      identities: [...entry.identities],
    })),
    next: next ?? null,
    beginsAt: { zxid: hex(beginsAt.zxid), timeMs: beginsAt.timeMs },
  }
}
