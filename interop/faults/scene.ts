/** The servers, network and load that faults act on. */
import type { Prng } from '@quorate/simulator/prng'
import type { FaultMember } from './fault-member.ts'
import type { Load } from './load/load.ts'
import type { FaultNetwork, Endpoint, Link } from './network/fault-network.ts'

export interface Scene {
  readonly members: readonly FaultMember[]
  readonly network: FaultNetwork
  readonly load: Load
}

/** The member that reports that it is the leader. */
async function leaderOf({ members }: Scene): Promise<FaultMember | undefined> {
  const states = await Promise.all(members.map((member) => member.state()))
  return members.find((_member, i) => states[i]?.mode === 'leader')
}

/** The leader, or any voter when there is none. */
export async function leaderOrVoter(scene: Scene, random: Prng): Promise<FaultMember> {
  return (await leaderOf(scene)) ?? random.pick(scene.members.filter(({ isVoter }) => isVoter))
}

/** All links between two sides, both directions. */
export function between(some: readonly Endpoint[], others: readonly Endpoint[]): readonly Link[] {
  return some.flatMap((one) =>
    others.flatMap((other) => [
      { from: one, to: other },
      { from: other, to: one },
    ]),
  )
}
