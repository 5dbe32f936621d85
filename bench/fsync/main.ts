/**
 * The limit that this machine's disk and sockets set for writes of 1 KiB, beside the rate that Quorate reaches. The socket calls are timed
 * with reads from a standalone server, which do almost nothing else.
 */
import { timedStart, zkbench } from '../load/zkbench.ts'
import { count, parseOptions, positive } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { quorate } from '../servers/systems.ts'
import { renderFsyncTable } from './fsync-report.ts'
import { quorumFsyncUs } from './quorum-fsync.ts'

const options = parseOptions({ seconds: positive(1), repetitions: count(3) })
const size = 1_024
const system = quorate('Quorate')

/**
 * In each round, every connection makes one write. A round needs one fsync on a majority of the servers, and on one thread the socket calls
 * of one request and reply per connection. In an ensemble, the leader also exchanges a request and a reply with a follower.
 */
const cells = [
  { name: 'Standalone, 50 × 1', serverCount: 1, conns: 50, exchangeCount: 50 },
  { name: 'Three servers, 1 × 1', serverCount: 3, conns: 1, exchangeCount: 2 },
]

/** The load goes to the leader, which gives a write its shortest path. */
async function rate(cluster: Cluster, load: object, secs = options.seconds): Promise<number> {
  const hosts = ((await cluster.leader()) ?? cluster.first).address
  return (await zkbench(cluster, 'load', { hosts, size, secs, warm: 0.2, ...load }))['ops_s']!
}

async function startAndWarmUp(cluster: Cluster): Promise<void> {
  await timedStart(cluster)
  await rate(cluster, { conns: 5, reads: 50 }, 3 * options.seconds)
}

await record(options, { folder: 'fsync', render: renderFsyncTable }, (reporter) =>
  withCluster(options, system, 1, (standalone) =>
    withCluster(options, system, 3, async (ensemble) => {
      await startAndWarmUp(standalone)
      await startAndWarmUp(ensemble)
      for (let repetition = 1; repetition <= options.repetitions; repetition++)
        for (const { name, serverCount, conns, exchangeCount } of cells) {
          const batch = { logCount: serverCount, txnCount: conns, txnBytes: size }
          const fsyncUs = await quorumFsyncUs(options, batch)
          const socketsUs = (1e6 * exchangeCount) / (await rate(standalone, { conns, reads: 100 }))
          const limitPerSecond = (1e6 * conns) / (fsyncUs + socketsUs)
          const perSecond = await rate(serverCount === 1 ? standalone : ensemble, {
            conns,
            reads: 0,
          })
          reporter(system.name, repetition)(name, { fsyncUs, socketsUs, limitPerSecond, perSecond })
        }
    }),
  ),
)
