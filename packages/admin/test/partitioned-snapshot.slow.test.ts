import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { test } from 'node:test'
import { consensusEngines, consensusLine } from '../../../harness/consensus.ts'
import type { PartitionHost } from '../../server/src/partitions/partition-host.ts'
import { createEnsemble } from '../../../harness/in-process-ensemble.ts'
import { create, placed, untilGroupsServe } from '../../server/test/partitions/placed-units.ts'
import type { AdminContext } from '../src/admin-context.ts'
import { stopWrites, writePartitionedSnapshot } from '../src/snapshots/partitioned-snapshot.ts'
import { until } from '../../../harness/wait.ts'

for (const engine of consensusEngines)
  test(`a merge survives a change of the ${engine} leader at each of its steps`, async (t) => {
    const lines = [
      'quorate.partitions=/t/*',
      'quorate.partitions.groups=1',
      'quorate.partitions.balanceIntervalMs=3600000',
      consensusLine(engine),
    ]
    const ensemble = await createEnsemble(t, lines.join('\n'))
    for (const id of ensemble.ids) await ensemble.start(id)
    const server = ensemble.server(1)
    await untilGroupsServe(server, 1)
    await create(server, '/t', '/t/a')
    await placed(server, ['/t/a'])
    const host = server.parts!.core.partitions as PartitionHost
    const context = {
      config: ensemble.config(1),
      closing: t.signal,
      requireParts: () => server.parts,
    } as AdminContext

    const startTransfer = () =>
      until(async () => {
        const leaderId = (await host.call(1, 'status', {}))?.leaderId
        if (leaderId === undefined) return false
        const args = { to: leaderId === 2 ? 3 : 2 }
        return (await host.call(1, 'transferLeadership', args, leaderId)) !== undefined
      })
    const steps = new Set<string>(['stopWrites', 'pauseWrites', 'readImage'])
    const { groups } = host.node
    const call = groups.call.bind(groups)
    groups.call = (group, name, ...rest) => {
      if (group === 1 && steps.delete(name))
        void startTransfer().then(() => host.enter(() => call(group, name, ...rest)))
      else call(group, name, ...rest)
    }

    await stopWrites(context, true)
    const { path } = await writePartitionedSnapshot(context)
    assert.ok(statSync(path).size > 0)
    await assert.rejects(create(server, '/t/a/refused'))
    steps.add('stopWrites')
    await stopWrites(context, false)
    await create(server, '/t/a/accepted')
    assert.deepEqual([...steps], [])
  })
