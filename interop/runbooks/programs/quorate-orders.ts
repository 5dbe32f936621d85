/** quorate-orders.ts SERVERS CA CERTIFICATE LOGIN ROOT. application.ts describes its commands. */
import { createInterface } from 'node:readline'
import { ZooKeeper } from '@quorate/client'
import { cache, LeaderLatch, queue } from '@quorate/recipes'

const [servers = '', ca = '', cert = '', login = '', root = ''] = process.argv.slice(2)

async function connect(): Promise<ZooKeeper> {
  const zk = new ZooKeeper(servers, {
    tls: { ca, cert },
    timeout: 60_000,
    onExpired: 'renew',
  })
  await zk.addAuth('digest', login)
  return zk
}

/** The first two belong to the latches. */
const clients = await Promise.all([connect(), connect(), connect()])
const latches: LeaderLatch[] = []
const client = clients[2]

async function contend(index: number): Promise<void> {
  await latches[index]?.close()
  latches[index] = new LeaderLatch(clients[index]!, `${root}/leader`)
  await latches[index].start()
}

await client.create(`${root}/settings`, '', { createParents: true })
await client.create(`${root}/leader`)
const settings = cache(client, `${root}/settings`)
await settings.ready()
const items = queue(client, `${root}/queue`)
for (const index of [0, 1]) await contend(index)

const questions: Record<string, () => readonly unknown[] | Promise<readonly unknown[]>> = {
  sessions: () => clients.filter((zk) => zk.state === 'connected').map((zk) => zk.sessionId),
  contenders: () => client.children(`${root}/leader`),
  leaders: () => latches.flatMap((latch, index) => (latch.isLeader ? [index] : [])),
  settings: () => [settings.get(`${root}/settings`)],
  async drain() {
    const taken = []
    while ((await items.count()) > 0) taken.push(await items.take())
    return taken
  },
}
const actions: Record<string, (argument: string) => Promise<unknown>> = {
  resign: (index) => contend(Number(index)),
  set: (value) => client.set(`${root}/settings`, value),
  put: (item) => items.put(item),
}
for await (const line of createInterface(process.stdin)) {
  const [number, command = '', argument = ''] = line.split(' ')
  await actions[command]?.(argument)
  const words = (await questions[command]?.()) ?? []
  process.stdout.write(`${number}: ${words.join(' ')}\n`)
}
