import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ProposalReader } from '../../../src/engine/engine-ports.ts'
import type { PeerLink } from '../../../src/engine/peer-link.ts'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { LearnerFeed } from '../../../src/parts/catch-up/learner-feed.ts'
import { type HandlerOwner, LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'
import { PacketChannel } from '../../../src/parts/peers/packet-channel.ts'
import { zxidText } from '../../world/memory-ledger.ts'

const nameByType: ReadonlyMap<number, string> = new Map(
  Object.entries(PacketType).map(([name, type]) => [type, name]),
)

/** A link that keeps what was written, and has it in flight until it is drained. */
class SlowLink implements PeerLink {
  readonly packets: string[] = []
  readonly #splitter = new QuorumPacketSplitter()
  #queuedBytes = 0
  #lookCount = 0

  /** No time limit of a test ends a loop that never gives the turn back. */
  get queuedBytes(): number {
    assert.ok(++this.#lookCount < 1_000_000, 'the feed waits for the link in a loop')
    return this.#queuedBytes
  }

  set queuedBytes(bytes: number) {
    this.#queuedBytes = bytes
    this.#lookCount = 0
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.queuedBytes += end - start
    this.#splitter.push(bytes, start, end, (type, zxid) => {
      this.packets.push(`${nameByType.get(type)} ${zxidText(zxid)}`)
      return true
    })
    return true
  }

  pause(): void {}
  resume(): void {}
  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {}
}

interface FeedFixture {
  readonly feed: LearnerFeed
  readonly channel: PacketChannel
  /** What the feed wants to do when others had their turn. */
  readonly due: (() => void)[]
  readonly isBroken: () => boolean
  /** Takes turns until the feed waits for the link. */
  readonly runUntilBlocked: () => void
}

function feedOf(link: PeerLink, queueBytesMax = 1_000_000): FeedFixture {
  const channel = new PacketChannel(link, {
    packetReceived: () => {},
    rawReceived: (_bytes, _start, end) => end,
    drained: () => {},
    channelClosed: () => {},
    outputAppeared: () => {},
  })
  const due: (() => void)[] = []
  let isBroken = false
  const feed = new LearnerFeed({
    channel,
    queueBytesMax,
    later: (run) => due.push(run),
    broken: () => {
      isBroken = true
    },
  })
  const runUntilBlocked = (): void => {
    for (let run = due.shift(); run !== undefined; run = due.shift()) run()
    channel.flush()
  }
  return { feed, channel, due, isBroken: () => isBroken, runUntilBlocked }
}

function readerOf(
  zxids: readonly Zxid[],
  bytes: Uint8Array,
): ProposalReader & { isClosed: boolean } {
  let next = 0
  const reader = {
    zxid: 0,
    bytes,
    start: 0,
    end: bytes.length,
    isClosed: false,
    next(): boolean {
      if (next === zxids.length) return false
      reader.zxid = zxids[next++]
      return true
    },
    close() {
      reader.isClosed = true
    },
  }
  return reader
}

const small = new Uint8Array(8)

describe('a learner’s feed', () => {
  test('sends a large window no faster than the learner reads it, and does not count it as a backlog', () => {
    const link = new SlowLink()
    const { feed, runUntilBlocked } = feedOf(link)
    const bytes = new Uint8Array(500_000)
    const window = Array.from({ length: 30 }, (_, i) => ({ zxid: makeZxid(1, i + 1), bytes }))
    feed.sendWindow(window, (proposal) => feed.sendCommitted(proposal))
    feed.send(PacketType.newLeader, makeZxid(2, 0))
    assert.ok(feed.backlogBytes < 5_000_000)
    while (link.queuedBytes > 0) {
      link.queuedBytes = 0
      feed.drained()
      runUntilBlocked()
    }
    const sent = window.flatMap((_, i) => [`proposal 1:${i + 1}`, `commit 1:${i + 1}`])
    assert.deepEqual(link.packets, [...sent, 'newLeader 2:0'])
  })

  test('sends the log on disk before what was queued', () => {
    const link = new SlowLink()
    const { feed, channel } = feedOf(link)
    feed.send(PacketType.diff, makeZxid(1, 3))
    feed.awaitBulkTransfer()
    feed.sendCommitted({ zxid: makeZxid(1, 3), bytes: small })
    feed.send(PacketType.newLeader, makeZxid(2, 0))
    const reader = readerOf([makeZxid(1, 1), makeZxid(1, 2)], small)
    feed.begin({ kind: 'log', reader, last: makeZxid(1, 2) })
    feed.send(PacketType.proposal, makeZxid(2, 1), small)
    channel.flush()
    assert.deepEqual(link.packets, [
      'diff 1:3',
      'proposal 1:1',
      'commit 1:1',
      'proposal 1:2',
      'commit 1:2',
      'proposal 1:3',
      'commit 1:3',
      'newLeader 2:0',
      'proposal 2:1',
    ])
    assert.ok(reader.isClosed)
  })

  test('sends nothing of the log that the window begins with', () => {
    const link = new SlowLink()
    const { feed, channel } = feedOf(link)
    feed.awaitBulkTransfer()
    feed.sendCommitted({ zxid: makeZxid(2, 1), bytes: small })
    const reader = readerOf([makeZxid(1, 4), makeZxid(2, 1), makeZxid(2, 2)], small)
    feed.begin({ kind: 'log', reader, last: makeZxid(2, 0) })
    channel.flush()
    assert.deepEqual(link.packets, ['proposal 1:4', 'commit 1:4', 'proposal 2:1', 'commit 2:1'])
  })

  test('yields to the event loop and sends all of a long queue, however much was in flight before it', () => {
    const zxids = Array.from({ length: 200 }, (_, index) => makeZxid(1, index + 1))
    const bytes = new Uint8Array(10_000)
    for (let underWayBytes = 0; underWayBytes < 1_300_000; underWayBytes += 30_000) {
      const link = new SlowLink()
      link.queuedBytes = underWayBytes
      const { feed, runUntilBlocked } = feedOf(link)
      feed.awaitBulkTransfer()
      for (const zxid of zxids) feed.send(PacketType.proposal, zxid, bytes)
      feed.begin({ kind: 'log', reader: readerOf([], small), last: 0 })
      for (let round = 0; round < 4; round++) {
        runUntilBlocked()
        link.queuedBytes = 0
        feed.drained()
      }
      assert.deepEqual(
        link.packets,
        zxids.map((zxid) => `proposal ${zxidText(zxid)}`),
      )
    }
  })

  test('reports a log that ends early', () => {
    const { feed, isBroken } = feedOf(new SlowLink())
    feed.awaitBulkTransfer()
    const reader = readerOf([makeZxid(1, 1)], small)
    feed.begin({ kind: 'log', reader, last: makeZxid(1, 2) })
    assert.ok(isBroken())
    assert.ok(reader.isClosed)
  })

  test('waits with the log while a megabyte is in flight, and continues when that is drained', () => {
    const link = new SlowLink()
    const { feed, runUntilBlocked } = feedOf(link)
    feed.awaitBulkTransfer()
    feed.send(PacketType.newLeader, makeZxid(2, 0))
    const zxids = Array.from({ length: 40 }, (_, i) => makeZxid(1, i + 1))
    const reader = readerOf(zxids, new Uint8Array(100_000))
    feed.begin({ kind: 'log', reader, last: makeZxid(1, 40) })
    runUntilBlocked()
    const sentAtOnce = link.queuedBytes
    assert.ok(sentAtOnce > 1_000_000 && sentAtOnce < 1_500_000, `${sentAtOnce}`)
    assert.equal(feed.isLive, false)
    for (let rounds = 0; !feed.isLive; rounds++) {
      assert.ok(rounds < 10)
      link.queuedBytes = 0
      feed.drained()
      runUntilBlocked()
    }
    assert.equal(link.packets.length, 81)
    assert.equal(link.packets.at(-1), 'newLeader 2:0')
  })

  test('yields to the event loop between slices, however much the link takes', () => {
    const link = new SlowLink()
    const { feed, due } = feedOf(link)
    feed.awaitBulkTransfer()
    const zxids = Array.from({ length: 40 }, (_, i) => makeZxid(1, i + 1))
    const reader = readerOf(zxids, new Uint8Array(100_000))
    feed.begin({ kind: 'log', reader, last: makeZxid(1, 40) })
    for (let slices = 1; !feed.isLive; slices++) {
      assert.ok(link.queuedBytes < 250_000, `${link.queuedBytes}`)
      assert.ok(slices <= 21)
      link.queuedBytes = 0
      feed.drained()
      assert.equal(link.queuedBytes, 0, 'the next slice has its turn already')
      assert.equal(due.length, 1)
      due.shift()!()
    }
  })

  test('yields to the event loop while it sends what was queued meanwhile, and keeps the order', () => {
    const link = new SlowLink()
    const { feed, channel, due } = feedOf(link)
    feed.awaitBulkTransfer()
    const data = new Uint8Array(1_000)
    let sent = 0
    const send = (): void => feed.send(PacketType.inform, makeZxid(1, ++sent), data)
    for (let i = 0; i < 5_000; i++) send()
    feed.begin({ kind: 'log', reader: readerOf([], small), last: 0 })
    for (let slices = 1; !feed.isLive; slices++) {
      assert.ok(link.queuedBytes < 70_000, `${link.queuedBytes}`)
      assert.ok(slices <= 100)
      link.queuedBytes = 0
      send()
      due.shift()!()
    }
    send()
    channel.flush()
    const expected = Array.from(
      { length: sent },
      (_, i) => `inform ${zxidText(makeZxid(1, i + 1))}`,
    )
    assert.deepEqual(link.packets, expected)
    assert.equal(feed.isOverfull, false)
  })

  test('sends a ping after what is queued: before UPTODATE no learner answers', () => {
    const link = new SlowLink()
    const owner = { nowMs: 0, later: () => {}, outputAppeared: () => {} } as unknown as HandlerOwner
    const handler = new LearnerHandler({
      link,
      owner,
      accepts: 'learners',
      queueBytesMax: 1_000,
      transferLimits: undefined,
    })
    handler.phase = 'serving'
    handler.feed.awaitBulkTransfer()
    handler.feed.send(PacketType.upToDate, 0)
    handler.ping(0)
    handler.feed.begin({ kind: 'log', reader: readerOf([], small), last: 0 })
    handler.channel.flush()
    assert.deepEqual(link.packets, ['upToDate 0:0', 'ping 0:0'])
  })

  test('catches up under any load that the link takes', () => {
    const link = Object.assign(new SlowLink(), { write: () => true })
    const { feed, due } = feedOf(link, 16_000_000)
    const data = new Uint8Array(10_000)
    const zxids = Array.from({ length: 2_000 }, (_, i) => makeZxid(1, i + 1))
    feed.begin({ kind: 'log', reader: readerOf(zxids, data), last: zxids.at(-1)! })
    for (let counter = 1; !feed.isLive; due.shift()!()) {
      for (let i = 0; i < 200; i++) feed.send(PacketType.inform, makeZxid(2, counter++), data)
      assert.equal(feed.isOverfull, false)
    }
  })

  test('queues one COMMIT for a row of them, and none before its proposal', () => {
    const link = new SlowLink()
    const { feed, runUntilBlocked } = feedOf(link)
    feed.awaitBulkTransfer()
    for (const counter of [1, 2]) feed.sendCumulativeCommit(makeZxid(1, counter))
    feed.send(PacketType.proposal, makeZxid(1, 3), small)
    feed.sendCumulativeCommit(makeZxid(1, 3))
    feed.begin({ kind: 'log', reader: readerOf([], small), last: 0 })
    runUntilBlocked()
    assert.deepEqual(link.packets, ['commit 1:2', 'proposal 1:3', 'commit 1:3'])
  })

  test('counts packets without data, too', () => {
    const { feed } = feedOf(new SlowLink(), 1_000)
    feed.awaitBulkTransfer()
    for (let counter = 1; counter <= 10; counter++) feed.send(PacketType.commit, counter)
    assert.ok(feed.isOverfull)
  })

  test('reports a queue that exceeds its limit', () => {
    const { feed } = feedOf(new SlowLink(), 1_500)
    feed.awaitBulkTransfer()
    feed.send(PacketType.proposal, makeZxid(1, 1), new Uint8Array(900))
    assert.equal(feed.isOverfull, false)
    feed.send(PacketType.proposal, makeZxid(1, 2), new Uint8Array(900))
    assert.ok(feed.isOverfull)
  })

  test('sends the tail of a snapshot before the signature, to learners that accept it', () => {
    const signature = [0, 0, 0, 10, ...new TextEncoder().encode('BenWasHere')]
    for (const [hasTail, expected] of [
      [true, [1, 1, 2, 2]],
      [false, [1, 1]],
    ] as const) {
      const written: number[] = []
      const link = Object.assign(new SlowLink(), {
        write(bytes: Uint8Array, start: number, end: number) {
          written.push(...bytes.subarray(start, end))
          return true
        },
      })
      const { feed, channel, runUntilBlocked } = feedOf(link)
      const slices = [1, 1, 2, 2]
      const next = (part: number, writer: JuteWriter): boolean => {
        writer.writeByte(slices.shift()!)
        return slices[0] === part
      }
      let isClosed = false
      const image = {
        zxid: 1,
        writeNext: (writer: JuteWriter) => next(1, writer),
        writeNextOfTail: (writer: JuteWriter) => next(2, writer),
        close: () => {
          isClosed = true
        },
      }
      feed.begin({ kind: 'image', image, hasTail })
      runUntilBlocked()
      channel.flush()
      assert.deepEqual(written, [...expected, ...signature])
      assert.ok(isClosed)
    }
  })

  test('closes a snapshot, and its reader, when the learner is gone', () => {
    let isClosed = false
    const { feed } = feedOf(Object.assign(new SlowLink(), { queuedBytes: 2_000_000 }))
    feed.awaitBulkTransfer()
    const image = {
      zxid: 1,
      writeNext: () => true,
      close: () => {
        isClosed = true
      },
    }
    feed.begin({ kind: 'image', image, hasTail: false })
    feed.close()
    assert.ok(isClosed)
  })
})

test('a feed reads the log only when the disk has the next record at hand', () => {
  const link = new SlowLink()
  const { feed, runUntilBlocked, channel } = feedOf(link)
  const reader = readerOf([1, 2, 3], small)
  let fetchedZxid = 0
  let fetched: (() => void) | undefined
  let askedCount = 0
  reader.waitsForDisk = (ready) => {
    assert.ok(++askedCount < 99, 'the feed waits in a loop')
    fetched = ready
    return reader.zxid === fetchedZxid
  }
  feed.begin({ kind: 'log', reader, last: 3 })
  while (++fetchedZxid <= 3) {
    fetched!()
    runUntilBlocked()
    assert.equal(link.packets.at(-1), `commit 0:${fetchedZxid}`)
  }
  assert.ok(feed.isLive && !channel.keepAlive(PacketType.ping, 0))
})

test('a feed reads nothing of a snapshot that waits for the disk', () => {
  const image = { zxid: 1, waitsForDisk: () => true, writeNext: () => assert.fail(), close() {} }
  feedOf(new SlowLink()).feed.begin({ kind: 'image', image, hasTail: false })
})

test('no keep-alive overtakes the queued end of the handshake', () => {
  const { feed, runUntilBlocked, channel } = feedOf(new SlowLink())
  feed.awaitBulkTransfer()
  feed.send(PacketType.proposal, 1, new Uint8Array(70_000))
  feed.endHandshake(PacketType.upToDate, 1)
  feed.begin({ kind: 'log', reader: readerOf([], small), last: 0 })
  assert.ok(!channel.keepAlive(PacketType.ping, 0))
  runUntilBlocked()
  assert.ok(channel.keepAlive(PacketType.ping, 0))
})
