/** The Helm chart under the real Kubernetes control plane, with its pods running the image. See chart/local-cluster.ts. */
import assert from 'node:assert/strict'
import { globSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import type { ProgramResult } from '../../harness/run-program.ts'
import { outputOf } from './chart/api-server.ts'
import { EnsembleView, serverIdOf, underLoad } from './chart/ensemble-view.ts'
import { useCluster } from './chart/local-cluster.ts'
import type { LocalPod } from './chart/local-pod.ts'
import { chartDirectory, LocalRelease } from './chart/local-release.ts'
import type { KubernetesObject, StatefulSet } from './chart/objects.ts'

const cluster = useCluster()
const { api, directory } = cluster

describe('the objects of the chart', () => {
  const namespace = 'objects'
  const always = ['ConfigMap', 'Role', 'RoleBinding', 'Service', 'Service', 'ServiceAccount']
  const standard = [...always, 'PodDisruptionBudget', 'Secret', 'Secret', 'StatefulSet']
  const cases: Record<string, { values: object; kinds: readonly string[] }> = {
    defaults: { values: {}, kinds: standard },
    smallest: {
      values: {
        replicas: 1,
        voters: 1,
        antiAffinity: 'none',
        podDisruptionBudget: { enabled: false },
        joinSecret: { existingSecret: 'own', key: 'key' },
      },
      kinds: [...always, 'StatefulSet'],
    },
    'every option': {
      values: {
        fullnameOverride: 'n'.repeat(42),
        replicas: 7,
        voters: 5,
        consensus: 'raft',
        storage: { mode: 'rocksdb', cacheMb: 1_024 },
        image: { repository: 'registry.example.com/quorate', tag: '1.0', pullSecrets: ['pull'] },
        config: { 'jute.maxbuffer': 4_194_304, 'admin.forceHttps': true },
        tls: { client: { secretName: 'a', allowPlaintext: true }, quorum: { secretName: 'b' } },
        persistence: { size: '20Gi', storageClass: 'fast' },
        backup: { enabled: true, storageClass: 'shared' },
        restore: { enabled: true, toTime: '2026-03-02T14:30:00Z' },
        observers: { autoscaling: { enabled: true } },
        service: { type: 'LoadBalancer', annotations: { 'example.com/internal': 'true' } },
        serviceMonitor: { enabled: true, labels: { release: 'prometheus' } },
        networkPolicy: { enabled: true },
        antiAffinity: 'hard',
        nodeSelector: { disk: 'ssd' },
        tolerations: [{ key: 'dedicated', operator: 'Exists' }],
        priorityClassName: 'system-cluster-critical',
        podAnnotations: { note: 'a: "b"' },
        podLabels: { team: 'storage' },
        extraArgs: ['--set', 'snapCount=$(COUNT)'],
        extraEnv: [{ name: 'COUNT', value: '1000' }],
        extraVolumes: [{ name: 'jaas', secret: { secretName: 'jaas' } }],
        extraVolumeMounts: [{ name: 'jaas', mountPath: '/jaas' }],
      },
      kinds: [
        ...standard,
        'HorizontalPodAutoscaler',
        'NetworkPolicy',
        'PersistentVolumeClaim',
        'PrometheusRule',
        'ServiceMonitor',
        'StatefulSet',
      ],
    },
    'observers that follow the wanted count': {
      values: {
        observers: { autoscaling: { enabled: true, metric: 'wanted' } },
        affinity: { nodeAffinity: {} },
        topologySpreadConstraints: [
          { topologyKey: 'rack', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' },
        ],
      },
      kinds: [...standard, 'HorizontalPodAutoscaler', 'StatefulSet'],
    },
  }

  const render = (values: object): Promise<ProgramResult> =>
    api.helm(
      ['template', 'zk', chartDirectory, '--namespace', namespace, '--values=-'],
      JSON.stringify(values),
    )

  before(async () => {
    await api.createNamespace(namespace)
    for (const each of operatorDefinitions()) await api.create(each)
    outputOf(
      await api.kubectl(['wait', '--for=condition=Established', '--timeout=120s', 'crd', '--all']),
    )
  })

  for (const [name, { values, kinds }] of Object.entries(cases))
    test(`kube-apiserver accepts them: ${name}`, async () => {
      const accepted = outputOf(await submit(outputOf(await render(values))))
      assert.deepEqual(
        accepted.match(/^[a-z]+/gm)!.toSorted(),
        kinds.map((kind) => kind.toLowerCase()).toSorted(),
      )
    })

  test('kube-apiserver refuses a misspelt field and a privileged pod', async () => {
    const misspelt = await submit(outputOf(await render({ tolerations: [{ keys: 'a' }] })))
    assert.notEqual(misspelt.status, 0)
    assert.match(misspelt.errors, /unknown field.*keys/)
    const values = { securityContext: { allowPrivilegeEscalation: true } }
    const privileged = await submit(outputOf(await render(values)))
    assert.notEqual(privileged.status, 0)
    assert.match(privileged.errors, /PodSecurity/)
  })

  test('the default image has the version of the package', async () => {
    const manifest = readFileSync(join(repositoryRoot, 'package.json'), 'utf8')
    const { version } = JSON.parse(manifest) as { version: string }
    assert.ok(outputOf(await render({})).includes(`image: "quorate:${version}"`))
  })
})

// Each step continues with the state that the previous one left.
describe('the life of a release', () => {
  const namespace = 'life'
  const release = new LocalRelease(cluster, namespace)
  const ensemble = new EnsembleView(release)
  after(() => release[Symbol.asyncDispose]())

  const service = `quorate.${namespace}`
  const withoutApi = { KUBERNETES_SERVICE_PORT: '1' }
  const backup = { enabled: true }
  let isIntact = true
  function step(name: string, run: () => Promise<void>): void {
    test(name, async () => {
      assert.ok(isIntact, 'an earlier step failed')
      isIntact = false
      await run()
      isIntact = true
    })
  }

  step('an installation forms one ensemble of three voters', async () => {
    await release.open()
    await release.install({ podLabels: { 'topology.kubernetes.io/zone': 'a' } })
    await ensemble.settles(3)
    await ensemble.write()
    for (const pod of release.pods)
      assert.ok((await pod.passes('startupProbe')) && (await pod.passes('livenessProbe')))
    assert.equal(new Set(release.pods.map((pod) => pod.object.spec.nodeName)).size, 3)
  })

  step('a rollout under load moves every server to a new address', async () => {
    await underLoad(service, async () => {
      await release.upgrade({ config: { snapCount: 50_000 } })
      await ensemble.settles(3)
    })
    assert.deepEqual(
      release.stops,
      [2, 1, 0].map((ordinal) => ({ ordinal, readyCount: 2 })),
    )
  })

  step('more replicas join, and neither the pod template nor a secret changes', async () => {
    const installed = await templateAndSecret(namespace)
    await release.upgrade({ replicas: 4, observers: { replicas: 1 } })
    await ensemble.settles(3)
    assert.deepEqual(await templateAndSecret(namespace), installed)
  })

  step('an evicted pod stays a member, and the budget refuses a second eviction', async () => {
    const membership = await ensemble.membership()
    await underLoad(service, async () => {
      // The pod with the highest ordinal is the one that a scale-down would remove.
      const last = release.pod('3')
      release.isBroken = (pod) => pod.ordinal === 3 && pod !== last
      await release.until('the eviction', () =>
        evict(last).then(
          () => true,
          () => false,
        ),
      )
      await release.until('the pod to stop', () => !release.pods.includes(last))
      await assert.rejects(evict(release.pod('0')), /disruption budget/)
      release.isBroken = () => false
      await ensemble.settles(3)
    })
    assert.deepEqual(await ensemble.membership(), membership)
  })

  step('a scale-down to one replica removes several voters at once', async () => {
    await underLoad(service, async () => {
      await release.upgrade({ replicas: 1 })
      await ensemble.settles(1)
      await release.scale('quorate-observer', 0)
      await ensemble.settles(1)
    })
    await ensemble.write()
  })

  step('after kubectl scale, pods rejoin on the volumes of members that have left', async () => {
    await release.scale('quorate', 3)
    await ensemble.settles(3)
    await ensemble.write()
  })

  // The chart's values still say one replica.
  step('a first pod without its volume waits for the other pods, and then rejoins', async () => {
    const first = release.pod('0')
    const { sandbox } = first
    await release.breakPods(() => true)
    loseVolume(first)

    sandbox.overrides = withoutApi
    release.isBroken = (pod) => pod !== first
    await release.until('the first pod to give up without the API', () => first.crashCount > 0)
    assert.match(sandbox.log, /CHART_SCALE_UNKNOWN/)

    const logged = sandbox.log.length
    sandbox.overrides = {}
    await release.until('the first pod to wait', () => sandbox.log.includes('JOIN_WAITING', logged))
    first.crashCount = 0
    await release.until('the liveness probe', () => first.passes('livenessProbe'))
    assert.equal(await first.passes('readinessProbe'), false)
    assert.equal(serverIdOf(first), undefined)

    release.isBroken = () => false
    await ensemble.settles(3)
  })

  step('a member restarts without the API server', async () => {
    const first = release.pod('0')
    await release.breakPods((pod) => pod === first)
    first.sandbox.overrides = withoutApi
    release.isBroken = () => false
    await ensemble.settles(3)
  })

  step('zero replicas and a reinstallation keep the members and the data', async () => {
    const membership = await ensemble.membership()
    await release.scale('quorate', 0)
    await release.scale('quorate', 3)
    await ensemble.settles(3)
    await release.uninstall()
    await release.install({ backup })
    await ensemble.settles(3)
    assert.deepEqual(await ensemble.membership(), membership)
  })

  step(
    "the Secret's administrator takes a backup, which restores a destroyed release",
    async () => {
      const { pods } = release
      const password = atob((await secretOf(namespace, 'quorate-admin'))['password']!)
      const response = await fetch(
        `http://${pods[2]!.sandbox.address}:${pods[2]!.port('admin')}/v1/backups`,
        {
          method: 'POST',
          headers: { authorization: `digest admin:${password}` },
        },
      )
      assert.equal(response.status, 200, await response.text())
      await release.uninstall()
      const claims = ['pvc', '--selector=app.kubernetes.io/component=server']
      outputOf(await api.kubectl(['delete', ...claims, '--namespace', namespace]))
      await release.install({ backup, restore: { enabled: true } })
      await ensemble.settles(3)
      await assert.rejects(release.upgrade({}), /the claim data-quorate-0 exists/)
    },
  )
})

test('two pods without their logs return after the loss is accepted', async () => {
  await using release = await new LocalRelease(cluster, 'loss').open()
  const ensemble = new EnsembleView(release)
  await release.install({})
  await ensemble.settles(3)
  await ensemble.write()
  await ensemble.settles(3)
  const damaged = release.pods.slice(1)
  const volumes = damaged.map(({ sandbox }) => sandbox.directoryByVolume.get('data')!)
  await release.upgrade({ replicas: 0 })
  await release.ready()
  for (const log of globSync(volumes.map((volume) => `${volume}/version-2/log.*`))) rmSync(log)
  await release.upgrade({ replicas: 3 })
  await release.until(
    'the wait',
    () => release.pods.filter(({ sandbox }) => sandbox.log.includes('DATA_DAMAGED')).length === 2,
  )

  const request = async (options: string, ordinal = '2'): Promise<void> => {
    const script = `echo ${options} >/data/accept-loss-once`
    await using shell = await release.pod(ordinal).sandbox.exec(['sh', '-c', script])
    await shell.exited
    assert.equal(shell.exitCode, 0, shell.logTail(20))
    outputOf(await api.kubectl(['delete', 'pod', `quorate-${ordinal}`, '--namespace', 'loss']))
  }
  await request('--misspelt')
  await release.until('the refusal', () =>
    release.pods.some(({ sandbox }) => /CHART_ACCEPT_LOSS_FAILED.*DATA_DAMAGED/s.test(sandbox.log)),
  )
  await request('--dry-run')
  await release.until('the plan', () =>
    release.pods.some(({ sandbox }) => /Dry run.*DATA_DAMAGED/s.test(sandbox.log)),
  )
  await request('')
  // The pod had no snapshot with data, so it is empty now.
  await release.until('the doubt', () => release.pod('0').sandbox.log.includes('VOTER_EMPTIED'))
  await request('', '0')
  await ensemble.settles(3)
  assert.ok(!readdirSync(volumes[1]!).includes('accept-loss-once'))
})

test('with TLS on every port and Raft, pods join and leave', async () => {
  const namespace = 'tls'
  await using release = await new LocalRelease(cluster, namespace).open()
  mkdirSync(join(directory, 'release-pki'))
  const authority = new CertificateAuthority(join(directory, 'release-pki'))
  const { cert, key, store } = authority.issue('quorate', [
    `*.quorate-headless.${namespace}.svc.cluster.local`,
    `quorate.${namespace}.svc.cluster.local`,
  ])
  const stringData = {
    'tls-combined.pem': readFileSync(store, 'utf8'),
    'ca.crt': readFileSync(authority.cert, 'utf8'),
  }
  const metadata = { name: 'stores', namespace }
  await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData })

  const stores = { secretName: 'stores' }
  await release.install({ consensus: 'raft', tls: { client: stores, quorum: stores } })
  const tls = {
    ca: authority.cert,
    cert,
    key,
    servername: `quorate.${namespace}.svc.cluster.local`,
  }
  const ensemble = new EnsembleView(release, { tls })
  await ensemble.settles(3)
  await ensemble.write()
  assert.equal(release.pod('0').port('client'), undefined)
  await release.upgrade({ replicas: 2 })
  await ensemble.settles(2)
})

test('a pod that is deleted while its server starts does not wait out its grace period', async () => {
  await using release = await new LocalRelease(cluster, 'early').open()
  await release.install({ replicas: 1, voters: 1 })
  for (let count = 1; count <= 3; count++) {
    await release.until('the container', () => release.logs().includes('Container started'))
    const pod = release.pod('0')
    await api.request('DELETE', pod.path)
    await release.until(`stop ${count}`, () => !release.pods.includes(pod))
  }
})

function evict({ name, path }: LocalPod): Promise<unknown> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
  return api.request('POST', `${path}/eviction`, eviction)
}

function loseVolume(pod: LocalPod): void {
  const volume = pod.sandbox.directoryByVolume.get('data')!
  for (const name of readdirSync(volume)) rmSync(join(volume, name), { recursive: true })
}

/** Fails on unknown fields, and on the warning for a pod template that violates the namespace's security standard. */
function submit(manifest: string): Promise<ProgramResult> {
  const checks = ['--dry-run=server', '--validate=strict', '--warnings-as-errors']
  return api.kubectl(['create', ...checks, '--output=name', '--filename=-'], manifest)
}

async function templateAndSecret(namespace: string): Promise<unknown> {
  const sets = await api.list<StatefulSet>(namespace, 'statefulsets')
  return [
    sets.find(({ metadata }) => metadata.name === 'quorate')!.spec.template,
    await secretOf(namespace, 'quorate-join'),
    await secretOf(namespace, 'quorate-admin'),
  ]
}

async function secretOf(namespace: string, name: string): Promise<Record<string, string>> {
  const secrets = await api.list<KubernetesObject>(namespace, 'secrets')
  return secrets.find(({ metadata }) => metadata.name === name)!.data!
}

function record(properties: object): object {
  return { type: 'object', properties }
}

/** The Prometheus Operator's definitions, reduced to the fields that the chart uses. */
function operatorDefinitions(): readonly object[] {
  const text = { type: 'string' }
  const labels = { type: 'object', additionalProperties: text }
  const ca = record({ secret: record({ name: text, key: text }) })
  const tlsConfig = record({ serverName: text, ca })
  const endpoint = record({ port: text, path: text, interval: text, scheme: text, tlsConfig })
  const rule = record({ alert: text, expr: text, for: text, labels, annotations: labels })
  return [
    definition('ServiceMonitor', {
      selector: record({ matchLabels: labels }),
      targetLabels: listOf(text),
      endpoints: listOf(endpoint),
    }),
    definition('PrometheusRule', { groups: listOf(record({ name: text, rules: listOf(rule) })) }),
  ]
}

function listOf(items: object): object {
  return { type: 'array', items }
}

function definition(kind: string, properties: object): object {
  const plural = `${kind.toLowerCase()}s`
  const openAPIV3Schema = record({ spec: record(properties) })
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.monitoring.coreos.com` },
    spec: {
      group: 'monitoring.coreos.com',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  }
}
