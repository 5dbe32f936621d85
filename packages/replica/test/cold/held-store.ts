/** An in-memory store whose prefetches and writes a test can hold or fail, and a standalone server that starts on it with an empty cache. */
import assert from 'node:assert/strict'
import { createRequest, type CreateRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import type { StoreOperation } from '@quorate/tree/stored/ports/memory-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { Tree } from '@quorate/tree/tree'
import { checkedTreeOptions } from '../../../tree/test/test-storage.ts'
import { createDefaults, joined, type TestClient, TestReplica } from '../replica-fixture.ts'

export class HeldStore {
  isHeld = false
  /** The kind of operation that is held. */
  holds: StoreOperation = 'prefetch'
  /** Operations of this kind fail. */
  failing: StoreOperation | undefined
  readonly directory: MemoryStoreDirectory = new MemoryStoreDirectory({
    defer: (step, operation) => {
      if (operation === this.holds && this.isHeld) this.#steps.push(step)
      else step()
    },
    fault: (operation) => {
      if (operation === 'get') this.blockingGetCount++
      if (operation === 'scan') this.scanCount++
      return operation === this.failing ? new Error('EIO') : undefined
    },
  })
  blockingGetCount = 0
  scanCount = 0
  readonly #steps: (() => void)[] = []

  get heldCount(): number {
    return this.#steps.length
  }

  /** Completes the held operations, the latest first. */
  release(): void {
    this.isHeld = false
    while (this.#steps.length > 0) this.#steps.pop()!()
  }
}

export interface ColdServer {
  readonly world: TestReplica
  readonly store: HeldStore
  /** Lets the prefetches complete, and the server react. */
  readonly release: () => void
}

/** Runs `fill` on one server, then starts another one on its store. Only the root is cached, and prefetches are held. */
export function coldServer(
  fill: (client: TestClient) => void,
  options: Partial<ReplicaOptions> = {},
  flushBytes = 1 << 30,
): ColdServer {
  const store = new HeldStore()
  const opened = store.directory.create()
  const open = (bytes: number): Tree =>
    new Tree({
      ...checkedTreeOptions,
      storage: { store: opened, cacheBytes: 0, flushBytes: bytes },
    })
  const first = open(1 << 30)
  first.createSystemNodes()
  fill(new TestReplica({}, first).connectedClient())
  flush(first)
  const tree = open(flushBytes)
  store.isHeld = true
  const world = new TestReplica(options, tree)
  store.blockingGetCount = 0
  const release = (): void => {
    store.release()
    world.endTurn()
  }
  return { world, store, release }
}

export function flush(tree: Tree): void {
  tree.storage!.freeze().write({ isDurable: true }, assert.ifError)
}

export function createAll(
  client: TestClient,
  paths: readonly string[],
  more: Partial<CreateRequest> = {},
): void {
  const type = more.flags === 4 ? OpCode.createContainer : OpCode.create
  const frames = paths.map((path) =>
    client.frame(type, createRequest, { ...createDefaults, path, ...more }),
  )
  client.sendRaw(joined(...frames))
  assert.deepEqual(
    client.takeErrors(),
    paths.map(() => 0),
  )
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${String(i).padStart(4, '0')}`)
}
