// The layering rule: which package may import which. docs/internals/architecture.md draws this table.
const allow = {
  protocol: [],
  gssapi: [],
  tree: ['protocol'],
  consensus: ['protocol'],
  log: ['protocol', 'tree'],
  replica: ['protocol', 'tree', 'consensus', 'log'],
  client: ['protocol', 'gssapi'],
  recipes: ['protocol', 'client'],
  cluster: ['protocol', 'consensus', 'client'],
  partition: ['protocol', 'tree', 'consensus', 'log', 'replica'],
  backup: ['protocol', 'tree', 'consensus', 'log', 'replica', 'partition'],
  simulator: [
    'protocol',
    'tree',
    'consensus',
    'log',
    'replica',
    'client',
    'recipes',
    'cluster',
    'partition',
    'backup',
  ],
  config: ['protocol', 'consensus', 'log', 'replica', 'cluster', 'partition', 'backup'],
  security: ['protocol', 'gssapi', 'consensus', 'replica', 'client', 'config'],
  server: [
    'protocol',
    'tree',
    'consensus',
    'log',
    'replica',
    'client',
    'cluster',
    'partition',
    'backup',
    'config',
    'security',
  ],
  admin: [
    'protocol',
    'tree',
    'consensus',
    'config',
    'security',
    'log',
    'replica',
    'server',
    'client',
    'recipes',
    'cluster',
    'partition',
    'backup',
    'data-tools',
  ],
  console: ['protocol', 'admin'],
  'data-tools': [
    'client',
    'recipes',
    'protocol',
    'tree',
    'consensus',
    'config',
    'log',
    'replica',
    'server',
    'cluster',
    'partition',
    'backup',
  ],
  cli: [
    'protocol',
    'tree',
    'consensus',
    'backup',
    'config',
    'security',
    'log',
    'server',
    'admin',
    'client',
    'recipes',
    'cluster',
    'partition',
    'data-tools',
    'simulator',
    'testkit',
  ],
  testkit: [
    'protocol',
    'tree',
    'consensus',
    'log',
    'replica',
    'config',
    'security',
    'server',
    'admin',
    'client',
  ],
}
const ioFree =
  'protocol|tree|consensus|log|replica|client|recipes|cluster|partition|backup|simulator'
// Only the factory may import from an engine's folder.
const engines = ['standalone', 'zab', 'raft', 'paxos']
const apiClient = '^packages/admin/src/v1/client/'
const server = '^packages/server/src'
// The server, the entry point of its threads, and the description of a running server.
const serverRoots = `${server}/(server|lifecycle/running-server|partitions/group-worker)\\.ts`
const entryPoints = [
  '/src/main\\.ts$',
  '/launch/client-main\\.ts$',
  '/cli/src/exports/',
  '/src/.*-(worker|process)\\.ts$',
]

module.exports = {
  forbidden: [
    { name: 'no-circular', severity: 'error', from: {}, to: { circular: true } },
    ...Object.entries(allow).map(([name, imports]) => ({
      name: `packages:${name}`,
      severity: 'error',
      from: { path: `^packages/${name}/src` },
      to: { path: '^packages/', pathNot: `^packages/(${[name, ...imports].join('|')})/` },
    })),
    {
      name: 'no-io-in-io-free-packages',
      severity: 'error',
      from: { path: `^packages/(${ioFree})/src`, pathNot: '/src/node/' },
      to: { dependencyTypes: ['core'] },
    },
    {
      // The client of the JSON API runs in the browser and in every command, so it must not load the schemas or the server.
      name: 'console-and-api-client-import-only-types-of-the-rest',
      severity: 'error',
      from: { path: ['^packages/console/src', apiClient] },
      to: { path: '^packages/admin/', pathNot: apiClient, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'core-imports-no-feature',
      severity: 'error',
      from: { path: server, pathNot: [`${server}/features/`, serverRoots] },
      to: { path: `${server}/features/` },
    },
    {
      name: 'feature-imports-only-types-of-another',
      severity: 'error',
      from: { path: `${server}/features/([^/]+)/` },
      to: {
        path: `${server}/features/`,
        pathNot: `${server}/features/$1/`,
        dependencyTypesNot: ['type-only'],
      },
    },
    {
      name: 'core-and-features-do-not-use-the-server',
      severity: 'error',
      // The others start a `Server`, or describe a running one.
      from: { path: server, pathNot: [serverRoots, `${server}/(lifecycle|join)/`] },
      to: { path: serverRoots },
    },
    {
      // knip counts a test as a user. This rule finds source that only tests use.
      name: 'every-file-is-reached',
      severity: 'error',
      from: { path: entryPoints },
      to: {
        path: '^packages/[^/]+/src/',
        pathNot: [...entryPoints, '\\.d\\.ts$'],
        reachable: false,
      },
    },
    ...engines.map((engine) => ({
      name: `engine-is-private:${engine}`,
      severity: 'error',
      from: {
        path: '^packages/[^/]+/src',
        pathNot: `^packages/consensus/src/(${engine}/|create-engine\\.ts)`,
      },
      // Zab's options are configured elsewhere, and a shadow is a Zab observer of its own.
      to: { path: `^packages/consensus/src/${engine}/`, pathNot: '/zab-(ports|shadow)\\.ts$' },
    })),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      conditionNames: ['source', 'import', 'default'],
      exportsFields: ['exports'],
      extensions: ['.ts', '.js'],
    },
  },
}
