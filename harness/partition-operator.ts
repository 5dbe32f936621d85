/** What an operator does with `quorate partitions`, through a session that stays open. */
import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import type {
  AdminCalls,
  AdminReply,
  PartitionOverview,
} from '@quorate/partition/admin/admin-messages'
import type { GroupId } from '@quorate/partition/model/records'
import { eventually } from './wait.ts'

const timeoutMs = 90_000

export class PartitionOperator {
  readonly zk: ZooKeeper

  constructor(connectString: string) {
    this.zk = new ZooKeeper(connectString, { deadlineMs: timeoutMs })
  }

  /** Repeats the request after a lost connection, during an election and while the unit is being moved elsewhere. */
  ask<Type extends keyof AdminCalls>(
    type: Type,
    args: AdminCalls[Type]['args'],
  ): Promise<AdminCalls[Type]['result']> {
    const request = JSON.stringify({ type, ...args })
    let reply: AdminReply<Type> | undefined
    return waitFor(
      `an answer to ${request}`,
      () => reply,
      async () => {
        const text = await this.zk.partitionAdmin(request).catch(ignoreConnectionLoss)
        if (text === undefined) return undefined
        reply = JSON.parse(text) as AdminReply<Type>
        if ('result' in reply) return reply.result
        const { code, message } = reply.error
        if (code === 'PARTITION_BUSY' || code === 'PARTITION_UNAVAILABLE') return undefined
        throw new Error(`${request} was refused: ${message}`)
      },
    )
  }

  /** @returns the unit's group after the move, which is not `to` if the move was abandoned */
  async move(unit: string, to: GroupId): Promise<GroupId> {
    let place = await this.ask('move', { unit, to })
    return waitFor(
      `the end of the move of ${unit}`,
      () => place,
      async () => {
        place = await this.ask('unit', { unit })
        return place.move === null ? place.group : undefined
      },
    )
  }

  /** @throws Error if the move is abandoned */
  async place(unit: string, to: GroupId): Promise<void> {
    const group = await this.move(unit, to)
    if (group !== to) throw new Error(`The move of ${unit} to group ${to} ended in group ${group}.`)
  }

  /** Waits until there are data groups, all replicas are in sync, no unit is moving, and `isReady` holds. */
  untilSettled(
    isReady: (overview: PartitionOverview) => boolean = () => true,
  ): Promise<PartitionOverview> {
    let last: PartitionOverview | undefined
    return waitFor(
      'settled groups',
      () => last,
      async () => {
        last = await this.ask('overview', {})
        const { groups, groupsSetting, moveCount } = last
        const hasGroups = groups.length > (groupsSetting === 'auto' ? 1 : groupsSetting)
        const isServing = groups.every(({ state }) => state === 'serving')
        return hasGroups && isServing && moveCount === 0 && isReady(last) ? last : undefined
      },
    )
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.zk.close()
  }
}

export function ignoreConnectionLoss(error: unknown): undefined {
  if (error instanceof ZooKeeperError && error.code === 'ConnectionLoss') return undefined
  throw error
}

function waitFor<Result>(
  what: string,
  lastSeen: () => unknown,
  probe: () => Promise<Result | undefined>,
): Promise<Result> {
  const explain = (): string => `The last reply was ${JSON.stringify(lastSeen())}.`
  return eventually({ what, timeoutMs, explain }, probe)
}
