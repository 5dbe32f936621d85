/** The admin commands, except `snapshot`, `restore` and `shed_connections`. */
import type { InspectedServer } from '@quorate/server/four-letter-words/inspected-server'
import type { AdminContext } from '../admin-context.ts'
import * as clients from './client-commands.ts'
import type { CommandFields } from './command-json.ts'
import * as ensemble from './ensemble-commands.ts'
import * as server from './server-commands.ts'
import * as settings from './settings-commands.ts'

export interface CommandCall {
  readonly context: AdminContext
  readonly query: URLSearchParams
}

export interface Command {
  /** The name in the answer, followed by the aliases. */
  readonly names: readonly [string, ...string[]]
  /** Only administrators may run the command, unless this four-letter word is in the whitelist. */
  readonly restrictedLike?: string
  /** Whether anyone may run it, under any host name, like the probes and `/metrics`. */
  readonly isPublic?: boolean
  readonly changesState?: boolean
  /** Whether it also runs on a server that does not serve clients. */
  readonly runsWithoutQuorum?: boolean
  readonly run: (
    server: InspectedServer,
    call: CommandCall,
  ) => CommandFields | Promise<CommandFields>
}

export const commands: readonly Command[] = [
  { names: ['configuration', 'conf', 'config'], run: server.configuration },
  {
    names: ['connection_stat_reset', 'crst'],
    restrictedLike: 'crst',
    changesState: true,
    run: clients.resetConnections,
  },
  { names: ['connections', 'cons'], run: clients.connections },
  { names: ['dirs'], run: server.dirs },
  { names: ['dump'], restrictedLike: 'dump', run: clients.dump },
  {
    names: ['environment', 'env', 'envi'],
    runsWithoutQuorum: true,
    run: (inspection) => Object.fromEntries(inspection.environment()),
  },
  {
    names: ['get_trace_mask', 'gtmk'],
    runsWithoutQuorum: true,
    run: ({ traceMask }) => ({ tracemask: traceMask }),
  },
  { names: ['hash'], run: server.hash },
  {
    names: ['initial_configuration', 'icfg'],
    run: (_, { context }) => settings.initialConfiguration(context),
  },
  {
    names: ['is_read_only', 'isro'],
    isPublic: true,
    run: ({ mode }) => ({ read_only: mode === 'read-only' }),
  },
  { names: ['last_snapshot', 'lsnp'], run: server.lastSnapshot },
  { names: ['leader', 'lead'], run: ensemble.leader },
  { names: ['monitor', 'mntr'], isPublic: true, run: server.monitor },
  {
    // Quorate keeps no counters per observer connection, so there is nothing to reset.
    names: ['observer_connection_stat_reset', 'orst'],
    changesState: true,
    run: () => ({}),
  },
  { names: ['observers', 'obsr'], run: ensemble.observers },
  { names: ['ruok'], isPublic: true, run: () => ({}) },
  { names: ['server_stats', 'srvr'], isPublic: true, run: server.serverStats },
  {
    names: ['set_trace_mask', 'stmk'],
    restrictedLike: 'stmk',
    changesState: true,
    runsWithoutQuorum: true,
    run: (inspection, { query }) => server.setTraceMask(inspection, query.get('traceMask')),
  },
  {
    names: ['stat_reset', 'srst'],
    restrictedLike: 'srst',
    changesState: true,
    run: server.resetStats,
  },
  {
    names: ['stats', 'stat'],
    run: async (inspection) => ({
      ...(await server.serverStats(inspection)),
      ...clients.briefConnections(inspection),
    }),
  },
  {
    names: ['system_properties', 'sysp'],
    runsWithoutQuorum: true,
    run: (inspection, { context }) => settings.systemProperties(inspection, context),
  },
  { names: ['voting_view'], run: ensemble.votingView },
  { names: ['watch_summary', 'wchs'], run: clients.watchSummary },
  { names: ['watches', 'wchc'], restrictedLike: 'wchc', run: clients.watches },
  { names: ['watches_by_path', 'wchp'], restrictedLike: 'wchp', run: clients.watchesByPath },
  { names: ['zabstate'], runsWithoutQuorum: true, run: ensemble.zabState },
]
