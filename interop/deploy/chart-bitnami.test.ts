/**
 * Runs the commands of docs/guides/migrate-from-bitnami.md under the real Kubernetes control plane. See chart/local-cluster.ts.
 *
 * Debian's Apache ZooKeeper stands in for Bitnami's image, and chart/vendor for its chart, unless INTEROP_BITNAMI_CHART names a copy.
 */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { before, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { ChildProgram } from '../../harness/child-program.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { readGuide } from '../mixed/guide/commands-of-guide.ts'
import { outputOf } from './chart/api-server.ts'
import { EnsembleView, underLoad } from './chart/ensemble-view.ts'
import { shell, useCluster } from './chart/local-cluster.ts'
import { LocalRelease } from './chart/local-release.ts'
import type { Claim } from './chart/objects.ts'

const cluster = useCluster()
const { api, directory } = cluster
const vendor = join(import.meta.dirname, 'chart', 'vendor')
const vendorChart = process.env['INTEROP_BITNAMI_CHART'] ?? vendor
const { commands } = readGuide(join(repositoryRoot, 'docs/guides/migrate-from-bitnami.md'))

before(async () => {
  const root = join(directory, 'apache')
  await shell(`ln -s '${repositoryRoot}/deploy' '${directory}'
    mkdir '${root}'; cd '${root}'; ln -s usr/bin usr/lib usr/lib64 .
    for path in entrypoint.sh opt/zkServer.sh opt/bitnami/scripts/zookeeper/healthcheck.sh; do
      install -D '${vendor}/commands.sh' $path
    done`)
  const borrowed = ['/usr', '/etc/alternatives', ...globSync('/etc/java*')]
  cluster.imageByName.set('zookeeper', { root, borrowed, environment: { PATH: '/opt:/usr/bin' } })
})

async function installVendor(release: LocalRelease): Promise<void> {
  const args = [vendorChart, '--set=replicaCount=3', '--namespace', release.namespace]
  outputOf(await api.helm(['install', 'zk', ...args]))
  await release.ready()
}

/** Only a kubelet serves `kubectl exec`, so a function of this shell takes its place. */
async function openTerminal({ namespace }: LocalRelease): Promise<ChildProgram> {
  const environment = {
    CHART: vendorChart,
    KUBECONFIG: join(directory, 'kubeconfig'),
    KUBECACHEDIR: join(directory, 'cache'),
  }
  const options = { command: 'bash', args: ['-e'], directory, environment, isGroup: true }
  const terminal = await ChildProgram.start(options)
  terminal.write(`exec 2>&1; kubectl config set-context --current --namespace=${namespace}
    kubectl() { if [ $1 = exec ]; then sh exec-${namespace}-$2 "\${@:4}"; else command kubectl "$@"; fi </dev/null; }\n`)
  return terminal
}

test('the guide changes the image, rolls back and reaches the chart with every session', async () => {
  await using release = await new LocalRelease(cluster, 'guide').open()
  await installVendor(release)
  await using terminal = await openTerminal(release)
  const followed: string[] = []
  const follow = async (section: string, image: string): Promise<void> => {
    const end = `End of step ${followed.push(section)}`
    terminal.write(`${commands.get(section)!.join('\n')}\necho ${end}\n`)
    await terminal
      .awaitOutput(new RegExp(end), 360_000)
      .catch((error: Error) => assert.fail(`${error.message}\n${release.logs()}`))
    await release.ready()
    for (const { object } of release.pods)
      assert.match(object.spec.containers[0].image, new RegExp(`/${image}:`))
  }

  await follow('Prepare', 'zookeeper')
  await underLoad('zk-zookeeper.guide', async () => {
    await follow('Change the image', 'quorate')
    await follow('Roll back', 'zookeeper')
    await follow('Change the image', 'quorate')
    await follow("Move to Quorate's chart", 'quorate')
    await new EnsembleView(release).settles(3)
    const stopCount = release.stops.length
    await follow('Grow a volume', 'quorate')
    assert.equal(release.stops.length, stopCount)
  })
  const claims = await api.list<Claim>('guide', 'persistentvolumeclaims')
  assert.equal(claims.filter(({ spec }) => spec.resources.requests.storage === '20Gi').length, 3)
  assert.deepEqual(new Set(followed), new Set(commands.keys()))
})

test("the chart never serves an empty tree on Bitnami's claims, and leaves their data", async () => {
  await using release = await new LocalRelease(cluster, 'claims').open()
  const service = 'zk-zookeeper.claims.svc.cluster.local:2181'
  await installVendor(release)
  {
    await using zk = new ZooKeeper(service, { timeout: 40_000 })
    await zk.create('/orders', '')
  }
  outputOf(await api.helm(['uninstall', 'zk', '--namespace=claims']))
  await release.ready()

  await release.install({ fullnameOverride: 'zk-zookeeper' })
  await release.until('every server to refuse twice', () => {
    assert.ok(!release.pods.some((pod) => pod.isReady), 'a pod is ready')
    return release.pods.filter((pod) => pod.crashCount >= 2).length === 3
  })
  for (const pod of release.pods) assert.match(pod.sandbox.log, /\/data\/data/)
  outputOf(await release.helm('uninstall'))
  await release.until('the pods to stop', () => release.pods.length === 0)

  await installVendor(release)
  await using zk = new ZooKeeper(service, { timeout: 40_000 })
  assert.ok(await zk.exists('/orders'))
})

test('the chart never serves an empty tree while the ensemble to join is away', async () => {
  await using release = await new LocalRelease(cluster, 'away').open()
  const metadata = { name: 'own', namespace: 'away' }
  const stringData = { 'join-secret': crypto.randomUUID() }
  await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData })
  await release.install({ replicas: 1, join: 'old:2181', joinSecret: { existingSecret: 'own' } })
  await release.until('a decision', () => /JOIN_(WAITING|BOOTSTRAPPED)/.test(release.logs()))
  assert.match(release.logs(), /JOIN_WAITING.*old:2181/)
})
