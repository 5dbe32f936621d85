/** Bugs that the checkers of partitioned runs must detect. */
import type { Race } from '../../partitions/races.ts'
import type { Mutant, SourceEdit } from '../mutant.ts'

/** The scripted races that reveal these bugs at once. Random runs may need many seeds for them. */
const raceByBug = new Map<string, Race>([
  ['root-election-disconnects', 'election in the root group'],
  ['barrier-not-restarted', 'election during a barrier'],
  ['gateway-ignores-root-hold', 'root group without a quorum'],
  ['gateway-holds-forever', 'root group without a quorum'],
  ['no-barrier-after-switch', 'read after a switch'],
  ['lane-not-poisoned', 'writes by an old map'],
  ['reply-before-foreign-events', 'ready node in a lagging group'],
  ['missed-events-not-replayed', 'watch left in a lagging group'],
  ['outcomes-of-root-only', 'lost reply to a retried write'],
  ['clean-up-without-block', 'write in flight during a close'],
  ['old-attempt-commits', 'recalls during moves'],
])

/** @param file relative to the sources of the partition package */
function edit(file: string, original: string, replacement: string): SourceEdit {
  return { file: `partition/src/${file}.ts`, original, replacement }
}

function bug(name: string, explanation: string, ...edits: SourceEdit[]): Mutant {
  return { name, explanation, edits, hasPartitions: true, race: raceByBug.get(name) }
}

const freshness = 'gateway/connection/read-freshness'
const requestQueue = 'gateway/connection/request-queue'
const releaseOrder = 'gateway/connection/release-order'
const writeGate = 'rules/write-gate'
const sessionCommands = 'rules/commands/session-commands'
const copyCommands = 'rules/commands/copy-commands'
const moveCommands = 'rules/commands/move-commands'
const mover = 'control/moves/mover'

const withoutComparison = edit(
  mover,
  'original.digest !== copy.digest || original.nodeCount !== copy.nodeCount',
  'false',
)

const boundaryBugs = [
  bug(
    'ephemeral-top-node-moves',
    'A unit whose top node is ephemeral leaves the root group.',
    edit('rules/unit-pins', "session: 'its top node is ephemeral'", 'session: undefined'),
    edit(copyCommands, "?.ownerKind !== 'none'", ' === undefined'),
  ),
  bug(
    'root-election-disconnects',
    'An election in the root group disconnects all clients.',
    edit(
      'gateway/connection/gateway-connection',
      'if (this.#isEstablished()) session.awaitRootGroup(contactMs)',
      'if (this.#isEstablished()) session.close()',
    ),
  ),
]

const orderBugs = [
  bug(
    'no-barrier-after-switch',
    'The first read after a change of group does not wait for a barrier.',
    edit(freshness, 'lane.syncedAt < this.#changedAt || ', ''),
  ),
  bug(
    'pipelined-across-groups',
    'A request is sent to another group before the earlier requests have been answered.',
    edit(requestQueue, 'return group !== this.#lane?.group', 'return false'),
  ),
  bug(
    'lane-not-poisoned',
    'The leader accepts a write that was pipelined after a refused one.',
    edit(writeGate, 'this.#poisonedTokens.has(token) || ', ''),
  ),
]

const watchBugs = [
  bug(
    'reply-before-foreign-events',
    'A reply does not wait for the events of the other groups in which the client has watches.',
    edit(releaseOrder, '!this.isIdle || this.#hasWatchesBeside(lane)', '!this.isIdle'),
  ),
  bug(
    'missed-events-not-replayed',
    'Adopted watches do not receive the events since the activation of their unit.',
    edit('group/handovers', 'replay(stay.events!,', 'replay([],'),
  ),
]

const sessionBugs = [
  bug(
    'attachment-not-recorded',
    'The root group does not record the groups in which a session writes.',
    edit(
      sessionCommands,
      'addGroup(draft, session, group)\n    return { ticket',
      'return { ticket',
    ),
  ),
  bug(
    'outcomes-of-root-only',
    "An outcome query does not reach the session's data groups.",
    edit('gateway/fan-out/outcome-query', 'isOfEnded || session.isAttachedTo(id)', 'isOfEnded'),
  ),
  bug(
    'clean-up-without-block',
    "A close deletes ephemerals before it has blocked the session's writes in all groups.",
    edit('control/close-session', "(await inAllGroups('block'))", 'true'),
  ),
]

const moveBugs = [
  bug(
    'writes-while-frozen',
    'The source accepts writes to a frozen unit.',
    edit(writeGate, "copy.state === 'active'", "['active', 'frozen'].includes(copy.state)"),
  ),
  bug(
    'sequence-counter-not-copied',
    "A move does not keep a node's counter of sequential children.",
    {
      file: 'tree/src/partition/unit-importer.ts',
      original: 'IntField.cversion, stat.cversion',
      replacement: 'IntField.cversion, 0',
    },
    withoutComparison,
  ),
  bug(
    'offset-not-raised',
    "The target's zxids do not continue above those of the source.",
    edit(copyCommands, 'Math.max(0, releasedAt + 1 - draft.zxid)', '0'),
  ),
  bug(
    'activated-before-release',
    'The target serves a unit before the source has released it.',
    edit(
      mover,
      'const { releasedAt } = await',
      "await this.#step('activate', to, 'activate', { ...own, from, releasedAt: 2 ** 45 + attempt })\nconst { releasedAt } = await",
    ),
  ),
  bug(
    'old-attempt-commits',
    'The root group accepts the commands of an attempt that has been replaced.',
    edit(moveCommands, 'record?.move?.attempt === attempt &&', 'record?.move !== undefined &&'),
  ),
  bug(
    'source-not-purged',
    'The source keeps its copy after a move.',
    edit(mover, "!(await this.#step('purge', from, 'purge', own)).isDone", 'false'),
  ),
  bug('tolerance-of-root-only', 'The reported failure tolerance leaves out the data groups.', {
    file: 'consensus/src/quorum/health.ts',
    original: '...groups.map(',
    replacement: '...groups.slice(0, 1).map(',
  }),
]

const holdBugs = [
  bug(
    'gateway-ignores-root-hold',
    'A gateway answers pings while the root group has no leader.',
    edit('hosting/partition-node', 'this.gateway.rootHeld(contactMs)', '{}'),
  ),
  bug(
    'gateway-holds-forever',
    'A gateway waits for the root group without a limit.',
    edit(
      'gateway/connection/client-session',
      'if (!isBack) this.release(',
      'if (false) this.release(',
    ),
  ),
  bug('barrier-not-restarted', 'A barrier that an election interrupts never ends.', {
    file: 'replica/src/composition/term-host.ts',
    original: 'this.#groupService!.resumed()',
    replacement: '',
  }),
]

/** Bugs outside partitioning, which the standard checkers must also detect in a partitioned run. */
const generalBugs: readonly Mutant[] = [
  {
    ...bug(
      'partitioned-front-by-name',
      'Lock contenders in a partitioned ensemble are ordered by name instead of by sequence number.',
      {
        file: 'recipes/src/lock/contenders.ts',
        original: 'await this.#read(limit)',
        replacement: '(await this.#read(limit)).toSorted((a, b) => (a.name < b.name ? -1 : 1))',
      },
    ),
    hasRecipes: true,
  },
  bug(
    'partitioned-ack-before-fsync',
    'A Zab follower of a partitioned ensemble acknowledges a proposal before it is durable.',
    {
      file: 'consensus/src/zab/learner/learned-ledger.ts',
      original: 'const { durable } = this.#parts.logSync',
      replacement: 'const durable = this.#parts.window.lastZxid',
    },
    {
      file: 'consensus/src/zab/learner/learned-ledger.ts',
      original: 'ports.ledger.append(window.push(zxid, bytes, start, end))\n',
      replacement:
        'ports.ledger.append(window.push(zxid, bytes, start, end))\n    this.#acknowledge()\n',
    },
  ),
  {
    ...bug(
      'partitioned-raft-ack-before-fsync',
      'A Raft follower of a partitioned ensemble acknowledges an entry before it is durable.',
      {
        file: 'consensus/src/replication/follower/follower.ts',
        original: 'const durableZxid = this.#server.log.syncs.durable',
        replacement: 'const durableZxid = this.#server.log.window.lastZxid',
      },
      {
        file: 'consensus/src/replication/follower/log-receiver.ts',
        original: 'log.append(zxid, bytes, start, end)',
        replacement: 'log.append(zxid, bytes, start, end)\nthis.#parts.owner.durable()',
      },
    ),
    consensus: 'raft',
  },
]

export const partitionMutants: readonly Mutant[] = [
  ...boundaryBugs,
  ...orderBugs,
  ...watchBugs,
  ...sessionBugs,
  ...moveBugs,
  ...holdBugs,
  ...generalBugs,
]
