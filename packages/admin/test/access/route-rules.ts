/** What each route, admin command and four-letter word does for a user without a grant. A new one needs a row here. */

export interface Rule {
  /**
   * - `open`: it shows no node, even to an administrator.
   * - `filtered`: it answers, but shows a node only with a grant.
   * - `granted`: it is refused without a grant.
   * - `administrator`: it is refused with any grant.
   */
  readonly kind: 'open' | 'filtered' | 'granted' | 'administrator'
  readonly query?: Readonly<Record<string, string>>
  readonly body?: unknown
  readonly needsPartitions?: boolean
  /** A permitted request returns no name or value. */
  readonly isSilent?: boolean
}

/** Every planted name and value contains it. */
export const secret = 'hush'
export const root = '/apps/orders'
export const unit = `/apps/${secret}-unit`

const query = { path: root }
const scratch = { path: `${root}/scratch` }
/** Planting sets the time. */
export const deleted = { path: `${root}/gone`, toTime: '' }
const read: Rule = { kind: 'granted', query }
const write: Rule = { kind: 'granted', query: scratch, isSilent: true }
const partitions: Rule = { kind: 'granted', needsPartitions: true }
const exported = JSON.stringify({
  format: 'quorate-export',
  version: 3,
  root: '/a',
  nodes: [{ path: '/a', data: '' }],
})
const acl = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }]

function each(kind: Rule['kind'], prefix: string, names: string): Record<string, Rule> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [prefix + name, { kind }]))
}

/** The requests are made in this order. */
export const rulesByRoute: Readonly<Record<string, Rule>> = {
  'GET /v1/traffic': { kind: 'filtered' },
  'GET /v1/sessions/:id': { kind: 'filtered' },
  'GET /v1/whoami': { kind: 'filtered' },
  'GET /v1/timeline': { kind: 'filtered' },
  'GET /v1/undo': { ...read, query: deleted },
  'POST /v1/undo': { ...read, query: deleted },
  'GET /v1/node': read,
  'GET /v1/children': read,
  'GET /v1/child-names': read,
  'GET /v1/locks': read,
  'GET /v1/jobs': { ...read, isSilent: true },
  'GET /v1/usage': read,
  'GET /v1/history': read,
  'GET /v1/search': { ...read, query: { ...query, text: secret } },
  'GET /v1/changes': { ...read, query: { ...query, initial: 'true' } },
  'GET /v1/export': read,
  'POST /v1/import': {
    ...read,
    query: { ...scratch, preview: 'true' },
    body: Buffer.from(exported),
    isSilent: true,
  },
  'GET /v1/acl': { ...read, isSilent: true },
  'POST /v1/watch': { kind: 'granted', body: { paths: [root] }, isSilent: true },
  'POST /v1/node': { ...write, body: {} },
  'PUT /v1/node': { ...write, body: { value: null, version: -1 } },
  'PUT /v1/acl': { ...write, body: { acl, aversion: -1 } },
  'DELETE /v1/node': { ...write, query: { ...scratch, version: '-1' } },
  'GET /v1/partitions': { ...partitions, isSilent: true },
  'GET /v1/partitions/units': partitions,
  'POST /v1/partitions/moves': { ...partitions, body: { unit: root, to: 1 }, isSilent: true },
  ...each('open', 'GET ', '/ /livez /readyz /metrics /commands'),
  ...each(
    'open',
    'GET /v1/',
    'openapi.json ensemble series autopilot drain backups backups/list servers sessions settings',
  ),
  ...each('administrator', 'GET /v1/', 'access access/report limits'),
  ...each('administrator', 'POST /v1/', 'leader/transfer drain backups reload access/users'),
  ...each('administrator', 'PUT /v1/', 'limits access/mode access/grants access/revocations'),
  ...each('administrator', 'PATCH /v1/', 'access/users'),
  ...each(
    'administrator',
    'DELETE /v1/',
    'sessions/:id drain limits access/users access/grants access/revocations',
  ),
  ...each(
    'administrator',
    'GET /commands/',
    `dump hash watches watches_by_path snapshot snap restore rest merge cancel_merge
    shed_connections shed`,
  ),
  ...each(
    'open',
    'GET /commands/',
    `configuration connection_stat_reset connections dirs environment get_trace_mask
    initial_configuration is_read_only last_snapshot leader monitor observer_connection_stat_reset
    observers ruok server_stats set_trace_mask stat_reset stats system_properties voting_view
    watch_summary zabstate`,
  ),
}

export const rulesByWord: Readonly<Record<string, Rule>> = {
  ...each('administrator', '', 'dump hash wchc wchp'),
  ...each('open', '', 'auto conf cons crst dirs envi gtmk isro mntr ruok srst srvr stat stmk wchs'),
}
