/** The queries about a replica's role, its log and its group's members. They are also answered during an election. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { GroupService } from '@quorate/replica/group/group-service'
import { refused } from '../../channel/call-codec.ts'
import type { EnsembleHealth } from '../../health/ensemble-health.ts'
import { groupServerLine } from '../../hosting/group-membership.ts'
import type { GroupQueries, GroupStatus, Outcome } from '../../model/commands.ts'
import { type QueryTable, succeeded } from './query-table.ts'

export interface MemberQueryParts {
  readonly serverId: number
  readonly isRoot: boolean
  readonly replica: ServerReplica
  /** Undefined while the replica does not serve. */
  readonly service: () => GroupService | undefined
  /** The committed membership; undefined for a standalone server. */
  readonly membership: () => Membership | undefined
  readonly writeCount: () => number
  readonly health: (() => EnsembleHealth | undefined) | undefined
}

export function memberQueries(
  parts: MemberQueryParts,
): QueryTable<'status' | 'health' | 'changeMember' | 'giveWay' | 'transferLeadership' | 'readLog'> {
  const { replica, serverId } = parts
  return {
    status: { takes: {}, run: () => succeeded(statusOf(parts)) },
    health: {
      takes: {},
      run() {
        const health = parts.health?.()
        return health
          ? succeeded(health)
          : refused('unavailable', `Server ${serverId} does not lead the root group.`)
      },
    },
    readLog: {
      takes: { after: 'object' },
      run({ after }, answer) {
        if (!Number.isSafeInteger(after?.zxid)) return refused('invalid', 'The zxid is missing.')
        replica.inspection.readLog(after, (page) =>
          answer(
            page === undefined
              ? refused('unavailable', 'The group has no leader.')
              : { ...succeeded(page.head), payload: page.records },
          ),
        )
        return undefined
      },
    },
    changeMember: {
      takes: { serverId: 'number', role: 'string' },
      run: (args, answer) => changeMember(parts, args, answer),
    },
    giveWay: {
      takes: {},
      run() {
        replica.giveWay()
        return succeeded({})
      },
    },
    transferLeadership: {
      takes: { to: 'number' },
      run: ({ to, isStopping }) =>
        replica.transferLeadership(to, isStopping === true)
          ? succeeded({})
          : refused(
              'busy',
              `Server ${serverId} does not lead, or server ${to} is not in sync with it.`,
            ),
    },
  }
}

function statusOf(parts: MemberQueryParts): GroupStatus {
  const { serverId, replica } = parts
  const { tree } = replica
  const engine = replica.engineStatus()
  const membership = parts.membership()
  const members = [...(membership?.memberById.values() ?? [{ id: serverId, isVoter: true }])]
  const isServing = parts.service() !== undefined
  const isLeading = isServing && replica.state === 'leading'
  const learners = engine?.learners ?? []
  const caughtUp = learners.filter(({ isCaughtUp }) => isCaughtUp)
  const own = engine?.isLogStalled === true ? [] : [serverId]
  return {
    serverId,
    leaderId: isLeading ? serverId : isServing ? engine?.leaderId : undefined,
    epoch: engine?.epoch ?? 0,
    // Between terms the tree may hold transactions that are not committed.
    position: isServing ? tree.position : 0,
    zxid: isServing ? tree.lastZxid : 0,
    voters: members.filter(({ isVoter }) => isVoter).map(({ id }) => id),
    observers: members.filter(({ isVoter }) => !isVoter).map(({ id }) => id),
    caughtUp: isLeading ? [...own, ...caughtUp.map((learner) => learner.serverId)] : [],
    connected: isLeading ? [serverId, ...learners.map((learner) => learner.serverId)] : [],
    nodeCount: tree.znodes.count,
    ephemeralCount: tree.ephemeralCount,
    watchCount: tree.watches.watchCount,
    dataBytes: tree.znodes.contentBytes,
    writeCount: parts.writeCount(),
  }
}

function changeMember(
  parts: MemberQueryParts,
  { serverId, role }: GroupQueries['changeMember']['args'],
  answer: (outcome: Outcome<'changeMember'>) => void,
): Outcome<'changeMember'> | undefined {
  const service = parts.service()
  const membership = parts.membership()
  if (parts.isRoot || membership === undefined)
    return refused('invalid', 'Only the members of a replicated data group can be changed.')
  if (service === undefined) return refused('unavailable', 'The group has no leader.')
  const member = membership.memberById.get(serverId)
  const present = member === undefined ? 'none' : member.isVoter ? 'voter' : 'observer'
  if (present === role) return succeeded({})
  const change =
    role === 'none'
      ? { leaving: String(serverId) }
      : { joining: `server.${serverId}=${groupServerLine(serverId, role)}` }
  service.reconfigure(change, (err) => {
    const isPassing = err === ErrorCode.ReconfigInProgress || err === ErrorCode.NewConfigNoQuorum
    const message = `The reconfiguration for server ${serverId} failed with error ${err}.`
    answer(err === ErrorCode.Ok ? succeeded({}) : refused(isPassing ? 'busy' : 'invalid', message))
  })
  return undefined
}
