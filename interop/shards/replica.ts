/**
 * One replica of a sharded service. It prints the time at which its work on an item starts, is asked to stop, and has stopped. The form
 * `shares` also runs on the previous release.
 */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { setPartitioner } from '@quorate/recipes'

const [servers, form, itemCount, stopMs] = process.argv.slice(2)
const items = Array.from({ length: Number(itemCount) }, (_, n) => `shard-${n}`)
const zk = new ZooKeeper(servers!, { timeout: 10_000, onExpired: 'renew' })
const partitioner = setPartitioner(zk, '/shards', { items })
process.once('SIGTERM', () => void partitioner[Symbol.asyncDispose]())

async function work(owned: readonly string[], signal: AbortSignal): Promise<void> {
  const report = (event: string): void => {
    const atMs = process.hrtime.bigint() / 1_000_000n
    for (const item of owned) console.log(`${atMs} ${event} ${item}`)
  }
  report('started')
  if (!signal.aborted) await once(signal, 'abort')
  report('aborted')
  await delay(Number(stopMs))
  report('stopped')
}

if (form === 'tasks') await partitioner.run((item, { signal }) => work([item], signal))
else for await (const share of partitioner) await work(share.items, share.ended)
await zk.close()
