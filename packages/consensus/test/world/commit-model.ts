/** An event model of writers, links and disks around the real `LogSync`. Server 0 leads. */
import { LogSync } from '../../src/parts/log/log-sync.ts'
import { Prng } from '../../../simulator/src/prng.ts'
import { txnOf } from './transactions.ts'
import { VirtualTime } from './virtual-time.ts'

const defaults = {
  servers: 3,
  fsyncMs: 20,
  /** Each fsync varies by up to this share. */
  jitter: 0.05,
  diskMsPerRecord: 0,
  hopMs: 0.2,
  cpuMsPerRecord: 0.06,
  /** Clients that await each write. */
  writers: 0,
  /** The mean of their random pause between writes. */
  thinkMs: 0,
  /** Writes per fsync that arrive at random times. */
  arrivals: 0,
  fsyncs: 600,
  seed: 1,
}
export type ModelOptions = Partial<typeof defaults>
const { bytes } = txnOf(1)

/** Has the resolution of a server's clock and timers. */
function coarseClock(time: VirtualTime, offsetMs: number) {
  return {
    get nowMs() {
      return Math.floor(time.nowMs + offsetMs)
    },
    after: (delayMs: number, run: () => void) => time.after(Math.max(1, delayMs), run),
  }
}

/** @returns the mean and the median latency, in fsyncs */
export function runModel(options: ModelOptions, hasDelay = true) {
  const plan = { ...defaults, ...options }
  const { fsyncMs, hopMs } = plan
  const time = new VirtualTime()
  const random = new Prng(`${plan.seed}`)
  const diskRandom = new Prng(`disk ${plan.seed}`)
  const exponential = (mean: number) => -mean * Math.log(1 - random.next())
  const latencies: number[] = []
  const replies: (() => void)[] = []
  let busyUntilMs = 0

  const servers = Array.from({ length: plan.servers }, (_, id) => {
    const log = {
      lastZxid: 0,
      sync(done: () => void) {
        const sizeMs = plan.diskMsPerRecord * (log.lastZxid - syncs.durable)
        time.after(fsyncMs * (1 + plan.jitter * (2 * diskRandom.next() - 1)) + sizeMs, done)
      },
    }
    const syncs: LogSync = new LogSync(log, coarseClock(time, id / 3), () => server.committed)
    const server = { log, syncs, committed: 0, acked: 0, linkMs: id === 0 ? 0 : hopMs }
    syncs.onDurable = (zxid) => time.after(server.linkMs, () => acknowledge(server, zxid))
    return server
  })

  function acknowledge(from: { acked: number }, zxid: number) {
    from.acked = zxid
    const agreed = servers.map((it) => it.acked).toSorted((a, b) => b - a)[plan.servers >> 1]
    while (servers[0].committed < agreed) replies[servers[0].committed++]()
    for (const it of servers.slice(1)) time.after(hopMs, () => (it.committed = agreed))
  }

  function write(client: number, answered = () => {}) {
    const sentMs = time.nowMs
    const pathMs = 0.1 + servers[client % plan.servers].linkMs
    const propose = () => {
      replies.push(() =>
        time.after(pathMs, () => {
          latencies.push((time.nowMs - sentMs) / fsyncMs)
          answered()
        }),
      )
      for (const { log, syncs, linkMs } of servers)
        time.after(linkMs, () => {
          log.lastZxid++
          if (hasDelay) syncs.delay.appended(bytes)
          syncs.request()
        })
    }
    time.after(pathMs, () => {
      busyUntilMs = Math.max(busyUntilMs, time.nowMs) + plan.cpuMsPerRecord
      time.after(busyUntilMs - time.nowMs, propose)
    })
  }

  for (let client = 0; client < plan.writers; client++) {
    const next = () => time.after(exponential(plan.thinkMs), () => write(client, next))
    time.after(2 * fsyncMs * random.next(), next)
  }
  const arrive = (client: number) =>
    time.after(exponential(fsyncMs / plan.arrivals), () => {
      write(client)
      arrive(client + 1)
    })
  if (plan.arrivals > 0) arrive(0)
  time.run(plan.fsyncs * fsyncMs)
  latencies.sort((a, b) => a - b)
  const mean = latencies.reduce((a, b) => a + b) / latencies.length
  return { mean, median: latencies[latencies.length >> 1] }
}
