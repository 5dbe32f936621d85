/** What the recorded ensembles do between their backups and their end. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { BedOptions } from '../../../src/partitions/bed/bed-options.ts'
import type { ScriptedClient } from '../../../src/partitions/bed/scripted-client.ts'
import { create } from '../../../src/partitions/workload/areas.ts'
import { play } from '../play.ts'
import { Recording } from './recording.ts'

export const a = '/units/a'
export const b = '/units/b'
export const c = '/units/c'

type Script = (recording: Recording, client: ScriptedClient) => Promise<void>

/** Puts `a` in group 1 and `b` in group 2, takes a backup, runs the script and copies the logs. */
export async function record(options: Partial<BedOptions>, script: Script): Promise<Recording> {
  let recording!: Recording
  await play({ settings: { snapCount: 100_000 }, ...options }, async (bed) => {
    recording = new Recording(bed)
    const client = bed.connect()
    await client.ensure(['/plain', '/units', a, `${a}/x`, `${a}/x/y`, b])
    await bed.move(a, 1)
    await bed.move(b, 2)
    await recording.backUp()
    await script(recording, client)
    await bed.sleep(1_000)
    await bed.settle()
    recording.copyLogs()
  })
  return recording
}

/** Runs `work` while one client per unit writes, and another keeps ending sessions that own ephemerals in all of them. */
export async function underLoad({ bed }: Recording, work: () => Promise<void>): Promise<void> {
  const load = { isOver: false }
  const writers = [a, b, '/plain'].map(async (path) => {
    const client = bed.connect()
    for (let i = 0; !load.isOver; i++) {
      const set = { type: 'setData', path, data: String(i), version: -1 } as const
      const last = { type: 'delete', path: `${path}/${i - 1}`, version: -1 } as const
      await client.ask(create(`${path}/${i}`))
      await client.ask({ type: 'multi', operations: [set, last] })
      await bed.sleep(15)
    }
  })
  const closer = (async () => {
    while (!load.isOver) {
      const client = bed.connect()
      for (const path of [a, b, '/plain'])
        await client.ask(create(`${path}/e-`, CreateMode.ephemeralSequential))
      await bed.sleep(30)
      await client.ask({ type: 'closeSession' })
      client.process.stop()
    }
  })()
  await work()
  load.isOver = true
  await Promise.all([...writers, closer])
}

/** Moves between data groups, to the root group and back, and creates, deletes and recreates a unit. */
export async function moveAround(recording: Recording, client: ScriptedClient): Promise<void> {
  const { bed } = recording
  await underLoad(recording, async () => {
    for (const group of [2, 0, 1]) await bed.move(a, group)
    await client.ensure([c])
    await bed.move(c, 2)
    await client.insist({ type: 'delete', path: c, version: -1 })
    await client.ensure([c, `${c}/again`])
  })
}

/** Takes a backup at each of these steps of a move, one move per step. */
export async function backUpInMoves(recording: Recording, steps: readonly string[]): Promise<void> {
  const { bed } = recording
  await underLoad(recording, async () => {
    for (const [i, wanted] of steps.entries()) {
      let backup: Promise<void> | undefined
      const observe = (step: string, unit: string): void => {
        if (step === wanted && unit === a) backup ??= bed.sleep(0).then(() => recording.backUp())
      }
      bed.stepObservers.add(observe)
      await bed.move(a, [2, 0, 1][i % 3])
      bed.stepObservers.delete(observe)
      await backup
    }
  })
}

/** Retires group 1, and waits until a new group has replaced it and its replicas have been deleted. */
export async function replaceGroup(recording: Recording, client: ScriptedClient): Promise<void> {
  const { bed } = recording
  await client.insist(create(`${a}/before`))
  bed.leaderOf(0)!.node!.groups.call(0, 'retireGroup', { id: 1 }, () => {})
  await bed.until(() => (bed.chronicle.groupRecords.has(3) ? undefined : 'group 3 is missing'))
  await bed.move(a, 3)
  await client.insist(create(`${a}/after`))
  await bed.sleep(500)
  recording.copyLogs()
  await bed.until(() => (bed.chronicle.groupRecords.has(1) ? 'group 1 remains' : undefined))
}
