/** Our client on followers of Apache's leader: its fences and its order of writes let a server of ours say what became of each. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper } from '@quorate/client/core'
import { Ensemble } from '../../harness/ensemble.ts'
import { type Cut, TcpProxy } from '../../harness/tcp-proxy.ts'

import { mixedOptions } from './mixed-options.ts'

const timeout = 180_000
const cutsMin = 150
const writesAtATime = 24
const cutBytesMost = 6_000
/** One connection of so many answers something: a client gives a call up that is the next one on five that are lost. */
const longEvery = 4

test(
  'under Apache’s leader no write is in doubt, lost or carried out twice',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start(
      mixedOptions({ voters: ['quorate', 'quorate', 'apache'] }),
    )
    await using disposables = new AsyncDisposableStack()
    let isCutting = true
    let connectionCount = 0
    const nextCut = (): Cut | undefined => {
      if (!isCutting) return undefined
      const direction = Math.random() < 0.5 ? ('toServer' as const) : ('toClient' as const)
      const part = ++connectionCount % longEvery === 0 ? 1 : Math.random() ** 2
      return { direction, bytes: Math.ceil(part * cutBytesMost) }
    }
    const proxies: TcpProxy[] = []
    for (const id of [1, 2])
      proxies.push(disposables.use(await TcpProxy.start(ensemble.member(id).port, { nextCut })))
    const servers = proxies.map(({ port }) => `127.0.0.1:${port}`).join(',')
    const random = { next: () => Math.random() * 0.02 }
    const zk = disposables.use(
      new ZooKeeper(servers, { timeout: 30_000 }, { ...nodeWorld, random }),
    )
    await zk.create('/queue')
    await zk.create('/version')
    const paths: string[] = []
    let versions = 0
    while (proxies.reduce((sum, { cutCount }) => sum + cutCount, 0) < cutsMin) {
      const added = Array.from({ length: writesAtATime }, () =>
        zk.create('/queue/item-', '', { sequential: true }),
      )
      const set = Array.from({ length: writesAtATime }, () => {
        const version = versions++
        return zk.set('/version', '', { version })
      })
      paths.push(...(await Promise.all(added)))
      await Promise.all(set)
    }
    isCutting = false
    const names = (await zk.children('/queue')).toSorted((a, b) => a.localeCompare(b))
    assert.deepEqual(
      paths,
      names.map((name) => `/queue/${name}`),
    )
    assert.equal((await zk.getWithStat('/version')).stat.version, versions)
  },
)
