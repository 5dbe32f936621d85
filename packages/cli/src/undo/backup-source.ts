/** Finds the earlier state of a subtree in backups, as `quorate restore` does, and checks that they belong to the ensemble. */
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import type { Stat } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import { loadSource } from '@quorate/data-tools/restore/load-source'
import type { LocalSource } from '@quorate/data-tools/restore/local-source'
import { backupPorts } from '@quorate/data-tools/files/checkpoint-source'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { BackupError } from '@quorate/log/backup/backup-error'
import { findBackups } from '@quorate/log/backup/stored-backups'
import { ScratchStore } from '@quorate/server/storage/scratch-store'
import { defaultBudgetBytes } from '@quorate/server/storage/rocksdb/memory-shares'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { nodeTypeOf } from '@quorate/tree/node-type'
import { HistorySource } from '@quorate/data-tools/undo/history-source'
import {
  checkCount,
  inParallel,
  kindOf,
  type LiveNodes,
  type PastNodes,
  readLive,
  type Scope,
  sequenceOf,
} from '@quorate/data-tools/undo/node-states'
import { UndoError } from '@quorate/data-tools/undo/undo-error'
import { withMirror } from '../backup/bucket-mirror.ts'
import type { Client } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import type { UndoArguments } from './undo-arguments.ts'

type Witness = readonly [path: string, stat: Stat]

const topWitnessesMax = 256

/** @throws BackupError, UndoError */
export function compareWithBackup(
  zk: Client,
  scope: Scope,
  options: UndoArguments,
  messages: Messages,
): ReturnType<typeof compare> {
  return withMirror(messages, async (mirror, { warn }) => {
    const from = await mirror.open(options.from!)
    return await compare(zk, scope, { ...options, from }, { warn, fetch: mirror.fetch })
  })
}

async function compare(
  zk: Client,
  scope: Scope,
  options: UndoArguments,
  { warn, fetch }: Pick<LocalSource, 'warn' | 'fetch'>,
): Promise<{ readonly past: PastNodes; readonly live: LiveNodes }> {
  const { from, toTimeMs, toZxid, isFromFile, deleted, storage } = options
  const store = storage === 'rocksdb' ? new ScratchStore(tmpdir(), defaultBudgetBytes) : undefined
  try {
    const { state } = await loadSource(
      { backup: from!, logs: [], toZxid, toTimeMs },
      { say() {}, warn, fetch, startProgress, scratch: store?.tree },
    )
    state.checkConsistent()
    const { newestChangeMs } = state.summary
    if (isFromFile && !deleted && (toTimeMs ?? toZxid) !== undefined) {
      const only = `${from} has only one state, whose last write is of ${formatTime(newestChangeMs)}.`
      if (newestChangeMs > (toTimeMs ?? Infinity) || state.tree.lastZxid > (toZxid ?? Infinity))
        throw new UndoError(
          'UNDO_NOT_COVERED',
          `${only} That is after the requested point. Pass an earlier backup, or only --from.`,
        )
      warn(`${only} The undo goes back to that state.`)
    }
    const timeMs = isFromFile || toTimeMs === undefined ? newestChangeMs - 1 : toTimeMs
    const backup = new BackedUpTree(state.tree, options)
    const past = backup.read(scope)
    // Each value is matched with its deleted node, which needs no other confirmation.
    if (deleted) return { past, live: new Map() }
    const witnesses = [...(await topWitnesses(zk)), ...(await addHistory(zk, scope, timeMs, past))]
    const live = await readLive(zk, [scope.top], scope.has)
    for (const [path, { stat }] of live) {
      past.set(path, past.get(path))
      witnesses.push([path, stat])
    }
    if (!backup.isConfirmedBy(witnesses, timeMs))
      warn(`No remaining node confirms that ${from} belongs to this ensemble.`)
    const unknown = [...past].find(([path, it]) => it?.version && !it.highest && !live.has(path))
    if (unknown !== undefined)
      warn(
        `The history lacks the last version of deleted nodes such as ${unknown[0]}. If they were written after that point, their later versions will be used again.`,
      )
    return { past, live }
  } catch (error) {
    const isUncovered = error instanceof BackupError && error.code === 'BACKUP_POINT_UNREACHABLE'
    if (deleted && isUncovered && toTimeMs !== undefined) {
      // Values are matched by identity, so the latest earlier state will do. A data directory has no list of backups, and is read to its end.
      const ends = findBackups(backupPorts.disk, resolve(from!)).backups.map(
        (it) => it.manifest.untilMs,
      )
      const earlierMs = Math.max(0, ...ends.filter((it) => it < toTimeMs)) || undefined
      return await compare(zk, scope, { ...options, toTimeMs: earlierMs }, { warn, fetch })
    }
    // Unlike a restore, an undo from a directory needs a time or a zxid.
    if (error instanceof BackupError) error.message = error.message.replace(/,? or omit [^.]*/, '')
    throw error
  } finally {
    store?.remove()
  }
}

/** A deleted queue may have issued more numbers after the time, and a deleted node more versions. The history knows them, as far as it reaches. */
async function addHistory(
  zk: Client,
  scope: Scope,
  timeMs: number,
  past: PastNodes,
): Promise<Witness[]> {
  const history = new HistorySource(zk, scope)
  const period = await history.period()
  if (period === undefined) return []
  await history.scanAvailable(Math.max(timeMs, period.fromMs))
  return Array.from(history.traceByPath, ([path, { first, sequence, highest }]) => {
    const node = past.get(path)
    if (node !== undefined)
      past.set(path, { ...node, sequence: Math.max(node.sequence, sequence), highest })
    return [path, first.stat]
  })
}

async function topWitnesses(zk: Client): Promise<Witness[]> {
  const names = (await unless(zk.children('/'), 'NoAuth', 'NoNode')) ?? []
  const paths = names.slice(0, topWitnessesMax).map((name) => childPath('/', name))
  const witnesses: Witness[] = []
  await inParallel(['/', ...paths], async (path) => {
    const stat = await unless(zk.exists(path), 'NoAuth')
    if (stat) witnesses.push([path, stat])
  })
  return witnesses
}

class BackedUpTree {
  readonly #tree: Tree
  readonly #options: UndoArguments

  constructor(tree: Tree, options: UndoArguments) {
    this.#tree = tree
    this.#options = options
  }

  read(scope: Scope): PastNodes {
    const tree = this.#tree
    const { znodes } = tree
    const past: PastNodes = new Map()
    const paths = [scope.top]
    for (const path of paths) {
      const node = scope.has(path) ? this.#find(path) : absent
      if (node === absent || tree.ownerKind(node) === 'session') continue
      past.set(path, {
        value: znodes.dataCopy(node),
        acl: tree.acl(node),
        kind: kindOf(nodeTypeOf(tree, node)),
        sequence: Math.max(0, znodes.cversion(node)),
        czxid: znodes.czxid(node),
        ctime: znodes.ctime(node),
        version: znodes.version(node),
        aversion: znodes.aversion(node),
      })
      checkCount(past)
      for (const child of znodes.children(node))
        paths.push(znodes.pathText(child).slice(this.#options.chroot.length))
    }
    return past
  }

  /** Two ensembles do not create a path at the same zxid and millisecond. @throws UndoError if no node matches, and one contradicts */
  isConfirmedBy(witnesses: readonly Witness[], timeMs: number): boolean {
    const { znodes } = this.#tree
    const { from } = this.#options
    let contradiction: string | undefined
    for (const [path, stat] of witnesses) {
      const { czxid, ctime } = stat
      const node = this.#find(path)
      const isSame = node !== absent && znodes.czxid(node) === czxid && znodes.ctime(node) === ctime
      if (isSame && czxid > 0) return true
      // The root's counter only rises. Any other node must be younger than the backup, by its time and by its zxid.
      const contradicts = isSame
        ? path === '/' && sequenceOf(stat) < znodes.cversion(node)
        : czxid > 0 && (ctime <= timeMs || (node !== absent && czxid <= znodes.mzxid(node)))
      if (contradicts) contradiction ??= path
    }
    if (contradiction === undefined) return false
    const message = `${from} belongs to another ensemble: its tree cannot have led to this one's ${contradiction}. Nothing was changed. To copy data between ensembles, use "quorate export" and "quorate import".`
    throw new UndoError('UNDO_FOREIGN_BACKUP', message)
  }

  #find(path: string): number {
    const bytes = Buffer.from((this.#options.chroot + path).replace(/(?<=.)\/$/, ''))
    this.#tree.storage?.endTurn()
    return this.#tree.znodes.find(bytes, 0, bytes.length)
  }
}
