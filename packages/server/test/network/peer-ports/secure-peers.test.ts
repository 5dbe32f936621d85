/** Servers that talk to each other over TLS, as far as dialling, accepting and links go: there are no keys for it in zoo.cfg yet. */
import assert from 'node:assert/strict'
import { type NetConnectOpts, type Socket } from 'node:net'
import { after, describe, it } from 'node:test'
import {
  type ConnectionOptions,
  connect as secureConnect,
  createServer,
  type Server,
} from 'node:tls'
import {
  ElectionConnections,
  FastLeaderElection,
  type HostPort,
  type Membership,
  type MembershipStore,
  type PeerLinkListener,
  parseMembership,
  zabDefaults,
} from '@quorate/consensus'
import {
  authority,
  firstClient,
  serverCertificate,
} from '../../../../client/test/support/certificates.ts'
import { readingSocket } from '../../../src/network/sockets/acceptance.ts'
import { Timers } from '../../../src/event-loop/timers.ts'
import { PeerDial } from '../../../src/network/peer-ports/peer-dial.ts'
import type { PeerSocketLink } from '../../../src/network/peer-ports/peer-socket-link.ts'
import { PeerSockets } from '../../../src/network/peer-ports/peer-sockets.ts'

const sockets = new PeerSockets({ keepAliveDelayMs: 10_000 })
const servers: Server[] = []
const timers = new Timers()
after(async () => {
  timers.cancelAll()
  await sockets.closeAll()
  for (const server of servers) await new Promise((resolve) => server.close(resolve))
})

const enter = (event: () => void): void => event()
const connectSecurely = (options: NetConnectOpts): Socket =>
  secureConnect({ ...options, ca: authority } as ConnectionOptions)

async function listen(
  accepted: (link: PeerSocketLink) => PeerLinkListener,
  identity = serverCertificate,
): Promise<HostPort> {
  const server = createServer({ ...identity, pauseOnConnect: true })
  servers.push(server)
  server.on('secureConnection', (socket) => {
    const link = sockets.adopt(socket, enter)
    link.attach(accepted(link))
    readingSocket(socket, (bytes, end) => link.receive(bytes, end))
  })
  server.on('tlsClientError', () => {})
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { host: '127.0.0.1', port: (server.address() as { port: number }).port }
}

class Voter {
  readonly leader = Promise.withResolvers<number>()
  readonly #election: FastLeaderElection
  readonly #connections: ElectionConnections

  constructor(serverId: number, memberships: MembershipStore, addressById: Map<number, HostPort>) {
    const clock = {
      get nowMs() {
        return performance.now()
      },
      after: (delayMs: number, run: () => void) => timers.after(delayMs, run),
    }
    this.#connections = new ElectionConnections({
      serverId,
      memberships,
      clock,
      electionAddresses: () => [addressById.get(serverId)!],
      saysAllAddresses: false,
      handshakeTimeoutMs: 5_000,
      dial: (id, listener) => {
        const addresses = [addressById.get(id)!]
        const parts = { addresses, connect: connectSecurely, timeoutMs: 5_000, sockets, enter }
        return new PeerDial(parts, listener)
      },
      received: (from, notification) => this.#election.received(from, notification),
      unreachable: (id) => this.#election.unreachable(id),
      lost: (id) => this.#election.connectionLost(id),
      report() {},
    })
    this.#election = new FastLeaderElection({
      serverId,
      options: zabDefaults,
      memberships,
      transport: this.#connections,
      clock,
      host: {
        decided: (_state, { leader }) => this.leader.resolve(leader),
        voterLeft() {},
        leaderLeft() {},
        membershipSeen() {},
      },
      report() {},
    })
  }

  accept(link: PeerSocketLink): PeerLinkListener {
    return this.#connections.accept(link)
  }

  start(): void {
    this.#election.start({ lastZxid: 0, currentEpoch: 0 })
  }
}

function storeOf(membership: Membership): MembershipStore {
  return { committed: membership, lastSeen: membership, setCommitted() {}, setLastSeen() {} }
}

const deaf: PeerLinkListener = { received() {}, drained() {}, closed() {} }

describe('servers over TLS', () => {
  it('elect a leader', async () => {
    const ids = [1, 2, 3]
    const lines = ids.map((id) => `server.${id}=127.0.0.1:${id}:1${id}`)
    const memberships = storeOf(parseMembership(lines.join('\n')))
    const addressById = new Map<number, HostPort>()
    const voters = ids.map((id) => new Voter(id, memberships, addressById))
    for (const [i, voter] of voters.entries())
      addressById.set(ids[i], await listen((link) => voter.accept(link)))
    for (const voter of voters) voter.start()
    assert.deepEqual(await Promise.all(voters.map(({ leader }) => leader.promise)), [3, 3, 3])
  })

  it('do not take one for a peer that has no certificate for its address', async () => {
    const stranger = await listen(() => deaf, firstClient)
    const outcome = Promise.withResolvers<string>()
    const opened = (): PeerLinkListener => {
      outcome.resolve('it was taken for one')
      return deaf
    }
    const addresses = [stranger]
    const parts = { addresses, connect: connectSecurely, timeoutMs: 5_000, sockets, enter }
    assert.ok(new PeerDial(parts, { opened, failed: outcome.resolve }))
    assert.match(await outcome.promise, /127\.0\.0\.1:\d+: .*(certificate|altnames)/i)
  })
})
