/**
 * The code that each suite of real processes is about. `.ci/run --since` runs a suite if one of its paths has changed. The suite's own
 * tests, and the helpers that they import, need no entry. Nor do the files that lie beside a listed source folder, or beside its parents.
 */
import { packageNames } from '../scripts/repository.ts'

/** @param folders separated by spaces; by default the whole source */
function source(name: string, folders = ''): readonly string[] {
  const root = `packages/${name}/src`
  return folders === '' ? [root] : folders.split(' ').map((folder) => `${root}/${folder}`)
}

function inEachPackage(file: string): readonly string[] {
  return packageNames().map((name) => `packages/${name}/${file}`)
}

/** What puts a server together. */
const assembly = [
  source('server', 'core features/index.ts server.ts'),
  source('server', 'machine.ts network/addresses.ts replica-driver.ts'),
]
const consensus = [
  assembly,
  source('consensus'),
  source('protocol', 'log-codes peer'),
  source('replica', 'composition hold member roles sessions'),
  source('server', 'ensemble membership-store network/peer-ports'),
]
const requests = [
  assembly,
  source('protocol', 'client jute platform'),
  source('replica', 'collections connection front requests sessions watches'),
  source('server', 'network/client-port network/sockets'),
  source('server', 'network/descriptor-reserve.ts network/descriptor-shares.ts'),
  source('tree', 'acl apply prepare quota sessions store watches'),
]
const files = [
  source('log'),
  source('protocol', 'txn'),
  source('replica', 'persistence'),
  source('server', 'disk platform storage'),
  source('tree', 'snapshot'),
]
const stores = [
  source('log', 'recovery/stored'),
  source('replica', 'cold persistence/stored'),
  source('server', 'storage/rocksdb'),
  source('tree', 'stored'),
]
const space = [source('replica', 'directory'), source('server', 'disk lifecycle storage')]
const history = [source('replica', 'change-journal change-streams')]
const undo = [history, source('cli', 'undo'), source('data-tools', 'undo')]
const oldValues = [undo, source('replica', 'directory'), source('server', 'storage/undo')]
const grants = [
  source('admin', 'access v1/access'),
  source('cli', 'access'),
  source('replica', 'access'),
]
const backups = [
  source('backup'),
  source('cli', 'backup restore'),
  source('data-tools', 'commit files reporting.ts restore servers'),
  source('log', 'backup'),
  source('server', 'features/backup'),
]
const partitions = [
  source('cli', 'partitions'),
  source('partition'),
  source('replica', 'group'),
  source('server', 'features/group-features.ts partitions'),
  source('tree', 'partition'),
]
const joining = [
  source('cli', 'leave'),
  source('cluster'),
  source('server', 'features/autopilot join'),
]
const maintenance = [source('cli', 'maintenance status'), source('server', 'features/maintenance')]
const security = [
  source('gssapi'),
  source('protocol', 'sasl'),
  source('security'),
  source('server', 'secrets'),
]
const monitoring = [
  source('replica', 'composition/term-metrics.ts front/front-stats.ts monitoring'),
  source('server', 'four-letter-words monitoring'),
]
/** What writes or reads the messages, snapshots and system nodes that servers of different releases exchange. */
const betweenServers = [
  source('cluster'),
  source('consensus', 'engine parts paxos quorum raft replication zab'),
  source('log', 'snapshot transfer'),
  source('partition'),
  source('protocol', 'peer txn'),
  source('replica', 'access change-journal change-streams group hold member roles sessions'),
  source('security', 'peer-sasl peer-tls'),
  source('server', 'core ensemble join network/peer-ports partitions secrets'),
  source('server', 'features/autopilot features/backup features/diagnosis'),
  source('server', 'features/forget features/maintenance features/peer-releases features/secrets'),
  source('tree', 'outcomes partition snapshot'),
]
const client = [source('client')]
const recipes = [client, source('recipes')]
const startup = [source('cli', 'server'), source('config'), source('server', 'lifecycle logging')]
const bundles = [
  'package.json',
  'packages/cli/bin',
  'scripts/assemble-libraries.ts',
  'scripts/bundle.ts',
  'scripts/bundle-client.ts',
  'scripts/bundle-disposal.ts',
  'scripts/bundled-libraries.ts',
  source('cli', 'commands.ts exports launch main.ts'),
]
const tarballs = [
  bundles,
  'scripts/application-package.ts',
  'scripts/pack.ts',
  'scripts/package-tarballs.ts',
  'scripts/prepare',
]
const packaging = [
  bundles,
  'deploy/package',
  'deploy/runtime',
  'deploy/systemd',
  'scripts/packaging',
]
const chart = ['deploy/helm', 'deploy/image']
const simulation = [source('simulator'), source('cli', 'simulate')]

type Paths = string | readonly Paths[]

// prettier-ignore
const table: Readonly<Record<string, Paths>> = {
  'api-reference': [recipes, source('testkit'), 'typedoc.json'],
  'stored-tree': [source('tree'), 'packages/tree/test'],

  'slow/examples': [recipes, bundles, source('testkit'), 'docs', 'examples', inEachPackage('README.md')],
  'slow/tarballs': [recipes, tarballs, source('testkit'), inEachPackage('package.json')],

  'third-party/kazoo': [requests, consensus, monitoring, startup, source('protocol', 'sasl'), source('security', 'sasl')],
  'third-party/kazoo-partitioned': [source('partition'), source('replica', 'group'), source('server', 'partitions'), source('tree', 'partition')],
  'third-party/node-zookeeper': requests,
  'third-party/taskflow': requests,
  'third-party/tooz': requests,
  'third-party/zkcli': [requests, monitoring],

  'interop/accept-loss': [files, source('cli', 'accept-loss'), source('data-tools', 'accept-loss history')],
  'interop/access': [grants, source('client', 'auth')],
  'interop/access-effects': [grants, source('server', 'features/diagnosis')],
  'interop/balancer': [source('cli', 'apply scripting'), source('data-tools', 'subtree'), source('recipes', 'cache discovery'), 'docs/guides/without-a-client.md'],
  'interop/bucket': backups,
  'interop/bulk-history': history,
  'interop/chart-values': 'deploy/helm',
  'interop/clickhouse': [requests, source('replica', 'hold keeper')],
  'interop/client': [client, requests, source('cli', 'apply arguments connection scripting shell terminal'), source('data-tools', 'subtree')],
  'interop/console': [source('admin'), source('console'), source('server', 'features/diagnosis'), 'scripts/build-console.ts'],
  'interop/continuity': [consensus, maintenance],
  'interop/crash': [files, space],
  'interop/cuts': [client, source('replica', 'hold'), source('tree', 'outcomes')],
  'interop/differential': [requests, source('replica', 'keeper')],
  'interop/directory': [files, space],
  'interop/disaster': [backups, source('cli', 'export import'), source('data-tools', 'subtree')],
  'interop/distance': consensus,
  'interop/floods': [source('cli', 'traffic'), source('replica', 'admission connection front sessions'), source('server', 'event-loop')],
  'interop/foreign': [requests, monitoring, source('cli', 'ensemble'), 'README.md', 'docs/getting-started.md'],
  'interop/forget': [history, source('cli', 'scripting'), source('replica', 'access'), source('server', 'features/forget')],
  'interop/health': [monitoring, source('server', 'disk event-loop')],
  'interop/image': [startup, bundles, 'deploy/compose', 'deploy/image', 'deploy/systemd'],
  'interop/image-switch': [source('config'), 'deploy/image'],
  'interop/firings': [source('client', 'session'), source('recipes', 'firing foundation'), source('cli', 'scripting')],
  'interop/interchange': [files, source('cli', 'backup log restore snapshot')],
  'interop/judgement': source('simulator', 'checkers history'),
  'interop/kills': [recipes, source('replica', 'sessions')],
  'interop/leader-zone': [maintenance, source('replica', 'member')],
  'interop/memory': [source('replica', 'memory'), source('server', 'features/memory memory storage/rocksdb')],
  'interop/metrics': [monitoring, source('admin', 'metrics'), 'deploy/grafana', 'deploy/prometheus'],
  'interop/migration': [consensus, source('config'), 'docs/guides/migrate-from-apache.md'],
  'interop/mirror': [history, source('client', 'changes')],
  'interop/mixed': [consensus, maintenance, source('replica', 'access')],
  'interop/mixed-sync': [consensus, source('cluster', 'peer-proof'), source('log', 'transfer')],
  'interop/mixes': consensus,
  'interop/observer-masters': consensus,
  'interop/outage': [recipes, 'examples/replicated-service'],
  'interop/own-locks': [source('client', 'connection session'), source('recipes', 'foundation lock')],
  'interop/packages': [tarballs, source('client', 'node'), source('server', 'platform')],
  'interop/partitions': [partitions, source('cli', 'convert'), source('data-tools', 'convert')],
  'interop/recipes': recipes,
  'interop/scaling': joining,
  'interop/security': [security, source('cli', 'certificates connection'), source('client', 'auth'), source('config', 'security'), source('replica', 'audit'), source('server', 'audit secrets features/secrets')],
  'interop/services': [recipes, source('cli', 'scripting'), 'docs/recipes', 'packages/client/README.md'],
  'interop/shards': [source('recipes', 'cache foundation lock node partitioner')],
  'interop/shadow': [source('cli', 'shadow'), source('consensus', 'zab'), source('server', 'shadow-replica.ts')],
  'interop/stalls': [source('log', 'disk'), source('replica', 'change-journal persistence'), source('server', 'disk storage')],
  'interop/storage': stores,
  'interop/terminal': source('cli', 'completion shell terminal'),
  'interop/test-fixtures': [source('cli', 'test-servers'), source('testkit'), 'examples'],
  'interop/testkit': [source('testkit'), tarballs],
  'interop/timing': [source('consensus'), source('security', 'tls'), source('server', 'disk event-loop')],
  'interop/traces': [source('client', 'node'), source('server', 'features/tracing')],
  'interop/two-histories': [consensus, source('cli', 'accept-loss status'), source('data-tools', 'accept-loss'), source('replica', 'persistence'), source('server', 'monitoring')],
  'interop/undo': undo,
  'interop/undo-access': [history, grants],
  'interop/undo-full': oldValues,
  'interop/undo-full-groups': source('server', 'storage/undo'),
  'interop/undo-full-store': source('server', 'storage/undo'),
  'interop/undo-old': oldValues,
  'interop/undo-partitions': [undo, source('partition', 'gateway')],
  'interop/undo-versions': [undo, source('tree', 'prepare')],
  'interop/volumes': space,
  'interop/volumes-paxos': [source('consensus', 'paxos'), source('replica', 'directory')],
  'interop/volumes-raft': [source('consensus', 'raft'), source('replica', 'directory')],

  'long/arm64': packaging,
  'long/autopilot': [simulation, source('cluster')],
  'long/chart': [chart, source('cluster', 'join')],
  'long/chart-bitnami': chart,
  'long/chart-upgrade': chart,
  'long/clickhouse': [source('replica', 'keeper'), 'harness/named-programs.ts', 'interop/main.ts'],
  'long/damage': [source('log', 'damage recovery'), source('replica', 'persistence/damage')],
  'long/debian': packaging,
  'long/disaster': [source('server', 'features/backup/bucket'), 'scripts/packaging'],
  'long/dist': packaging,
  'long/faults': source('consensus'),
  'long/fixed-seeds': [simulation, source('consensus')],
  'long/fresh-seeds': [simulation, source('consensus'), source('replica')],
  'long/image-archive': ['deploy/image', 'scripts/packaging'],
  'long/install': tarballs,
  'long/install-clone': tarballs,
  'long/install-git': [tarballs, 'docs/getting-started.md'],
  'long/migration': ['deploy/package', 'deploy/systemd', 'docs/guides/migrate-from-apache.md'],
  'long/package-upgrade': ['deploy/package', 'deploy/systemd', 'docs/operations/upgrade.md'],
  'long/partitions': [simulation, source('partition')],
  'long/probes': simulation,
  'long/publish-containers': [chart, 'scripts/packaging', 'scripts/publishing'],
  'long/publish-npm': [tarballs, 'scripts/publishing'],
  'long/rpm': packaging,
  'long/runbooks': [maintenance, source('cli', 'recover'), source('data-tools', 'convert recover'), 'docs/operations', 'docs/security'],
  'long/service': [source('cli', 'debug server'), source('config', 'sources'), 'deploy/package', 'deploy/systemd'],
  'long/soak': [],
  'long/stores': [simulation, stores],
  'long/upgrade': betweenServers,
  'long/workflow': ['.github/workflows', 'scripts/publishing'],
}

function flattened(paths: Paths): readonly string[] {
  return typeof paths === 'string' ? [paths] : paths.flatMap(flattened)
}

export const pathsBySuite: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  Object.entries(table).map(([name, paths]) => [name, flattened(paths)]),
)

/** Another version of a dependency can affect any suite. */
export const pathsOfAllSuites: readonly string[] = ['package-lock.json']
