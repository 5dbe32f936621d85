/** The commands of `quorate`, in the order of its help. `bin/quorate` lists the client commands, which start faster. */
import { type Command, type CommandEntry, defineGroup } from './arguments/command.ts'

type Row = readonly [name: string, summary: string, load: CommandEntry['load']]

/** For a module that has several commands. */
function among<Name extends string>(
  load: () => Promise<Readonly<Record<Name, Command>>>,
): (name: Name) => CommandEntry['load'] {
  return (name) => async () => ({ run: (await load())[name] })
}

const reads = among(() => import('./scripting/read-commands.ts'))
const writes = among(() => import('./scripting/write-commands.ts'))
const locks = among(() => import('./scripting/lock/lock-commands.ts'))

// prettier-ignore
const rowsByGroup: Readonly<Record<string, readonly Row[]>> = {
  'Run servers': [
    ['server', 'run a server', () => import('./server/server-command.ts')],
    ['ensemble', 'run a local ensemble for development and tests', () => import('./ensemble/ensemble-command.ts')],
    ['test-servers', 'run servers for the JUnit extension and the pytest fixtures', () => import('./test-servers/test-servers-command.ts')],
    ['shadow', 'follow a live ZooKeeper ensemble, and compare Quorate with it', () => import('./shadow/shadow-command.ts')],
    ['certificates', 'create a CA, certificates and the zoo.cfg lines that turn on TLS', () => import('./certificates/certificates-command.ts')],
  ],
  'Work with nodes': [
    ['get', 'print the value of a node', reads('get')],
    ['set', 'replace the value of a node', writes('set')],
    ['create', 'create a node', writes('create')],
    ['delete', 'delete a node or a subtree', writes('remove')],
    ['ls', 'list the children of a node', reads('ls')],
    ['stat', 'print the versions, times and size of a node', reads('stat')],
    ['watch', 'print the changes of a node or a subtree', () => import('./scripting/watch/watch-command.ts')],
    ['history', 'list the earlier values of a node, or restore one', () => import('./scripting/history-command.ts')],
    ['lock', 'run a command while holding a lock', locks('lock')],
    ['elect', 'campaign for leadership, or observe the leader', locks('elect')],
    ['register', 'list a service instance while a command runs and is healthy', () => import('./scripting/register/register-command.ts')],
    ['jobs', 'show the recent firings of scheduled jobs', () => import('./scripting/jobs-command.ts')],
    ['shell', 'run zkCli commands, interactively or from a script', () => import('./shell/shell-command.ts')],
    ['apply', 'make a subtree equal to a directory of files', () => import('./apply/apply-command.ts')],
    ['export', 'write a subtree as JSON', () => import('./export/export-command.ts')],
    ['import', 'create a subtree from JSON', () => import('./import/import-command.ts')],
  ],
  'Operate an ensemble': [
    ['status', 'show the role, lag and health of each member', () => import('./status/status-command.ts')],
    ['debug', 'write an archive for a bug report, without values or secrets', () => import('./debug/debug-command.ts')],
    ['top', 'show the busiest clients and paths', () => import('./traffic/top-command.ts')],
    ['sessions', 'list or search the client sessions, or show one', () => import('./traffic/sessions-command.ts')],
    ['locks', 'list the locks and elections, with their holders and waiters', () => import('./traffic/locks-command.ts')],
    ['du', 'sum up the nodes, bytes and watches of each subtree', () => import('./traffic/du-command.ts')],
    ['limits', 'list, set or remove limits on identities, addresses and subtrees', () => import('./traffic/limits-command.ts')],
    ['users', 'add users, rotate their passwords, or revoke identities', () => import('./access/users-command.ts')],
    ['grants', 'give subtrees to applications, and keep others out', () => import('./access/grants-command.ts')],
    ['reload', 'apply changed settings without a restart', () => import('./maintenance/reload-command.ts')],
    ['transfer-leader', 'make another voter the leader', () => import('./maintenance/transfer-leader-command.ts')],
    ['drain', 'move leaderships and clients off a server, or undo that', () => import('./maintenance/drain-command.ts')],
    ['leave', 'drain a member and remove it from its ensemble', () => import('./leave/leave-command.ts')],
    ['partitions', 'list, move or merge the units of a partitioned ensemble', () => import('./partitions/partitions-command.ts')],
  ],
  'Back up and repair': [
    ['backup', 'save a verified snapshot of a running server, or list backups', () => import('./backup/backup-command.ts')],
    ['undo', 'put a subtree back as it was, while the ensemble runs', () => import('./undo/undo-command.ts')],
    ['restore', 'build data directories from a backup, up to a point in time', () => import('./restore/restore-command.ts')],
    ['recover', 'rebuild an ensemble that has permanently lost its majority', () => import('./recover/recover-command.ts')],
    ['accept-loss', 'let a damaged server continue with the data that is intact', () => import('./accept-loss/accept-loss-command.ts')],
    ['convert', 'change the consensus engine or storage mode of stopped servers', () => import('./convert/convert-command.ts')],
    ['log', 'print, verify or truncate transaction logs', () => import('./log/log-command.ts')],
    ['snapshot', 'print, verify or summarize snapshot files', () => import('./snapshot/snapshot-command.ts')],
  ],
  'Other commands': [
    ['bench', 'benchmark a running server', () => import('./bench/bench-command.ts')],
    ['simulate', 'test an ensemble in a deterministic simulation with faults', () => import('./simulate/simulate-command.ts')],
    ['completion', 'print a completion script for bash, zsh or fish', async () => ({ run: (await import('./completion/completion-command.ts')).completionOf(quorate) })],
  ],
}

export const quorate: Command = defineGroup({
  name: '',
  description:
    'A ZooKeeper-compatible coordination service. Commands connect to localhost:2181,\nunless --server or QUORATE_SERVERS names other servers.',
  examples: ['ensemble', 'status --server zk1,zk2,zk3', 'shell ls /', '--version'],
  commands: Object.fromEntries(
    Object.entries(rowsByGroup).flatMap(([group, rows]) =>
      rows.map(([name, summary, load]) => [name, { summary, group, load }]),
    ),
  ),
})
