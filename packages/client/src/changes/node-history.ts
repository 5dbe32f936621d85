/** Reads the retained changes of one node. A server may answer with short or empty pages, which are joined here. */
import {
  ChangeFlag,
  ChangeStatus,
  type HistoryRecord,
} from '@quorate/protocol/client/change-records'
import type { Stat } from '@quorate/protocol/client/stat'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { CallOptions } from '../calls/call.ts'
import { backOffMs, CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import { withBigintsAsText } from '@quorate/protocol/platform/json'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { cursorText, parseCursor } from './cursor-text.ts'
import { explainedForHistory, recordType, statusError, unreadable } from './record-fields.ts'

/** The options of `history`. The deadline applies to the whole call. */
export interface HistoryOptions extends CallOptions {
  /** The most entries to return. The call also returns once it has 16 MiB of values. Default: 100. */
  readonly limit?: number
  /** The `next` of an earlier call, to continue with older entries. */
  readonly before?: string | undefined
}

/** Some of a node's retained changes. */
export interface NodeHistory<V> {
  /** Newest first. */
  readonly entries: readonly HistoryEntry<V>[]
  /** The value of `before` for the older entries; undefined if there are none. */
  readonly next: string | undefined
  /** All changes after this transaction and time are retained. The values are final once `next` is undefined. */
  readonly beginsAt: { readonly zxid: Zxid; readonly timeMs: number }
}

/** One change of a node. */
export interface HistoryEntry<V> {
  /** `existing` is the oldest entry, if there is one: the state of the node where the retained history begins. */
  readonly type: 'existing' | 'created' | 'changed' | 'deleted' | 'acl'
  readonly zxid: Zxid
  /** In milliseconds since 1970, by the leader's clock. */
  readonly timeMs: number
  /** The value after the change. Undefined for a deletion, and if `error` or `isValueMissing` is set. */
  readonly value: V | undefined
  /** The Stat after the change; for a deletion, the last one. Undefined if the client may not read the node. */
  readonly stat: Stat | undefined
  /** `NoAuth` if the client may not read the value, or `InvalidValue` if the codec cannot decode it. */
  readonly error: ZooKeeperError | undefined
  /** Whether the server lacks the value, or has not found it in its files within half the deadline (10 s without one). */
  readonly isValueMissing: boolean
  /** Set if the value was forgotten, in which case `error` is `NoAuth`. */
  readonly isForgotten?: true
  /** The session that made the change, if any. Like `address` and `identities`, it needs the ADMIN permission on the node. */
  readonly sessionId: SessionId | undefined
  /** The address of the client that made the change, if a server knows it. */
  readonly address: string | undefined
  /** That client's identities as `scheme:name`, if a server knows them. */
  readonly identities: readonly string[]
}

const limitDefault = 100
const searchMsDefault = 10_000
const limitMax = 0x7fff_ffff
const valueBytesMax = 16 * 1024 * 1024

export function readHistory<V>(
  view: Caller,
  codecs: PathCodecs,
  path: string,
  options: HistoryOptions & CodecOption<ClientCodec>,
): Promise<NodeHistory<V>> {
  return view.inSteps(async (caller) => {
    const { clock, random } = caller.shared.world
    const node = caller.chroot.resolve(path)
    const limit = checkedLimit(path, options)
    let before = parseCursor(options.before, { option: 'before', path })
    codecs.check(options.codec)
    const decode = (bytes: Uint8Array | null): V => codecs.decode(path, bytes, options.codec) as V
    const budget = new CallBudget(clock, caller.limited(options))
    const searchEndMs = clock.nowMs() + (budget.limits.deadlineMs ?? 2 * searchMsDefault) / 2
    const call = { op: 'getHistory', path }
    const entries: HistoryEntry<V>[] = []
    let valueBytes = 0
    for (let pauseCount = 0; ;) {
      const page = await caller
        .call(budget.limits, () => operations.getHistory(node, before, limit - entries.length))
        .catch((error: ZooKeeperError) => Promise.reject(explainedForHistory(error)))
      const isSearching = page.records.some(({ flags }) => flags & ChangeFlag.valuePending)
      if (page.status === ChangeStatus.later || (isSearching && clock.nowMs() < searchEndMs)) {
        await budget.pause(backOffMs(random, ++pauseCount), call)
        continue
      }
      if (page.status !== ChangeStatus.ok) throw statusError(page.status, call)
      pauseCount = 0
      for (const record of page.records) {
        entries.push(withBigintsAsText(entryOf(record, path, decode)))
        valueBytes += record.value?.length ?? 0
      }
      before = page.next
      if (before !== null && entries.length < limit && valueBytes < valueBytesMax) continue
      const beginsAt = { zxid: page.beginsAtZxid, timeMs: page.beginsAtMs }
      return { entries, next: before === null ? undefined : cursorText(before), beginsAt }
    }
  })
}

function checkedLimit(path: string, { limit = limitDefault }: HistoryOptions): number {
  if (Number.isInteger(limit) && limit >= 1) return Math.min(limit, limitMax)
  const message = `The limit for the history of ${path} must be a positive integer, but is ${limit}.`
  throw new ZooKeeperError('BadArguments', { path, message })
}

function entryOf<V>(
  record: HistoryRecord,
  path: string,
  decode: (bytes: Uint8Array | null) => V,
): HistoryEntry<V> {
  const { flags, zxid, timeMs, session, address, identities } = record
  const type = recordType(record.type)
  const isReadable = (flags & ChangeFlag.unreadable) === 0
  const entry = {
    type,
    zxid,
    timeMs,
    value: undefined,
    stat: isReadable ? record.stat : undefined,
    error: undefined,
    isValueMissing: (flags & ChangeFlag.valueMissing) !== 0,
    ...((flags & ChangeFlag.forgotten) !== 0 && { isForgotten: true as const }),
    sessionId: session === 0n ? undefined : session,
    address: address === '' ? undefined : address,
    identities,
  }
  if (type === 'deleted' || entry.isValueMissing) return entry
  if (!isReadable) return { ...entry, error: unreadable(path, flags) }
  try {
    return { ...entry, value: decode(record.value) }
  } catch (error) {
    return { ...entry, error: error as ZooKeeperError }
  }
}
