/** What the Helm chart renders for empty values and for values that cannot work. Needs helm on PATH, and no cluster. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import { repositoryRoot } from '../../harness/repository.ts'
import { type ProgramResult, runProgram } from '../../harness/run-program.ts'
import { outputOf } from './chart/api-server.ts'
import { chartDirectory } from './chart/local-release.ts'
import { isStatefulSet, type KubernetesObject } from './chart/objects.ts'

type Values = Readonly<Record<string, unknown>>

const defaults = parse(readFileSync(join(chartDirectory, 'values.yaml'), 'utf8')) as Values

function render(values: Values): Promise<ProgramResult> {
  const args = ['template', 'zk', chartDirectory, '--kubeconfig=/dev/null', '--values=-']
  return runProgram({ command: 'helm', args, input: JSON.stringify(values), timeoutMs: 60_000 })
}

/** Without the Secrets, which are random. Fails on a duplicate key. */
async function objectsOf(values: Values): Promise<readonly KubernetesObject[]> {
  const documents = parseAllDocuments(outputOf(await render(values)))
  assert.deepEqual(
    documents.flatMap(({ errors }) => errors),
    [],
  )
  const objects = documents.map((document) => document.toJS() as KubernetesObject | null)
  return objects.filter((object) => object !== null).filter(({ kind }) => kind !== 'Secret')
}

function isMap(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The values with every key at this depth replaced, except for the keys in `kept`. */
function replaced(
  values: Values,
  options: { depth: number; kept: RegExp; by: (value: unknown) => unknown },
  prefix = '',
): Values {
  const entries = Object.entries(values).map(([key, value]) => {
    const path = prefix + key
    if (options.kept.test(path)) return [key, value]
    if (path.split('.').length === options.depth) return [key, options.by(value)]
    return [key, isMap(value) ? replaced(value, options, `${path}.`) : value]
  })
  return Object.fromEntries(entries) as Values
}

describe('an empty key', { concurrency: 2 }, () => {
  /** Null turns these off. For every other key, it means the default. */
  const optional =
    /^(config|resources|(podS|s)ecurityContext|antiAffinity|observers\.resources|serviceMonitor\.interval|podDisruptionBudget\.enabled)$/
  /** These turn on the templates that the defaults leave out. */
  const switches =
    /^(tls\.\w+\.secretName|observers\.autoscaling\.enabled|(serviceMonitor|backup|restore)\.enabled|storage\.mode)$/
  const everything = structuredClone(defaults) as Record<string, Record<string, object>>
  for (const store of Object.values(everything['tls']!)) Object.assign(store, { secretName: 'a' })
  Object.assign(everything['observers']!['autoscaling']!, { enabled: true })
  for (const name of ['serviceMonitor', 'backup', 'restore'])
    Object.assign(everything[name]!, { enabled: true })
  Object.assign(everything['storage']!, { mode: 'rocksdb' })

  const standard = objectsOf({})
  const complete = objectsOf(everything)

  for (const depth of [1, 2, 3]) {
    test(`at depth ${depth} means the default if it is null`, async () => {
      const values = replaced(defaults, { depth, kept: optional, by: () => null })
      assert.deepEqual(await objectsOf(values), await standard)
    })

    test(`at depth ${depth} means the default with every feature on`, async () => {
      const kept = new RegExp(`${optional.source}|${switches.source}`)
      const values = replaced(everything, {
        depth,
        kept,
        by: (value) => (isMap(value) && Object.keys(value).length > 0 ? value : null),
      })
      assert.deepEqual(await objectsOf(values), await complete)
    })

    test(`at depth ${depth} leaves no gap in the objects, even if it is optional`, async () => {
      const values = replaced(defaults, { depth, kept: /^$/, by: () => null })
      const objects = await objectsOf(values)
      assert.equal(objects.find(isStatefulSet)!.spec.replicas, 3)
      assert.doesNotMatch(JSON.stringify(objects), /<nil>|<no value>|%!|"(port|name|type)":null/)
    })

    test(`at depth ${depth} means the default if it is an empty map`, async () => {
      const values = replaced(defaults, {
        depth,
        kept: /^$/,
        by: (value) => (isMap(value) ? {} : value),
      })
      assert.deepEqual(await objectsOf(values), await standard)
    })
  }

  test('is refused by name if it is empty text where text is required', async () => {
    const { errors } = await render({
      consensus: '',
      clusterDomain: '',
      image: { repository: '' },
      joinSecret: { key: '' },
      persistence: { size: '' },
    })
    for (const name of ['consensus', 'clusterDomain', 'repository', 'key', 'size'])
      assert.match(errors, new RegExp(`[/. ]${name}\\b`))
  })

  test('in labels, annotations and config is left out', async () => {
    const empty = { team: null }
    const values = {
      podLabels: empty,
      podAnnotations: empty,
      nodeSelector: empty,
      service: { annotations: empty },
      config: { snapCount: null, dataDir: null, 'admin.serverAddress': null },
    }
    assert.deepEqual(await objectsOf(values), await standard)
  })
})

describe('a value that cannot work is refused by name', { concurrency: 2 }, () => {
  const tls = { quorum: { secretName: 'a' } }
  const https = { 'admin.forceHttps': true }
  const prometheus = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
  const flags = { name: 'JVMFLAGS', value: '-Xmx1g -Dzookeeper.admin.enableServer=false' }
  const refusals: readonly [Values, RegExp][] = [
    [{ config: { 'admin.enableServer': false } }, /config\.admin\.enableServer turns/],
    [{ config: { 'zookeeper.admin.enableServer': 'No' } }, /zookeeper\.admin\.enableServer turns/],
    [{ extraArgs: ['--set', 'admin.enableServer=false'] }, /enableServer \(from extraArgs/],
    [{ extraEnv: [flags] }, /enableServer \(from JVMFLAGS/],
    [{ replicas: 1, config: { 'admin.serverAddress': '::1' } }, /admin\.serverAddress is "::1"/],
    [{ config: { clientPortAddress: '10.0.0.1' } }, /config\.clientPortAddress is/],
    [{ extraArgs: ['--client-address=localhost'] }, /clientPortAddress \(from extraArgs/],
    [{ config: https }, /admin\.forceHttps needs a certificate/],
    [{ config: { sslQuorum: true } }, /sslQuorum needs a certificate. Set tls\.quorum/],
    [{ tls, config: { ...https, 'admin.needClientAuth': 'yes' } }, /admin\.needClientAuth with/],
    [{ ports: { admin: 2181 } }, /ports\.admin and ports\.client are both 2181/],
    [
      { ports: { admin: 7000 }, config: { 'metricsProvider.className': prometheus } },
      /httpPort and ports\.admin/,
    ],
    [{ config: { observerMasterPort: 2888 } }, /observerMasterPort and ports\.quorum/],
    [{ extraArgs: ['--set=admin.serverPort=9090'] }, /Set ports\.admin/],
    [
      { terminationGracePeriodSeconds: 60, config: { 'quorate.drainTimeout': 55_001 } },
      /terminationGracePeriodSeconds to at least 61/,
    ],
    [{ config: { dataDir: '/tmp' } }, /config\.dataDir cannot be set/],
    [{ config: { 'quorate.bootstrap': true } }, /config\.quorate\.bootstrap cannot be set/],
    [{ config: { 'zookeeper.admin.serverPort': 9090 } }, /serverPort cannot be set/],
    [{ config: { 'group.1': '1:2:3' } }, /config\.group\.1 cannot be set/],
    [{ config: { dataLogDir: '/datalog' } }, /config\.dataLogDir is "\/datalog"/],
    [{ config: { 'datadir.autocreate': false } }, /config\.datadir\.autocreate keeps/],
    [{ config: { 'quorate.backup.dir': '/backup' } }, /quorate\.backup\.dir is "\/backup"/],
    [{ config: { dataLogDir: 's3://a/b' } }, /config\.dataLogDir is "s3:/],
    [{ backup: { url: 's3://key:secret@a/b' } }, /backup.url/],
    [{ restore: { enabled: true } }, /Set backup\.enabled/],
    [{ join: 'old:2181' }, /Set joinSecret\.existingSecret/],
    [{ join: 'old:2181', restore: { enabled: true } }, /join names the existing one/],
    [{ extraArgs: ['--bootstrap'] }, /extraArgs contains --bootstrap/],
    [{ extraEnv: [{ name: 'POD_NAME', value: 'a' }] }, /extraEnv sets POD_NAME/],
    [{ extraVolumes: [{ name: 'config', emptyDir: {} }] }, /extraVolumes has the name config/],
    [{ extraVolumeMounts: [{ name: 'a', mountPath: '/a' }] }, /names the volume a/],
    [{ extraVolumeMounts: [{ name: 'data', mountPath: '/conf/' }] }, /uses the path \/conf/],
    [{ securityContext: { runAsUser: 0 } }, /runAsUser is 0/],
    [{ resources: { limits: { memory: '0.2Gi' } } }, /resources\.limits\.memory \(0\.2Gi\)/],
    [
      { observers: { replicas: 1, resources: { limits: { cpu: '500m' } } } },
      /observers\.resources\.limits\.cpu/,
    ],
    [{ observers: { autoscaling: { enabled: true }, resources: null } }, /requests\.cpu/],
    [{ observers: { autoscaling: { enabled: true, minReplicas: 6 } } }, /must not exceed/],
    [{ fullnameOverride: 'n'.repeat(43) }, /at most 42/],
    [{ clusterDomain: `${'a.'.repeat(110)}a` }, /clusterDomain makes/],
  ]
  for (const [values, message] of refusals)
    test(JSON.stringify(values).slice(0, 100), async () => {
      const { status, errors } = await render(values)
      assert.notEqual(status, 0)
      assert.match(errors, message)
    })

  test('if it is wrong by itself', async () => {
    const { status, errors } = await render({
      replicaCount: 3,
      voters: 4,
      ports: { election: 99_999 },
      config: { tickTime: '1\nskipACL=yes' },
      image: { repository: 'quorate:1.0', tag: '1.0\n' },
      joinSecret: { existingSecret: 'Own secret' },
      persistence: { size: '8GB' },
      podLabels: { team: 'n'.repeat(64) },
      podAnnotations: { 'a b': 'c' },
      priorityClassName: 'a\nb',
      clusterDomain: 'cluster..local',
      extraEnv: [{ name: 'COUNT', value: 1 }],
      topologySpreadConstraints: [{ topologyKey: 'rack' }],
    })
    assert.notEqual(status, 0)
    const names = `replicaCount voters election tickTime repository tag existingSecret size team
      priorityClassName clusterDomain extraEnv maxSkew`
    for (const name of [...names.split(/\s+/), 'a b']) assert.ok(errors.includes(name), name)
  })
})

describe('the administrator', { concurrency: 2 }, () => {
  const digest = {
    name: 'JVMFLAGS',
    value: '-Dzookeeper.DigestAuthenticationProvider.superDigest=$(D)',
  }
  const cases: readonly [string, Values, string?][] = [
    ['has a generated password', {}, 'zk-quorate-admin'],
    ['may have a Secret of its own', { administrator: { existingSecret: 'own' } }, 'own'],
    ['yields to a configured one', { extraEnv: [digest] }],
    ['does not change with each rendering for Argo CD', { joinSecret: { existingSecret: 'own' } }],
  ]
  for (const [name, values, secretName] of cases)
    test(name, async () => {
      const text = outputOf(await render(values))
      const mounted = /- name: administrator\s+secret:\s+secretName: "(.*)"/.exec(text)?.[1]
      assert.equal(mounted, secretName)
      assert.equal(text.includes('- quorate.adminPasswordFile='), secretName !== undefined)
      assert.equal(/^ {2}password: /m.test(text), secretName === 'zk-quorate-admin')
    })
})

function claimsOf(objects: readonly KubernetesObject[]): readonly string[] {
  const volumes = objects.filter(isStatefulSet).flatMap(({ spec }) => spec.template.spec.volumes)
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
}

function rulesOf({ groups }: { groups: { rules: { alert: string }[] }[] }): readonly object[] {
  return groups
    .flatMap(({ rules }) => rules)
    .filter(({ alert }) => alert.startsWith('QuorateBackup'))
}

describe('backups', { concurrency: 2 }, () => {
  test('go to a claim that all pods mount, and have the alerts of alerts.yml', async () => {
    const objects = await objectsOf({
      backup: { enabled: true, interval: '30m' },
      observers: { replicas: 1 },
      serviceMonitor: { enabled: true },
    })
    const objectOf = (kind: string) => objects.find((object) => object.kind === kind)!
    assert.match(objectOf('ConfigMap').data!['zoo.cfg']!, /^quorate\.backup\.interval=30m$/m)
    assert.match(JSON.stringify(objectOf('PersistentVolumeClaim')), /resource-policy":"keep"/)
    assert.deepEqual(claimsOf(objects), ['zk-quorate-backup', 'zk-quorate-backup'])

    const selector = JSON.stringify('{namespace="default",job="zk-quorate-headless"}').slice(1, -1)
    const { spec } = JSON.parse(JSON.stringify(objectOf('PrometheusRule')).replaceAll(selector, ''))
    const shipped = readFileSync(join(repositoryRoot, 'deploy/prometheus/alerts.yml'), 'utf8')
    assert.ok(rulesOf(spec).length > 0)
    assert.deepEqual(rulesOf(spec), rulesOf(parse(shipped)))
  })

  test('may go to a bucket, which needs no claim and is the source of a restore', async () => {
    const objects = await objectsOf({
      backup: { enabled: true, url: 's3://a/b/', existingSecret: 'keys' },
      restore: { enabled: true, from: 'history-1', oldAccess: true },
      observers: { replicas: 1 },
    })
    const { data } = objects.find(({ kind }) => kind === 'ConfigMap')!
    assert.match(data!['zoo.cfg']!, /^quorate\.backup\.dir=s3:\/\/a\/b\/$/m)
    assert.equal(JSON.parse(data!['release.json']!).restore.from, 's3://a/b/history-1')
    assert.equal(JSON.parse(data!['release.json']!).restore.oldAccess, true)
    assert.ok(!objects.some(({ kind }) => kind === 'PersistentVolumeClaim'))
    const pods = JSON.stringify(objects.filter(isStatefulSet))
    assert.doesNotMatch(pods, /backup/)
    assert.equal(pods.match(/"envFrom":\[{"secretRef":{"name":"keys"}}]/g)?.length, 2)
  })

  test('may use the role of the service account', async () => {
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/a' }
    const backup = { enabled: true, url: 's3://a' }
    const objects = await objectsOf({ backup, serviceAccount: { annotations } })
    const account = objects.find(({ kind }) => kind === 'ServiceAccount')
    assert.partialDeepStrictEqual(account, { metadata: { annotations } })
    assert.doesNotMatch(JSON.stringify(objects), /envFrom/)
  })

  test('may go to an existing claim', async () => {
    const objects = await objectsOf({ backup: { enabled: true, existingClaim: 'own' } })
    assert.deepEqual(claimsOf(objects), ['own'])
    assert.ok(!objects.some(({ kind }) => /PersistentVolumeClaim|PrometheusRule/.test(kind)))
  })
})

describe('unusual values work', { concurrency: 2 }, () => {
  test('with HTTPS only, the probes and the ServiceMonitor use HTTPS', async () => {
    const objects = await objectsOf({
      config: { 'admin.forceHttps': 'YES' },
      tls: { client: { secretName: 'stores' } },
      serviceMonitor: { enabled: true },
    })
    assert.equal(JSON.stringify(objects.find(isStatefulSet)).match(/"scheme":"HTTPS"/g)?.length, 3)
    const monitor = objects.find(({ kind }) => kind === 'ServiceMonitor')
    assert.match(JSON.stringify(monitor), /"scheme":"https".*"name":"stores","key":"ca.crt"/)
  })

  test("labels, variables and names that meet the chart's own", async () => {
    const objects = await objectsOf({
      fullnameOverride: 'null',
      podLabels: { 'app.kubernetes.io/instance': 'other' },
      serviceMonitor: { enabled: true, labels: { 'app.kubernetes.io/name': 'other' } },
      extraEnv: [{ name: 'POD_ZONE', value: 'east' }],
    })
    const { metadata, spec } = objects.find(isStatefulSet)!
    assert.equal(metadata.name, 'null')
    assert.equal(spec.template.metadata.labels['app.kubernetes.io/instance'], 'zk')
    assert.deepEqual(
      spec.template.spec.containers[0].env.filter(({ name }) => name === 'POD_ZONE'),
      [{ name: 'POD_ZONE', value: 'east' }],
    )
  })

  test('values that resemble refused ones', async () => {
    const objects = await objectsOf({
      replicas: 1,
      image: { repository: 'localhost:5000/quorate@sha256', tag: 'a'.repeat(64) },
      // The TLS port is closed.
      ports: { admin: 2281 },
      config: {
        'admin.enableServer': 'true # probes',
        'admin.serverAddress': '[::]',
        dataLogDir: '/log/a',
        ensembleAuthName: 'a\u2028b',
      },
      resources: { limits: { cpu: 0.25, memory: 1_073_741_824 } },
      extraArgs: ['--set', 'clientPortAddress=$(POD_IP)'],
      extraVolumes: [{ name: 'log', emptyDir: {} }],
      extraVolumeMounts: [{ name: 'log', mountPath: '/log' }],
    })
    const { data } = objects.find(({ kind }) => kind === 'ConfigMap')!
    assert.match(data!['zoo.cfg']!, /^admin\.serverAddress=\[::\]$/m)
    assert.match(data!['zoo.cfg']!, /^ensembleAuthName=a\\u2028b$/m)
  })
})

test('the NetworkPolicy opens the peer ports only to the pods of the release', async () => {
  const labels = { 'app.kubernetes.io/name': 'quorate', 'app.kubernetes.io/instance': 'zk' }
  const podSelector = { matchLabels: labels }
  const ranges = [
    [1, 2_887],
    [2_890, 9_999],
    [10_001, 65_535],
  ].map(([port, endPort]) => ({ port, endPort }))
  const clients = { ports: [{ port: 2_181 }, { port: 8_080 }, ...ranges] }
  for (const allowClients of [true, false]) {
    const objects = await objectsOf({
      networkPolicy: { enabled: true, allowClients },
      ports: { quorum: 2_888, election: 2_889 },
      config: { observerMasterPort: 10_000 },
    })
    const policy = objects.find(({ kind }) => kind === 'NetworkPolicy') as { spec?: unknown }
    const ingress = [{ from: [{ podSelector }] }, ...(allowClients ? [clients] : [])]
    assert.deepEqual(policy.spec, { podSelector, policyTypes: ['Ingress'], ingress })
  }
})

test('a template has a NetworkPolicy only if the values ask for one', async () => {
  for (const [networkPolicy, isRendered] of [
    [undefined, false],
    [null, false],
    [{ enabled: null, allowClients: true }, false],
    [{ enabled: false, allowClients: false }, false],
    [{ allowClients: false }, true],
  ] as const) {
    const kinds = (await objectsOf({ networkPolicy })).map(({ kind }) => kind)
    assert.equal(kinds.includes('NetworkPolicy'), isRendered, JSON.stringify(networkPolicy))
  }
})

test('nameOverride replaces the second part of the names, and fullnameOverride both', async () => {
  for (const [values, name] of [
    [{}, 'zk-quorate'],
    [{ nameOverride: 'zookeeper' }, 'zk-zookeeper'],
    [{ nameOverride: 'zk' }, 'zk'],
    [{ nameOverride: 'zookeeper', fullnameOverride: 'locks' }, 'locks'],
  ] as const)
    assert.equal((await objectsOf(values)).find(isStatefulSet)!.metadata.name, name)
})

async function textOf(values: Values): Promise<string> {
  return JSON.stringify(await objectsOf(values))
}

describe('global values', () => {
  test('imageRegistry replaces the registry of the image', async () => {
    for (const [imageRegistry, repository, image] of [
      ['mirror.example', 'quorate', 'mirror.example/quorate'],
      ['mirror.example/', 'team/quorate', 'mirror.example/team/quorate'],
      ['mirror.example/proxy', 'ghcr.io/team/quorate', 'mirror.example/proxy/team/quorate'],
      ['mirror.example', 'registry:5000/quorate', 'mirror.example/quorate'],
      ['mirror.example/proxy', 'mirror.example/proxy/quorate', 'mirror.example/proxy/quorate'],
      ['', 'ghcr.io/team/quorate', 'ghcr.io/team/quorate'],
    ]) {
      const values = { image: { repository, tag: '1' }, observers: { replicas: 1 } }
      const text = await textOf({ ...values, global: { imageRegistry } })
      assert.deepEqual(text.match(/(?<="image":")[^"]+/g), [`${image}:1`, `${image}:1`])
    }
  })

  test('imagePullSecrets are added to those of the image', async () => {
    const global = { imagePullSecrets: ['a', 'b', { name: 'c' }] }
    assert.match(
      await textOf({ global, image: { pullSecrets: ['a'] } }),
      /"imagePullSecrets":\[\{"name":"a"\},\{"name":"b"\},\{"name":"c"\}\]/,
    )
  })

  test("clusterDomain applies unless the chart's own is set", async () => {
    const global = { clusterDomain: 'corp.example' }
    assert.match(await textOf({ global }), /\.svc\.corp\.example/)
    assert.equal(await textOf({ global }), await textOf(global))
    const standard = await textOf({})
    assert.equal(await textOf({ global, clusterDomain: 'cluster.local' }), standard)
    assert.equal(await textOf({ global: { clusterDomain: '', other: 1 } }), standard)
  })

  test('an invalid value is refused by name', async () => {
    const global = { clusterDomain: 'a..b', imageRegistry: 'https://mirror.example' }
    const { errors } = await render({ global })
    for (const name of Object.keys(global)) assert.match(errors, new RegExp(`global[/.]${name}`))
  })
})
