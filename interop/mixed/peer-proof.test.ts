/** A joined ensemble requires the proof on its peer ports, except while a member runs Quorate 0.6.0, which cannot give it. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { consensusLine } from '../../harness/consensus.ts'
import { quorateAt } from '../../harness/earlier-release.ts'
import { JoinedCluster, promptAutopilot } from '../../harness/joined-cluster.ts'
import { existsAt, tryCreate } from '../../harness/node-calls.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'

const timeout = 400_000
const released = await quorateAt('78128781')

function isRequired({ dataDirectory }: ServerProcess): boolean {
  return readFileSync(join(dataDirectory, 'peer-proof.json'), 'utf8').includes('"isRequired":true')
}

for (const consensus of ['zab', 'raft'] as const)
  test(`${consensus}: a joined ensemble is upgraded and rolled back`, { timeout }, async () => {
    await using cluster = new JoinedCluster({
      program: released,
      configuration: [consensusLine(consensus), ...promptAutopilot],
    })
    const wait = { explain: () => cluster.logTails() }
    for (let count = 0; count < 3; count++) await (await cluster.add()).awaitServing()
    await cluster.awaitVoters()
    for (const [step, program] of [quorate, released].entries()) {
      for (const [index, member] of cluster.members.entries()) {
        const path = `/${step}-${index}`
        await member.stop()
        cluster.programByMember.set(member, program)
        await member.restart()
        await until(
          async () =>
            (await tryCreate(member, path, '')) || existsAt(member, path).catch(() => false),
          wait,
        )
      }
      if (program === quorate) await until(() => cluster.members.every(isRequired), wait)
    }
  })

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
