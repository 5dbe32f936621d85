/** What autopilot needs of every engine: the progress of observers, and role changes that survive a crash at any point. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConsensusName, consensusNames } from '../../src/engine/engine.ts'
import { Ensemble } from '../replication/ensemble.ts'
import { serverLine } from '../world/memberships.ts'

const options = { reconfigEnabled: true, standaloneEnabled: false }

/** Servers 1 to `voterCount` vote, and the others up to `size` observe. All of them serve. */
function ensembleOf(engine: ConsensusName, voterCount: number, size: number): Ensemble {
  const ids = Array.from({ length: size }, (_, i) => i + 1)
  const voters = ids.slice(0, voterCount)
  const observers = ids.slice(voterCount)
  const ensemble = new Ensemble(engine, { ...options, voters, observers })
  ensemble.serve().write()
  ensemble.world.run(100)
  return ensemble
}

interface RoleChange {
  readonly name: string
  readonly voterCount: number
  readonly size: number
  readonly subject: 'observer' | 'follower' | 'leader'
}

const changes: readonly RoleChange[] = [
  { name: 'a promotion from one voter to two', voterCount: 1, size: 3, subject: 'observer' },
  { name: 'a promotion from two voters to three', voterCount: 2, size: 3, subject: 'observer' },
  { name: 'a demotion from two voters to one', voterCount: 2, size: 3, subject: 'follower' },
  { name: 'the demotion of the leader', voterCount: 2, size: 3, subject: 'leader' },
]

/** Restarts a server `stepCount` events after the change was proposed. @returns whether the change had been completed by then */
function interrupt(
  engine: ConsensusName,
  { voterCount, size, subject }: RoleChange,
  victimId: number,
  stepCount: number,
): boolean {
  const ensemble = ensembleOf(engine, voterCount, size)
  const { world, servers, leader, followers } = ensemble
  const { id } = { observer: servers.at(-1)!, follower: followers[0], leader }[subject]
  leader.submit('in flight')
  const role = subject === 'observer' ? 'participant' : 'observer'
  const version = leader.reconfigure({ joining: serverLine(id, role) })
  assert.ok(version > 0, `the change was refused with error ${version}`)
  for (let step = 0; step < stepCount; step++) world.step()
  const knowing = servers.filter(({ committed }) => committed.version === version)
  const isComplete = knowing.length === size && servers.every(({ term }) => term !== undefined)
  world.server(victimId).crash()
  ensemble.serve()
  // The first leader may hand over to a voter of the new configuration.
  world.run(1_000)
  ensemble.serve().write()
  const versions = new Set(servers.map(({ committed }) => committed.version))
  assert.equal(versions.size, 1, 'the servers agree on the configuration')
  if (knowing.length > 0) assert.ok(versions.has(version), 'a committed change is kept')
  return isComplete
}

for (const engine of consensusNames) {
  for (const change of changes)
    test(`${engine}: any server may restart at any point of ${change.name}`, () => {
      for (let victimId = 1; victimId <= change.size; victimId++) {
        let stepCount = 0
        const isComplete = (): boolean => {
          try {
            return interrupt(engine, change, victimId, stepCount)
          } catch (cause) {
            throw new Error(`server ${victimId} restarted after ${stepCount} events`, { cause })
          }
        }
        while (!isComplete()) assert.ok(++stepCount < 500, 'the change is completed')
      }
    })

  test(`${engine}: an observer is caught up only while its disk keeps up`, () => {
    const ensemble = ensembleOf(engine, 1, 2)
    const { world, leader } = ensemble
    const observer = world.server(2)
    const isCaughtUp = () => leader.member!.status().learners[0]?.isCaughtUp
    world.run(5_000)
    assert.equal(isCaughtUp(), true)
    observer.isDiskHeld = true
    ensemble.write([leader])
    assert.equal(isCaughtUp(), true, 'a short delay does not count')
    world.runUntil(() => !isCaughtUp(), 5_000)
    observer.releaseDisk()
    world.run(100)
    assert.equal(isCaughtUp(), true)
  })
}
