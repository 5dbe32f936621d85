/** Upgrades of the Helm chart while pods fail, under the real Kubernetes control plane. See chart/local-cluster.ts. */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test, type TestContext } from 'node:test'
import { directoryAt } from '../../harness/earlier-release.ts'
import type { ProgramResult } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { outputOf } from './chart/api-server.ts'
import { EnsembleView } from './chart/ensemble-view.ts'
import { useCluster } from './chart/local-cluster.ts'
import type { LocalPod } from './chart/local-pod.ts'
import { chartDirectory, LocalRelease } from './chart/local-release.ts'
import type { KubernetesObject, StatefulSet } from './chart/objects.ts'

const charts = {
  current: chartDirectory,
  /** The chart of release 0.2.0, as `helm package` writes it. */
  previous: join(import.meta.dirname, 'chart', 'previous-chart.tgz'),
}
const cluster = useCluster()
const { api } = cluster

class Release extends LocalRelease {
  set(values: string): Promise<ProgramResult> {
    return this.helm('upgrade', [chartDirectory, '--reuse-values', '--set', values])
  }

  /** Repairs all pods, and then breaks these. */
  async breakOnly(...ordinals: readonly number[]): Promise<void> {
    await this.#breakOnly((pod) => ordinals.includes(pod.ordinal))
  }

  /** The pod is down until it gets another tickTime. */
  async breakOldPod(ordinal: number): Promise<void> {
    await this.#breakOnly((pod) => pod.ordinal === ordinal && tickTimeOf(pod) === 2000)
  }

  async #breakOnly(isBroken: (pod: LocalPod) => boolean): Promise<void> {
    this.isBroken = () => false
    await this.until('the pods to recover', () => this.pods.every((pod) => pod.isReady))
    await this.breakPods(isBroken)
  }

  /** Waits until all pods are ready and have this tickTime. */
  async rollsOut(tickTime: number, count = 3): Promise<void> {
    const isDone = (pod: LocalPod): boolean =>
      pod.isReady && !pod.isDeleted && tickTimeOf(pod) === tickTime
    await this.until(`tickTime=${tickTime}`, () => this.pods.filter(isDone).length === count)
  }

  async holds(ordinal: number): Promise<void> {
    const isHeld = (pod: LocalPod): boolean =>
      pod.ordinal === ordinal && pod.sandbox.log.includes('CHART_STOP_DELAYED')
    await this.until(`pod ${ordinal} to wait`, () => this.pods.some(isHeld))
  }

  async assertFilesUnchanged(): Promise<void> {
    const configMaps = await api.list<KubernetesObject>(this.namespace, 'configmaps')
    for (const { name, sandbox } of this.pods) {
      const configMap = sandbox.configMap!
      const live = configMaps.find(({ metadata }) => metadata.name === configMap.metadata.name)
      assert.deepEqual(live?.data, configMap.data, `the files of ${name}`)
    }
  }

  assertQuorumKept(size = 2): void {
    const { stops } = this
    assert.ok(
      stops.length > 0 && stops.every(({ readyCount }) => readyCount >= size),
      JSON.stringify(stops),
    )
  }
}

function tickTimeOf(pod: LocalPod): number {
  return Number(/^tickTime=(\d+)$/m.exec(pod.sandbox.configMap?.data!['zoo.cfg'] ?? '')?.[1])
}

async function install(
  t: TestContext,
  namespace: string,
  { chart = chartDirectory, count = 3 } = {},
): Promise<Release> {
  const release = await new Release(cluster, namespace).open()
  t.after(() => release[Symbol.asyncDispose]())
  await release.install({ replicas: count, voters: count }, chart)
  await new EnsembleView(release).settles(count)
  return release
}

describe('an upgrade', { concurrency: 3 }, () => {
  test("without the chart's guards takes the quorum away while a pod is down", async (t) => {
    const release = await install(t, 'unguarded', { chart: charts.previous })
    await release.breakOnly(0)
    outputOf(await release.helm('upgrade', [charts.previous, '--set', 'config.tickTime=3000']))
    await release.until('a pod to stop', () => release.stops.length > 0)
    assert.deepEqual(release.stops[0], { ordinal: 2, readyCount: 1 })
  })

  test('is refused while a pod is down, unless the controller replaces that pod first', async (t) => {
    const release = await install(t, 'down')
    for (const ordinal of [0, 1]) {
      await release.breakOnly(ordinal)
      const { errors } = await release.set('config.tickTime=3000')
      assert.match(errors, new RegExp(`not ready: quorate-${ordinal}\\..*CHART_UPGRADE_UNSAFE`))
    }
    // This restarts no pod.
    outputOf(await release.set('service.annotations.note=a'))
    await release.breakOldPod(2)
    outputOf(await release.set('config.tickTime=3000'))
    await release.rollsOut(3000)
    release.assertQuorumKept()
  })

  test('waits for a pod that fails during the rollout, and then continues', async (t) => {
    const release = await install(t, 'during')
    release.isLagging = true
    outputOf(await release.set('config.tickTime=3000'))
    await release.breakOnly(0)
    release.isLagging = false
    await release.holds(2)
    assert.deepEqual(release.stops, [])
    await release.breakOnly()
    await release.rollsOut(3000)
    release.assertQuorumKept()

    await release.breakOnly(1)
    outputOf(await release.helm('rollback'))
    await release.holds(2)
    await release.breakOnly()
    await release.rollsOut(2000)
    release.assertQuorumKept()
  })

  test('of five voters goes on with one pod down, but not with two', async (t) => {
    const release = await install(t, 'five', { count: 5 })
    await release.breakOnly(0, 1)
    assert.match((await release.set('config.tickTime=3000')).errors, /CHART_UPGRADE_UNSAFE/)
    await release.breakOldPod(0)
    outputOf(await release.set('config.tickTime=3000'))
    await release.rollsOut(3000, 5)
    release.assertQuorumKept(3)
  })

  for (const [name, chart] of Object.entries(charts))
    test(`of the ${name} chart can repair a pod first, with OnDelete`, async (t) => {
      const release = await install(t, `repair-${name}`, { chart })
      await release.breakOldPod(0)
      assert.match((await release.set('config.tickTime=3000')).errors, /updateStrategy=OnDelete/)
      if (chart === charts.previous) {
        const { errors } = await release.set('updateStrategy=OnDelete')
        const [, command] = /First run: kubectl (.*)'/.exec(errors) ?? assert.fail(errors)
        outputOf(await api.kubectl(command!.replace("'", '').split(' ')))
      }
      outputOf(
        await release.set(
          'config.tickTime=3000,updateStrategy=OnDelete,podLabels=null,tls.client=null',
        ),
      )
      assert.match(
        (await release.set('updateStrategy=RollingUpdate')).errors,
        /CHART_UPGRADE_UNSAFE/,
      )
      await api.request('DELETE', release.pods[0]!.path)
      await release.rollsOut(3000, 1)
      await release.assertFilesUnchanged()
      // With --reuse-values, the earlier nulls reach the schema and the templates too.
      outputOf(await release.set('updateStrategy=RollingUpdate'))
      await release.rollsOut(3000)
      release.assertQuorumKept()
    })

  for (const [name, chart] of Object.entries(charts))
    test(`of the ${name} chart keeps a bad value from the old pods, and can be rolled back`, async (t) => {
      const release = await install(t, name, { chart })
      const joinSecret = async (): Promise<string | undefined> =>
        (await api.list<KubernetesObject>(name, 'secrets')).find(
          ({ metadata }) => metadata.name === 'quorate-join',
        )?.data?.['join-secret']
      const secret = await joinSecret()
      const metadata = { name: 'own', namespace: name }
      await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'a' } })
      release.isBroken = (pod) => tickTimeOf(pod) < 2000
      for (const [tickTime, change] of ['key=key', 'existingSecret=own'].entries()) {
        outputOf(await release.set(`config.tickTime=${tickTime},joinSecret.${change}`))
        await release.until('the bad pod', () =>
          release.pods.some((pod) => tickTimeOf(pod) === tickTime),
        )
        await release.assertFilesUnchanged()
        assert.equal(await joinSecret(), secret)
      }
      outputOf(await release.helm('rollback', ['1']))
      await release.rollsOut(2000)
      await release.assertFilesUnchanged()
      assert.equal(await joinSecret(), secret)
      assert.deepEqual(new Set(release.stops.map(({ ordinal }) => ordinal)), new Set([2]))
    })

  test('does not keep all pods from stopping, or from starting together', async (t) => {
    const release = await install(t, 'all')
    const old = release.pods
    release.isBroken = (pod) => !old.includes(pod)
    for (const pod of old) await api.request('DELETE', pod.path)
    await release.until('three new pods', () => release.pods.filter(release.isBroken).length === 3)

    // In a rollout, pods that are deleted together take turns.
    await release.breakOnly()
    release.stops.length = 0
    release.isLagging = true
    outputOf(await release.set('config.tickTime=3000'))
    for (const pod of release.pods.toReversed()) await api.request('DELETE', pod.path)
    release.isLagging = false
    await release.rollsOut(3000)
    release.assertQuorumKept()
  })

  for (const [name, flags] of Object.entries({ server: [], client: ['--server-side=false'] }))
    test(`keeps the number of observers under autoscaling, with ${name}-side apply`, async () => {
      const namespace = `autoscaling-${name}`
      const release = new Release(cluster, namespace)
      const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/quorate-observer`
      const count = async (): Promise<number> =>
        (await api.request<StatefulSet>('GET', path)).spec.replicas
      await api.createNamespace(namespace)
      const values = ['--set', 'observers.replicas=3']
      outputOf(await release.helm('install', [chartDirectory, ...values, ...flags]))
      outputOf(await release.set('observers.autoscaling.enabled=true'))
      assert.equal(await count(), 3)
      await api.request('PATCH', `${path}/scale`, { spec: { replicas: 4 } })
      outputOf(await release.set('config.tickTime=3000'))
      assert.equal(await count(), 4)
    })
})

for (const [version, commit, count] of [
  ['0.6.0', '78128781', 0],
  ['0.7.0', '6e8d362e', 1],
] as const)
  test(`an upgrade from ${version} neither adds nor removes a NetworkPolicy`, async () => {
    const namespace = `policy-${commit}`
    const release = new Release(cluster, namespace)
    const chart = await directoryAt(commit, 'deploy/helm/quorate')
    const path = `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`
    const policyCount = async (): Promise<number> =>
      (await api.request<{ items: unknown[] }>('GET', path)).items.length
    const upgrade = async (flag: string): Promise<string> =>
      outputOf(await release.helm('upgrade', [chartDirectory, flag, '--set=replicas=0']))
    await api.createNamespace(namespace)
    outputOf(await release.helm('install', [chart, '--set=replicas=0']))
    for (const flag of ['--reuse-values', `--values=${chart}/values.yaml`, '--reset-values']) {
      await upgrade(flag)
      assert.equal(await policyCount(), count, flag)
    }
    await upgrade('--set=networkPolicy.enabled=false')
    assert.equal(await policyCount(), 0)

    // Helm would refuse to take over the user's own policy of the same name.
    await api.request('POST', path, { metadata: { name: 'quorate' }, spec: { podSelector: {} } })
    await upgrade('--reset-values')
  })

async function openNamespace(namespace: string) {
  await api.createNamespace(namespace)
  const list = async (kind: string): Promise<string[]> =>
    (await api.list<KubernetesObject>(namespace, kind)).map(({ metadata }) => metadata.name)
  return {
    list,
    helm: async (verb: string, ...args: readonly string[]): Promise<string> =>
      outputOf(await api.helm([...verb.split(' '), 'shop', ...args, '--namespace', namespace])),
  }
}

describe('under an alias', () => {
  test('a new release is named after the alias, and two aliases select different pods', async () => {
    const { helm, list } = await openNamespace('aliases')
    const parent = parentChart(chartDirectory, ['zooKeeper', 'locks'])
    for (const verb of ['install', 'upgrade']) await helm(verb, parent)
    assert.deepEqual(await list('statefulsets'), ['shop-locks', 'shop-zookeeper'])
    const path = '/api/v1/namespaces/aliases/services/shop-locks'
    const { spec } = await api.request<{ spec: { selector: Record<string, string> } }>('GET', path)
    assert.equal(spec.selector['app.kubernetes.io/name'], 'locks')
  })

  test('a release keeps its cluster domain when the global one changes', async () => {
    const earlier = await directoryAt('1077c4e28', 'deploy/helm/quorate')
    const parent = parentChart(chartDirectory, ['zk'])
    for (const [namespace, chart, domain] of [
      ['earlier-domain', earlier, 'cluster.local'],
      ['global-domain', chartDirectory, 'first.example'],
    ] as const) {
      const { helm } = await openNamespace(namespace)
      await helm('install', parentChart(chart, ['zk']), inDomain('first.example'))
      await helm('upgrade', parent, inDomain('second.example'))
      assert.ok((await helm('get hooks')).includes(`-headless.${namespace}.svc.${domain}"`))
    }
  })

  test('a release of 0.8.0 keeps its names, also if only its volumes are left', async () => {
    const { helm, list } = await openNamespace('earlier-alias')
    const earlier = await directoryAt('4f1b63d4', 'deploy/helm/quorate')
    const parent = parentChart(chartDirectory, ['zookeeper'])
    await helm('install', parentChart(earlier, ['zookeeper']))
    await until(async () => (await list('persistentvolumeclaims')).includes('data-shop-quorate-0'))
    await helm('upgrade', parent, '--set=zookeeper.replicas=0')
    assert.deepEqual(await list('statefulsets'), ['shop-quorate'])
    await helm('uninstall')
    await helm('install', parent, '--set=zookeeper.replicas=0')
    assert.deepEqual(await list('statefulsets'), ['shop-quorate'])

    const both = parentChart(chartDirectory, ['zookeeper', 'locks'])
    await assert.rejects(helm('upgrade', both, '--set=zookeeper.replicas=0'), /would both be named/)
    await helm('upgrade', both, '--set=zookeeper.replicas=0,locks.nameOverride=locks')
    assert.deepEqual(await list('statefulsets'), ['shop-locks', 'shop-quorate'])
  })
})

function parentChart(chart: string, aliases: readonly string[]): string {
  const directory = scratchDirectory('parent-chart')
  // Unlike `*`, this range includes a development version.
  const dependencies = aliases.map((alias) => ({ name: 'quorate', version: '>=0.0.0-0', alias }))
  const metadata = { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }
  writeFileSync(join(directory, 'Chart.yaml'), JSON.stringify(metadata))
  cpSync(chart, join(directory, 'charts', 'quorate'), { recursive: true })
  return directory
}

function inDomain(domain: string): string {
  return `--set=zk.replicas=0,global.clusterDomain=${domain}`
}
