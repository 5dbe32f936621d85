/** Servers of both kinds that have an address each in two networks: either network is enough. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { after, before, describe, test } from 'node:test'
import type { EnsembleMember, KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { LoopbackNetworks } from '../../harness/loopback-networks.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { acceptsConnections } from '../../harness/raw-client.ts'
import { assertEqualTrees } from './equal-trees.ts'
import { mixedOptions } from './mixed-options.ts'

/** The last leads. */
const mixes: readonly (readonly KindName[])[] = [
  ['apache', 'apache', 'quorate'],
  ['quorate', 'quorate', 'apache'],
]
const networkNumbers = [1, 2]
const timeout = 240_000
const recoveryTimeoutMs = 90_000
const writeTimeoutMs = 5_000

/** Whether the member acknowledges a write soon. */
function canWrite(member: EnsembleMember, path: string): Promise<boolean> {
  return Promise.race([tryCreate(member, path), delay(writeTimeoutMs, false, { ref: false })])
}

function describeMix(voters: readonly KindName[]): void {
  describe(
    `${voters.join(', ')} with two addresses each, the last leading`,
    { concurrency: 1 },
    () => {
      let networks: LoopbackNetworks
      let ensemble: Ensemble
      before(async () => {
        networks = await LoopbackNetworks.create(networkNumbers.length)
        const peerHosts = (id: number): readonly string[] =>
          networkNumbers.map((network) => networks.address(network, id))
        // Apache 3.8.0 looks for it in both places: here for its server lines, there for all else.
        const properties = { 'zookeeper.multiAddress.enabled': 'true' }
        const configuration = ['multiAddress.enabled=true']
        const options = mixedOptions({ voters, configuration, properties, peerHosts })
        ensemble = await Ensemble.start(options)
      })
      after(async () => {
        networks.dispose()
        await ensemble.dispose()
      })

      /** Every member serves, and writes through all of them are everywhere. */
      async function assertWorks(round: string): Promise<void> {
        for (const member of ensemble.members) {
          let attempt = 0
          const write = async () =>
            (await canWrite(member, `/${round}-${member.id}-${++attempt}`)) || undefined
          await member.program.eventually(
            `a write through ${member.name}, ${round}`,
            write,
            recoveryTimeoutMs,
          )
        }
        await ensemble.awaitServing()
        await assertEqualTrees(ensemble)
      }

      test('every server listens for elections at both addresses', { timeout }, async () => {
        for (const { id, settings } of ensemble.members)
          for (const network of networkNumbers)
            assert.ok(
              await acceptsConnections(settings.electionPort, {
                host: networks.address(network, id),
              }),
            )
      })

      test('the ensemble goes on when either network is cut', { timeout }, async () => {
        await assertWorks('whole')
        for (const network of networkNumbers) {
          await networks.cut(network)
          await assertWorks(`without-${network}`)
          await networks.heal()
          await assertWorks(`with-${network}-again`)
        }
      })

      test('a leader is elected over the network that is left', { timeout }, async () => {
        await networks.cut(1)
        const leader = await ensemble.awaitLeader()
        await leader.kill()
        const next = await ensemble.awaitLeader()
        assert.notEqual(next, leader)
        await leader.start()
        await ensemble.awaitServing()
        await assertWorks('elected')
        await networks.heal()
      })
    },
  )
}

describe('several addresses per server', { concurrency: 2 }, () => {
  for (const voters of mixes) describeMix(voters)
})
