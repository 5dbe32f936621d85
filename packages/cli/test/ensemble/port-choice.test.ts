import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, Server } from 'node:net'
import { afterEach, describe, it } from 'node:test'
import { setImmediate as immediate } from 'node:timers/promises'
import { freePort } from '../../../../harness/ports.ts'
import { PortChoice } from '../../src/ensemble/port-choice.ts'

describe('port choice', () => {
  const ports = new PortChoice()
  const others = new PortChoice()
  afterEach(() => Promise.all([ports.release(), others.release()]))

  it('finds no port twice', async () => {
    const found = [await ports.takeAny(0), await ports.takeAny(0), await ports.takeAny(0)]
    assert.equal(new Set(found).size, 3)
  })

  it('takes the preferred port when it is free', async () => {
    const port = await freePort()
    assert.equal(await ports.takeAny(port), port)
  })

  it('takes another port when the preferred one is taken', async () => {
    const port = await others.takeAny(0)
    assert.notEqual(await ports.takeAny(port), port)
  })

  it('does not reserve the port of another ensemble whose server is not listening', async () => {
    const port = await others.reserve(() => 0)
    await others.release()
    const proposals = [port]
    assert.notEqual(await ports.reserve(() => proposals.pop() ?? 0), port)
    await ports.release()
    assert.equal(await others.take(port), true)
  })

  it('says whether a port is free', async () => {
    const port = await others.takeAny(await freePort())
    assert.equal(await ports.take(port), false)
    await others.release()
    assert.equal(await ports.take(port), true)
  })

  it('lets go of a port that a client has connected to meanwhile', { timeout: 5_000 }, async () => {
    const client = connect(await ports.takeAny(0), '127.0.0.1')
    client.on('error', () => {})
    await once(client, 'connect')
    // After two iterations, the connection has also been accepted.
    await immediate()
    await immediate()
    await ports.release()
    client.destroy()
  })

  it('says what is wrong with a port that this user may not open', async ({ mock }) => {
    mock.method(Server.prototype, 'listen', function refuse(this: Server) {
      const error = Object.assign(new Error('listen EACCES 127.0.0.1:80'), { code: 'EACCES' })
      setImmediate(() => this.emit('error', error))
      return this
    })
    await assert.rejects(ports.take(80), {
      code: 'ENSEMBLE_PORT_TAKEN',
      message: /Cannot open 127\.0\.0\.1:80 .*EACCES.*--client-port/,
    })
  })
})
