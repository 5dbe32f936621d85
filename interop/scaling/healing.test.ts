/** Autopilot replaces every server of an ensemble of real processes, while a kazoo client keeps its session and its lock. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ChildProgram } from '../../harness/child-program.ts'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import { python } from '../../harness/foreign-programs.ts'
import { fourLetterWord, serverState } from '../../harness/four-letter-words.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { JoinedCluster } from '../../harness/joined-cluster.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { eventually, until } from '../../harness/wait.ts'

const timeoutMs = 90_000
const voterCount = 3

/** Dead observers stay in the configuration, so that a spare that starts slowly is never removed. */
const settings = [
  'tickTime=1000',
  'initLimit=30',
  'syncLimit=20',
  'quorate.silentLeaderLimit=0',
  'quorate.leaderDiskLag=0',
  'maxSessionTimeout=60000',

  'quorate.autopilot=true',
  'quorate.autopilot.stableAfterMs=300',
  'quorate.autopilot.deadAfterMs=1500',
  'quorate.autopilot.removeAfterMs=3600000',
]

/** Waits until the running servers all serve, and agree that they and no others are the voters. */
async function awaitHealed(cluster: JoinedCluster): Promise<void> {
  const expected = cluster.running.map(({ port }) => port).toSorted((a, b) => a - b)
  const wait = {
    what: `the voters ${expected.join()}`,
    timeoutMs,
    explain: () => cluster.logTails(),
  }
  await until(async () => {
    const views = await Promise.all(expected.map((port) => voterPortsAt(port)))
    return views.every((voters) => voters.join() === expected.join())
  }, wait)
}

/** The client ports of the voters in a server's active configuration. Empty unless the server serves as a voter. */
async function voterPortsAt(port: number): Promise<readonly number[]> {
  const mode = (await serverState(port))?.mode
  if (mode !== 'leader' && mode !== 'follower') return []
  const lines = (await fourLetterWord(port, 'conf')).matchAll(
    /^server\.\d+=.*:participant;.*:(\d+)$/gm,
  )
  return Array.from(lines, ([, clientPort]) => Number(clientPort)).toSorted((a, b) => a - b)
}

/** The leader if it is among the servers, since it is the hardest one to lose. */
async function victimAmong(servers: readonly ServerProcess[]): Promise<ServerProcess> {
  const states = await Promise.all(servers.map((server) => server.state()))
  return servers.find((_, i) => states[i]?.mode === 'leader') ?? servers[0]!
}

/** Waits until the lock holder has had two more writes acknowledged, so that the second began after this call. */
async function holderWrites(holder: ChildProgram, cluster: JoinedCluster): Promise<void> {
  const count = (): number => holder.output.match(/^wrote /gm)?.length ?? 0
  const before = count()
  const wait = { what: 'the lock holder to write', timeoutMs, explain: () => cluster.logTails() }
  await eventually(wait, () => {
    assert.ok(holder.isRunning, holder.logTail())
    return count() >= before + 2 || undefined
  })
}

for (const consensus of consensusEngines)
  test(`${consensus}: a kazoo client keeps its session and its lock while all three servers are replaced`, async () => {
    installForeignPrograms()
    const configuration = [...settings, consensusLine(consensus)]
    await using cluster = new JoinedCluster({ configuration })
    // The client must know the addresses of the spares from the start.
    for (let i = 0; i < 2 * voterCount; i++) await cluster.prepare()
    const originals = cluster.members.slice(0, voterCount)
    for (const server of originals) await server.start()
    await awaitHealed(cluster)

    const stopFile = join(cluster.directory, 'stop')
    await using holder = await ChildProgram.start({
      command: python,
      args: [join(import.meta.dirname, 'healing_lock_holder.py'), cluster.connectString, stopFile],
      logFile: join(cluster.directory, 'holder.log'),
    })
    await holderWrites(holder, cluster)

    for (const spare of cluster.members.slice(voterCount)) {
      const victim = await victimAmong(originals.filter(({ isRunning }) => isRunning))
      await victim.kill()
      await spare.start()
      assert.equal(cluster.running.length, voterCount, cluster.logTails())
      await awaitHealed(cluster)
      await holderWrites(holder, cluster)
    }

    writeFileSync(stopFile, '')
    await until(() => !holder.isRunning, { timeoutMs })
    assert.equal(holder.exitCode, 0, holder.logTail())
    assert.equal(holder.logTail(1), 'passed', holder.logTail())
    await until(() => cluster.members.some((member) => member.log().includes('AUTOPILOT_STEP')))
  })
