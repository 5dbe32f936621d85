/** The container image, assembled from its Containerfile and run without an engine. Needs root and network namespaces. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { repositoryRoot } from '../../harness/repository.ts'
import { runProgram } from '../../harness/run-program.ts'
import type { Container } from './image/container.ts'
import {
  type Choices,
  hosts,
  image,
  outputOf,
  scratch,
  start,
  status,
} from './image/image-hosts.ts'

/** With the image's defaults, a loaded machine could cause elections. */
const patient = { ZOO_INIT_LIMIT: 30, ZOO_SYNC_LIMIT: 30 }

function modesOf(servers: readonly Container[], probe = status): Promise<readonly string[]> {
  return Promise.all(servers.map(async (server) => (await server.until(...probe)).trim()))
}

/** A directory to mount at /conf. */
function confWith(name: string, files: Readonly<Record<string, string>>): Choices {
  const directory = join(scratch, `${name}-conf`)
  mkdirSync(directory)
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text)
  return { mounts: { '/conf': directory } }
}

test('without variables, a standalone server runs as process 1 in a read-only root', async () => {
  const server = await start('plain')
  assert.deepEqual(await modesOf([server]), ['Mode: standalone'])
  await server.until(...image.healthCheck)
  assert.match(await outputOf(server, 'cat /proc/1/cmdline'), /main\.js\0server\0/)
  assert.match(await outputOf(server, 'cat /proc/1/status'), /^Uid:\t1000\t1000/m)
  assert.match((await server.exec('touch', '/tmp/file')).errors, /Read-only file system/)
  const settings = (await outputOf(server, 'cat /data/conf/zoo.cfg')).split('\n')
  const defaults = ['tickTime=2000', 'initLimit=5', 'syncLimit=2', 'maxClientCnxns=60']
  for (const line of defaults) assert.ok(settings.includes(line), line)
  assert.match(await outputOf(server, 'wget -qO- http://zoo1:8080/commands/ruok'), /ruok/)
  assert.match(await outputOf(server, 'wget -qO- http://zoo1:8080/'), /<script/)
  await outputOf(server, 'nc -z localhost 2181')
  await outputOf(server, 'zkCli.sh -server zoo1:2181 create /kept yes')
  assert.match(await outputOf(server, 'ls /datalog/version-2'), /^log\./m)
  // The image passes its two defaults in this variable.
  assert.match(
    server.log,
    /Read from JAVA_TOOL_OPTIONS: quorate.drainTimeout, admin.serverAddress\."/,
  )
  assert.doesNotMatch(
    server.log,
    /"CONFIG_(?!KEY_INERT|SOURCE_READ","msg":"Read from JAVA_TOOL_OPTIONS)/,
  )
  assert.equal(await server.stop(), 0)
  assert.match(server.log, /SERVER_STOPPED/)

  const environment = { ZOO_4LW_COMMANDS_WHITELIST: '*', ZOO_TICK_TIME: 3000 }
  const next = await start('plain', { environment })
  await next.until(...status)
  assert.match(await outputOf(next, 'zkCli.sh get /kept'), /^yes$/m)
  assert.match(await outputOf(next, 'echo conf | nc -w 60 localhost 2181'), /^tickTime=3000$/m)
})

test("ZooKeeper's scripts work by their relative and absolute paths", async () => {
  const server = await start('paths')
  await server.until(...status)
  for (const directory of ['./bin', 'bin', '/bin', '/opt/bitnami/zookeeper/bin']) {
    assert.equal(await outputOf(server, `${directory}/zkServer.sh status`), 'Mode: standalone\n')
    assert.match(await outputOf(server, `${directory}/zkCli.sh ls /`), /\[zookeeper]/)
  }
})

for (const volume of ['/data', '/bitnami/zookeeper/data', '/var/lib/zookeeper/data']) {
  test(`commands that need a temporary file work if only ${volume} is writable`, async () => {
    const name = `pipes${volume.replaceAll('/', '-')}`
    const choices = {
      image: { ...image, volumes: [volume] },
      sharedVolumes: { '/backup': join(scratch, `${name}-backup`) },
      environment: { ZOO_DATA_LOG_DIR: volume, ZOO_ADMIN_PASSWORD_FILE: '/backup/password' },
    }
    const server = await start(name, choices)
    await server.until(...status)
    const script = `set -eo pipefail; export QUORATE_DIGEST_USER=admin QUORATE_DIGEST_PASSWORD_FILE=/backup/password
      zkCli.sh create /kept yes
      quorate backup - >/backup/snapshot
      quorate export /kept >/backup/export
      zkCli.sh delete /kept
      quorate undo /kept --from /backup/snapshot --storage rocksdb
      quorate import - </backup/export
      cp ${volume}/conf/zoo.cfg /backup`
    await outputOf(server, `bash -c '${script}'`)
    assert.doesNotMatch(await outputOf(server, `ls -A ${volume}`), /partial|scratch/)
    const chosen = await server.exec('sh', '-c', 'TMPDIR=/etc quorate import - </backup/export')
    assert.match(chosen.errors, /Cannot write a file in \/etc: .*TMPDIR/)
    await server.stop()

    const restore = `quorate restore - /backup/zoo.cfg </backup/snapshot && exec ${image.command.join(' ')}`
    const restored = await start(`${name}-new`, { ...choices, command: ['sh', '-c', restore] })
    await restored.until(...status)
    assert.match(await outputOf(restored, 'zkCli.sh get /kept'), /^yes$/m)
  })
}

test('health checks leave no process behind, whether the server answers or not', async () => {
  const server = await start('orphans')
  await server.until(...status)
  await server.until(...image.healthCheck)
  await outputOf(server, 'timeout 60 nc -z localhost 2181')
  // A suspended server accepts connections and never answers, so the checks time out on both ports.
  await server.signal('SIGSTOP')
  const checks = await Promise.all([server.exec(...status), server.exec(...image.healthCheck)])
  assert.deepEqual(
    checks.map((check) => check.status),
    [1, 1],
  )
  await server.signal('SIGCONT')
  assert.equal(await outputOf(server, 'cat /proc/1/task/*/children'), '')
  assert.equal(await server.stop(), 0)
})

test('the libraries that are loaded on demand are in the image', async () => {
  const shell = await start('libraries', { command: ['sleep', '600'] })
  const script = `require('koffi').load('libgssapi_krb5.so.2'); require('fs-native-extensions')`
  await outputOf(shell, `cd /opt/quorate && node -e "${script}"`)
  await outputOf(shell, 'cd /data && quorate server --check --set quorate.storage=rocksdb')
  await outputOf(shell, 'cd /data && quorate certificates --help && quorate server --check')
})

test('the services of the compose file form a healthy ensemble with one administrator', async () => {
  interface Service {
    readonly hostname: string
    readonly environment: Readonly<Record<string, string | number>>
    readonly volumes: readonly string[]
    readonly healthcheck: { readonly test: readonly string[] }
  }
  const text = readFileSync(join(repositoryRoot, 'deploy/compose/compose.yaml'), 'utf8')
  const file = parse(text, { merge: true }) as { services: Record<string, Service> }
  const services = Object.values(file.services)
  assert.ok(services.every(({ volumes }) => volumes.includes('conf:/conf')))
  const servers = await Promise.all(
    services.map(({ hostname, environment }) =>
      start('compose', {
        host: Number(hostname.replace('zoo', '')),
        environment: { ...environment, ...patient },
        sharedVolumes: { '/conf': join(scratch, 'compose-conf') },
      }),
    ),
  )
  const modes = await modesOf(servers, services[0]!.healthcheck.test.slice(1))
  assert.deepEqual(modes.toSorted(), ['Mode: follower', 'Mode: follower', 'Mode: leader'])
  assert.match(await outputOf(servers[0]!, 'cat /conf/*'), /^[\da-f]{32}\n$/)
  const login = '--header "Authorization: digest admin:$(cat /conf/admin-password)"'
  for (const server of servers)
    await outputOf(server, `wget -qO- ${login} http://localhost:8080/commands/dump`)
})

function startWithWildcard(engine: string, host: number): Promise<Container> {
  const lines = hosts.map(
    (id) => `server.${id}=${id === host ? '0.0.0.0' : `zoo${id}`}:2888:3888;2181`,
  )
  const environment = {
    ...patient,
    ZOO_MY_ID: host,
    ZOO_SERVERS: lines.join(' '),
    ZOO_CFG_EXTRA: `admin.enableServer=false\n  quorate.consensus=${engine} `,
  }
  return start(`wildcard-${engine}`, { host, environment })
}

for (const engine of ['zab', 'raft', 'paxos']) {
  test(`with ${engine}, each server may name itself 0.0.0.0 in ZOO_SERVERS`, async () => {
    const first = await startWithWildcard(engine, 1)
    await first.until(...image.healthCheck)
    assert.equal((await first.exec(...status)).status, 1, 'alive, but without a quorum')
    const servers = [first, await startWithWildcard(engine, 2), await startWithWildcard(engine, 3)]
    const modes = await modesOf(servers)
    await outputOf(first, 'zkCli.sh create /before')
    assert.equal(await servers.splice(modes.indexOf('Mode: leader'), 1)[0]!.stop(), 0)
    for (const server of servers) await server.until('zkCli.sh', 'set', '/before', 'after')
  })
}

test('a reconfiguration survives a restart until ZOO_SERVERS changes', async () => {
  const environment = {
    ZOO_STANDALONE_ENABLED: 'false',
    ZOO_SERVERS: 'server.1=zoo1:2888:3888;2200',
    ZOO_CFG_EXTRA: 'reconfigEnabled=true skipACL=yes admin.enableServer=false',
  }
  const members = 'zkCli.sh -server localhost:2200 config'
  const first = await start('reconfig', { environment })
  await first.until(...status)
  await outputOf(
    first,
    `zkCli.sh -server localhost:2200 reconfig -add 'server.2=zoo2:2888:3888:observer;2181'`,
  )
  assert.equal(await first.stop(), 0)

  const second = await start('reconfig', { environment })
  await second.until(...status)
  assert.match(await outputOf(second, members), /^server\.2=zoo2/m)
  assert.equal(await second.stop(), 0)

  const settingsWith = async (ZOO_SERVERS: string) => {
    const command = [...image.command, '--check']
    const check = await start('reconfig', { command, environment: { ...environment, ZOO_SERVERS } })
    assert.equal(await check.exitCode(), 0, check.log)
    return check.log
  }
  assert.match(await settingsWith(environment.ZOO_SERVERS), /^\s*dynamicConfigFile\b/m)
  assert.match(await settingsWith('server.1=zoo1:2889:3889;2200'), /zoo1:2889/)
})

test('servers bootstrap and join without an ID or server lines', async () => {
  const secret = confWith('join', { secret: 'a secret that only this test uses\n' })
  const startWith = (host: number, extra: string, ...options: readonly string[]) =>
    start('join', {
      ...secret,
      host,
      command: [...image.command, ...options],
      environment: { ...patient, ZOO_CFG_EXTRA: `quorate.joinSecretFile=/conf/secret ${extra}` },
    })
  const first = await startWith(1, '', '--bootstrap')
  const second = await startWith(2, 'quorate.join=zoo1:2181')
  assert.deepEqual(await modesOf([first, second]), ['Mode: leader', 'Mode: observer'])
  assert.equal(await second.stop(), 0)
  assert.deepEqual(await modesOf([await startWith(2, '')]), ['Mode: observer'])
})

test('a mounted zoo.cfg replaces the variables', async () => {
  const server = await start('mounted', {
    ...confWith('mounted', {
      'zoo.cfg': 'dataDir=/data\r\nclientPort = 2300\r\nadmin.enableServer=false\r\n',
    }),
    environment: { ZOO_SERVERS: 'ignored', ZOO_MY_ID: 7 },
  })
  assert.deepEqual(await modesOf([server]), ['Mode: standalone'])
  assert.equal(await outputOf(server, 'cat /data/myid'), '7\n')
})

test('a bad ID and a volume of another user are refused with a remedy', async () => {
  const badId = await start('bad-id', { environment: { ZOO_MY_ID: 'zoo1' } })
  assert.equal(await badId.exitCode(), 2)
  assert.match(badId.log, /ZOO_MY_ID is 'zoo1'.*MYID_INVALID/)

  const volume = join(scratch, 'foreign-1/data')
  mkdirSync(volume, { recursive: true })
  chmodSync(volume, 0o755)
  const foreign = await start('foreign')
  assert.equal(await foreign.exitCode(), 3)
  assert.match(foreign.log, /cannot write to \/data\..*chown.*IMAGE_VOLUME_NOT_WRITABLE/)
})

const startAs = (user: string) => start('any-user', { image: { ...image, user } })

test('any user in group 0 keeps its data from others, and can hand it to the next', async () => {
  const first = await startAs('1000650000:0')
  await first.until(...status)
  await outputOf(first, 'zkCli.sh create /kept yes')
  const open = 'find /data /datalog -mindepth 2 ! -path "/data/conf/*" -perm +007'
  assert.equal(await outputOf(first, open), '')
  await first.kill()

  const refused = await startAs('1000660000:0')
  assert.equal(await refused.exitCode(), 3)
  assert.match(refused.log, /as user 1000650000:0.*IMAGE_VOLUME_NOT_WRITABLE/)

  // The kubelet does this to a volume for a pod with an fsGroup.
  execFileSync('chmod', ['-R', 'g+rwX', 'data', 'datalog'], { cwd: join(scratch, 'any-user-1') })
  const next = await startAs('1000660000:0')
  await next.until(...status)
  assert.match(await outputOf(next, 'zkCli.sh get /kept'), /^yes$/m)
  await outputOf(next, 'zkCli.sh set /kept again')
  assert.equal(await outputOf(next, open), '')
})

test('systemd finds nothing wrong with the unit', async () => {
  const unit = join(repositoryRoot, 'deploy/systemd/quorate.service')
  const result = await runProgram({
    command: 'systemd-analyze',
    args: ['verify', unit],
    timeoutMs: 120_000,
  })
  assert.equal(result.status, 0, result.errors)
  // An unknown key is only a warning.
  assert.doesNotMatch(result.errors, /quorate\.service/)
})
