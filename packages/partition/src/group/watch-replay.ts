/** Runs journaled events against watches that were not registered when they happened. */
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type Watcher, type WatchKind, WatchTable } from '@quorate/tree/watches/watch-table'
import type { JournaledEvent } from './event-journal.ts'

export type Watch = readonly [path: Uint8Array, kind: WatchKind]

/** A watch whose events the client has received, except for some at the start, which preceded the watch. */
export interface KnownWatch {
  readonly watch: Watch
  readonly unseenCount: number
}

export const watcherTypeByKind: Readonly<Record<WatchKind, WatcherType>> = {
  data: WatcherType.data,
  child: WatcherType.children,
  persistent: WatcherType.persistent,
  recursive: WatcherType.persistentRecursive,
}

/** The shared table keeps its peak size. */
const sharedPathBytesMax = 65_536
/** Created on first use, because the path hash cannot be seeded once a table exists. */
let sharedTable: WatchTable | undefined

export function addWatch(table: WatchTable, [path, kind]: Watch, watcher: Watcher): void {
  if (kind === 'data') table.addData(path, 0, path.length, watcher)
  else if (kind === 'child') table.addChild(path, 0, path.length, watcher)
  else if (kind === 'persistent') table.addPersistent(path, 0, path.length, watcher)
  else table.addPersistentRecursive(path, 0, path.length, watcher)
}

/**
 * @param watches `late` are the ones to catch up. The client has already received the events of `known`, and they have consumed its
 *   one-shot watches too
 * @returns the events to send, and the late watches that remain set
 */
export function replay(
  events: Iterable<JournaledEvent>,
  watches: { readonly late: readonly Watch[]; readonly known: readonly KnownWatch[] },
): { readonly missed: JournaledEvent[]; readonly remaining: Watch[] } {
  const table = tableFor([...watches.late, ...watches.known.map(({ watch }) => watch)])
  const late = new Flag()
  const known = new Flag()
  for (const watch of watches.late) addWatch(table, watch, late)
  const missed: JournaledEvent[] = []
  let count = 0
  for (const event of events) {
    for (const { watch, unseenCount } of watches.known)
      if (unseenCount === count) addWatch(table, watch, known)
    count++
    late.isSet = known.isSet = false
    fire(table, event)
    if (late.isSet && !known.isSet) missed.push(event)
  }
  const remaining = [...table.watchesOf(late)]
  table.removeAllOf(late)
  table.removeAllOf(known)
  return { missed, remaining }
}

/** A new table allocates hundreds of kilobytes, and a move replays once per connection. Small replays therefore share one. */
function tableFor(watches: readonly Watch[]): WatchTable {
  const pathBytes = watches.reduce((sum, [path]) => sum + path.length, 0)
  return pathBytes > sharedPathBytesMax ? new WatchTable() : (sharedTable ??= new WatchTable())
}

class Flag implements Watcher {
  isSet = false

  notify(): void {
    this.isSet = true
  }
}

function fire(table: WatchTable, { type, path: text, zxid }: JournaledEvent): void {
  const path = utf8Encode(text)
  if (type === EventType.nodeCreated) table.nodeCreated(path, 0, path.length, zxid, 0)
  else if (type === EventType.nodeDeleted) table.nodeDeleted(path, 0, path.length, zxid, 0)
  else if (type === EventType.nodeDataChanged) table.nodeDataChanged(path, 0, path.length, zxid, 0)
  else table.childrenChanged(path, 0, path.length, zxid, 0)
}
