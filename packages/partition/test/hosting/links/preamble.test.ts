import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { DialListener, PeerLink } from '@quorate/consensus/engine/peer-link'
import * as fc from 'fast-check'
import { LinkAcceptor } from '../../../src/hosting/links/link-acceptor.ts'
import {
  Answer,
  decodePreamble,
  encodePreamble,
  type Preamble,
  preambleLength,
} from '../../../src/hosting/links/preamble.ts'
import { LinkDialler } from '../../../src/hosting/links/link-dialler.ts'

const preambles = fc.record(
  {
    kind: fc.constantFrom('quorum', 'election', 'channel'),
    group: fc.nat(),
    serverId: fc.maxSafeNat(),
    layoutId: fc.maxSafeNat(),
  },
  { noNullPrototype: true },
)

/** Sends the chunks to an acceptor that runs every group but 9. */
function offer(chunks: readonly Uint8Array[], mayClaim = (_id: number) => true) {
  const seen = {
    answers: [] as number[],
    codes: [] as string[],
    isClosed: false,
    admitted: undefined as { preamble: Preamble; link: PeerLink } | undefined,
    expire: (): void => {},
  }
  const link: PeerLink = {
    queuedBytes: 0,
    write: (bytes, start, end) => seen.answers.push(...bytes.subarray(start, end)) > 0,
    pause() {},
    resume() {},
    close: () => (seen.isClosed = true),
    mayClaim,
  }
  const after = (_delayMs: number, run: () => void) => {
    seen.expire = run
    return { cancel: () => (seen.expire = () => {}) }
  }
  const environment = {
    clock: { nowMs: 0, after },
    report: ({ code }: { code: string }) => seen.codes.push(code),
  }
  const acceptor = new LinkAcceptor({ environment, timeoutMs: 1 })
  const listener = acceptor.accept(link, (preamble) => {
    if (preamble.group === 9) return undefined
    return (admitted) => {
      seen.admitted = { preamble, link: admitted }
      return { received() {}, drained() {}, closed() {} }
    }
  })
  for (const chunk of chunks) listener.received(chunk, 0, chunk.length)
  return seen
}

/** Dials a server that gives this answer. @returns the log codes, and then the outcome */
function dialAnswered(answer: number): string[] {
  const events: string[] = []
  const pending = { cancel() {} }
  const link: PeerLink = {
    queuedBytes: 0,
    mayClaim: () => true,
    write: () => true,
    pause() {},
    resume() {},
    close() {},
  }
  let connecting: DialListener | undefined
  const dial = (listener: DialListener) => ((connecting = listener), pending)
  const dialler = new LinkDialler({
    environment: {
      serverId: 1,
      clock: { nowMs: 0, after: () => pending },
      report: ({ code }) => void events.push(code),
    },
    peers: {
      dial: (_port, _id, listener) => dial(listener),
      dialChanges: (_id, listener) => dial(listener),
    },
    timeoutMs: 1,
  })
  dialler.dial(
    { kind: 'channel', group: 1, serverId: 2 },
    {
      opened: () => (events.push('opened'), { received() {}, drained() {}, closed() {} }),
      failed: () => void events.push('failed'),
    },
  )
  connecting!.opened(link).received(Uint8Array.of(answer), 0, 1)
  return events
}

describe('the preamble of a link', () => {
  const valid = encodePreamble({ kind: 'quorum', group: 1, serverId: 2, layoutId: 7 })

  it('reaches its group however it is split, and fixes the server ID', () => {
    const cuts = fc.nat(preambleLength - 1)
    const property = fc.property(preambles, cuts, (preamble, cut) => {
      fc.pre(preamble.group !== 9)
      const bytes = encodePreamble(preamble)
      const { admitted, answers } = offer([bytes.subarray(0, cut), bytes.subarray(cut)])
      assert.deepEqual([admitted?.preamble, answers], [preamble, [Answer.accepted]])
      assert.equal(admitted!.link.mayClaim(preamble.serverId), true)
      assert.equal(admitted!.link.mayClaim(preamble.serverId - 1), false)
    })
    fc.assert(property, { seed: 1 })
  })

  it('is either refused or read exactly after any byte has changed', () => {
    const changes = [fc.nat(preambleLength - 1), fc.nat(255)] as const
    const property = fc.property(preambles, ...changes, (preamble, at, byte) => {
      const bytes = encodePreamble(preamble).with(at, byte)
      const decoded = decodePreamble(bytes)
      if (typeof decoded === 'string') assert.notEqual(decoded, 'incomplete')
      else assert.deepEqual(encodePreamble(decoded), bytes)
    })
    fc.assert(property, { seed: 2, numRuns: 500 })
  })

  it('is missing from an unpartitioned server, which is refused with a log event', () => {
    const { isClosed, codes, answers } = offer([Uint8Array.of(0, 0, 0, 11)])
    assert.deepEqual([isClosed, codes, answers], [true, ['PARTITION_PEER_MISMATCH'], []])
  })

  it('is answered with the reason if its version or its group is unknown', () => {
    assert.deepEqual(offer([valid.with(15, 0x33)]).answers, [Answer.versionUnknown])
    const absent = offer([encodePreamble({ kind: 'channel', group: 9, serverId: 2, layoutId: 7 })])
    assert.deepEqual([absent.answers, absent.isClosed], [[Answer.groupAbsent], true])
  })

  it("is refused if the peer's credentials belong to another server", () => {
    const { isClosed, admitted } = offer([valid], (id) => id === 3)
    assert.deepEqual([isClosed, admitted], [true, undefined])
  })

  it('opens no link in version 1, but may then be repeated in version 2, as by release 0.9.0', () => {
    const version1 = valid.with(15, 0x31)
    assert.equal(offer([version1, version1]).admitted, undefined)
    const { answers, codes } = offer([version1, valid])
    assert.deepEqual([answers, codes], [[Answer.versionOutdated, Answer.accepted], []])
  })

  it('shows that a server is too old only if that server does not know version 2', () => {
    assert.deepEqual(dialAnswered(Answer.versionUnknown), ['PEER_TOO_OLD', 'failed'])
    assert.deepEqual(dialAnswered(Answer.groupAbsent), ['failed'])
    assert.deepEqual(dialAnswered(Answer.accepted), ['opened'])
  })

  it('must arrive in time', () => {
    const seen = offer([valid.subarray(0, 20)])
    assert.equal(seen.isClosed, false)
    seen.expire()
    assert.equal(seen.isClosed, true)
  })
})
