/**
 * The workload of `npm run interop -- cuts-in-process` on real server processes. Connections are cut at random bytes while the leader is killed and restarted,
 * so it can lose its memory and sockets at any instant.
 */
import { type Consensus, consensusLine } from '../../harness/consensus.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import {
  type LostWritesOptions,
  type LostWritesReport,
  runLostWritesOn,
} from '../../packages/testkit/test/lost-writes/lost-writes-run.ts'

export async function runProcessCuts(
  options: LostWritesOptions & { readonly consensus?: Consensus },
): Promise<LostWritesReport> {
  await using ensemble = await Ensemble.start({
    voters: ['quorate', 'quorate', 'quorate'],
    configuration: [
      'tickTime=500',
      'syncLimit=4',
      'snapCount=2000',
      consensusLine(options.consensus),
    ],
  })

  return await runLostWritesOn(
    {
      ports: ensemble.members.map(({ port }) => port),
      // The leader restarts at once, so it can take part in the election.
      killLeader: async () => ensemble.killAndRestart(await ensemble.awaitLeader(), async () => {}),
    },
    options,
  )
}
