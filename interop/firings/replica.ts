/** One replica of a service with two jobs that fire every second, one by key and one by period. It prints one line for each event. */
import { ZooKeeper, type ZooKeeperError } from '@quorate/client'
import { oncePerFiring } from '@quorate/recipes'

const [servers, skewMs, sessionTimeoutMs] = process.argv.slice(2)
const nowMs = (): number => Date.now() + Number(skewMs)

const zk = new ZooKeeper(servers!, { timeout: Number(sessionTimeoutMs), onExpired: 'renew' })
const job = oncePerFiring(zk, '/jobs/every-second')
const periodic = oncePerFiring(zk, '/jobs/by-period', { everyMs: 1_000 })
let timer: NodeJS.Timeout

async function fire(key: number): Promise<void> {
  try {
    if (!(await job.run(key, () => console.log(`${key} ran`)))) console.log(`${key} left`)
  } catch (error) {
    const { code, applied } = error as ZooKeeperError
    console.log(`${key} ${applied === 'unknown' ? 'unknown' : 'failed'} ${code}`)
  }
}

async function fireByPeriod(): Promise<void> {
  try {
    await periodic.run(({ key }) => console.log(`period ${key}`))
  } catch (error) {
    console.log(`no period ${(error as ZooKeeperError).code}`)
  }
}

/** As with cron, the firings that pass while the process is paused are not made up for. */
function scheduleAfter(last: number): void {
  const key = Math.max(last + 1, Math.ceil(nowMs() / 1_000))
  timer = setTimeout(
    () => {
      void fire(key)
      void fireByPeriod()
      scheduleAfter(key)
    },
    Math.max(0, key * 1_000 - nowMs()),
  )
}

async function stop(): Promise<void> {
  clearTimeout(timer)
  await Promise.all([job.close(), periodic.close()])
  await zk.close()
}

// This node shows when the session has expired.
await zk.create(`/replica-${process.pid}`, '', { ephemeral: true })
zk.on('renewed', () => console.log('renewed'))
scheduleAfter(0)
process.once('SIGTERM', () => void stop())
console.log('started')
