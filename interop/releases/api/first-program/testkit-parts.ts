/** Uses the test kit as a program for 0.1.0 does. */
import { startEnsemble, startInMemoryServer } from '@quorate/testkit'
import { type Parts, same, soon } from './part.ts'

export const testkitParts: Parts = {
  'server faults': async ({ other, server }) => {
    await other.create('/once')
    const write = other.create('/once/n-', '', { sequential: true })
    server.cutConnections(other)
    await write
    await server.kill()
    same(server.isRunning, false)
    await server.start()
    same([await other.children('/once'), server.mode], [['n-0000000000'], 'standalone'])
  },

  'virtual time': async () => {
    const memory = await startInMemoryServer()
    const zk = await memory.client({ timeout: 30_000 })
    await zk.create('/m', '', { ephemeral: true })
    memory.isolate(zk)
    await memory.advance(10_000)
    same(await (await memory.client()).get('/m'), '')
    await memory.advance(30_000)
    same(await (await memory.client()).exists('/m'), null)
    await memory.close()
  },

  ensemble: async () => {
    const ensemble = await startEnsemble(3)
    const zk = await ensemble.client({ onExpired: 'renew' })
    await zk.create('/order', 'coffee')
    const leader = await ensemble.leader()
    await leader.kill()
    same([(await ensemble.leader()) !== leader, await zk.get('/order')], [true, 'coffee'])
    await leader.start()
    await ensemble.settled()
    void ensemble.partition([leader])
    await ensemble.settled()
    same(leader.mode, undefined)
    void ensemble.heal()
    await ensemble.settled()
    await soon(
      () => ensemble.members.map(({ mode }) => String(mode)).toSorted(),
      ['follower', 'follower', 'leader'],
    )
    await ensemble.close()
  },
}
