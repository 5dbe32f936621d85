/** Setups that are common in public Compose files and Kubernetes manifests start, and keep the data that an earlier image wrote. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { directoryAt } from '../../harness/earlier-release.ts'
import { targetOf } from './image/containerfile.ts'
import { image, outputOf, start, status } from './image/image-hosts.ts'

interface Setup {
  /** `NAME=value`, separated by spaces. */
  readonly variables: string
  /** Variables that only the second container has. */
  readonly added?: string
  readonly volumes?: readonly string[]
  readonly target?: 'bitnami' | 'confluent'
  /** The release whose start script runs the first container. Default: this one. */
  readonly from?: keyof typeof scriptsByRelease
  readonly port?: number
  /** Where the transaction log must be. Default: /datalog. */
  readonly logs?: string
}

const scriptsByRelease = {
  '0.6.0': await directoryAt('78128781', 'deploy/image'),
  '0.7.0': await directoryAt('6e8d362e', 'deploy/image'),
}
const data = '/var/lib/zookeeper/data'
const log = '/var/lib/zookeeper/log'
const wurstmeister = '/opt/zookeeper-3.4.13/data'
const kafka = 'ZOOKEEPER_CLIENT_PORT=2181 ZOOKEEPER_TICK_TIME=2000'
const pod =
  'KUBERNETES_SERVICE_HOST=zoo3 ZOOKEEPER_SERVICE_HOST=zoo1 ZOOKEEPER_PORT=tcp://zoo1:2181'

// prettier-ignore
const setups: Readonly<Record<string, Setup>> = {
  "official, with its applications' connect strings": { from: '0.6.0', variables: 'ZOO_MY_ID=1 ZOOKEEPER_SERVERS=zoo1:2181 ZOOKEEPER_QUORUM=zoo1 ZOOKEEPER_ENSEMBLE=zoo1:2181,zoo2:2181/app' },
  "official, with its applications' credentials": { variables: 'ZOOKEEPER_SERVERS=zoo1 ZOOKEEPER_AUTH_USER=app ZOOKEEPER_SSL_TRUSTSTORE_PASSWORD=YQ== ZOOKEEPER_SSL_KEYSTORE_PASSWORD_FILE=/absent' },
  'official, with a connect string in its own variable': { variables: '', added: 'ZOO_SERVERS=zoo1:2181,zoo2:2181' },
  'official, with a published port in a shared file': { variables: 'ZOOKEEPER_CLIENT_PORT=12181' },
  "official, with some of Confluent's variables": { from: '0.6.0', variables: 'ZOO_4LW_COMMANDS_WHITELIST=* ZOOKEEPER_CLIENT_PORT=12181 ZOOKEEPER_TICK_TIME=2000' },
  'official, with itself in the wrong list': { from: '0.6.0', variables: 'ZOOKEEPER_SERVERS=server.1=zoo1:2888:3888' },
  'official, in a pod with service links': { from: '0.7.0', variables: `${pod} ZOOKEEPER_CLIENT_PORT=tcp://zoo1:2181 ZOO_SERVERS=server.1=0.0.0.0:2888:3888;2181` },
  "official, in Bitnami's target": { from: '0.7.0', target: 'bitnami', variables: 'ZOO_SERVERS=server.1=zoo1:2888:3888;2200', port: 2200 },
  'a pod that names itself as the only server': { variables: `${pod} ZOOKEEPER_ID=1 ZOOKEEPER_SERVER_1=zoo1` },
  'wurstmeister, with an unused volume': { from: '0.6.0', variables: kafka, volumes: [wurstmeister] },
  'Bitnami, without a volume': { from: '0.7.0', variables: 'ALLOW_ANONYMOUS_LOGIN=yes ZOO_PORT_NUMBER=2200', added: 'ZOO_MY_ID=1', port: 2200 },
  'Bitnami, with a shared file': { from: '0.7.0', target: 'bitnami', variables: `ALLOW_ANONYMOUS_LOGIN=yes ${kafka}`, added: 'ZOOKEEPER_SERVERS=zoo1:2181', volumes: ['/bitnami'], logs: '/bitnami/zookeeper/data' },
  'Confluent, in a pod without a volume': { variables: `${pod} ZOOKEEPER_CLIENT_PORT=32181 ZOOKEEPER_TICK_TIME=2000`, port: 32181 },
  "Confluent, with the pod's name as its ID": { variables: `${pod} ${kafka} ZOOKEEPER_SERVER_ID=zk-0` },
  'Confluent, with variables for the peer ports': { variables: `${kafka} ZOOKEEPER_PEER_PORT=2888 ZOOKEEPER_LEADER_PORT=3888` },
  "Confluent, with another image's variable": { variables: 'ZOO_4LW_COMMANDS_WHITELIST=* ZOOKEEPER_CLIENT_PORT=12181 ZOOKEEPER_TICK_TIME=2000', port: 12181 },
  'Confluent, with a data volume only': { variables: kafka, volumes: [data], logs: data },
  'Confluent, with a new volume above its two': { variables: kafka, volumes: ['/var/lib/zookeeper'], logs: log },
  'Confluent, with a shared file': { from: '0.7.0', variables: kafka, added: 'ZOOKEEPER_SERVERS=zoo1:2181', volumes: [data, log], logs: log },
  'Confluent, with volumes that stayed empty': { from: '0.6.0', variables: `${kafka} ZOOKEEPER_SERVER_ID=1 ZOOKEEPER_SERVERS=zoo1:2888:3888`, volumes: [data, log] },
  'Confluent, known only from its data': { from: '0.7.0', variables: 'ZOOKEEPER_CLIENT_PORT=32181 ZOO_DATA_DIR=/data ZOO_CFG_EXTRA=quorate.storage=rocksdb', port: 32181 },
  'Confluent, known only from the target': { target: 'confluent', variables: 'ZOOKEEPER_CLIENT_PORT=32181 ZOO_DATA_DIR=/data', port: 32181, logs: log },
}

function environmentOf(variables: string): Record<string, string> {
  return Object.fromEntries([...variables.matchAll(/(\w+)=(\S*)/g)].map((it) => [it[1]!, it[2]!]))
}

for (const [index, [title, setup]] of Object.entries(setups).entries()) {
  const {
    variables,
    added = '',
    volumes = [],
    target,
    from,
    port = 2181,
    logs = '/datalog',
  } = setup
  test(`a container starts and keeps its data: ${title}`, async () => {
    mkdirSync(join(image.root, wurstmeister), { recursive: true })
    const built = target === undefined ? image : targetOf(image, target)
    const withVolumes = { ...built, volumes: [...built.volumes, ...volumes] }
    const first = await start(`setup${index}`, {
      image: withVolumes,
      environment: environmentOf(variables),
      ...(from !== undefined && {
        mounts: { '/backup': scriptsByRelease[from] },
        command: ['/backup/bin/zkServer.sh', 'start-foreground'],
      }),
    })
    await first.until(...status)
    await outputOf(first, `quorate create /kept value --server localhost:${port}`)
    assert.equal(await first.stop(), 0)

    const environment = environmentOf(`${variables} ${added}`)
    const second = await start(`setup${index}`, { image: withVolumes, environment })
    await second.until(...status)
    assert.equal(await outputOf(second, `quorate get /kept --server localhost:${port}`), 'value')
    await outputOf(second, `ls ${logs}/version-2/log.*`)
  })
}
