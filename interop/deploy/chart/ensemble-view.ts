/** What clients see of the ensemble of a release. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { ZooKeeper, type ZooKeeperOptions } from '@quorate/client'
import { WriteLoad } from '../../../harness/write-load.ts'
import type { LocalPod } from './local-pod.ts'
import type { LocalRelease } from './local-release.ts'

export class EnsembleView {
  readonly #release: LocalRelease
  readonly #options: ZooKeeperOptions<'utf8'>
  readonly #load = new WriteLoad('/written')

  constructor(release: LocalRelease, options: ZooKeeperOptions<'utf8'> = {}) {
    this.#release = release
    this.#options = options
  }

  /** Creates a znode that `settles` expects on every pod from then on. */
  async write(): Promise<void> {
    await using zk = this.#connect(this.#release.pod('0'))
    await this.#load.write(zk, 1)
  }

  /** @returns the `server.N` lines */
  async membership(): Promise<readonly string[]> {
    await using zk = this.#connect(this.#release.pod('0'))
    await zk.sync()
    return (await zk.getConfig()).config.match(/^server\..*$/gm) ?? []
  }

  /** Waits until the members are exactly the pods, with `voterCount` voters, and checks that each pod has all the data. */
  async settles(voterCount: number): Promise<void> {
    await this.#release.ready()
    const { pods } = this.#release
    await this.#release.until(`${pods.length} members with ${voterCount} voters`, async () => {
      await this.#release.ready()
      const lines = await this.membership()
      const voters = lines.filter((line) => line.includes(':participant'))
      assert.ok(!voters.some((line) => line.includes('-observer-')), 'an observer pod votes')
      const isMember = (pod: LocalPod): boolean =>
        lines.some((line) => line.startsWith(`server.${serverIdOf(pod)}=${pod.name}.`))
      return voters.length === voterCount && lines.length === pods.length && pods.every(isMember)
    })
    for (const pod of pods) {
      await using zk = this.#connect(pod)
      await zk.sync()
      if (this.#load.acknowledgedCount > 0) await this.#load.verify(zk)
    }
  }

  #connect(pod: LocalPod): ZooKeeper {
    const port = pod.port('client') ?? pod.port('secure-client')
    return new ZooKeeper(`${pod.sandbox.address}:${port}`, { timeout: 40_000, ...this.#options })
  }
}

/** Undefined until the server has joined. */
export function serverIdOf(pod: LocalPod): number | undefined {
  const file = `${pod.sandbox.directoryByVolume.get('data')}/myid`
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined
}

/** Runs `change` while four sessions write through a Service. None may expire or lose an acknowledged write. */
export async function underLoad(service: string, change: () => Promise<void>): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const writers = Array.from({ length: 4 }, () => {
    const zk = stack.use(new ZooKeeper(`${service}.svc.cluster.local:2181`, { timeout: 30_000 }))
    const load = new WriteLoad(`/load-${crypto.randomUUID()}`, {
      pauseMs: 50,
      isRetried: ({ retryable }) => retryable,
    })
    load.start(zk)
    return { zk, load }
  })
  await Promise.all(writers.map(({ load }) => load.awaitProgress(1)))
  await change().finally(() => Promise.all(writers.map(({ load }) => load.stop())))
  for (const { zk, load } of writers) {
    assert.ok(load.acknowledgedCount > 10, `only ${load.acknowledgedCount} writes succeeded`)
    await load.verify(zk)
  }
}
