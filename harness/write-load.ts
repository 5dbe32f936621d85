/**
 * A writer that appends numbered entries to `PATH/entries`, and checks afterwards what a server has of them. Each write is a multi that
 * sets the parent with the expected version and creates a sequential child, so the tree shows how often each write was applied.
 *
 * The client is Quorate's, which makes one write at a time, or a raw session, which pipelines them and never reconnects.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { type ZooKeeper, ZooKeeperError } from '@quorate/client'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { type Entry, entryPrefix, type LoadClient, loadClient } from './load-client.ts'
import { ClosedError, RawSession } from './raw-session.ts'

export interface WriteLoadOptions {
  /** Default: 50, and 700 for every tenth value, which is too long for a store to keep with its node. */
  readonly valueBytes?: number
  /** The pause after each write. Default: none. */
  readonly pauseMs?: number
  /** Makes each write a plain create instead of a multi. */
  readonly isPlain?: boolean
  /** Whether Quorate's client repeats a write after this error. By default, no write may fail. */
  readonly isRetried?: (error: ZooKeeperError) => boolean
}

/** `closed`: the server closed the connection of a raw session. */
export type LoadEnd = 'stopped' | 'closed'

const progressTimeoutMs = 60_000
const readsPerBatch = 500

export class WriteLoad {
  readonly #path: string
  readonly #parent: string
  readonly #options: WriteLoadOptions
  readonly #events = new EventEmitter<{ changed: [] }>()
  #hasParent = false
  #sentCount = 0
  #acknowledgedCount = 0
  #owner: SessionId | undefined
  #isRunning = false
  #run: Promise<LoadEnd> = Promise.resolve('stopped')

  /** @param path must not exist. The first write creates it. */
  constructor(path: string, options: WriteLoadOptions = {}) {
    this.#path = path
    this.#parent = `${path}/entries`
    this.#options = options
  }

  /** Includes the writes whose reply was lost, once a repetition or {@link verify} has found them. */
  get acknowledgedCount(): number {
    return this.#acknowledgedCount
  }

  /** Returns when `count` more writes are acknowledged. After a failure, the next call begins with the write that failed. */
  async write(client: ZooKeeper | RawSession, count: number): Promise<void> {
    const goal = this.#acknowledgedCount + count
    await this.#createParent(loadClient(client))
    await this.#writeWhile(loadClient(client), (number) => number < goal)
  }

  /**
   * Writes in the background until {@link stop} or a failure. Quorate's client first creates the ephemeral node `PATH/owner`, and must
   * keep its session until the last check. A raw session is abandoned at the end.
   */
  start(client: ZooKeeper | RawSession): void {
    this.#isRunning = true
    this.#run = this.#writeUntilStopped(client)
    // `awaitProgress` and `stop` report the failure.
    this.#run.catch(() => {})
  }

  /** Waits for `count` more acknowledgements. It does not poll, so that a kill can follow the last one immediately. */
  async awaitProgress(count = 5): Promise<void> {
    const goal = this.#acknowledgedCount + count
    const signal = AbortSignal.timeout(progressTimeoutMs)
    while (this.#acknowledgedCount < goal) {
      if (!this.#isRunning) assert.fail(`the load of ${this.#path} has ended: ${await this.#run}`)
      await once(this.#events, 'changed', { signal }).catch(() =>
        assert.fail(`waited ${progressTimeoutMs} ms for ${count} writes to ${this.#path}`),
      )
    }
  }

  /** Waits for the writes in flight. @throws Error if a write has failed */
  stop(): Promise<LoadEnd> {
    this.#isRunning = false
    return this.#run
  }

  /**
   * Checks the reader's server while the load is not writing:
   *
   * 1. At least one write was acknowledged, and every acknowledged write is present.
   * 2. Nothing is present that was never sent.
   * 3. The writes were applied once each, in order, without a gap and with their values.
   * 4. An unacknowledged write may be present or absent, but later checks must find the same.
   * 5. The session of {@link start} still owns its ephemeral node.
   *
   * @returns the zxids of the writes
   * @throws AssertionError if the server's answers are wrong, and another error if it does not answer
   */
  async verify(reader: ZooKeeper | RawSession): Promise<readonly Zxid[]> {
    assert.ok(this.#acknowledgedCount > 0, `no write to ${this.#path} was acknowledged`)
    const client = loadClient(reader)
    await client.sync(this.#parent)
    const entries = await this.#verifyParent(client)
    const zxids: Zxid[] = []
    for (let at = 0; at < entries.length; at += readsPerBatch) {
      const batch = entries.slice(at, at + readsPerBatch)
      const nodes = await client.read(batch.map(({ path }) => path))
      for (const [i, { path, value }] of batch.entries()) {
        const node = nodes[i]!
        assert.ok(node.value === value, `${path} has a wrong value: ${node.value.slice(0, 50)}`)
        assert.ok(node.stat.czxid > (zxids.at(-1) ?? 0), `${path} was applied out of order`)
        zxids.push(node.stat.czxid)
      }
    }
    if (this.#owner !== undefined) {
      const [node] = await client.read([`${this.#path}/owner`])
      assert.equal(node!.stat.ephemeralOwner, this.#owner, `${this.#path} has another owner`)
    }
    this.#acknowledgedCount = entries.length
    this.#sentCount = entries.length
    return zxids
  }

  /** @returns the entries that the server lists */
  async #verifyParent(client: LoadClient): Promise<readonly Entry[]> {
    const parent = this.#parent
    const { value, stat } = (await client.read([parent]))[0]!
    const names = await client.children(parent)
    const found = new Set(names.map((name) => `${parent}/${name}`))
    assert.ok(found.size === names.length, `${parent} lists a child twice`)
    const counts = `${this.#sentCount} sent, ${this.#acknowledgedCount} acknowledged, ${found.size} found`
    const sent = Array.from({ length: this.#sentCount }, (_, number) => this.#entry(number))
    const sentPaths = new Set(sent.map(({ path }) => path))
    const invented = [...found].find((path) => !sentPaths.has(path))
    assert.ok(invented === undefined, `${invented} was never sent (${counts})`)
    const entries = sent.slice(0, Math.max(this.#acknowledgedCount, found.size))
    for (const { path } of entries) assert.ok(found.has(path), `${path} is lost (${counts})`)
    assert.ok(stat.numChildren === found.size, `${parent} counts ${stat.numChildren} (${counts})`)
    if (this.#options.isPlain !== true)
      assert.ok(
        stat.version === found.size && value === String(found.size - 1),
        `${parent} has version ${stat.version} and value ${value} (${counts})`,
      )
    return entries
  }

  async #createParent(client: LoadClient): Promise<void> {
    if (this.#hasParent) return
    await client.create(this.#path)
    await client.create(this.#parent)
    this.#hasParent = true
  }

  async #writeUntilStopped(client: ZooKeeper | RawSession): Promise<LoadEnd> {
    try {
      await this.#createParent(loadClient(client))
      if (!(client instanceof RawSession)) {
        await client.create(`${this.#path}/owner`, '', { ephemeral: true })
        this.#owner = client.sessionId
      }
      await this.#writeWhile(loadClient(client), () => this.#isRunning)
      return 'stopped'
    } catch (error) {
      if (error instanceof ClosedError) return 'closed'
      throw error
    } finally {
      if (client instanceof RawSession) client.abandon()
      this.#isRunning = false
      this.#events.emit('changed')
    }
  }

  async #writeWhile(client: LoadClient, isWanted: (number: number) => boolean): Promise<void> {
    const inFlight: (() => Promise<boolean>)[] = []
    const next = (): number => this.#acknowledgedCount + inFlight.length
    for (;;) {
      while (inFlight.length < client.pipelineDepth && isWanted(next()))
        inFlight.push(this.#send(client, next()))
      const isApplied = inFlight.shift()
      if (isApplied === undefined) return
      if (await isApplied()) this.#acknowledgedCount++
      this.#events.emit('changed')
      if (this.#options.pauseMs !== undefined) await delay(this.#options.pauseMs)
    }
  }

  /** @returns a function that waits for the reply, and returns false if the write must be repeated */
  #send(client: LoadClient, number: number): () => Promise<boolean> {
    const isRepeated = number < this.#sentCount
    if (!isRepeated) this.#sentCount++
    const awaitReply = client.send(this.#entry(number))
    return async () => {
      try {
        await awaitReply()
        return true
      } catch (error) {
        if (!(error instanceof ZooKeeperError)) throw error
        // An earlier attempt was applied, and only its reply was lost.
        if (isRepeated && (error.code === 'BadVersion' || error.code === 'NodeExists')) return true
        if (this.#options.isRetried?.(error) === true) return false
        throw error
      }
    }
  }

  #entry(number: number): Entry {
    const { valueBytes = number % 10 === 0 ? 700 : 50, isPlain = false } = this.#options
    const path = `${this.#parent}/${entryPrefix}${String(number).padStart(10, '0')}`
    // A store would compress a padded value to almost nothing.
    const hash = createHash('shake128', { outputLength: Math.ceil(valueBytes / 2) })
    return { parent: this.#parent, number, path, value: hash.update(path).digest('hex'), isPlain }
  }
}
