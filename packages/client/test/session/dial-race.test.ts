import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setClient, useClient, world, zk } from '../support/fake-client.ts'

useClient('a,b,c')

const openLinks = () => world.links.filter(({ isClosed }) => !isClosed)

for (const stage of ['the TCP or TLS handshake', 'the connect request'])
  it(`passes over a server that does not answer ${stage}`, async () => {
    zk.connect()
    if (stage === 'the connect request') world.lastLink.open()
    await world.advance(1_000)
    await world.accept()
    assert.equal(zk.state, 'connected')
    assert.deepEqual(openLinks(), [world.links[1]])
  })

for (const call of ['get', 'addAuth'])
  it(`dials every server within the deadline of ${call}`, async () => {
    const limit = { deadlineMs: 400 }
    zk.connect()
    const result = call === 'get' ? zk.get('/a', limit) : zk.addAuth('digest', 'a:b', limit)
    result.catch(() => {})
    void zk.get('/a', { deadlineMs: 20_000 })
    await world.advance(200)
    assert.equal(new Set(openLinks().map(({ server }) => server.host)).size, 3)
  })

it('accepts the session of a slow server, and closes the later dials', async () => {
  zk.connect()
  await world.advance(9_000)
  world.links[0].accept({ id: 1n })
  await world.advance(5_000)
  assert.deepEqual([zk.state, zk.sessionId, world.links.length], ['connected', 1n, 3])
  assert.deepEqual(openLinks(), [world.links[0]])
})

it('keeps retrying a server that is down while another is silent', async () => {
  setClient('a,b')
  zk.connect()
  await world.advance(1_000)
  await world.dropConnection(100)
  assert.deepEqual(world.links[2].server, world.links[1].server)
  await world.dropConnection(0)
  world.links[0].accept()
  await world.advance(1_000)
  assert.deepEqual([zk.state, world.links.length], ['connected', 3])
})

it('dials a single name again only for a deadline, at most three times', async () => {
  setClient('a')
  zk.connect()
  await world.advance(3_000)
  assert.equal(world.links.length, 1)
  zk.get('/a', { deadlineMs: 400 }).catch(() => {})
  await world.advance(3_000)
  assert.equal(world.links.length, 3)
})

it('has one connection during a slow SASL exchange', async () => {
  setClient('a,b,c', { sasl: () => ({ answer: () => undefined }) })
  zk.connect()
  await world.advance(1_000)
  world.links[0].accept()
  await world.advance(8_000)
  assert.deepEqual(openLinks(), [world.links[0]])
  await world.advance(1_000)
  assert.ok(world.links[0].isClosed)
})

it('presents an existing session to one server at a time', async () => {
  await world.connect(zk)
  await world.dropConnection(100)
  zk.get('/a', { deadlineMs: 400 }).catch(() => {})
  await world.advance(9_000)
  assert.equal(world.links.length, 2)
})

it('passes over a silent server when it renews a session', async () => {
  setClient('a,b,c', { onExpired: 'renew' })
  await world.connect(zk)
  await world.loseSession()
  await world.advance(1_000)
  assert.equal(openLinks().length, 2)
})

for (const end of ['closes', 'gives up'])
  it(`leaves no socket or timer when it ${end}`, async () => {
    zk.connect()
    await world.advance(25_000)
    assert.equal(openLinks().length, 3)
    await (end === 'closes' ? zk.close() : world.advance(15_000))
    assert.deepEqual([openLinks(), world.alarmCount], [[], 0])
  })

it('dials another server at once when an overtaken dial fails', async () => {
  zk.connect()
  await world.advance(5_000)
  world.links[0].break()
  await world.advance(0)
  assert.equal(openLinks().length, 3)
})

it('does not overtake a read-only server during its login', async () => {
  setClient('a,b,c', { readOnly: true, sasl: () => ({ answer: () => undefined }) })
  await world.connect(zk, { readOnly: true })
  await world.advance(5_000)
  assert.equal(world.links.length, 1)
})
