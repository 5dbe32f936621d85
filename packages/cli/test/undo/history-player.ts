/** Plays a history on a server and on the model, and compares their trees after each undo. */
import assert from 'node:assert/strict'
import { type Acl, openAcl, Perms, type ZooKeeper } from '@quorate/client'
import { prepareUndo } from '@quorate/data-tools/undo/prepare-undo'
import type { UndoRequest, UndoTarget } from '@quorate/data-tools/undo/undo-request'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startServer, type TestServer } from '@quorate/testkit'
import { type Delete, type Put, type Step, top, type Undo } from './random-history.ts'
import {
  type DeleteRun,
  isWithin,
  lineageOf,
  type Point,
  UndoModel,
  type Write,
} from './undo-model.ts'
import { mark, nodesOf } from './undo-scene.ts'

/** How many undos of each kind have written something. */
export interface UndoCounts {
  toPoint: number
  deleted: number
}

interface Clients {
  readonly writer: ZooKeeper
  readonly superuser: ZooKeeper<'bytes'>
  readonly app: ZooKeeper<'bytes'>
}

const entry = (user: string, perms: number): Acl => ({
  perms,
  id: { scheme: 'digest', id: digestId(`${user}:secret`) },
})

const aclByName: Readonly<Record<string, readonly Acl[]>> = {
  open: openAcl,
  owned: [entry('app', Perms.all)],
  readOnly: [entry('app', Perms.read | Perms.admin), entry('other', Perms.all)],
}

/** @throws Error with the writes and undos so far, if the server differs from the model */
export async function playHistory(steps: readonly Step[], counts: UndoCounts): Promise<void> {
  await using server = await startServer({
    settings: { 'DigestAuthenticationProvider.superDigest': digestId('root:secret') },
  })
  const clients = {
    writer: await logIn(server.client(), 'root'),
    superuser: await logIn(server.client({ codec: 'bytes' }), 'root'),
    app: await logIn(server.client({ codec: 'bytes' }), 'app'),
  }
  const player = new HistoryPlayer(server, clients, counts)
  try {
    for (const step of steps) await player.play(step)
  } catch (cause) {
    throw new Error(`The history failed at its last line:\n${player.transcript}`, { cause })
  }
}

async function logIn<C extends Pick<ZooKeeper, 'addAuth'>>(
  connecting: Promise<C>,
  user: string,
): Promise<C> {
  const zk = await connecting
  await zk.addAuth('digest', `${user}:secret`)
  return zk
}

class HistoryPlayer {
  readonly #server: TestServer
  readonly #clients: Clients
  readonly #counts: UndoCounts
  readonly #model = new UndoModel()
  readonly #lines: string[] = []
  readonly #points: { point: Point; target: UndoTarget; lineCount: number }[] = []
  readonly #runs: { run: DeleteRun; target: UndoTarget; line: number }[] = []
  #valueCount = 0

  constructor(server: TestServer, clients: Clients, counts: UndoCounts) {
    this.#server = server
    this.#clients = clients
    this.#counts = counts
  }

  get transcript(): string {
    return this.#lines.map((line, index) => `${index + 1}. ${line}`).join('\n')
  }

  async play(step: Step): Promise<void> {
    const lineCount = this.#lines.length
    switch (step.type) {
      case 'mark':
        this.#addPoint({ toTimeMs: Date.parse(await mark()) })
        break
      case 'put':
        await this.#sendEach(this.#writesOf(step))
        break
      case 'setAcl':
        if (this.#model.nodeByPath.has(step.path)) await this.#sendEach([step])
        break
      case 'multi':
        await this.#sendMulti(step.parts)
        break
      case 'delete':
        await this.#deleteRecursively(step)
        break
      case 'undo':
        await this.#undo(step)
        break
      case 'undoDeleted':
        await this.#undoDeleted(step.age)
    }
    if (this.#lines.length > lineCount) this.#addPoint({ toZxid: await this.#lastZxid() })
  }

  #addPoint(target: UndoTarget): void {
    this.#points.push({ point: this.#model.point(), target, lineCount: this.#lines.length })
  }

  async #lastZxid(): Promise<number> {
    await this.#clients.writer.exists('/')
    return this.#clients.writer.lastZxid
  }

  #writesOf(step: Put | Delete): Write[] {
    const { nodeByPath } = this.#model
    const { path } = step
    if (step.type === 'delete') {
      const subtree = [...nodeByPath.keys()].filter((it) => isWithin(it, path))
      return subtree
        .toSorted((a, b) => b.length - a.length)
        .map((it) => ({ type: 'delete', path: it }))
    }
    const nextValue = (): string => (step.isEmpty ? '' : `v${++this.#valueCount}`)
    const writes: Write[] = []
    for (const missing of lineageOf(path).filter((it) => !nodeByPath.has(it))) {
      if (missing === path) writes.push({ type: 'create', path, value: nextValue(), acl: step.acl })
      else writes.push({ type: 'create', path: missing, value: '', acl: 'open' })
    }
    const setCount = step.rewriteCount + (nodeByPath.has(path) ? 1 : 0)
    for (let count = 0; count < setCount; count++)
      writes.push({ type: 'set', path, value: nextValue() })
    return writes
  }

  async #sendEach(writes: readonly Write[]): Promise<void> {
    for (const write of writes) {
      this.#model.beginTransaction()
      this.#model.apply(write)
      this.#lines.push(describe(write))
    }
    await Promise.all(writes.map((write) => send(this.#clients.writer, write)))
  }

  async #sendMulti(parts: readonly (Put | Delete)[]): Promise<void> {
    const transaction = this.#clients.writer.transaction()
    const descriptions: string[] = []
    this.#model.beginTransaction()
    for (const part of parts)
      for (const write of this.#writesOf(part)) {
        this.#model.apply(write)
        descriptions.push(describe(write))
        if (write.type === 'create')
          transaction.create(write.path, write.value, { acl: aclByName[write.acl] })
        else if (write.type === 'set') transaction.set(write.path, write.value)
        else transaction.delete(write.path)
      }
    if (descriptions.length === 0) return
    this.#lines.push(`multi: ${descriptions.join(', ')}`)
    await transaction.commit()
  }

  /** A session of its own makes the delete exactly one run. */
  async #deleteRecursively(step: Delete): Promise<void> {
    if (!this.#model.nodeByPath.has(step.path)) return
    const line = this.#lines.push(`delete ${step.path} recursively`)
    await using zk = await logIn(this.#server.client(), 'root')
    const run = { root: step.path, before: this.#model.point() }
    this.#runs.push({ run, line, target: { deleted: true, toZxid: await this.#lastZxid() } })
    for (const write of this.#writesOf(step)) this.#model.apply(write)
    await zk.delete(step.path, { recursive: true })
  }

  async #undo({ path, age, isUnprivileged }: Undo): Promise<void> {
    if (this.#points.length === 0) return
    const { point, target, lineCount } = pick(this.#points, age)
    const user = isUnprivileged && path === top ? 'app' : 'superuser'
    const by = target.toZxid === undefined ? 'time' : 'zxid'
    this.#lines.push(`undo ${path} to the ${by} after line ${lineCount}, as ${user}`)
    this.#model.undoTo(path, point)
    if (await this.#checkUndo(this.#clients[user], { root: path, ...target }, []))
      this.#counts.toPoint++
  }

  async #undoDeleted(age: number): Promise<void> {
    const predictable = this.#runs.filter(({ run }) => this.#model.canPredict(run))
    if (predictable.length === 0) return
    const { run, target, line } = pick(predictable, age)
    this.#lines.push(`undo ${run.root} --deleted, for the delete in line ${line}`)
    const conflicts = this.#model.undoRun(run)
    if (await this.#checkUndo(this.#clients.superuser, { root: run.root, ...target }, conflicts))
      this.#counts.deleted++
  }

  /** @returns whether the undo had anything to write */
  async #checkUndo(
    zk: ZooKeeper<'bytes'>,
    request: UndoRequest,
    conflicts: readonly string[],
  ): Promise<boolean> {
    const undo = await prepareUndo(zk, request)
    await undo.apply()
    const stored = await nodesOf(this.#clients.writer, top)
    const actual = [...stored].map(([path, { value, acl, version }]) => [
      path,
      { value, acl, version },
    ])
    const expected = [...this.#model.nodeByPath].map(([path, { value, acl, version }]) => [
      path,
      { value, acl: aclByName[acl], version },
    ])
    assert.deepEqual(Object.fromEntries(actual), Object.fromEntries(expected))
    // An undo can also advise on the subtree's parent, which the model does not predict.
    const reported = undo.report().conflicts.filter(({ path }) => isWithin(path, request.root))
    assert.deepEqual(reported.map(({ path }) => path).toSorted(), conflicts)
    return undo.hasWork
  }
}

function pick<T>(oldestFirst: readonly T[], age: number): T {
  return oldestFirst.at(-1 - (age % oldestFirst.length))!
}

function describe(write: Write): string {
  const value = 'value' in write ? ` "${write.value}"` : ''
  const acl = 'acl' in write ? ` ${write.acl}` : ''
  return `${write.type} ${write.path}${value}${acl}`
}

function send(zk: ZooKeeper, write: Write): Promise<unknown> {
  if (write.type === 'create')
    return zk.create(write.path, write.value, { acl: aclByName[write.acl] })
  if (write.type === 'set') return zk.set(write.path, write.value)
  if (write.type === 'setAcl') return zk.setAcl(write.path, aclByName[write.acl])
  return zk.delete(write.path)
}
