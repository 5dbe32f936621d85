/** One bug for each rule of partitioning. */
import type { Race } from '../../partitions/races.ts'
import type { PlantedFault, SourceEdit } from '../planted-fault.ts'
import { durabilityFaults } from './durability.ts'
import { recipeFaults } from './recipes.ts'

/** The scripted races that reveal these bugs at once. Random runs may need many seeds for them. */
const raceByBug = new Map<string, Race>([
  ['root-election-disconnects', 'election in the root group'],
  ['lane-write-resent', 'election after a write'],
  ['refused-lane-resumes-writing', 'election after a refusal'],
  ['release-between-terms-missed', 'election after a release'],
  ['notice-overtakes-withheld-events', 'election after a release'],
  ['barrier-not-restarted', 'election during a barrier'],
  ['lost-watches-set-blindly', 'observer loses its replica'],
  ['busy-lane-reported-idle', 'snapshot after a write'],
  ['gateway-ignores-root-hold', 'root group without a quorum'],
  ['gateway-holds-forever', 'root group without a quorum'],
  ['count-misses-moving-unit', 'counts during moves'],
  ['missed-events-appended', 'adopted watch beside a recursive one'],
  ['no-barrier-after-switch', 'read after a switch'],
  ['no-barrier-after-event', 'read after an event'],
  ['no-barrier-after-reconnect', 'read after a reconnect'],
  ['reads-ungated', 'requests by an old map'],
  ['write-overtakes-retried-read', 'requests by an old map'],
  ['lane-not-poisoned', 'writes by an old map'],
  ['reply-before-foreign-events', 'ready node in a lagging group'],
  ['reply-before-handover', 'watch on its way to a lagging group'],
  ['request-before-handover', 'watch left in a lagging group'],
  ['missed-events-not-replayed', 'watch left in a lagging group'],
  ['arrival-not-held', 'events from two groups'],
  ['recursive-watch-in-root-only', 'events from two groups'],
  ['header-ahead-of-events', 'reconnect before an event'],
  ['restored-at-highest-position', 'reconnect before an event'],
  ['restored-despite-move', 'reconnect after a move'],
  ['header-advances-in-restoration', 'reconnect during a restoration'],
  ['reconnect-not-fenced', 'write of an old connection'],
  ['refusal-reported-as-outcome', 'lost refusal of a write'],
  ['outcomes-of-root-only', 'lost reply to a retried write'],
  ['delete-planned-in-old-group', 'recursive delete by an old map'],
  ['late-attachment-accepted', 'attachment after the close'],
  ['events-of-hidden-copies', 'closes during moves'],
  ['clean-up-in-frozen-unit', 'closes during moves'],
  ['moved-with-closing-owner', 'closes during moves'],
  ['owners-not-attached', 'closes during moves'],
  ['clean-up-without-block', 'write in flight during a close'],
  ['cleaner-in-frozen-unit', 'empty containers during moves'],
  ['committed-move-replaced', 'recalls during moves'],
  ['old-attempt-commits', 'recalls during moves'],
])

/** @param file relative to the sources of the partition package */
function edit(file: string, original: string, planted: string): SourceEdit {
  return { file: `partition/src/${file}.ts`, original, planted }
}

function bug(name: string, explanation: string, ...edits: SourceEdit[]): PlantedFault {
  return { name, explanation, edits, hasPartitions: true, race: raceByBug.get(name) }
}

const freshness = 'gateway/connection/read-freshness'
const requestQueue = 'gateway/connection/request-queue'
const releaseOrder = 'gateway/connection/release-order'
const output = 'gateway/connection/client-output'
const restoration = 'gateway/watches/watch-restoration'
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
    'multi-crosses-units',
    'A multi may span several units.',
    edit('gateway/routing/multi-operations', 'unit !== operations[0]!.unit', 'false'),
  ),
  bug(
    'top-node-deleted-in-place',
    "A data group deletes a unit's top node instead of returning the unit to the root group.",
    edit(writeGate, 'this.#deletesTop = true', 'this.#deletesTop = false'),
  ),
  bug(
    'stub-purged',
    'The root group does not keep the name of a unit that has left.',
    edit(copyCommands, 'keepsTop: group === rootGroup', 'keepsTop: false'),
  ),
  bug(
    'ephemeral-top-node-moves',
    'A unit whose top node is ephemeral leaves the root group.',
    edit('rules/unit-pins', "session: 'its top node is ephemeral'", 'session: undefined'),
    edit(copyCommands, "?.ownerKind !== 'none'", ' === undefined'),
  ),
  bug(
    'quota-above-units',
    'The root group does not refuse a quota above units.',
    edit(writeGate, 'this.#isRoot && !isQuotaAboveUnits', 'this.#isRoot'),
  ),
  bug(
    'count-misses-moving-unit',
    'A count above units ignores a unit that changed its group meanwhile.',
    edit('gateway/fan-out/tree-queries', 'if (suspects.length === 0) return reply', 'return reply'),
  ),
  bug(
    'reads-ungated',
    'A group answers reads of a unit that it does not serve.',
    edit('group/read-gate', 'return LaneError.retry', 'continue'),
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
    'no-barrier-after-event',
    'An event from another group does not count as a change of group.',
    edit(freshness, ' || lane.syncedAt < request.foreignEventAt', ''),
  ),
  bug(
    'no-barrier-after-reconnect',
    "A connection's first read in a group does not wait for a barrier.",
    edit(
      freshness,
      'if (lane.syncedAt === 0) return true',
      "if (lane.syncedAt === 0) return request.kind !== 'read'",
    ),
  ),
  bug(
    'pipelined-across-groups',
    'A request is sent to another group before the earlier requests have been answered.',
    edit(requestQueue, 'return group !== this.#lane?.group', 'return false'),
  ),
  bug(
    'write-overtakes-retried-read',
    'A write is sent while a read of another unit may still be refused.',
    edit(requestQueue, '!this.#couldShowInRetriedRead(request) && ', ''),
    edit('gateway/connection/dispatcher', 'if (!isLaneError(err) && (', 'if (false && ('),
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
    'reply-before-handover',
    'A reply does not wait for watches that are moving between groups.',
    edit(releaseOrder, '!areSynced || this.#handovers.length > 0', '!areSynced'),
    edit(releaseOrder, ' && this.#handovers.length === 0', ''),
  ),
  bug(
    'request-before-handover',
    "A request goes to a unit's new group while the client's watches are still in the old one.",
    edit('gateway/connection/dispatcher', 'this.#watches.isAwaited(request.unit, group)', 'false'),
  ),
  bug(
    'watches-left-behind',
    'A group does not hand over the watches in a unit that it releases.',
    edit('group/handovers', '[...inside, ...this.#watchesAbove(connection, unit)]', '[]'),
  ),
  bug(
    'missed-events-not-replayed',
    'Adopted watches do not receive the events since the activation of their unit.',
    edit('group/handovers', 'replay(stay.events!,', 'replay([],'),
  ),
  bug(
    'missed-events-appended',
    'The events that adopted watches have missed follow the later events of a recursive watch.',
    edit(releaseOrder, 'this.#withEventsInOrder([...queue])', '[...queue]'),
  ),
  bug(
    'arrival-not-held',
    "The events of a unit's new group overtake those of its old group.",
    edit(releaseOrder, 'this.#hasEventsBeforeArrival(lane, held)', 'true'),
  ),
  bug(
    'recursive-watch-in-root-only',
    'A recursive watch above units is not set in the data groups.',
    edit('gateway/connection/watch-router', 'yield* this.#spread([watch.path])', ''),
  ),
  bug(
    'events-of-hidden-copies',
    'A group sends the events of a copy that it does not serve.',
    edit('group/served-lane', "return place === 'served' ||", "return place !== 'outside' ||"),
  ),
  bug(
    'header-ahead-of-events',
    'Reply headers carry a checkpoint whose events the client has not been sent.',
    edit(output, 'if (this.#isReached(checkpoints[at]!))', 'if (true)'),
    edit(output, 'if (isUpToDate) this', 'this'),
  ),
  bug(
    'header-advances-in-restoration',
    'The checkpoint in reply headers advances before all watches have been restored.',
    edit(output, 'if (this.#isRestoring) return', ''),
  ),
  bug(
    'restored-at-highest-position',
    'Restored watches are compared with the highest position of all groups.',
    edit(
      restoration,
      'checkpoint.positions[ownerOf(placement, unit)] ?? 0',
      'Math.max(...Object.values(checkpoint.positions))',
    ),
  ),
  bug(
    'restored-despite-move',
    "Watches on a unit that has moved are compared with its new group's old position.",
    edit(restoration, 'return mayHaveMoved ?', 'return false ?'),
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
    'reconnect-not-fenced',
    "A reconnect does not raise the session's generation in its data groups.",
    edit('gateway/connection/client-session', 'tasks.all(groups.map(', 'tasks.all([].map('),
  ),
  bug(
    'outcomes-of-root-only',
    "An outcome query does not reach the session's data groups.",
    edit('gateway/fan-out/outcome-query', 'isOfEnded || session.isAttachedTo(id)', 'isOfEnded'),
  ),
  bug(
    'refusal-reported-as-outcome',
    "A group's refusal counts as the outcome of a retried write.",
    {
      file: 'tree/src/outcomes/outcome-table.ts',
      original: 'err > refusalErrMax &&',
      planted: '',
    },
  ),
  bug(
    'delete-planned-in-old-group',
    'A group plans a recursive delete in a unit that it has released.',
    edit('group/queries/extension-queries', 'if (!units.serves(step.path)) return notServed', ''),
  ),
  bug(
    'clean-up-without-block',
    "A close deletes ephemerals before it has blocked the session's writes in all groups.",
    edit('control/close-session', "(await inAllGroups('block'))", 'true'),
  ),
  bug(
    'late-attachment-accepted',
    'A group accepts an attachment that arrives after the session was closed there.',
    edit(sessionCommands, 'ticket <= (draft.get(ticketFloorKey) ?? 0)', 'false'),
  ),
  bug(
    'clean-up-in-frozen-unit',
    'A close deletes ephemerals from a frozen unit.',
    edit(
      sessionCommands,
      "return copy?.state === 'frozen' || copy?.state === 'sealed'",
      'return false',
    ),
  ),
  bug(
    'cleaner-in-frozen-unit',
    'The cleaner deletes containers from copies that are not active.',
    edit('rules/group-rules', 'this.#gate.isWritable(', 'Boolean('),
  ),
]

const moveBugs = [
  bug(
    'writes-while-frozen',
    'The source accepts writes to a frozen unit.',
    edit(writeGate, "copy.state === 'active'", "['active', 'frozen'].includes(copy.state)"),
  ),
  bug(
    'frozen-unit-not-drained',
    'A move neither copies the last changes nor compares the digests.',
    edit(mover, 'await stream.drain(frozenAt, whileFrozen)', ''),
    withoutComparison,
  ),
  bug(
    'sequence-counter-not-copied',
    "A move does not keep a node's counter of sequential children.",
    {
      file: 'tree/src/partition/unit-importer.ts',
      original: 'IntField.cversion, stat.cversion',
      planted: 'IntField.cversion, 0',
    },
    withoutComparison,
  ),
  bug(
    'owners-not-attached',
    'A move does not attach the owners of ephemerals to its target.',
    edit(moveCommands, 'if (to !== rootGroup) addGroup(draft, session, to)', ''),
  ),
  bug(
    'moved-with-closing-owner',
    'A move commits although the owner of an ephemeral is closing.',
    edit(moveCommands, 'return { closing }', 'return { closing: [] }'),
  ),
  bug(
    'offset-not-raised',
    "The target's zxids do not continue above those of the source.",
    edit(copyCommands, 'Math.max(0, releasedAt + 1 - draft.zxid)', '0'),
  ),
  bug(
    'switched-before-commit',
    'The source releases a unit before the root group has committed the move.',
    edit(
      mover,
      "await this.#step('commit',",
      "await this.#step('release', from, 'release', { ...own, to })\nawait this.#step('commit',",
    ),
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
    'committed-move-replaced',
    'A move to the root group replaces a move that has been committed.',
    edit(moveCommands, "(to !== rootGroup || move.phase !== 'copying')", 'to !== rootGroup'),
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
    planted: '...groups.slice(0, 1).map(',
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
  bug('lane-write-resent', 'A held lane sends a write again that the new leader has inherited.', {
    file: 'replica/src/hold/connection-hold.ts',
    original: 'return this.#writingLanes.ofTxn(txn)',
    planted: 'return undefined',
  }),
  bug(
    'refused-lane-resumes-writing',
    'A held lane sends a write again that was pipelined after a refused one.',
    {
      file: 'replica/src/requests/request-router.ts',
      original: 'else if (refusal !== undefined) {',
      planted: 'else if (false) {',
    },
  ),
  bug('barrier-not-restarted', 'A barrier that an election interrupts never ends.', {
    file: 'replica/src/composition/term-host.ts',
    original: 'this.#groupService!.resumed()',
    planted: '',
  }),
  bug(
    'release-between-terms-missed',
    'A group does not hand over the watches of a unit that it releases between terms.',
    edit(
      'group/served-group',
      'this.#changes.push([key, before])',
      'if (!this.isHeld) this.#changes.push([key, before])',
    ),
  ),
  bug(
    'notice-overtakes-withheld-events',
    "A held lane reports that a unit has left before it has sent the unit's last events.",
    edit('group/served-lane', 'connection?.flow.isHeld === true', 'false'),
  ),
  bug(
    'busy-lane-reported-idle',
    'A write that a lost lane had already submitted is sent again.',
    edit('group/served-lane', 'outstandingCount === 0 && !hasInput', 'true'),
  ),
  bug(
    'lost-watches-set-blindly',
    'The watches of a lost lane are set on another replica although they have missed events.',
    edit('group/handovers', ' || !areWatchesUnchanged(tree, handover)', ''),
  ),
]

/** Bugs outside partitioning, which the standard checkers must also detect in a partitioned run. */
const generalBugs: readonly PlantedFault[] = [
  {
    ...bug(
      'partitioned-front-by-name',
      'Lock contenders in a partitioned ensemble are ordered by name instead of by sequence number.',
      ...recipeFaults.find(({ name }) => name === 'front-by-name')!.edits,
    ),
    hasRecipes: true,
  },
  bug(
    'partitioned-ack-before-fsync',
    'A Zab follower of a partitioned ensemble acknowledges a proposal before it is durable.',
    ...durabilityFaults.find(({ name }) => name === 'ack-before-fsync')!.edits,
  ),
  {
    ...bug(
      'partitioned-raft-ack-before-fsync',
      'A Raft follower of a partitioned ensemble acknowledges an entry before it is durable.',
      {
        file: 'consensus/src/replication/follower/follower.ts',
        original: 'const durableZxid = this.#server.log.syncs.durable',
        planted: 'const durableZxid = this.#server.log.window.lastZxid',
      },
      {
        file: 'consensus/src/replication/follower/log-receiver.ts',
        original: 'log.append(zxid, bytes, start, end)',
        planted: 'log.append(zxid, bytes, start, end)\nthis.#parts.owner.durable()',
      },
    ),
    consensus: 'raft',
  },
]

export const partitionFaults: readonly PlantedFault[] = [
  ...boundaryBugs,
  ...orderBugs,
  ...watchBugs,
  ...sessionBugs,
  ...moveBugs,
  ...holdBugs,
  ...generalBugs,
]
