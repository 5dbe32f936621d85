/** Runs cells of the matrix as subtests. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { DamagedEnsemble, type Mode, type Role } from './damaged-ensemble.ts'
import type { Fault } from './faults.ts'

export type Cell = readonly [role: Role, fault: Fault]

export const situations = ['besideQuorum', 'besideLagging'] as const

/** The leader's cells come first, so that the quorum beside it keeps running. */
export function onBothRoles(faults: readonly Fault[]): readonly Cell[] {
  return (['leader', 'follower'] as const).flatMap((role) =>
    faults.map((fault): Cell => [role, fault]),
  )
}

export function onAlternateRoles(faults: readonly Fault[]): readonly Cell[] {
  return onBothRoles(faults).filter(
    ([role, fault]) => faults.indexOf(fault) % 2 === (role === 'leader' ? 0 : 1),
  )
}

export async function testCells(
  t: TestContext,
  mode: Mode,
  cells: Readonly<Record<(typeof situations)[number], readonly Cell[]>>,
): Promise<void> {
  await using servers = new DamagedEnsemble(mode)
  await servers.prepare()
  for (const situation of situations) {
    const beside = situation === 'besideQuorum' ? 'a quorum' : 'a lagging server'
    for (const [role, fault] of cells[situation])
      await t.test(`a ${role} heals beside ${beside}: ${fault.join(', ')}`, async () => {
        const outcome = await servers[situation](role, fault)
        assert.equal(outcome, 'healed', `${outcome}\n${servers.ensemble.logTails()}`)
      })
  }
}
