/** A process that reads the past of `workload/past.ts` in every way. The owner also changes the nodes, and undoes their deletes. */
import { type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { readSubtreePage } from '@quorate/client/changes/undo-calls'
import { hasEnded } from '@quorate/client/session/session-state'
import { ChangeFlag, ChangeStatus, ChangeType } from '@quorate/protocol/client/change-records'
import type { SubtreeHistoryRequest, SubtreeRecord } from '@quorate/protocol/client/subtree-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { PastRead } from '../history/stream-observation.ts'
import { charsOf } from '../history/tree-view.ts'
import type { Host } from '../host.ts'
import { changePast, pastFolders, pastPaths } from '../workload/past.ts'
import type { ApplicationParts } from './application-process.ts'
import { JobProcess } from './job-process.ts'

export interface PastPlan {
  /** Undefined for the owner. */
  readonly login?: () => string
  /** Both processes share these lists, so that the guest asks for what it was never shown. */
  readonly cursors: { readonly path: string; readonly cursor: string; readonly zxid: Zxid }[]
  readonly seen: (SubtreeRecord & { readonly group: number })[]
}

const pageCountMax = 4

export class PastClient extends JobProcess {
  readonly #plan: PastPlan

  constructor(host: Host, parts: ApplicationParts, plan: PastPlan) {
    super(host, parts, 'past client')
    this.#plan = plan
  }

  protected override open(): void {
    const { login } = this.#plan
    const zk = this.makeClient({ onExpired: 'end' })
    let credentials: string | undefined
    zk.on(
      'unreachable',
      this.guarded(zk, ({ code }: ZooKeeperError) => {
        if (code === 'ConnectionLoss') return
        // No pending call can finish without a login. Waiting for one would keep this client dialing beside its successor.
        void zk.close({ deadlineMs: 0 })
        this.openAnother()
      }),
    )
    zk.connect()
    if (login === undefined)
      this.loop(zk, async () => {
        if (!this.isResting) await changePast(zk, this.random)
      })
    this.loop(zk, async () => {
      if (this.isResting) return
      if (hasEnded(zk)) return this.openAnother()
      if (login === undefined) await this.pause(this.random.below(500))
      else if (credentials === undefined) {
        await zk.sync('/')
        const offered = login()
        await zk.addAuth('digest', offered)
        credentials = offered
      }
      if (zk === this.zk) await this.#read(zk, credentials)
    })
  }

  async #read(zk: ZooKeeper, credentials: string | undefined): Promise<void> {
    const { random } = this
    const { world } = this.parts
    const client = this.host.name
    const way = random.pick(['node', 'stream', 'stream', 'subtree', 'writes', 'wanted'] as const)
    const path = random.pick(way === 'node' ? pastPaths.slice(1) : pastFolders)
    const read: PastRead = {
      type: 'pastRead',
      client,
      credentials,
      way,
      path,
      items: [],
      afterZxid: Infinity,
    }
    world.observe({ type: 'pastAsked', client })
    await Promise.all([zk.sync('/'), zk.sync(path)])
    try {
      if (way === 'node') await this.#readNode(zk, read)
      else if (way === 'stream') await this.#readStream(zk, read)
      else await this.#readSubtree(zk, read)
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      read.error = error.code
    }
    if (zk !== this.zk) return
    this.host.note('reads the past: %', JSON.stringify(read))
    world.reported(
      `PAST ${client} ${way} ${read.error ?? 'items'}`,
      read.error ? 1 : read.items.length,
    )
    world.observe(read)
  }

  async #readNode(zk: ZooKeeper, read: PastRead): Promise<void> {
    const { path, items } = read
    const limit = this.random.pick([2, 20])
    let before: string | undefined
    for (let left = pageCountMax; left > 0 && read.afterZxid > 0; left--) {
      const page = await zk.history(path, { before, limit })
      for (const { type, zxid, value, stat } of page.entries)
        items.push({
          path,
          zxid,
          value,
          isFull: stat !== undefined,
          ...(type === 'existing' && { aversion: stat!.aversion }),
        })
      before = page.next
      read.afterZxid = before === undefined ? 0 : (items.at(-1)?.zxid ?? Infinity)
    }
  }

  /** Continues from a saved cursor until it has caught up, or gets a new cursor from a listing. */
  async #readStream(zk: ZooKeeper, read: PastRead): Promise<void> {
    const { random } = this
    const { cursors } = this.#plan
    const own = cursors.filter(({ path }) => path === read.path).slice(-random.pick([1, 4, 20]))
    const saved = own.length > 0 && random.chance(0.7) ? random.pick(own) : undefined
    const stream = zk.changes(read.path, { recursive: true, initial: !saved, from: saved?.cursor })
    read.afterZxid = saved?.zxid ?? Infinity
    const consume = async (): Promise<void> => {
      for await (const { type, path, zxid, value, stat, cursor } of stream) {
        if (saved) read.items.push({ path, zxid, value, isFull: stat !== undefined })
        if (type === 'ready' || (saved && random.chance(0.1)))
          cursors.push({ path: read.path, cursor, zxid })
      }
    }
    await Promise.all([consume(), stream.caughtUp().finally(() => void stream.return())])
  }

  async #readSubtree(zk: ZooKeeper, read: PastRead): Promise<void> {
    const { seen, login } = this.#plan
    const { way, path } = read
    const ask = async (request: Pick<SubtreeHistoryRequest, 'group' | 'before' | 'wanted'>) => {
      const page = await readSubtreePage(zk, {
        path,
        sinceMs: way === 'writes' ? -1 : 0,
        ...request,
      })
      // A record without a time only repeats what was wanted.
      read.items.push(...page.records.filter(({ timeMs }) => timeMs !== 0).map(itemOf))
      return page
    }
    if (way === 'wanted') {
      const inside = seen.slice(-30).filter((it) => it.path.startsWith(path))
      if (inside.length === 0) return
      const undone = inside.findLast(
        ({ type }) => login === undefined && type === ChangeType.deleted,
      )
      const one = undone ?? this.random.pick(inside)
      const [it] = (await ask({ group: one.group, before: null, wanted: [one] })).records
      if (it !== undefined) {
        read.afterZxid = one.zxid - 1
        read.untilZxid = one.zxid
      }
      if (undone === undefined || it === undefined) return
      // A node whose value is lost comes back empty, as in a partial undo.
      await zk.createIfAbsent(it.path, charsOf(it.value) ?? '', { acl: it.acl })
      this.parts.world.reported('PAST undos')
      return
    }
    const groups = new Set([0])
    let afterZxid = 0
    for (const group of groups) {
      let before: Uint8Array | null = null
      let reachedZxid: Zxid = Infinity
      for (let left = pageCountMax; left > 0 && reachedZxid > 0; left--) {
        const page = await ask({ group, before, wanted: way === 'writes' ? undefined : [] })
        if (page.status !== ChangeStatus.ok) break
        for (const { id } of page.groups) groups.add(id)
        if (reachedZxid === Infinity)
          seen.push(
            ...page.records
              .slice(0, 10)
              .toReversed()
              .map((it) => ({ ...it, group })),
          )
        before = page.next
        reachedZxid = before === null ? 0 : (page.records.at(-1)?.zxid ?? reachedZxid)
      }
      afterZxid = Math.max(afterZxid, reachedZxid)
    }
    read.afterZxid = afterZxid
  }
}

function itemOf({ path, zxid, flags, value }: SubtreeRecord): PastRead['items'][number] {
  return { path, zxid, value: charsOf(value), isFull: (flags & ChangeFlag.unreadable) === 0 }
}
