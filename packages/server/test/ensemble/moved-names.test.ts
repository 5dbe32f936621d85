/** When a server's name resolves to a new address, its peers reach it without a restart. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, type LookupFunction, type NetConnectOpts } from 'node:net'
import { join } from 'node:path'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { type Machine, thisMachine } from '../../src/machine.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { freePorts } from '../../../../harness/ports.ts'
import { temporaryDirectory } from '../server-fixture.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

const root = temporaryDirectory()

const ids = [1, 2, 3] as const

/** What the name service says. */
const addressByName = new Map(ids.map((id) => [nameOf(id), `127.0.0.${id}`]))

function nameOf(id: number): string {
  return `server-${id}.example`
}

const lookup: LookupFunction = (name, { all }, answer) => {
  const address = addressByName.get(name)!
  setImmediate(() => {
    if (all === true) answer(null, [{ address, family: 4 }])
    else answer(null, address, 4)
  })
}

const machine: Machine = {
  ...thisMachine,
  connect: (_id, options) => connect({ ...options, lookup } as NetConnectOpts),
}

it('followers reach a leader whose name resolves to a new address', async (t) => {
  const [quorum, election] = await freePorts(2)
  const servers = new Map<number, RunningServer>()
  const logs = new Map(ids.map((id) => [id as number, new LineLog()]))

  /** Each knows itself by its address, and the others by their names. */
  async function start(id: number): Promise<void> {
    const directory = join(root, `server${id}`)
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, 'myid'), String(id))
    const hostOf = (other: number): string =>
      other === id ? addressByName.get(nameOf(id))! : nameOf(other)
    const lines = ids.map((other) => `server.${other}=${hostOf(other)}:${quorum}:${election}`)
    const settings = ['clientPort=0', 'clientPortAddress=127.0.0.1', 'tickTime=200']
    const limits = ['initLimit=20', 'syncLimit=10']
    const text = [`dataDir=${directory}`, ...settings, ...limits, ...lines].join('\n')
    const { config } = resolveConfig({ file: { path: join(directory, 'zoo.cfg'), text } })
    const server = await startServer({ config, log: logs.get(id)!, machine })
    t.after(() => server.stop())
    servers.set(id, server)
  }

  const stop = (id: number): Promise<void> => servers.get(id)!.stop()

  /** Waits until these servers serve under this leader, in a term that starts after this call. */
  async function led(by: number, whom: readonly number[], act: () => Promise<void>) {
    const from = new Map(whom.map((id) => [id, logs.get(id)!.lines.length]))
    await act()
    const where = ({ fields }: { readonly fields?: Readonly<Record<string, unknown>> }): boolean =>
      fields?.['leaderId'] === by
    for (const id of whom) await logs.get(id)!.until('TERM_STARTED', { from: from.get(id)!, where })
  }

  await led(3, [1, 3], async () => {
    await start(3)
    await start(1)
  })
  await led(3, [2], () => start(2))
  await led(2, [1, 2], () => stop(3))
  addressByName.set(nameOf(3), '127.0.0.13')
  await led(2, [3], () => start(3))
  await led(3, [1, 3], () => stop(2))
  const client = await RawSession.open(servers.get(1)!.port)
  assert.equal((await client.create('/a', 'through a follower')).err, 0)
})
