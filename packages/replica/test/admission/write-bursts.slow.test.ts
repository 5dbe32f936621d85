/** Pipelined writes beside a light client, through the whole front end and in virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setDataRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { create, exists, type TestClient, TestReplica } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

interface Burst {
  readonly count: number
  /** The number of writes that the client keeps in flight. */
  readonly depth: number
  readonly valueBytes: number
}

class Writer {
  readonly #client: TestClient
  readonly #burst: Burst
  #sentCount = 0
  #answeredCount = 0

  constructor(client: TestClient, burst: Burst) {
    this.#client = client
    this.#burst = burst
  }

  get isDone(): boolean {
    return this.#answeredCount === this.#burst.count
  }

  /** Reads the replies, and sends as many writes as the depth and the server allow. */
  proceed(): void {
    const { count, depth, valueBytes } = this.#burst
    for (const err of this.#client.takeErrors()) {
      assert.equal(err, ErrorCode.Ok)
      this.#answeredCount++
    }
    const request = { path: '/n', data: new Uint8Array(valueBytes), version: -1 }
    const sentCountMax = Math.min(count, this.#answeredCount + depth)
    while (this.#sentCount < sentCountMax && !this.#client.isPaused) {
      this.#client.send(OpCode.setData, setDataRequest, request)
      this.#sentCount++
    }
  }
}

/** @returns how often `commit` was called until all writes were answered, or 1,000 if they were not */
function countCommits(writers: readonly Writer[], commit: () => void): number {
  for (let count = 0; count < 1_000; count++) {
    for (const writer of writers) writer.proceed()
    if (writers.every(({ isDone }) => isDone)) return count
    commit()
  }
  return 1_000
}

test('3,000 writes of 10 KB share at most 75 fsyncs once the disk has become slow', () => {
  const world = new TestReplica()
  const reader = world.connectedClient()
  const clients = Array.from({ length: 4 }, () => world.connectedClient())
  create(reader, '/n')
  world.isDiskImmediate = false
  const fsync = (): void => {
    assert.equal(exists(reader, '/n').err, ErrorCode.Ok)
    world.runTimers(100)
    world.completeSync()
  }
  // The server notices the light client only during the first burst.
  for (let burst = 1; burst <= 2; burst++) {
    const writers = clients.map(
      (client) => new Writer(client, { count: 750, depth: 100, valueBytes: 10_000 }),
    )
    const fsyncCount = countCommits(writers, fsync)
    assert.ok(fsyncCount <= 75, `burst ${burst} took ${fsyncCount} fsyncs`)
  }
})

test('600 pipelined writes of 20 KB share at most 15 round trips between distant servers', () => {
  const world = new EnginelessEnsemble()
  const reader = world.leading.connectedClient()
  const client = world.leading.connectedClient()
  create(reader, '/n')
  world.isCommitting = false
  const roundTrip = (): void => {
    assert.equal(exists(reader, '/n').err, ErrorCode.Ok)
    world.advance(150)
    world.commitOnce()
  }
  // The server notices the light client only after the first few bursts.
  for (let burst = 1; burst <= 8; burst++) {
    const writer = new Writer(client, { count: 600, depth: 600, valueBytes: 20_000 })
    const tripCount = countCommits([writer], roundTrip)
    assert.ok(tripCount <= 15, `burst ${burst} took ${tripCount} round trips`)
  }
})
