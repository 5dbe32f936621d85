/** The handshake on links in memory, where the test decides how the bytes are split and when time passes. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate as settled } from 'node:timers/promises'
import type { PeerPort } from '@quorate/consensus/engine/engine'
import type { Dialling, PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { encodeElectionHello } from '@quorate/protocol/peer/election-hello'
import { encodeQuorumAuthPacket } from '@quorate/protocol/peer/quorum-auth-packet'
import {
  handshakesMax,
  type PeerLogins,
  SaslAuthentication,
  servicePrincipalAt,
} from '../../src/peer-sasl/sasl-authentication.ts'
import { quorumService } from '../../src/peer-sasl/peer-sasl.ts'
import { digestMd5Client, DigestMd5Server } from '../../src/sasl/digest-md5.ts'
import { jaasSection, parseJaas } from '../../src/sasl/jaas.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { peerJaas } from './peer-jaas.ts'

const timeoutMs = 5_000
const hello = Buffer.from(
  encodeElectionHello({ version: 'oneAddress', serverId: 1, addresses: [{ host: 'a', port: 1 }] }),
)
const payload = Buffer.from('bytes for the engine')
const start = encodeQuorumAuthPacket('in-progress', new Uint8Array(0))
const principalHostOf = (host: string): Promise<string> => Promise.resolve(`${host}.example`)

/** One end of a connection, and the engine behind it. */
class End implements PeerLink {
  readonly queuedBytes = 0
  readonly remoteAddress = '127.0.0.1'
  readonly written: Buffer[] = []
  listener!: PeerLinkListener
  isClosed = false
  isPaused = false
  /** Undefined until the engine has the link. */
  engineInput: Buffer | undefined
  engineCloses = 0
  failures: string[] = []

  write(bytes: Uint8Array, from: number, to: number): boolean {
    this.written.push(Buffer.from(bytes.subarray(from, to)))
    return true
  }
  pause(): void {
    this.isPaused = true
  }
  resume(): void {
    this.isPaused = false
  }
  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {
    this.isClosed = true
  }

  readonly admit = (): PeerLinkListener => {
    this.engineInput = Buffer.alloc(0)
    return {
      received: (bytes, from, to) => {
        this.engineInput = Buffer.concat([this.engineInput!, bytes.subarray(from, to)])
      },
      drained: () => {},
      closed: () => void this.engineCloses++,
    }
  }

  async feed(bytes: Uint8Array, chunkLength = bytes.length): Promise<void> {
    for (let at = 0; at < bytes.length; at += chunkLength) {
      this.listener.received(bytes, at, Math.min(at + chunkLength, bytes.length))
      await settled()
    }
  }
}

class Member {
  readonly log = new LineLog()
  readonly #sasl: SaslAuthentication

  constructor(logins: Partial<PeerLogins> = {}, password = 'secret', memberHosts = ['Zk1']) {
    const section = jaasSection(parseJaas(peerJaas(password), 'jaas.conf'), 'QuorumLearner')
    this.#sasl = new SaslAuthentication(
      {
        isRequiredOfPeers: true,
        principalHostOf: undefined,
        newServer: () => new DigestMd5Server(new Map([['peer', 'secret']]), quorumService),
        newClient: digestMd5Client(section, quorumService),
        ...logins,
      },
      {
        hasElectionHello: true,
        memberHosts: () => memberHosts,
        timeoutMs,
        enter: (event) => event(),
        log: this.log,
      },
    )
  }

  get lastLine(): string {
    const line = this.log.lines.at(-1)
    return `${line?.code} ${line?.message}`
  }

  accept(port: PeerPort = 'quorum'): End {
    const end = new End()
    end.listener = this.#sasl.accept(port, end, end.admit)
    return end
  }

  dial(port: PeerPort = 'quorum'): End & Dialling {
    const end = new End()
    const listener = {
      ...(port === 'election' && { initialMessage: () => hello }),
      opened: end.admit,
      failed: (reason: string) => void end.failures.push(reason),
    }
    const dialling = this.#sasl.dial({ serverId: 2, port, host: 'b' }, listener, (heard) => {
      end.listener = heard.opened(end)
      return { cancel: () => {} }
    })
    return Object.assign(end, dialling)
  }
}

/** Carries bytes both ways until neither end writes. @returns what the first end sent */
async function converse(dialled: End, accepted: End, chunkLength?: number): Promise<Buffer> {
  const sent: Buffer[] = []
  await settled()
  while (dialled.written.length > 0) {
    sent.push(Buffer.concat(dialled.written.splice(0)))
    await accepted.feed(sent.at(-1)!, chunkLength)
    await dialled.feed(Buffer.concat(accepted.written.splice(0)), chunkLength)
  }
  return Buffer.concat(sent)
}

function assertRefused(server: Member, end: End, reason: RegExp): void {
  assert.deepEqual([end.engineInput, end.isClosed], [undefined, true])
  assert.match(server.lastLine, /^PEER_SASL_REFUSED Refused a peer at 127\.0\.0\.1/)
  assert.match(server.lastLine, reason)
}

describe('accepting a peer', () => {
  for (const port of ['election', 'quorum', 'observer-master'] as const)
    it(`hides the handshake from both engines on the ${port} port, however it is split`, async () => {
      for (const chunkLength of [1, 7, 4_096]) {
        const dialled = new Member().dial(port)
        const accepted = new Member().accept(port)
        await converse(dialled, accepted, chunkLength)
        await accepted.feed(payload)
        await dialled.feed(payload)
        const expected = port === 'election' ? Buffer.concat([hello, payload]) : payload
        assert.deepEqual([accepted.engineInput, dialled.engineInput], [expected, payload])
      }
    })

  it('refuses a wrong password, and both servers say so', async () => {
    const client = new Member({}, 'guess')
    const server = new Member()
    const dialled = client.dial('election')
    const accepted = server.accept('election')
    await converse(dialled, accepted)
    assertRefused(server, accepted, /claims to be server 1 .* password is wrong/)
    assert.deepEqual([dialled.engineInput, dialled.failures.length], [undefined, 1])
    assert.match(client.lastLine, /^PEER_SASL_FAILED .*refused this server's credentials/)
  })

  it('logs only the first success of a peer on the quorum port', async () => {
    const server = new Member()
    for (const port of ['quorum', 'election', 'quorum', 'election'] as const)
      await converse(new Member().dial(port), server.accept(port))
    assert.deepEqual(
      server.log.lines.map(({ message }) => /(\w+) port authenticated/.exec(message)?.[1]),
      ['quorum', 'election', 'election'],
    )
  })

  it('refuses a recorded handshake', async () => {
    const server = new Member()
    const recorded = await converse(new Member().dial(), server.accept())
    const replayed = server.accept()
    await replayed.feed(Buffer.concat([recorded, payload]))
    assertRefused(server, replayed, /replayed/)
  })

  it('keeps the initial message of a peer without SASL from the engine', async () => {
    const server = new Member()
    const voting = server.accept('election')
    await voting.feed(Buffer.concat([hello, payload]))
    assertRefused(server, voting, /did not attempt SASL/)
    const askingForCallBack = server.accept('election')
    await askingForCallBack.feed(hello)
    askingForCallBack.listener.closed('the peer closed the connection')
    await settled()
    assertRefused(server, askingForCallBack, /did not attempt SASL/)
  })

  it('refuses an oversized token from its header, even if SASL is optional', async () => {
    const server = new Member({ isRequiredOfPeers: false })
    const end = server.accept()
    await end.feed(encodeQuorumAuthPacket('in-progress', new Uint8Array(65_537)).subarray(0, 16))
    assertRefused(server, end, /length 65537; the limit is 65536/)
  })

  it('gives up after five challenges', async () => {
    const endless = { evaluate: () => ({ isComplete: false, token: payload }) as const }
    const server = new Member({ newServer: () => endless })
    const end = server.accept()
    await end.feed(Buffer.concat(Array.from({ length: 9 }, () => start)))
    assertRefused(server, end, /after 5 challenges/)
    assert.equal(end.written.length, 6)
  })

  it('closes a stalled handshake at the deadline, and a silent connection without a warning', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const server = new Member()
    const stalled = server.accept()
    const silent = server.accept()
    await stalled.feed(start)
    t.mock.timers.tick(timeoutMs)
    await settled()
    assertRefused(server, stalled, /within 5000 ms/)
    assert.deepEqual([silent.isClosed, server.log.lines.length], [true, 1])
  })

  it('neither admits nor warns about a peer that hangs up midway', async () => {
    const server = new Member({ isRequiredOfPeers: false })
    const end = server.accept('election')
    await end.feed(Buffer.concat([hello, start]))
    end.listener.closed('the peer closed the connection')
    await settled()
    assert.deepEqual([end.engineInput, server.log.lines], [undefined, []])
  })

  it('closes the oldest of too many handshakes', async () => {
    const server = new Member({ isRequiredOfPeers: false })
    const oldest = server.accept('election')
    await oldest.feed(hello)
    const others = Array.from({ length: handshakesMax }, () => server.accept())
    await settled()
    assertRefused(server, oldest, /more than 256/)
    assert.ok(others.every(({ isClosed }) => !isClosed))
  })

  it('admits only Kerberos principals whose host is in the membership', async () => {
    for (const [authorizationId, isAdmitted] of [
      ['zkquorum/zk1.example@REALM', true],
      ['zkquorum/zk9.example@REALM', false],
      ['zk1.example@REALM', false],
      ['alice@zk1.example', false],
      [String.raw`alice\/zk1.example@REALM`, false],
      ['zkquorum/zk1.example/admin@REALM', false],
    ] as const) {
      const step = { isComplete: true, token: null, authorizationId } as const
      const server = new Member({ principalHostOf, newServer: () => ({ evaluate: () => step }) })
      const end = server.accept()
      await end.feed(start)
      assert.equal(end.engineInput !== undefined, isAdmitted, authorizationId)
      assert.equal(end.written[0].readInt32BE(8), isAdmitted ? 1 : -1)
    }
  })

  it('admits a principal while the lookup for another member hangs', async () => {
    const step = { isComplete: true, token: null, authorizationId: 'zk/zk1.example@R' } as const
    const logins = {
      principalHostOf: (host: string) =>
        host === 'zk1' ? principalHostOf(host) : new Promise<string>(() => {}),
      newServer: () => ({ evaluate: () => step }),
    }
    const end = new Member(logins, 'secret', ['silent', 'zk1']).accept()
    await end.feed(start)
    assert.notEqual(end.engineInput, undefined)
  })
})

describe('accepting a peer while SASL is optional', () => {
  it('passes on everything that a peer without SASL sends', async () => {
    const server = new Member({ isRequiredOfPeers: false })
    const end = server.accept('election')
    await end.feed(Buffer.concat([hello, payload]), 3)
    assert.deepEqual(end.engineInput, Buffer.concat([hello, payload]))
    assert.match(server.lastLine, /^PEER_SASL_UNAUTHENTICATED/)
  })

  it('passes on an initial message that is followed by a close or by silence', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const server = new Member({ isRequiredOfPeers: false })
    const closing = server.accept('election')
    const quiet = server.accept('election')
    await closing.feed(hello)
    await quiet.feed(hello)
    closing.listener.closed('the peer closed the connection')
    t.mock.timers.tick(timeoutMs)
    await settled()
    assert.deepEqual([closing.engineInput, closing.engineCloses], [hello, 1])
    assert.deepEqual([quiet.engineInput, quiet.engineCloses], [hello, 0])
  })

  it('keeps the connection after a wrong password, with a warning', async () => {
    const server = new Member({ isRequiredOfPeers: false })
    const accepted = server.accept()
    await converse(new Member({}, 'guess').dial(), accepted)
    assert.equal(accepted.engineInput?.length, 0)
    assert.match(server.lastLine, /^PEER_SASL_UNAUTHENTICATED .*failed SASL/)
  })
})

describe('connecting to a peer', () => {
  it('does not trust a success without proof', async () => {
    const challenge = new DigestMd5Server(new Map(), quorumService).evaluate(new Uint8Array(0))
    const challenged = encodeQuorumAuthPacket('in-progress', challenge.token!)
    for (const answer of [
      [encodeQuorumAuthPacket('success', undefined)],
      [challenged, encodeQuorumAuthPacket('success', undefined)],
      [challenged, encodeQuorumAuthPacket('success', Buffer.from(`rspauth=${'0'.repeat(32)}`))],
      [],
    ]) {
      const end = new Member().dial()
      await end.feed(Buffer.concat([...answer, payload]))
      assert.deepEqual([end.engineInput, end.isClosed, end.failures.length], [undefined, true, 1])
    }
  })

  it('fails at the deadline and buffers little while the mechanism waits', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const dispose = t.mock.fn()
    const waiting = { isComplete: false, evaluate: () => new Promise<null>(() => {}), dispose }
    const end = new Member({ newClient: () => waiting }).dial()
    await end.feed(new Uint8Array(131_072))
    assert.ok(end.isPaused)
    t.mock.timers.tick(timeoutMs)
    assert.equal(dispose.mock.callCount(), 1)
    assert.match(end.failures.join('\n'), /^SASL authentication failed: .* 5000 ms \(cnxTimeout\)$/)
  })

  it('reports nothing after it is cancelled', async () => {
    const client = new Member()
    const end = client.dial()
    await settled()
    end.cancel()
    await converse(end, new Member().accept())
    assert.deepEqual([end.isClosed, end.engineInput, end.failures], [true, undefined, []])
    assert.deepEqual(client.log.lines, [])
  })

  it('replaces _HOST only where it is the whole host', () => {
    const patterns = ['zk/_HOST', 'zk/_HOST@R', 'zk/fixed', 'zk/_HOSTS', '_HOST']
    assert.deepEqual(
      patterns.map((pattern) => servicePrincipalAt(pattern, 'Zk1')),
      ['zk/zk1', 'zk/zk1@R', 'zk/fixed', 'zk/_HOSTS', '_HOST'],
    )
  })
})
