import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { afterEach, describe, it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import type { Member } from '@quorate/consensus/quorum/member'
import { parseServerLine } from '@quorate/consensus/quorum/server-line'
import { ClientPort } from '../../src/network/client-port/client-port.ts'
import { OwnPorts } from '../../src/ensemble/own-ports.ts'
import { clientPortOptionsOf } from '../../src/lifecycle/server-options.ts'
import { silentHandler } from '../network/client-port/silent-handler.ts'
import { freePorts } from '../../../../harness/ports.ts'
import { until } from '../../../../harness/wait.ts'
import { testPeerPort } from '../network/peer-ports/test-peer-port.ts'

const opened: OwnPorts[] = []
const occupants: Server[] = []
afterEach(() => {
  for (const ports of opened.splice(0)) ports.close()
  for (const occupant of occupants.splice(0)) occupant.close()
})

function memberAt(quorum: number, election: number, client: number): Member {
  return parseServerLine(1, `127.0.0.1:${quorum}:${election};127.0.0.1:${client}`)
}

/** Opens the ports of a member, and exposes the outcome of their next move. */
async function open(own: Member, { bindAttemptsMax }: { readonly bindAttemptsMax: number }) {
  const { config } = resolveConfig({ file: undefined })
  const client = new ClientPort(
    { ...clientPortOptionsOf(config), address: '127.0.0.1', port: own.clientAddress!.port },
    silentHandler,
  )
  const moved = Promise.withResolvers<number>()
  const moveFailed = Promise.withResolvers<Error>()
  const ports = new OwnPorts({
    observerMasterUnavailable: assert.ifError,
    election: testPeerPort({ name: 'election', bindAttemptsMax }),
    quorum: testPeerPort({ name: 'quorum', bindAttemptsMax }),
    observerMaster: testPeerPort({ name: 'observer master' }),
    observerMasterPort: 0,
    client,
    moved: ({ port }) => moved.resolve(port),
    moveFailed: moveFailed.resolve,
  })
  opened.push(ports)
  await ports.open(own)
  return { ports, moved: moved.promise, moveFailed: moveFailed.promise }
}

/** Another process has the port. */
async function occupy(port: number): Promise<void> {
  const server = createServer()
  occupants.push(server)
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  const [outcome] = await Promise.allSettled([once(socket, 'connect')])
  socket.destroy()
  return outcome.status === 'fulfilled'
}

describe('OwnPorts', () => {
  it('moves the peer ports even if the new client port is in use', async () => {
    const [quorum, election, client, quorum2, election2, taken] = await freePorts(6)
    const { ports, moveFailed } = await open(memberAt(quorum, election, client), {
      bindAttemptsMax: 1,
    })
    await occupy(taken)
    ports.follow(memberAt(quorum2, election2, taken))
    assert.match((await moveFailed).message, /client port/)
    assert.match((await moveFailed).message, new RegExp(`keeps its old client port ${client}`))
    await until(() => isOpen(client))
    await until(() => isOpen(election2))
    await until(() => isOpen(quorum2))
  })

  it('follows a new membership while it still retries an address of the previous one', async () => {
    const [quorum, election, client, quorum2, election2, taken] = await freePorts(6)
    const { ports, moved } = await open(memberAt(quorum, election, client), { bindAttemptsMax: 0 })
    await occupy(taken)
    ports.follow(memberAt(quorum, taken, client))
    ports.follow(memberAt(quorum2, election2, client))
    await until(() => isOpen(election2))
    await until(() => isOpen(quorum2))
    assert.equal(await moved, client)
  })
})
