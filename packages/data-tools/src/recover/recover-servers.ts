/** Plans and performs the recovery of an ensemble that has lost a majority of its voters, in any of its groups. */
import { printableJson } from '@quorate/log/tools/printable-text'
import type { Member } from '@quorate/consensus/quorum/member'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import { commit } from '../commit/commit.ts'
import { reasonOf } from '../reporting.ts'
import { acceptsConnection, ServerRuns, withStoppedServers } from '../servers/stopped-servers.ts'
import { isPartitionedEnsemble } from './partitioned/group-replicas.ts'
import { partitionedChanges } from './partitioned/partitioned-commit.ts'
import { isLost, type PartitionedPlan, planPartitioned } from './partitioned/partitioned-plan.ts'
import { RecoverError } from './recover-error.ts'
import { RecoveryChange } from './recovery-change.ts'
import { checkLedgers, planRecovery, type RecoveryPlan } from './recovery-plan.ts'
import { locateSurvivor, surveySurvivor, type SurvivorName } from './survivor.ts'

export interface RecoveryRequest {
  readonly action: 'plan' | 'commit'
  readonly survivors: readonly SurvivorName[]
  /** Whether a commit may leave a unit empty or incomplete. */
  readonly acceptsLostUnits: boolean
}

export interface Recovery {
  readonly plan: RecoveryPlan | PartitionedPlan
  readonly outcome: 'needless' | 'planned' | 'committed'
}

/** @throws RecoverError */
export function recoverServers(request: RecoveryRequest): Promise<Recovery> {
  const read = () => request.survivors.map(locateSurvivor)
  const search = { read, locks: request.action === 'commit', refuse }
  return withStoppedServers(search, async ({ servers }): Promise<Recovery> => {
    const found = servers.map(surveySurvivor)
    const plan = isPartitionedEnsemble(found) ? planPartitioned(found) : planRecovery(found)
    const hasGroups = 'groups' in plan
    if (hasGroups ? !plan.isNeeded : plan.hasQuorum) return { plan, outcome: 'needless' }
    if (request.action === 'plan') return { plan, outcome: 'planned' }
    for (const group of hasGroups ? plan.groups : [plan]) checkLedgers(group)
    if (hasGroups && !request.acceptsLostUnits) checkUnits(plan)
    // The addresses of a data group's members are placeholders.
    await checkLost(hasGroups ? plan.root.lost : plan.lost)
    try {
      commit(hasGroups ? partitionedChanges(plan) : [new RecoveryChange(plan)])
    } catch (cause) {
      const message = `The recovery did not finish: ${reasonOf(cause)}. Fix the error and run the same command again before you start any server.`
      throw new RecoverError('RECOVER_WRITE_FAILED', message, { cause })
    }
    return { plan, outcome: 'committed' }
  })
}

function refuse(error: Error): Error {
  // The lock's own message names the directory, which tells the copies of one server apart.
  const cause = error instanceof ServerRuns ? (error.cause as Error) : error
  if (cause instanceof RecoverError || !('code' in cause)) return cause
  const code = cause instanceof ServerError ? 'RECOVER_SERVER_RUNS' : 'RECOVER_SURVIVOR_UNREADABLE'
  return new RecoverError(code, cause.message, { cause })
}

function checkUnits({ repairs }: PartitionedPlan): void {
  const [first, ...others] = repairs.repairedUnits.filter(isLost)
  if (first === undefined) return
  const more = others.length === 0 ? '' : `, nor of ${others.length} other units that --plan lists`
  throw new RecoverError(
    'RECOVER_UNITS_LOST',
    `No survivor is known to have a complete copy of ${printableJson(first.unit)}${more}. List every server that still has data, or restore a backup. To continue without that data, add --accept-lost-units.`,
  )
}

/** The survivors must not continue without a server that is assumed lost but is still running. */
async function checkLost(lost: readonly Member[]): Promise<void> {
  const places = lost.flatMap(({ id, quorumAddresses, electionAddresses, clientAddress }) =>
    [...electionAddresses, ...quorumAddresses, ...(clientAddress ? [clientAddress] : [])].map(
      (address) => ({ id, ...address }),
    ),
  )
  const answers = await Promise.all(places.map(({ host, port }) => acceptsConnection(host, port)))
  const found = places.find((_, index) => answers[index])
  if (found === undefined) return
  throw new RecoverError(
    'RECOVER_LOST_SERVER_ANSWERS',
    `Server ${found.id} is assumed lost, but ${found.host}:${found.port} accepts connections. Stop it, and list it as a survivor if its data is intact.`,
  )
}
