/** A schedule in which a change journal holds uncommitted transactions. Only a server that has applied the tail of its log has such a journal. */
import { readerName } from '../../src/workload/guarded.ts'
import { strand } from './log-scenarios.ts'
import { join, othersOf, playAsync, type Played, type PlayOptions } from './scenario.ts'

/** A leader logs writes alone, replays them after a restart, and has to truncate them. All readers then continue their streams there. */
export function playReplayedTail(options: PlayOptions): Promise<Played> {
  const load = { workload: 'pairs', clientCount: 6, streamClientCount: 4, livenessBoundMs: 4_000 }
  return playAsync({ ...load, durationMs: 6_000, ...options }, function* (targets, first) {
    const { network, clients } = targets
    const readers = clients.filter(({ host }) => host.name.startsWith(readerName))
    const links = othersOf(targets, first).flatMap((server) =>
      readers.map(({ host }) => network.link(host.name, server.host.name)),
    )
    network.cut(links, 'refuse')
    const startZxid = first.lastZxid
    yield () => first.lastZxid > startZxid + 80
    const others = yield* strand(targets, first)
    yield () => first.role === undefined
    first.end(false)
    yield () => others.some(({ role }) => role === 'leading')
    for (const server of others) join(targets, first, server)
    yield () => first.role !== undefined
  })
}
