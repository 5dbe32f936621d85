/**
 * Replaces three Apache servers with the image and back, one at a time and under load. Apache runs as the vendor's user, on the vendor's
 * volumes, with the settings that the vendor's scripts derive from the variables.
 */
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { apache } from '../../harness/apache-server.ts'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { runChecked, runProgram } from '../../harness/run-program.ts'
import { eventually } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import type { Container } from './image/container.ts'
import { targetOf } from './image/containerfile.ts'
import {
  type Choices,
  hosts,
  image,
  network,
  outputOf,
  scratch,
  start,
} from './image/image-hosts.ts'

interface Vendor {
  readonly name: 'bitnami' | 'confluent'
  readonly user: string
  readonly dataDir: string
  readonly dataLogDir: string
  readonly apacheSettings: readonly string[]
  readonly probes: readonly string[]
  container(host: number): Choices
}

const secrets = join(scratch, 'secrets')
const mounts = { '/etc/zookeeper/secrets': secrets }
const sasl = { username: 'kafka', password: 'walnut&1' }
const saslProvider = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const jaas = `Server { ${login} user_kafka="${sasl.password}"; };
QuorumServer { ${login} user_peer="walnut2"; };
QuorumLearner { ${login} username="peer" password="walnut2"; };`

const bitnami: Vendor = {
  name: 'bitnami',
  user: '1001:0',
  dataDir: '/bitnami/zookeeper/data',
  dataLogDir: '/bitnami/zookeeper/data',
  apacheSettings: [
    'tickTime=2000',
    ...hosts.map((id) => `server.${id}=zoo${id}:2888:3888;2181`),
    ...['enable', 'learnerRequire', 'serverRequire'].map((it) => `quorum.auth.${it}Sasl=true`),
  ],
  probes: [
    'ZOO_HC_TIMEOUT=3 /opt/bitnami/scripts/zookeeper/healthcheck.sh',
    'echo ruok | timeout 60 nc -w 60 -q 1 localhost 2181 | grep imok',
    'curl -s -m 60 http://localhost:8080/commands/ruok | grep error | grep null',
    'pgrep -f zookeeper',
    '/opt/bitnami/zookeeper/bin/zkServer.sh status',
    'zkCli.sh ls /',
  ],
  container: (host) => ({
    // One server starts as in the chart, and the others as in a Compose file.
    command: host === 1 ? ['bash', '-ec', 'exec /entrypoint.sh /run.sh'] : image.command,
    sharedVolumes: { '/bitnami/zookeeper': join(scratch, `bitnami-${host}/bitnami/zookeeper`) },
    environment: {
      ZOO_SERVER_ID: host,
      ZOO_SERVERS: hosts.map((id) => `zoo${id}:2888:3888${host === 1 ? `::${id} ` : ','}`).join(''),
      ZOO_DATA_LOG_DIR: '',
      ZOO_4LW_COMMANDS_WHITELIST: 'srvr, mntr, ruok',
      ZOO_ENABLE_AUTH: 'yes',
      ZOO_SERVER_USERS: 'other,kafka',
      ZOO_SERVER_PASSWORDS_FILE: '/etc/zookeeper/secrets/passwords',
      ZOO_CLIENT_USER: sasl.username,
      ZOO_CLIENT_PASSWORD: sasl.password,
      ZOO_ENABLE_QUORUM_AUTH: 'yes',
      ZOO_QUORUM_LEARNER_USER: 'peer',
      ZOO_QUORUM_LEARNER_PASSWORD: 'walnut2',
      ZOO_QUORUM_SERVER_USERS: 'peer',
      ZOO_QUORUM_SERVER_PASSWORDS: 'walnut2',
    },
  }),
}

const confluent: Vendor = {
  name: 'confluent',
  user: '1000:1000',
  dataDir: '/var/lib/zookeeper/data',
  dataLogDir: '/var/lib/zookeeper/log',
  apacheSettings: [
    ...hosts.map((id) => `server.${id}=zoo${id}:2888:3888`),
    'sslQuorum=true',
    `ssl.quorum.keyStore.location=${secrets}/peer.p12`,
    'ssl.quorum.keyStore.password=walnut3',
    `ssl.quorum.trustStore.location=${secrets}/ca.pem`,
  ],
  probes: [
    'cub zk-ready localhost:2181 60',
    'zookeeper-shell localhost:2181 ls /',
    'echo ruok | nc localhost 2181 | grep imok',
  ],
  container: (host) => ({
    command: host === 1 ? ['bash', '-c', '/etc/confluent/docker/run'] : image.command,
    environment: {
      ZOOKEEPER_SERVER_ID: host,
      ZOOKEEPER_CLIENT_PORT: 2181,
      ZOOKEEPER_SERVERS: hosts.map((id) => `zoo${id}:2888:3888`).join(';'),
      ZOOKEEPER_AUTH_PROVIDER_SASL: saslProvider,
      ZOOKEEPER_SSL_QUORUM: 'true',
      ZOOKEEPER_SSL_QUORUM_KEYSTORE_LOCATION: '/etc/zookeeper/secrets/peer.p12',
      ZOOKEEPER_SSL_QUORUM_KEYSTORE_PASSWORD: 'walnut3',
      ZOOKEEPER_SSL_QUORUM_TRUSTSTORE_LOCATION: '/etc/zookeeper/secrets/ca.pem',
      KAFKA_OPTS:
        '-Djava.security.auth.login.config=/etc/zookeeper/secrets/jaas -Dzookeeper.4lw.commands.whitelist=ruok',
    },
  }),
}

async function writeSecrets(): Promise<void> {
  mkdirSync(secrets, { recursive: true })
  writeFileSync(join(secrets, 'jaas'), jaas)
  writeFileSync(join(secrets, 'passwords'), `walnut0,${sasl.password}\n`)
  const { store } = new CertificateAuthority(secrets).issue('peer', ['zoo1', 'zoo2', 'zoo3'])
  const output = ['-out', join(secrets, 'peer.p12'), '-passout', 'pass:walnut3']
  await runChecked(['openssl', 'pkcs12', '-export', '-in', store, ...output])
  await runChecked(['chmod', '-R', 'a+rX', secrets])
}

async function createVolumes(vendor: Vendor, host: number): Promise<void> {
  const home = join(scratch, `${vendor.name}-${host}`)
  const dataDir = join(home, vendor.dataDir)
  const dataLogDir = join(home, vendor.dataLogDir)
  for (const directory of [dataDir, dataLogDir]) mkdirSync(directory, { recursive: true })
  writeFileSync(join(dataDir, 'myid'), `${host}\n`)
  const common = `dataDir=${dataDir} dataLogDir=${dataLogDir} clientPort=2181 initLimit=10 syncLimit=5 admin.enableServer=false authProvider.1=${saslProvider}`
  writeFileSync(join(home, 'zoo.cfg'), [...common.split(' '), ...vendor.apacheSettings].join('\n'))
  await runChecked(['chown', '-R', vendor.user, home])
}

function startApache({ name, user }: Vendor, host: number): Promise<ChildProgram> {
  const home = join(scratch, `${name}-${host}`)
  const properties = {
    'java.security.auth.login.config': join(secrets, 'jaas'),
    'jdk.net.hosts.file': join(image.root, 'etc/hosts'),
  }
  const java = apache.command(join(home, 'zoo.cfg'), { properties })
  // The vendor's user may have no access to the checkout.
  const launcher = java.args[java.args.indexOf('-cp') + 1]!.split(':')[0]!
  copyFileSync(launcher, join(home, 'launcher.jar'))
  const options = java.args.map((it) => it.replace(launcher, join(home, 'launcher.jar')))
  const asUser = ['/usr/sbin/chroot', `--userspec=${user}`, '/']
  const [command, ...args] = [...network.wrapper(host), ...asUser, java.command, ...options]
  return ChildProgram.start({ command: command!, args, logFile: join(home, 'log') })
}

function untilMember({ name }: Vendor, host: number): Promise<true> {
  const explain = () => readFileSync(join(scratch, `${name}-${host}/log`), 'utf8').slice(-4000)
  const args = ['-c', `echo srvr | nc -w 5 ${network.clientAddress(host).host} 2181`]
  return eventually({ what: `server ${host} to serve`, timeoutMs: 120_000, explain }, async () => {
    const { output } = await runProgram({ command: 'sh', args, timeoutMs: 60_000 })
    return /^Mode: (?:leader|follower)/m.test(output) || undefined
  })
}

/** Apache ZooKeeper cannot report the outcome of an interrupted write, so the load repeats it. */
function startLoad(zk: ZooKeeper, path: string): WriteLoad {
  const load = new WriteLoad(path, {
    pauseMs: 5,
    isRetried: ({ code }) => code === 'ConnectionLoss',
  })
  load.start(zk)
  return load
}

for (const vendor of [bitnami, confluent]) {
  test(`three Apache servers in the ${vendor.name} layout are replaced and restored without losing a write or a session`, async (t) => {
    await using cleanup = new AsyncDisposableStack()
    const servers = new Map<number, ChildProgram | Container>()
    cleanup.defer(async () => {
      for (const server of servers.values()) await server.kill()
    })
    const connect = (...ids: readonly number[]): ZooKeeper => {
      const addresses = ids.map((id) => `${network.clientAddress(id).host}:2181`).join()
      return cleanup.adopt(new ZooKeeper(addresses, { sasl, timeout: 40_000 }), (zk) => zk.close())
    }
    await apache.prepare!()
    await writeSecrets()
    for (const host of hosts) {
      await createVolumes(vendor, host)
      servers.set(host, await startApache(vendor, host))
    }
    for (const host of hosts) await untilMember(vendor, host)
    const loads = ['/a', '/b', '/c', '/d'].map((path) => startLoad(connect(...hosts), path))
    const awaitProgress = () => Promise.all(loads.map((load) => load.awaitProgress(20)))
    await awaitProgress()

    for (const host of hosts) {
      await servers.get(host)!.stop()
      const choices = {
        ...vendor.container(host),
        host,
        mounts,
        image: targetOf(image, vendor.name),
      }
      const container = await start(vendor.name, choices)
      servers.set(host, container)
      for (const each of hosts) await untilMember(vendor, each)
      for (const probe of vendor.probes) await outputOf(container, probe)
      assert.equal(await outputOf(container, 'find /data /datalog -type f'), '')
      assert.doesNotMatch(container.log, /walnut|IMAGE_|CONFIG_SOURCE_SKIPPED|_MISSING/)
      await awaitProgress()
    }
    for (const host of hosts) {
      assert.equal(await servers.get(host)!.stop(), 0)
      servers.set(host, await startApache(vendor, host))
      for (const each of hosts) await untilMember(vendor, each)
      await awaitProgress()
    }

    await Promise.all(loads.map((load) => load.stop()))
    for (const reader of hosts.map((host) => connect(host)))
      for (const load of loads) await load.verify(reader)
    t.diagnostic(`${loads.reduce((sum, it) => sum + it.acknowledgedCount, 0)} acknowledged writes`)
  })
}
