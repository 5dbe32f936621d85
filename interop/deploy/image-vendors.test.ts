/** What the image makes of Bitnami's and Confluent's variables and volumes, and what it refuses. */
import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { runChecked } from '../../harness/run-program.ts'
import { targetOf } from './image/containerfile.ts'
import { image, outputOf, scratch, start, status } from './image/image-hosts.ts'

interface Setup {
  /** `NAME=value`, separated by spaces. */
  readonly variables?: string
  readonly volumes?: readonly string[]
  readonly files?: Readonly<Record<string, string>>
  readonly directories?: readonly string[]
  readonly owner?: string
  readonly unreadable?: string
}

const bitnami = '/bitnami/zookeeper'
const bitnamiConf = '/opt/bitnami/zookeeper/conf'
const confluent = '/var/lib/zookeeper/data'
const confluentLog = '/var/lib/zookeeper/log'
const snapshotIn = (directory: string) => ({ [`${directory}/version-2/snapshot.0`]: '' })
const logIn = (directory: string) => ({ [`${directory}/version-2/log.1`]: '' })
const dataIn = (directory: string) => ({ ...snapshotIn(directory), ...logIn(directory) })
const wurstmeister = '/opt/zookeeper-3.4.13/data'
const inOwn = { ...snapshotIn('/data'), ...logIn('/datalog') }
const onBitnami = { volumes: [bitnami], files: dataIn(`${bitnami}/data`) }
const inBoth = {
  ...onBitnami,
  files: { ...onBitnami.files, ...snapshotIn('/data'), ...logIn('/datalog') },
}
const mounted = {
  volumes: [bitnami, bitnamiConf],
  files: { [`${bitnamiConf}/zoo.cfg`]: `dataDir=${bitnami}/data\nclientPort=2300\n` },
}
const mountedWith = (lines: string, variables: string) => ({
  ...mounted,
  variables,
  files: { [`${bitnamiConf}/zoo.cfg`]: lines },
})
const users = 'ZOO_ENABLE_AUTH=yes ZOO_SERVER_USERS=a ZOO_SERVER_PASSWORDS=walnut'
const members = 'zoo1:2888:3888;zoo2:2888:3888'
let count = 0

/** Runs `--check` in a new container. */
async function check({
  variables = '',
  volumes = [],
  files = {},
  directories = [],
  owner = '1000',
  unreadable,
}: Setup) {
  const name = `check${++count}`
  const home = join(scratch, `${name}-1`)
  for (const path of ['', ...volumes, ...directories, ...Object.keys(files).map(dirname)])
    mkdirSync(join(home, path), { recursive: true })
  for (const [path, text] of Object.entries(files)) writeFileSync(join(home, path), text)
  for (const path of volumes) mkdirSync(join(image.root, path), { recursive: true })
  await runChecked(['chown', '-R', owner, home])
  if (unreadable !== undefined) chmodSync(join(home, unreadable), 0)
  const pairs = [...variables.matchAll(/(\w+)=([^ ]*)/g)].map(
    ([, key, value]) => [key!, value!] as const,
  )
  const container = await start(name, {
    image: { ...image, volumes: [...image.volumes, ...volumes] },
    command: [...image.command, '--check'],
    environment: Object.fromEntries(pairs),
  })
  const exitCode = await container.exitCode()
  assert.doesNotMatch(container.log, /walnut/)
  return { exitCode, log: container.log }
}

// prettier-ignore
const accepted: readonly (readonly [title: string, setup: Setup, words: string])[] = [
  ["Bitnami's volume alone selects its defaults", onBitnami, `dataDir=${bitnami}/data dataLogDir=${bitnami}/data initLimit=10 syncLimit=5 4lw.commands.whitelist=mntr,srvr admin.serverAddress=127.0.0.1`],
  ["Confluent's volumes alone select its defaults", { volumes: [confluent, confluentLog] }, `dataDir=${confluent} dataLogDir=${confluentLog} tickTime=3000`],
  ["ZOO_DATA_DIR starts a new server without Confluent's volumes", { variables: 'QUORATE_IMAGE_VENDOR=confluent ZOOKEEPER_CLIENT_PORT=32181 ZOO_DATA_DIR=/data' }, 'dataDir=/data clientPort=32181'],
  ["naming Bitnami's own directory keeps its layout", { ...onBitnami, variables: `ZOO_DATA_DIR=${bitnami}/data ZOO_ENABLE_ADMIN_SERVER=yes` }, `dataLogDir=${bitnami}/data admin.serverAddress=127.0.0.1`],
  ['a backup may lie beside a restored snapshot', { volumes: [bitnami], files: { ...snapshotIn(`${bitnami}/data`), ...dataIn(`${bitnami}/data.bak`) } }, `dataDir=${bitnami}/data`],
  ['an emptied server 1 can admit clients without SASL', { variables: `${users} ZOO_CFG_sessionRequireClientSASLAuth=false` }, 'sessionRequireClientSASLAuth=false'],
  ["Bitnami's members may have IDs, roles and IPv6 addresses", { variables: 'ZOO_SERVER_ID=7 ZOO_PORT_NUMBER=2200 ZOO_SERVERS=a:1:2::7\n[::1]:1:2::8,c:1:2:observer::9' }, 'myid=7 server.7=a:1:2;2200 server.9=c:1:2:observer;2200'],
  ["Bitnami's list of one member means a standalone server", { variables: 'ZOO_SERVERS=a:1:2::1 ZOO_CFG_admin_serverPort=9 ZOO_ENABLE_PROMETHEUS_METRICS=yes' }, 'standalone admin.serverPort=9 metricsProvider.httpPort=7000'],
  ['one IPv6 address is not mistaken for two members', { variables: 'ZOO_SERVERS=[fd00:1:2:3:4::5]:2888:3888:participant::1,' }, 'standalone'],
  ['one member may have two addresses', { variables: 'ZOO_SERVERS=server.1=a:1:2|b:1:2;3 ZOO_CFG_EXTRA=multiAddress.enabled=true' }, 'standalone'],
  ['a server that has run standalone with a missing comma gets a warning', { ...onBitnami, variables: 'ZOO_SERVERS=a:1:2b:1:2' }, 'standalone several (IMAGE_VARIABLE_IGNORED)'],
  ["Confluent's groups and weights are numbered", { volumes: [confluent, confluentLog], variables: `ZOOKEEPER_SERVER_ID=2 ZOOKEEPER_SERVERS=${members} ZOOKEEPER_GROUPS=1:2 ZOOKEEPER_WEIGHTS=1;3` }, 'myid=2 group.1=1:2 weight.2=3'],
  ['the variables of Kubernetes services change nothing', { variables: 'ZOOKEEPER_PORT=tcp://zoo1:2181 ZOOKEEPER_CLIENT_PORT=tcp://zoo1:2181 ZOOKEEPER_SERVICE_HOST=zoo1 ZOOKEEPER_SERVICE_PORT_TLS=3181 ZOO_QUORUM_PORT_2888_TCP_ADDR=zoo1' }, 'dataDir=/data clientPort=2181 tickTime=2000'],
  ['a stray variable does not change a container with data in /data', { variables: 'ZOOKEEPER_CLIENT_PORT=9 ZOO_ENABLE_AUTH=no', files: { ...snapshotIn('/data'), ...logIn('/datalog') } }, 'clientPort=2181 tickTime=2000 (IMAGE_VARIABLE_IGNORED)'],
  ["a start without Confluent's anonymous volumes has a warning", { variables: 'ZOOKEEPER_TICK_TIME=2000' }, 'dataDir=/data (IMAGE_VOLUME_MISSING)'],
  ["an authentication provider selects Confluent's layout", { variables: 'ZOOKEEPER_CLIENT_PORT=9 ZOO_MAX_CLIENT_CNXNS=0 ZOOKEEPER_AUTH_PROVIDER_1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider' }, 'clientPort=9'],
  ['a standalone server 2 with data ignores a list', { variables: 'ZOO_MY_ID=2 ZOOKEEPER_SERVERS=a,b,c', files: inOwn }, 'standalone (IMAGE_VARIABLE_IGNORED)'],
  ['a new server 2 without a list is standalone', { variables: 'ZOO_MY_ID=2' }, 'standalone'],
  ['a stray client port does not select a layout', { variables: 'ZOOKEEPER_CLIENT_PORT=9' }, 'clientPort=2181 tickTime=2000 (IMAGE_VARIABLE_IGNORED)'],
  ["a member ignores its clients' connect string", { variables: `ZOO_SERVER_ID=2 ZOO_SERVERS=${members} ZOOKEEPER_SERVERS=zoo1:2181,[fd00:1:2::3]:2181/app` }, 'myid=2 server.1=zoo1:2888:3888;2181 (IMAGE_VARIABLE_IGNORED)'],
  ["Confluent's members need no volume", { variables: `ZOOKEEPER_SERVER_ID=2 ZOOKEEPER_SERVERS=${members}` }, 'myid=2 server.1=zoo1:2888:3888'],
  ['a pod may create its folders in a new claim', { variables: 'KUBERNETES_SERVICE_HOST=zoo3', volumes: [dirname(confluent)], directories: [confluent, confluentLog] }, `dataDir=${confluent} dataLogDir=${confluentLog}`],
  ['ZOO_DATA_DIR decides between two sets of data', { ...inBoth, variables: 'ZOO_DATA_DIR=/data' }, 'dataDir=/data'],
  ['a quoted dataDir is not mistaken for another directory', { volumes: ['/conf'], files: { ...dataIn('/data'), '/conf/zoo.cfg': 'dataDir="/data"\nclientPort=2300' } }, 'dataDir=/data'],
  ["a zoo.cfg at Bitnami's path is used", mounted, 'clientPort=2300'],
  ['ALLOW_ANONYMOUS_LOGIN keeps admitting clients without SASL', { ...onBitnami, variables: `${users} ALLOW_ANONYMOUS_LOGIN=yes` }, 'sessionRequireClientSASLAuth=false'],
]

for (const [title, setup, words] of accepted) {
  test(title, async () => {
    const { exitCode, log } = await check(setup)
    assert.equal(exitCode, 0, log)
    for (const word of words.split(' '))
      assert.ok(log.split(/\s+/).includes(word), `${word}\n${log}`)
  })
}

// prettier-ignore
const refused: readonly (readonly [what: string, setup: Setup, message: RegExp])[] = [
  ['an unknown TLS variable', { variables: 'ZOOKEEPER_TICK_TIME=2000 ZOOKEEPER_SSL_KEY=walnut' }, /ZOOKEEPER_SSL_KEY .*_UNSUPPORTED/],
  ["another vendor's authentication", { variables: 'ZOO_SERVERS=server.1=a:1:2;3 ZOO_ENABLE_AUTH=yes' }, /ZOO_ENABLE_AUTH .*_UNSUPPORTED/],
  ['a second list of members', { variables: `ZOO_SERVERS=${members} ZOOKEEPER_SERVERS=${members}` }, /ZOOKEEPER_SERVERS .*_UNSUPPORTED/],
  ['a key store without its switch', { variables: 'ZOO_TLS_CLIENT_KEYSTORE_FILE=/a' }, /without ZOO_TLS_CLIENT_ENABLE.*_UNSUPPORTED/],
  ['a misspelt switch', { variables: 'ZOO_ENABLE_AUTH=ys' }, /ZOO_ENABLE_AUTH is 'ys'.*_INVALID/],
  ['a malformed member', { variables: 'ZOOKEEPER_SERVERS=a:1:2,b:1:2' }, /ZOOKEEPER_SERVERS contains.*_INVALID/],
  ...['a:1:2b:1:2', 'a:1:2::1b:1:2::2', '10.0.0.1:1:210.0.0.2:1:2', '[::1]:1:2[::2]:1:2', 'a:1:2|b:1:2', 'a:1:2::1,b:1:2::1', 'server.1=a:1:2;3\tserver.1=b:1:2;3', 'server.1=a:1:2;3\tserver2=b:1:2;3'].map((list) => [`the list ${list}`, { variables: `ZOO_SERVERS=${list}` }, /ZOO_SERVERS is .*several servers.*_INVALID/] as const),
  ...['ZOO_SERVERS=a:1:2b:1:2,c:1:2', 'ZOO_SERVERS=server.1=a:1:2;3server.2=b:1:2;3', 'ZOOKEEPER_SERVERS=a:1:2b:1:2'].map((variables) => [variables, { variables }, /has the invalid .*_INVALID/] as const),
  ["a missing comma beside a member's data", { variables: 'ZOO_SERVERS=a:1:2b:1:2', files: { ...inOwn, '/data/version-2/currentEpoch': '1' } }, /several servers.*_INVALID/],
  ['a member without an ID', { volumes: [confluent, confluentLog], variables: `ZOOKEEPER_SERVERS=${members}` }, /ZOOKEEPER_SERVER_ID .*MYID_INVALID/],
  ["another member's volume", { variables: `ZOOKEEPER_SERVERS=${members} ZOOKEEPER_SERVER_ID=1`, volumes: [confluent, confluentLog], files: { [`${confluent}/myid`]: '2' } }, /another ID.*MYID_INVALID/],
  ['a line break in a value', { variables: 'ZOOKEEPER_SECURE_CLIENT_PORT=1 ZOOKEEPER_SSL_KEYSTORE_PASSWORD=walnut\nskipACL=yes' }, /_PASSWORD contains a line break.*_INVALID/],
  ['a value that would continue on the next line', { variables: 'ZOO_TICK_TIME=1\\' }, /ZOO_TICK_TIME .*_INVALID/],
  ['a quote in a SASL password', { variables: `${users}"` }, /ZOO_SERVER_PASSWORDS .*_INVALID/],
  ['a password without a user', { variables: `${users},walnut` }, /ZOO_SERVER_USERS has 1 .*_INVALID/],
  ['a missing file of passwords', { variables: 'ZOO_SERVER_PASSWORDS_FILE=/absent' }, /ZOO_SERVER_PASSWORDS_FILE .*_INVALID/],
  ['authentication that would leave a new tree open', { variables: `${users} ALLOW_ANONYMOUS_LOGIN=yes` }, /ALLOW_ANONYMOUS_LOGIN.*_UNSUPPORTED/],
  ['a mounted zoo.cfg without the members', { ...mounted, variables: `ZOO_SERVERS=${members}` }, /ZOO_SERVERS asks.*_UNSUPPORTED/],
  ['a mounted zoo.cfg without quorum TLS', { ...mounted, variables: 'ZOO_TLS_QUORUM_ENABLE=true' }, /ZOO_TLS_QUORUM_ENABLE asks.*_UNSUPPORTED/],
  ['a mounted zoo.cfg without the users', mountedWith('authProvider.1=x', users), /ZOO_SERVER_USERS creates no users.*_UNSUPPORTED/],
  ['a mounted zoo.cfg that needs no certificate', mountedWith('secureClientPort=1\nssl.clientAuth=none', 'ZOO_TLS_CLIENT_ENABLE=yes ZOO_TLS_CLIENT_AUTH=need'), /ZOO_TLS_CLIENT_AUTH is need.*_UNSUPPORTED/],
  ['a ban on anonymous clients without authentication', { variables: 'ALLOW_ANONYMOUS_LOGIN=no' }, /ALLOW_ANONYMOUS_LOGIN=no .*_UNSUPPORTED/],
  ['an unknown vendor', { variables: 'QUORATE_IMAGE_VENDOR=apache' }, /QUORATE_IMAGE_VENDOR is 'apache'.*_INVALID/],
  ['a new member whose list lacks a port', { variables: 'ZOOKEEPER_SERVER_ID=1 ZOOKEEPER_SERVERS=zoo1:2888;zoo2:2888' }, /ZOOKEEPER_SERVERS contains.*_INVALID/],
  ["a connect string in place of a member's list", { variables: 'ZOO_SERVERS=zoo1:2181', files: { ...inOwn, '/data/version-2/currentEpoch': '1' } }, /ZOO_SERVERS contains.*_INVALID/],
  ...['ZOO_MY_ID=2 ZOO_SERVERS=3', 'ZOO_MY_ID=2 ZOOKEEPER_SERVERS=a,b,c', 'ZOOKEEPER_ID=10 ZOOKEEPER_ENSEMBLE=a,b,c'].map((variables) => [`a new server with ${variables}`, { variables }, variables.includes('ZOO_SERVERS') ? /ZOO_SERVERS contains.*_INVALID/ : /concerns members.*_UNSUPPORTED/] as const),
  ['a list of members in the wrong layout', { variables: `QUORATE_IMAGE_VENDOR=official ZOOKEEPER_SERVERS=${members}` }, /ZOOKEEPER_SERVERS .*_UNSUPPORTED/],
  ['a variable for each member', { variables: 'ZOOKEEPER_SERVER_1=zoo1 ZOOKEEPER_SERVER_2=zoo2' }, /ZOOKEEPER_SERVER_2 .*_UNSUPPORTED/],
  ...['SECURE_CLIENT_PORT=2281', 'SSL_QUORUM=true', 'AUTH_PROVIDER_1=x', 'REQUIRE_CLIENT_AUTH_SCHEME=sasl'].map((it) => [`ZOOKEEPER_${it} in the official layout`, { files: inOwn, variables: `ZOOKEEPER_${it}` }, /_UNSUPPORTED/] as const),
  ["an empty tree beside wurstmeister's data", { volumes: [wurstmeister], files: dataIn(wurstmeister) }, /3.4.13\/data has .*_ELSEWHERE/],
  ['a start with only the parent of the anonymous volumes', { volumes: [dirname(confluent)], directories: [confluent, confluentLog] }, /IMAGE_VOLUME_MISSING/],
  ["another user's data", { ...onBitnami, owner: '1001:0' }, /as user 1001:0.*_NOT_WRITABLE/],
  ["an empty tree beside another vendor's data", { ...onBitnami, variables: 'ZOO_SERVERS=server.1=a:1:2;3' }, /zookeeper\/data has .*_ELSEWHERE/],
  ['an empty tree beside an unreadable volume', { ...onBitnami, variables: 'ZOO_DATA_DIR=/data', unreadable: bitnami }, /cannot read.*_ELSEWHERE/],
  ['data in two places', inBoth, /zookeeper\/data has .*_ELSEWHERE/],
  ['a log directory that no variable names', { volumes: [bitnami], files: { ...snapshotIn(`${bitnami}/data`), ...logIn(`${bitnami}/wal`) } }, /wal has .*_ELSEWHERE/],
  ['a new log volume', { volumes: [confluent, confluentLog], files: snapshotIn(confluent) }, /IMAGE_LOG_MISSING/],
  ['a log volume that is left out', { volumes: [confluent], files: snapshotIn(confluent) }, /IMAGE_LOG_MISSING/],
  ["Bitnami's volume at /data", { files: dataIn('/data/zookeeper/data') }, /dataDir=\/data\/zookeeper\/data.*_MISPLACED/],
  ['an unreadable folder of data in /data', { files: dataIn('/data/data'), unreadable: '/data/data' }, /cannot read.*_MISPLACED/],
]

for (const [what, setup, message] of refused) {
  test(`${what} is refused`, async () => {
    const { exitCode, log } = await check(setup)
    assert.match(log, message)
    assert.equal(exitCode, /_UNSUPPORTED|_INVALID/.test(message.source) ? 2 : 3)
  })
}

test('every key in the table is in the configuration reference', () => {
  const table = readFileSync(join(image.root, 'usr/local/libexec/variables.txt'), 'utf8')
  const page = readFileSync(
    new URL('../../docs/reference/configuration.md', import.meta.url),
    'utf8',
  )
  assert.deepEqual(
    table.match(/^\w\S+/gm)!.filter((key) => !page.includes(`\`${key}\``)),
    [],
  )
})

test("Bitnami's variables turn on TLS with a JKS store, require SASL, and leave the passwords private", async () => {
  const folder = join(scratch, 'tls')
  mkdirSync(folder)
  new CertificateAuthority(folder).issue('server')
  const convert = `cd '${folder}'
    openssl pkcs12 -export -in server-store.pem -out p12 -passout pass:walnut
    keytool -importkeystore -srckeystore p12 -srcstorepass walnut -destkeystore jks -deststoretype JKS -deststorepass walnut
    chmod a+r *`
  await runChecked(['sh', '-ec', convert])
  const server = await start('secure', {
    image: targetOf(image, 'bitnami'),
    sharedVolumes: { '/bitnami': join(scratch, 'secure-volume') },
    mounts: { '/backup': folder },
    environment: {
      ZOO_TLS_CLIENT_ENABLE: 'true',
      ZOO_TLS_CLIENT_AUTH: 'none',
      ZOO_TLS_CLIENT_KEYSTORE_FILE: '/backup/jks',
      ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: 'walnut',
      ZOO_TLS_CLIENT_TRUSTSTORE_FILE: '/backup/ca.pem',
      ZOO_ENABLE_AUTH: 'yes',
      ZOO_SERVER_USERS: 'a',
      ZOO_SERVER_PASSWORDS: 'walnut',
    },
  })
  await server.until(...status)
  const create = 'QUORATE_TLS_CA=/backup/ca.pem zkCli.sh -server localhost:3181 create /a'
  assert.notEqual((await server.exec('sh', '-c', create)).status, 0)
  await outputOf(server, `ZOO_CLIENT_USER=a ZOO_CLIENT_PASSWORD=walnut ${create}`)
  assert.equal(await outputOf(server, 'stat -c %a $(grep -rl walnut /bitnami)'), '600\n600\n')
  assert.doesNotMatch(
    server.log + (await outputOf(server, 'cat /proc/1/cmdline /proc/1/environ')),
    /walnut/,
  )
})
