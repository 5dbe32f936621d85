/** Upgrades of the Helm chart with the real StatefulSet controller. Needs what chart.test.ts needs, and kube-controller-manager. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test, type TestContext } from 'node:test'
import type { ProgramResult } from '../../harness/run-program.ts'
import { ApiServer, outputOf } from './chart/api-server.ts'
import { chartDirectory } from './chart/local-release.ts'
import type { KubernetesObject, StatefulSet } from './chart/objects.ts'
import { SimulatedNode, type SimulatedPod } from './chart/simulated-node.ts'

const charts = {
  current: chartDirectory,
  /** The chart of release 0.2.0, as `helm package` writes it. */
  previous: join(import.meta.dirname, 'chart', 'previous-chart.tgz'),
}
const directory = mkdtempSync(join(tmpdir(), 'interop-upgrade-'))
const api = new ApiServer(directory)

before(async () => {
  await api.start()
  await api.startController()
})
after(async () => {
  await api.stop()
  rmSync(directory, { recursive: true, force: true })
})

class Release {
  readonly node: SimulatedNode
  readonly #namespace: string

  constructor(namespace: string) {
    this.#namespace = namespace
    this.node = new SimulatedNode(api, namespace, directory)
  }

  helm(...args: readonly string[]): Promise<ProgramResult> {
    return api.helm([...args, '--namespace', this.#namespace])
  }

  upgrade(values: string): Promise<ProgramResult> {
    return this.helm('upgrade', 'zk', chartDirectory, '--reuse-values', '--set', values)
  }

  async breakPods(...ordinals: readonly number[]): Promise<void> {
    this.node.isBroken = (pod) => ordinals.includes(pod.ordinal)
    await this.node.until('the change of readiness', () => true)
  }

  /** The pod is down until it gets another tickTime. */
  async breakOldPod(ordinal: number): Promise<void> {
    this.node.isBroken = (pod) => pod.ordinal === ordinal && tickTimeOf(pod) === 2000
    await this.node.until('the change of readiness', () => true)
  }

  /** Waits until all pods are ready and have this tickTime. */
  async rollsOut(tickTime: number, count = 3): Promise<void> {
    const isDone = (pod: SimulatedPod): boolean =>
      pod.isReady && pod.hook === undefined && tickTimeOf(pod) === tickTime
    const { node } = this
    await node.until(`tickTime=${tickTime}`, () => node.pods.filter(isDone).length === count)
  }

  async holds(ordinal: number): Promise<void> {
    const isHeld = (pod: SimulatedPod): boolean =>
      pod.ordinal === ordinal && pod.local.log.includes('CHART_STOP_DELAYED')
    await this.node.until(`pod ${ordinal} to wait`, () => this.node.pods.some(isHeld))
  }

  async assertFilesUnchanged(): Promise<void> {
    const configMaps = await this.node.list<KubernetesObject>('configmaps')
    for (const { name, configMap } of this.node.pods) {
      const live = configMaps.find(({ metadata }) => metadata.name === configMap.metadata.name)
      assert.deepEqual(live?.data, configMap.data, `the files of ${name}`)
    }
  }

  assertQuorumKept(size = 2): void {
    const { stops } = this.node
    assert.ok(
      stops.length > 0 && stops.every(({ readyCount }) => readyCount >= size),
      JSON.stringify(stops),
    )
  }
}

function tickTimeOf(pod: SimulatedPod): number {
  return Number(/^tickTime=(\d+)$/m.exec(pod.configMap.data!['zoo.cfg']!)![1])
}

async function install(
  t: TestContext,
  namespace: string,
  { chart = chartDirectory, count = 3 } = {},
): Promise<Release> {
  const release = new Release(namespace)
  t.after(() => release.node.dispose())
  await api.createNamespace(namespace)
  outputOf(await release.helm('install', 'zk', chart, '--set', `replicas=${count},voters=${count}`))
  await release.rollsOut(2000, count)
  return release
}

describe('an upgrade', { concurrency: 3 }, () => {
  test("without the chart's guards takes the quorum away while a pod is down", async (t) => {
    const release = await install(t, 'unguarded', { chart: charts.previous })
    await release.breakPods(0)
    outputOf(await release.helm('upgrade', 'zk', charts.previous, '--set', 'config.tickTime=3000'))
    await release.node.until('a pod to stop', () => release.node.stops.length > 0)
    assert.deepEqual(release.node.stops[0], { ordinal: 2, readyCount: 1 })
  })

  test('is refused while a pod is down, unless the controller replaces that pod first', async (t) => {
    const release = await install(t, 'down')
    for (const ordinal of [0, 1]) {
      await release.breakPods(ordinal)
      const { errors } = await release.upgrade('config.tickTime=3000')
      assert.match(errors, new RegExp(`not ready: zk-quorate-${ordinal}\\..*CHART_UPGRADE_UNSAFE`))
    }
    // This restarts no pod.
    outputOf(await release.upgrade('service.annotations.note=a'))
    await release.breakOldPod(2)
    outputOf(await release.upgrade('config.tickTime=3000'))
    await release.rollsOut(3000)
    release.assertQuorumKept()
  })

  test('waits for a pod that fails during the rollout, and then continues', async (t) => {
    const release = await install(t, 'during')
    outputOf(await release.upgrade('config.tickTime=3000'))
    await release.breakPods(0)
    await release.holds(2)
    assert.deepEqual(release.node.stops, [])
    await release.breakPods()
    await release.rollsOut(3000)
    release.assertQuorumKept()

    await release.breakPods(1)
    outputOf(await release.helm('rollback', 'zk'))
    await release.holds(2)
    await release.breakPods()
    await release.rollsOut(2000)
    release.assertQuorumKept()
  })

  test('of five voters goes on with one pod down, but not with two', async (t) => {
    const release = await install(t, 'five', { count: 5 })
    await release.breakPods(0, 1)
    assert.match((await release.upgrade('config.tickTime=3000')).errors, /CHART_UPGRADE_UNSAFE/)
    await release.breakOldPod(0)
    outputOf(await release.upgrade('config.tickTime=3000'))
    await release.rollsOut(3000, 5)
    release.assertQuorumKept(3)
  })

  for (const [name, chart] of Object.entries(charts))
    test(`of the ${name} chart can repair a pod first, with OnDelete`, async (t) => {
      const release = await install(t, `repair-${name}`, { chart })
      const { node } = release
      await release.breakOldPod(0)
      assert.match(
        (await release.upgrade('config.tickTime=3000')).errors,
        /updateStrategy=OnDelete/,
      )
      if (chart === charts.previous) {
        const { errors } = await release.upgrade('updateStrategy=OnDelete')
        const [, command] = /First run: kubectl (.*)'/.exec(errors) ?? assert.fail(errors)
        outputOf(await api.kubectl(command!.replace("'", '').split(' ')))
      }
      outputOf(
        await release.upgrade(
          'config.tickTime=3000,updateStrategy=OnDelete,podLabels=null,tls.client=null',
        ),
      )
      assert.match(
        (await release.upgrade('updateStrategy=RollingUpdate')).errors,
        /CHART_UPGRADE_UNSAFE/,
      )
      await node.deletePod(node.pods[0]!)
      await release.rollsOut(3000, 1)
      await release.assertFilesUnchanged()
      // With --reuse-values, the earlier nulls reach the schema and the templates too.
      outputOf(await release.upgrade('updateStrategy=RollingUpdate'))
      await release.rollsOut(3000)
      release.assertQuorumKept()
    })

  for (const [name, chart] of Object.entries(charts))
    test(`of the ${name} chart keeps a bad value from the old pods, and can be rolled back`, async (t) => {
      const release = await install(t, name, { chart })
      const { node } = release
      const joinSecret = async (): Promise<string | undefined> =>
        (await node.list<KubernetesObject>('secrets')).find(
          ({ metadata }) => metadata.name === 'zk-quorate-join',
        )?.data?.['join-secret']
      const secret = await joinSecret()
      const metadata = { name: 'own', namespace: name }
      await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'a' } })
      node.isBroken = (pod) => tickTimeOf(pod) < 2000
      for (const [tickTime, change] of ['key=key', 'existingSecret=own'].entries()) {
        outputOf(await release.upgrade(`config.tickTime=${tickTime},joinSecret.${change}`))
        await node.until('the bad pod', () => node.pods.some((pod) => tickTimeOf(pod) === tickTime))
        await release.assertFilesUnchanged()
        assert.equal(await joinSecret(), secret)
      }
      outputOf(await release.helm('rollback', 'zk', '1'))
      await release.rollsOut(2000)
      await release.assertFilesUnchanged()
      assert.equal(await joinSecret(), secret)
      assert.deepEqual(new Set(node.stops.map(({ ordinal }) => ordinal)), new Set([2]))
    })

  test('does not keep all pods from stopping, or from starting together', async (t) => {
    const release = await install(t, 'all')
    const { node } = release
    const old = node.pods
    node.isBroken = (pod) => !old.includes(pod)
    for (const pod of old) await node.deletePod(pod)
    await node.until('three new pods', () => node.pods.filter(node.isBroken).length === 3)

    // In a rollout, pods that are deleted together take turns.
    await release.breakPods()
    node.stops.length = 0
    outputOf(await release.upgrade('config.tickTime=3000'))
    for (const pod of node.pods.toReversed()) await node.deletePod(pod)
    await release.rollsOut(3000)
    release.assertQuorumKept()
  })

  for (const [name, flags] of Object.entries({ server: [], client: ['--server-side=false'] }))
    test(`keeps the number of observers under autoscaling, with ${name}-side apply`, async () => {
      const namespace = `autoscaling-${name}`
      const release = new Release(namespace)
      const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/zk-quorate-observer`
      const count = async (): Promise<number> =>
        (JSON.parse(await api.request('GET', path)) as StatefulSet).spec.replicas
      await api.createNamespace(namespace)
      const values = ['--set', 'observers.replicas=3']
      outputOf(await release.helm('install', 'zk', chartDirectory, ...values, ...flags))
      outputOf(await release.upgrade('observers.autoscaling.enabled=true'))
      assert.equal(await count(), 3)
      await api.request('PATCH', `${path}/scale`, { spec: { replicas: 4 } })
      outputOf(await release.upgrade('config.tickTime=3000'))
      assert.equal(await count(), 4)
    })
})
