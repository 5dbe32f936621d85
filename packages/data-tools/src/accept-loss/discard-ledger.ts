/** `quorate accept-loss --discard`: makes a stopped member give up its ledger, so that it takes that of its peers. */
import type { ServerConfig } from '@quorate/config/server-config'
import { checkRecoveryFinished } from '@quorate/server/storage/partition-check'
import { commit } from '../commit/commit.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { reasonOf } from '../reporting.ts'
import { withStoppedServers } from '../servers/stopped-servers.ts'
import { configOf, readMembership } from '../servers/stored-config.ts'
import { AcceptLossError } from './accept-loss-error.ts'
import { type LossRequest, refuse } from './accept-loss.ts'
import { LedgerDiscard } from './ledger-discard.ts'

/**
 * @param planned is called before anything is changed
 * @throws AcceptLossError
 */
export function discardLedger(
  { server, isDryRun }: Pick<LossRequest, 'server' | 'isDryRun'>,
  planned: (discard: LedgerDiscard) => void,
): Promise<void> {
  const search = { read: () => [configOf(server)], locks: !isDryRun, refuse }
  return withStoppedServers(search, ({ servers: [config] }) => {
    const discard = plan(config!)
    planned(discard)
    if (isDryRun) return
    try {
      commit([discard])
    } catch (cause) {
      const message = `The command did not finish: ${reasonOf(cause)}. Fix the error and run it again.`
      throw new AcceptLossError('ACCEPT_LOSS_WRITE_FAILED', message, { cause })
    }
  })
}

function plan({ dataDir, dataLogDir, ensemble }: ServerConfig): LedgerDiscard {
  try {
    if (ensemble === undefined) throw noPeers('a standalone server')
    const { serverId, consensus: engine, membershipFiles } = ensemble
    const { voterIds } = readMembership(membershipFiles).committed.quorums
    if (voterIds.every((id) => id === serverId)) throw noPeers('the only voter of its ensemble')
    checkRecoveryFinished(toolDisk, dataDir)
    const member = { serverId, engine, clusterId: undefined, isOnlyMember: false }
    return new LedgerDiscard(toolDisk, { dataDir, dataLogDir, group: 0, member })
  } catch (error) {
    throw refuse(error as Error)
  }
}

function noPeers(role: string): AcceptLossError {
  return new AcceptLossError(
    'ACCEPT_LOSS_NO_PEERS',
    `This is ${role}, so it has no other history to take. Nothing was changed. To replace its data, use "quorate restore".`,
  )
}
