/** A joined ensemble requires the proof on its peer ports, also of a shadow. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { consensusLine } from '../../harness/consensus.ts'
import { JoinedCluster } from '../../harness/joined-cluster.ts'
import { quorate } from '../../harness/quorate-server.ts'

const timeout = 400_000

test('a shadow needs the join secret', { timeout }, async () => {
  await using cluster = new JoinedCluster({ configuration: [consensusLine('zab')] })
  const founder = await cluster.add()
  await founder.awaitServing()
  const words = [
    'shadow',
    `--server=${founder.address}`,
    `--data-dir=${join(cluster.directory, 'shadow')}`,
  ]
  const refused = await quorate.run(words)
  assert.equal(refused.status, 3)
  assert.match(refused.errors, /--join-secret-file.*SHADOW_REFUSED/)
  await using shadow = await quorate.start([...words, `--join-secret-file=${cluster.secretFile}`])
  await shadow.eventually('the leader', () => /Following server 1/.exec(shadow.errors) ?? undefined)
})
