/** The table of suites. A run prints each suite's duration beside the recorded one: update a row when they differ much. */
import { consensusEngines } from '../harness/consensus.ts'
import { testsOfKind } from '../scripts/test-runner.ts'
import { interop, interopPart, longRun, simulate, slow } from './checks.ts'
import type { Draw } from './draw.ts'
import type { Check, Load, Stage, Suite } from './suite.ts'

type Row = readonly [name: string, seconds: number, load: Load, check: Check]

/** Options under which a seed has found a bug, and which no other suite uses. A seed gives another run once the code changes (ADR 37). */
const fruitfulOptions = [
  '--faults drill.busy-holders',
  '--faults drill.cut-links',
  '--faults drill.graceful-stops',
  '--faults drill.healing',
  '--faults drill.outage',
  '--faults drill.slow-disks',
  '--consensus raft --faults drill.cut-links',
  '--consensus raft --storage mixed --faults drill.large-packets',
  '--consensus raft --duration-ms 8000 --stream-clients 3 --flood-clients 1',
  '--consensus paxos --duration-ms 8000 --load 40',
  '--clients 6 --load 60 --duration-ms 5000',
  '--storage mixed --faults process.kill --voters 3 --observers 0 --clients 4 --load 60 --duration-ms 5000',
  '--partitions --consensus zab --faults drill.slow-disks',
  '--partitions --consensus raft --faults drill.slow-disks',
]
const short = '--duration-ms 8000'
const stores = `${short} --storage mixed --clients 6 --load 60`
const tenants = '--tenant-clients 3 --storage mixed --clients 2 --load 30 --duration-ms 3000'

// prettier-ignore
const rowsByStage: Readonly<Record<Stage, (draw: Draw) => readonly Row[]>> = {
  static: () => [
    ['build', 20, 'alone', { command: 'npm run -s build && tsc -p .ci && npm run -s types:published' }],
    ['lint', 25, 'heavy', { command: 'npm run -s lint' }],
    ['layers', 25, 'heavy', { command: 'npm run -s layers' }],
    ['unused', 10, 'heavy', { command: 'npm run -s unused' }],
  ],

  tests: () => [
    ['tests', 175, 'alone', { command: 'npm test', files: testsOfKind('fast') }],
  ],

  always: (draw) => [
    ['api-report', 15, 'light', { command: 'npm run -s generate -- --api --check' }],
    ['released/docs', 15, 'light', interop('releases/docs/*')],
    ['released/version', 3, 'light', interop('releases/version')],
    ['released/data', 180, 'heavy', { ...interop('releases/data/*'), command: "node scripts/run-tests.ts --jobs 2 'interop/releases/data/*.test.ts'" }],
    ['short/faults', 105, 'light', interopPart('faults/faults', draw.pick('faults', ['3 zab', '3 raft', '3 paxos']))],
    ['short/kills', 90, 'heavy', interopPart('kills/kills', `on ${draw.pick('kills', consensusEngines)}`)],
    ['short/cuts', 20, 'heavy', interopPart('cuts/process-cuts', `on ${draw.pick('cuts', consensusEngines)}`)],
    ['short/continuity', 30, 'heavy', interopPart('continuity/continuity', `a ${draw.pick('continuity', consensusEngines)} leader`)],
    ['short/damage', 30, 'heavy', interop('damage/sample')],
    ['short/mirror', 65, 'heavy', shortMirror(draw)],
    ['short/differential', 55, 'light', interopPart('differential/differential', '20,000 operations')],
    ['short/mixed', 45, 'heavy', interopPart('mixed/mixes', draw.pick('mixed', ['^apache, apache', '^apache, quorate', '^quorate, apache', '^quorate, quorate']))],
    ['models', 45, 'light', { command: 'npm run -s test:models', files: ['models/models.test.ts'], needs: ['spin'] }],
    ['seeds/options', 80, 'light', simulate(...fruitfulOptions.map((run) => `--seed ${draw.seed(run)} ${run}`))],
    ['seeds/tenants', 30, 'light', fresh(draw, 1, `--partitions ${tenants}`)],
    ['seeds/default', 85, 'light', fresh(draw, 10, '')],
    ['seeds/short', 90, 'light', fresh(draw, 7, short)],
    ['seeds/stores', 70, 'light', fresh(draw, 3, stores)],
    ['seeds/autopilot', 30, 'light', fresh(draw, 4, '--autopilot')],
    ['seeds/partitions', 60, 'light', fresh(draw, 3, '--partitions')],
    ['seeds/grants', 25, 'light', freshGrants(draw)],
  ],

  affected: (draw) => [
    ['api-reference', 55, 'heavy', { command: 'npm run -s docs:api' }],
    ['stored-tree', 35, 'heavy', { command: 'npm run -s test:stored' }],
    // kazoo's tests have short waits, and races between their own threads.
    ['third-party/kazoo', 115, 'alone', interop('third-party/kazoo', 'acceptance')],
    ['third-party/kazoo-partitioned', 80, 'alone', interop('third-party/kazoo-partitioned', 'acceptance')],
    ['third-party/node-zookeeper', 75, 'light', interop('third-party/node-zookeeper', 'acceptance')],
    ['third-party/taskflow', 15, 'light', interop('third-party/taskflow', 'acceptance')],
    ['third-party/tooz', 45, 'light', interop('third-party/tooz', 'acceptance')],
    ['third-party/zkcli', 30, 'light', interop('third-party/{four-letter-words,zkcli}')],
    ['slow/examples', 200, 'light', slow('scripts/test/examples')],
    ['slow/tarballs', 80, 'light', slow('scripts/test/packages')],
    ['slow/scripts', 10, 'light', slow('{scripts,.ci}/test/!(examples|packages)')],
    ['slow/cli', 330, 'light', slow('packages/{cli,data-tools}/test/{.,!(connection|ensemble|maintenance|recover|restore|server|traffic)}/*')],
    ['slow/addresses', 330, 'light', slow('packages/cli/test/connection/*')],
    ['slow/launch', 290, 'light', slow('packages/cli/test/{ensemble,maintenance,server,traffic}/*')],
    ['slow/restore', 360, 'light', slow('packages/{cli,data-tools}/test/{restore,recover}/*')],
    ['slow/admin', 185, 'light', slow('packages/admin/test/**/*')],
    ['slow/server', 360, 'light', slow('packages/server/test/{.,!(storage)/**}/*')],
    ['slow/files', 150, 'light', slow('packages/server/test/storage/**/*')],
    ['slow/core', 280, 'light', slow('packages/{consensus,replica,tree}/test/**/*')],
    ['slow/libraries', 310, 'light', slow('packages/!(admin|cli|consensus|data-tools|replica|server|simulator|tree)/test/**/*')],
    ['slow/seeds', 430, 'light', slow('packages/simulator/test/*seeds')],
    ['slow/scenarios', 380, 'light', slow('packages/simulator/test/{!(*seeds),client/*,scenarios/*}')],
    ['slow/machines', 90, 'light', slow('packages/simulator/test/server/*')],
    ['slow/partitions', 270, 'light', slow('packages/simulator/test/partitions/**/*')],
    ['slow/mutants', 150, 'alone', slow('packages/simulator/test/mutants/detected')],
    ['slow/more-mutants', 70, 'alone', slow('packages/simulator/test/mutants/detected-*')],
    ...interopRows(),
    ['long/chart', 200, 'light', interop('deploy/chart', 'kubernetes')],
    ['long/chart-upgrade', 210, 'heavy', interop('deploy/chart-upgrade', 'kubernetes')],
    ['long/chart-bitnami', 255, 'light', interop('deploy/chart-bitnami', 'kubernetes')],
    ['long/damage', 410, 'heavy', interop('damage/matrix')],
    ['long/faults', 530, 'light', interop('faults/*')],
    ['long/install', 200, 'heavy', { ...interop('install/install'), ...interopPart('install/install', 'tarball') }],
    ['long/install-git', 410, 'heavy', interopPart('install/install', 'npm 1[02] on ')],
    ['long/install-clone', 380, 'heavy', interopPart('install/install', 'for musl|global command with npm 11')],
    ['long/dist', 300, 'light', interop('install/servers/build', 'packaging')],
    ['long/disaster', 120, 'heavy', interop('disaster/archive', 'minio')],
    ['long/debian', 400, 'heavy', interop('install/servers/debian', 'packaging')],
    ['long/rpm', 90, 'heavy', interop('install/servers/rpm', 'packaging')],
    ['long/image-archive', 90, 'light', interop('deploy/archive', 'packaging')],
    ['long/workflow', 5, 'light', interop('publishing/workflow', 'actionlint')],
    ['long/publish-npm', 310, 'light', interop('publishing/npm')],
    ['long/publish-containers', 150, 'heavy', interop('publishing/containers', 'kubernetes', 'registry')],
    ['long/service', 200, 'heavy', interop('install/servers/service', 'packaging')],
    ['long/migration', 300, 'heavy', interop('install/servers/migration', 'packaging')],
    ['long/package-upgrade', 250, 'heavy', interop('install/servers/upgrade', 'packaging')],
    ['long/arm64', 280, 'heavy', interop('install/servers/arm64', 'packaging')],
    ['long/upgrade', 400, 'heavy', interop('upgrade/*')],
    ['long/runbooks', 440, 'heavy', interop('runbooks/*')],
    ['long/clickhouse', 255, 'heavy', longRun('clickhouse')],
    ['long/soak', 3_750, 'alone', longRun('soak')],
    ['long/fixed-seeds', 700, 'light', eachEngine(`${short} --seeds 1..60`)],
    ['long/fresh-seeds', 270, 'light', fresh(draw, 20, short)],
    ['long/probes', 360, 'light', slow('packages/simulator/test/probes/*')],
    ['long/stores', 140, 'light', eachEngine(`${stores} --seeds 1..20`)],
    ['long/autopilot', 235, 'light', eachEngine('--autopilot --seeds 1..30')],
    ['long/partitions', 565, 'light', eachEngine('--partitions --seeds 1..30')],
  ],
}

// prettier-ignore
const interopRows = (): readonly Row[] => [
  ['interop/accept-loss', 55, 'light', interop('damage/accept-loss')],
  ['interop/two-histories', 200, 'heavy', interop('damage/two-histories')],
  ['interop/directory', 130, 'heavy', interop('damage/directory')],
  ['interop/access', 220, 'light', interop('access/!(effects)')],
  ['interop/access-effects', 90, 'heavy', interop('access/effects')],
  ['interop/balancer', 130, 'light', interop('balancer/*')],
  ['interop/bucket', 75, 'light', interop('bucket/*', 'minio')],
  ['interop/clickhouse', 135, 'heavy', interop('clickhouse/replicas', 'clickhouse')],
  ['interop/chart-values', 15, 'light', interop('deploy/chart-values', 'kubernetes')],
  ['interop/client', 255, 'light', interop('client/*')],
  // Chromium aborts its pending requests when another suite adds a network interface.
  ['interop/console', 480, 'alone', interop('console/*')],
  ['interop/continuity', 230, 'heavy', interop('continuity/continuity')],
  ['interop/own-locks', 150, 'heavy', interop('continuity/own-locks')],
  ['interop/crash', 110, 'light', interop('{crash,ensemble}/!(stall|slow-disk|leader-zone)')],
  ['interop/leader-zone', 130, 'light', interop('ensemble/leader-zone')],
  ['interop/cuts', 55, 'heavy', interop('cuts/*')],
  ['interop/differential', 125, 'light', interop('differential/*')],
  ['interop/disaster', 220, 'heavy', interop('disaster/!(archive)', 'minio')],
  ['interop/distance', 100, 'light', interop('mixed/distance')],
  ['interop/floods', 70, 'alone', interop('floods/*')],
  ['interop/foreign', 330, 'light', interop('foreign/*')],
  ['interop/image', 85, 'light', interop('deploy/image')],
  ['interop/image-switch', 250, 'heavy', interop('deploy/image-*')],
  ['interop/interchange', 80, 'light', interop('interchange/*')],
  ['interop/firings', 70, 'light', interop('firings/*')],
  ['interop/judgement', 10, 'light', interop('*/judgement/*')],
  ['interop/kills', 215, 'heavy', interop('kills/*')],
  ['interop/metrics', 45, 'light', interop('metrics/*')],
  ['interop/migration', 250, 'light', interop('mixed/*/*')],
  ['interop/mirror', 115, 'heavy', interop('changes/*')],
  ['interop/mixed', 320, 'light', interop('mixed/!(distance|mixes|observer-masters|peer-proof|reconfiguration|roll-over|synchronisation)')],
  ['interop/mixed-sync', 240, 'light', interop('mixed/{peer-proof,reconfiguration,roll-over,synchronisation}')],
  ['interop/mixes', 250, 'heavy', interop('mixed/mixes')],
  ['interop/observer-masters', 160, 'heavy', interop('mixed/observer-masters')],
  ['interop/outage', 80, 'light', interop('outage/*')],
  ['interop/packages', 265, 'light', interop('install/{client-package,windows}')],
  ['interop/partitions', 325, 'light', interop('partitions/*')],
  ['interop/recipes', 295, 'light', interop('recipes/*')],
  ['interop/scaling', 80, 'heavy', interop('scaling/*')],
  ['interop/security', 300, 'light', interop('security/!(client-tls)')],
  ['interop/services', 130, 'light', interop('services/*')],
  ['interop/shards', 180, 'light', interop('shards/*')],
  ['interop/shadow', 230, 'heavy', interop('shadow/*')],
  ['interop/stalls', 135, 'alone', interop('stalls/stalls')],
  ['interop/health', 170, 'light', interop('stalls/health')],
  ['interop/storage', 130, 'light', interop('storage/!(bulk-history|memory)')],
  ['interop/bulk-history', 170, 'light', interop('storage/bulk-history')],
  ['interop/terminal', 5, 'light', interop('install/terminal')],
  ['interop/testkit', 150, 'heavy', interop('testkit/runners')],
  ['interop/test-fixtures', 40, 'heavy', interop('testkit/fixtures', 'fixtures')],
  ['interop/timing', 75, 'alone', interop('{crash/stall,ensemble/slow-disk,security/client-tls}')],
  ['interop/traces', 130, 'light', interop('traces/*')],
  ['interop/undo', 230, 'heavy', { ...interop('undo/undo'), ...interopPart('undo/undo', '^(?!.*partitions).*(backup:|undone)') }],
  ['interop/undo-partitions', 230, 'heavy', interopPart('undo/undo', 'partitions')],
  ['interop/forget', 140, 'heavy', interop('undo/forget')],
  ['interop/undo-versions', 60, 'heavy', interop('undo/versions')],
  ['interop/undo-access', 60, 'heavy', interop('undo/past-access')],
  ['interop/undo-old', 250, 'heavy', { ...interop('undo/old-values'), ...interopPart('undo/old-values', 'back: (?!full)') }],
  ['interop/undo-full', 210, 'heavy', interopPart('undo/old-values', 'full,zab')],
  ['interop/undo-full-store', 240, 'heavy', interopPart('undo/old-values', 'full,rocksdb')],
  ['interop/undo-full-groups', 270, 'heavy', interopPart('undo/old-values', 'full,partitions')],
  ['interop/memory', 165, 'heavy', interop('storage/memory')],
  ['interop/volumes', 120, 'heavy', { ...interop('volumes/volumes'), ...interopPart('volumes/volumes', 'with (?!raft|paxos)') }],
  ['interop/volumes-raft', 170, 'heavy', interopPart('volumes/volumes', 'with raft')],
  ['interop/volumes-paxos', 170, 'heavy', interopPart('volumes/volumes', 'with paxos')],
]

export function allSuites(draw: Draw): readonly Suite[] {
  return (Object.keys(rowsByStage) as Stage[]).flatMap((stage) =>
    rowsByStage[stage](draw).map(([name, seconds, load, check]) => ({
      name,
      stage,
      seconds,
      load,
      ...check,
    })),
  )
}

function eachEngine(options: string): Check {
  return simulate(...consensusEngines.map((engine) => `--consensus ${engine} ${options}`))
}

/** `count` seeds for each engine. */
function fresh(draw: Draw, count: number, options: string): Check {
  const runs = consensusEngines.map((engine) => `--consensus ${engine} --seeds ${count} ${options}`)
  return simulate(...runs.map((run) => `--seed ${draw.seed(run)} ${run}`))
}

/** One seed for each engine. One of them is partitioned. */
function freshGrants(draw: Draw): Check {
  const partitioned = draw.pick('grants', consensusEngines)
  const runs = consensusEngines.map(
    (it) => `--consensus ${it} ${tenants}${it === partitioned ? ' --partitions' : ''}`,
  )
  return simulate(...runs.map((run) => `--seed ${draw.seed(run)} ${run}`))
}

function shortMirror(draw: Draw): Check {
  const features = ['rocksdb', 'partitions', 'tls'].filter((it) => draw.pick(it, [true, false]))
  const engine = draw.pick('mirror', consensusEngines)
  const mode = [engine, ...features, `seed=${draw.seed('mirror seed')}`, 'kills=13']
  return {
    command: `INTEROP_MIRROR=${mode.join()} ${interop('changes/*').command}`,
    needs: ['debian'],
  }
}
