import assert from 'node:assert/strict'
import { createHmac, randomUUID } from 'node:crypto'
import { test } from 'node:test'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import * as fc from 'fast-check'
import { handshakesMax, ProofGate } from '../../src/peer-proof/proof-gate.ts'
import { ProofPolicy, type ProofPolicyOptions } from '../../src/peer-proof/proof-policy.ts'

const optional = { stored: undefined }
const cipher = {
  nonce: () => randomUUID(),
  sign: (key: string, text: string) => createHmac('sha256', key).update(text).digest('hex'),
}

/** One end of a link, with the gate's side and the engine's. */
class End implements PeerLink {
  readonly queuedBytes = 0
  listener!: PeerLinkListener
  /** What the engine has received. Undefined until it has the link. */
  admitted: string | undefined
  isClosed = false
  #output = ''

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.#output += Buffer.from(bytes).toString('latin1', start, end)
    return true
  }
  pause(): void {}
  resume(): void {}
  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {
    this.isClosed = true
  }

  /** @returns what has been written since the last call */
  feed(text = '', chunkSize = Infinity): string {
    const bytes = Buffer.from(text, 'latin1')
    for (let at = 0; at < bytes.length; at += chunkSize)
      this.listener.received(bytes, at, Math.min(bytes.length, at + chunkSize))
    const output = this.#output
    this.#output = ''
    return output
  }

  readonly admit = (): PeerLinkListener => {
    this.admitted = ''
    return {
      received: (bytes, start, end) =>
        (this.admitted += Buffer.from(bytes).toString('latin1', start, end)),
      drained() {},
      closed() {},
    }
  }
}

function server(serverId: number, options: Partial<ProofPolicyOptions> = {}) {
  const stored = { isRequired: true, keys: [] }
  const policy = new ProofPolicy({
    serverId,
    clusterId: 'shop',
    key: 'sesame',
    stored,
    cipher,
    ...options,
  })
  const timers = new Set<() => void>()
  const after = (_delayMs: number, run: () => void) => {
    timers.add(run)
    return { cancel: () => void timers.delete(run) }
  }
  const gate = new ProofGate(policy, {
    clock: { after },
    timeoutMs: 1,
    proofFailed: () => {},
    log: { write() {} },
  })
  const failures: string[] = []
  const connects: ((end: End) => void)[] = []
  const accept = (port = 'quorum'): End => {
    const end = new End()
    end.listener = gate.accept(port, end, end.admit)
    return end
  }
  const connected = (): End => {
    const end = new End()
    connects.shift()!(end)
    return end
  }
  const dial = (): End => {
    gate.dial(
      { serverId: 2, port: 'quorum' },
      { opened: (link) => (link as End).admit(), failed: (reason) => failures.push(reason) },
      (listener) => {
        connects.push((end) => (end.listener = listener.opened(end)))
        return { cancel() {} }
      },
    )
    return connected()
  }
  return { policy, gate, timers, failures, connects, accept, connected, dial }
}

function shake(near: End, far: End, chunkSize?: number): readonly [string, string, string] {
  const call = near.feed()
  const challenge = far.feed(call, chunkSize)
  const response = near.feed(challenge, chunkSize)
  far.feed(`${response}vote`, chunkSize)
  return [call, challenge, response]
}

test('members link in one round trip without sending the key, however the bytes are split', () => {
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 300 }), (chunkSize) => {
      const first = server(1)
      const second = server(2)
      const near = first.dial()
      const far = second.accept()
      assert.doesNotMatch(shake(near, far, chunkSize).join(), /sesame/)
      assert.deepEqual(
        [near.admitted, far.admitted, first.timers.size, second.timers.size],
        ['', 'vote', 0, 0],
      )
    }),
  )
})

for (const [difference, far, reason] of [
  ['ensemble', server(2, { ...optional, clusterId: 'trial' }).accept(), /another ensemble/],
  ['secret', server(2, { key: 'other' }).accept(), /join secret/],
  ['ID', server(1).accept(), /another member/],
  ['port', server(2).accept('election'), /or port/],
] as const)
  test(`a server with another ${difference} gives no proof, and is not dialled without one`, () => {
    const first = server(1, optional)
    const near = first.dial()
    assert.doesNotMatch(shake(near, far)[1], /proofs/)
    assert.match(first.failures.join(), reason)
    assert.deepEqual(
      [near.admitted, far.admitted, far.isClosed, first.connects],
      [undefined, undefined, true, []],
    )
  })

test('replayed and reflected lines admit nobody', () => {
  const first = server(1)
  const second = server(2)
  const [call, challenge, response] = shake(first.dial(), second.accept())
  const ends = [second.accept(), second.accept(), first.dial(), first.dial()] as const
  ends[0].feed(call + response)
  ends[1].feed(ends[1].feed(call))
  ends[2].feed(challenge)
  ends[3].feed(ends[3].feed())
  for (const end of ends) assert.deepEqual([end.admitted, end.isClosed], [undefined, true])
})

test('malformed and endless lines close the link', () => {
  const line = fc.oneof(
    fc.string(),
    fc.json(),
    fc.json().map((body) => JSON.stringify({ body, proofs: [''] })),
  )
  fc.assert(
    fc.property(
      line,
      fc.constantFrom('', '?quorate/proof '),
      fc.constantFrom('\n', ' '.repeat(1_024)),
      (text, prefix, rest) => {
        for (const end of [server(2).accept(), server(1).dial()]) {
          end.feed(prefix + text + rest)
          assert.deepEqual([end.admitted, end.isClosed], [undefined, true])
        }
      },
    ),
  )
})

test('Apache ZooKeeper has links only while the proof is optional', () => {
  const lenient = server(1, optional)
  const strict = server(1)
  for (const each of [lenient, strict]) each.dial().listener.closed('reset')
  assert.deepEqual([strict.connects.length, strict.failures.length], [0, 1])
  const near = lenient.connected()
  const far = lenient.accept()
  far.feed('?quorate/1 {}\n', 1)
  assert.deepEqual([near.feed(), near.admitted, far.admitted], ['', '', '?quorate/1 {}\n'])
  lenient.gate.closeWeakLinks()
  assert.ok(near.isClosed && far.isClosed)
})

test('a previous key links members, but only the newest or a certificate counts as proved', () => {
  const changed = { key: 'new', stored: { isRequired: true, keys: ['sesame'] } }
  const certified = { isCertified: () => true }
  for (const [a, b, count] of [
    [changed, {}, 0],
    [{}, changed, 0],
    [changed, changed, 1],
    [certified, { ...certified, key: undefined }, 1],
  ] as const) {
    const first = server(1, a)
    const second = server(2, b)
    const far = second.accept()
    shake(first.dial(), far)
    assert.deepEqual(
      [far.admitted, first.policy.provenIds.size, second.policy.provenIds.size],
      ['vote', count, count],
    )
  }
})

test('handshakes are bounded in number and time', () => {
  const { accept, dial, timers, failures } = server(1)
  const ends = [...Array.from({ length: handshakesMax + 1 }, () => accept()), dial()]
  assert.equal(ends.map(({ isClosed }) => isClosed).lastIndexOf(true), 0)
  for (const run of timers) run()
  assert.ok(ends.every(({ isClosed }) => isClosed))
  assert.deepEqual(failures, ['no answer within 1 ms'])
})
