/** What a follower hands on to its leader, for its own clients and for those of its observers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import {
  decodeRequestData,
  readTouches,
  revalidationReply,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { LearnerHandler } from '../../../src/zab/leader/learner-handler.ts'
import { takeoverFenceCxid } from '../../../src/parts/log/takeover-fence.ts'
import { LearningTerm } from '../../../src/zab/learner/learning-term.ts'
import { PacketChannel } from '../../../src/parts/peers/packet-channel.ts'

const session = 7n as SessionId
const nameByOp = new Map<number, string>([
  [OpCode.create, 'create'],
  [OpCode.createSession, 'createSession'],
  [OpCode.delete, 'delete'],
  [OpCode.sync, 'sync'],
])

/** A term whose requests to the leader are texts: what is asked for, and the client's xid; or the timeout of a session that lives. */
function termOf(
  servesObservers = true,
  mayPing = true,
): { term: LearningTerm; requests: () => readonly string[] } {
  const requests: string[] = []
  const splitter = new QuorumPacketSplitter()
  const channel = new PacketChannel(
    {
      queuedBytes: 0,
      mayClaim: () => true,
      write: (bytes, start, end) => {
        splitter.push(bytes, start, end, (type, _zxid, data, from, to) => {
          if (type === PacketType.ping)
            readTouches(data, from, to, (_session, timeoutMs) =>
              requests.push(`touch ${timeoutMs}`),
            )
          if (type === PacketType.revalidate && data[from + 7] === 0) requests.push('receipt')
          if (type !== PacketType.request) return true
          const request = decodeRequestData(data, from, to)
          requests.push(`${nameByOp.get(request.type)} ${request.cxid}`)
          return true
        })
        return true
      },
      pause: () => {},
      resume: () => {},
      close: () => {},
    },
    {
      packetReceived: () => {},
      rawReceived: (_bytes, _start, end) => end,
      drained: () => {},
      channelClosed: () => {},
      outputAppeared: () => {},
    },
  )
  const term = new LearningTerm({
    mayPing,
    role: 'following',
    epoch: 1,
    leaderId: 3,
    hasConfirmedSync: true,
    fencesMoves: true,
    isLeaderBefore35: false,
    hasChangedMaster: false,
    hasKeeperWrites: false,
    hasLongMultis: false,
    hasExpiryGrace: false,
    servesObservers,
    channel,
    turnEnded: () => {},
  })
  return {
    term,
    requests: () => {
      channel.flush()
      return requests
    },
  }
}

const observer = { serverId: 4, isGone: true } as LearnerHandler
const other = { serverId: 5, isGone: true } as LearnerHandler

function create(cxid: number): Parameters<LearningTerm['forward']>[0] {
  return { session, cxid, type: OpCode.create, body: new Uint8Array(20), identities: [] }
}

test('a late request of a session that has moved to an observer fails at the leader', () => {
  const { term, requests } = termOf()
  term.forward(create(1))
  term.revalidateFor(observer, session, 1_000)
  term.forward(create(2))
  term.forwardFor(observer, create(3))
  term.forwardFor(other, create(4))
  assert.deepEqual(requests(), ['create 1', 'delete 2', 'create 3', 'delete 4'])
})

test('a session may come to its master from an observer, and go back', () => {
  const { term, requests } = termOf()
  term.revalidate(session, 1_000)
  term.forwardFor(observer, create(1))
  term.forward(create(2))
  term.revalidateFor(observer, session, 1_000)
  term.forwardFor(observer, create(3))
  term.forward(create(4))
  assert.deepEqual(requests(), ['delete 1', 'create 2', 'create 3', 'delete 4'])
})

test('the origin of a request is notified that its session has moved, whether it is this server or an observer', () => {
  const { term } = termOf()
  const told: string[] = []
  term.host = {
    deliver: () => {},
    syncAnswered: () => {},
    revalidated: () => {},
    sessionMoved: (moved) => told.push(`self: ${moved}`),
    takeTouches: () => {},
  }
  const here = {
    isGone: false,
    sendMoved: (moved: SessionId) => told.push(`observer: ${moved}`),
  } as unknown as LearnerHandler
  term.revalidateFor(here, session, 1_000)
  term.forwardFor(here, create(2))
  term.forward(create(1))
  term.revalidate(session, 1_000)
  term.forward(create(4))
  term.forwardFor(here, create(3))
  assert.deepEqual(told, ['self: 7', 'observer: 7'])
})

const notified = (ownCxids: readonly number[], lateCxid: number): readonly number[] => {
  const { term } = termOf()
  const serverIds: number[] = []
  const [previous, present] = [4, 5].map(
    (serverId) =>
      ({
        serverId,
        isGone: false,
        sendMoved: () => serverIds.push(serverId),
      }) as unknown as LearnerHandler,
  )
  term.revalidateFor(present, session, 1_000)
  for (const cxid of ownCxids) term.forwardFor(present, create(cxid))
  term.forwardFor(previous, create(lateCxid))
  return serverIds
}

test('the present origin is notified too if it may await a result with the xid of a late request', () => {
  const fence = takeoverFenceCxid(5, 0)
  assert.deepEqual(notified([], 1), [4])
  assert.deepEqual(notified([fence, 1], 1), [4, 5])
  assert.deepEqual(notified([fence, 1], 2), [4, 5])
  assert.deepEqual(notified([fence, 3], 2), [4])
  assert.deepEqual(notified([fence, 1], takeoverFenceCxid(4, 0)), [4])
})

test('a session that has moved keeps the time that it was given last, whatever is heard of it where it was', () => {
  const { term, requests } = termOf()
  term.revalidateFor(observer, session, 30_000)
  term.observerTouched(session, 30_000)
  term.observerTouched(session, 4_000)
  term.answerPing(0)
  assert.deepEqual(requests(), ['touch 30000'])
})

test('syncs of a session that has moved go on: their answers come in order', () => {
  const { term, requests } = termOf()
  term.revalidate(session, 1_000)
  term.forwardFor(observer, { ...create(1), type: OpCode.sync })
  assert.deepEqual(requests(), ['sync 1'])
})

test('where a session was is forgotten with it', () => {
  const { term, requests } = termOf()
  term.revalidate(session, 1_000)
  term.sessionEnded(session)
  term.forwardFor(observer, create(1))
  const refusal = encode(revalidationReply, { session, isValid: false })
  term.takeRevalidation(refusal, 0, refusal.length)
  assert.deepEqual(requests(), ['create 1'])
})

test('a session that is one server’s own stays there when another one asked for it in vain', () => {
  const { term, requests } = termOf()
  term.revalidateFor(other, session, 1_000)
  const refusal = encode(revalidationReply, { session, isValid: false })
  term.takeRevalidation(refusal, 0, refusal.length)
  term.forwardFor(observer, create(1))
  assert.deepEqual(requests(), ['create 1'])
})

test('a local session can be upgraded at its server, whichever server has revalidated it', () => {
  const { term, requests } = termOf()
  term.revalidateFor(other, session, 1_000)
  term.forwardFor(observer, { ...create(0), type: OpCode.createSession })
  term.forwardFor(observer, create(1))
  assert.deepEqual(requests(), ['createSession 0', 'create 1'])
})

test('a follower that serves no observers remembers nothing of where sessions are', () => {
  const { term, requests } = termOf(false)
  term.revalidateFor(observer, session, 1_000)
  term.forward(create(1))
  assert.deepEqual(requests(), ['create 1'])
})

test('a receipt follows the activity that it confirms, which an earlier release must ask for', () => {
  for (const mayPing of [true, false]) {
    const { term, requests } = termOf(true, mayPing)
    term.observerTouched(session, 4_000)
    term.revalidateFor(observer, 0n as SessionId, 0)
    assert.equal(requests().length, mayPing ? 2 : 0)
    term.answerPing(1)
    assert.deepEqual(requests(), ['touch 4000', 'receipt'])
  }
})
