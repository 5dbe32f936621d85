/** Converts journal entries into observations for the simulator's checkers. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation } from '@quorate/simulator/history/observation'
import { beginning } from '../../faults/judgement/client-checks.ts'
import { paths } from '../events.ts'
import type { WorkerEntry, CheckInput } from './check-input.ts'

export function observationsOf({
  committed,
  workers,
  workerEntries,
}: CheckInput): readonly Observation[] {
  const { now } = committed
  const view = {
    lastZxid: committed.chronicle.lastCommitted.zxid,
    digest: '',
    nodes: now.nodes,
    timeoutMsBySession: new Map(),
  }
  const killed = workers.filter(({ wasKilled }) => wasKilled)
  return [
    beginning,
    ...workerEntries.flatMap((statement) => observationOf(statement) ?? []),
    // The operations that a killed worker had in flight have unknown outcomes.
    ...killed.map(({ name: client }): Observation => ({ type: 'dataClientEnded', client })),
    { type: 'settled', server: 'all servers', isServing: true, view },
  ]
}

function observationOf({ by: client, event }: WorkerEntry): Observation | undefined {
  switch (event.type) {
    case 'granted': {
      const { lock, path, token, zxid } = event
      return { type: 'granted', client, lock, path, token, zxid }
    }
    case 'shareTaken': {
      const session = BigInt.asUintN(64, BigInt(event.session)) as SessionId
      return {
        type: 'shareTaken',
        client,
        session,
        items: event.items,
        tokens: event.tokens,
        zxid: event.zxid,
      }
    }
    case 'shareEnded':
      return { type: 'shareEnded', client }
    case 'looked':
      return {
        type: 'looked',
        client,
        parent: event.parent,
        values: new Map(event.values),
        isAnswer: false,
      }
    case 'began':
      return { type: 'memberEnded', client }
    case 'itemOffered':
      return { ...event, client }
    case 'itemPut':
      return event
    case 'takeBegun':
      return { ...event, client }
    case 'takeEnded':
      return {
        type: 'takeEnded',
        client,
        queue: event.queue,
        item: event.item,
        isSure: event.isSure,
      }
    case 'copied':
      return {
        type: 'copied',
        client,
        root: paths.shared,
        zxid: event.zxid,
        values: new Map(event.values),
      }
    default:
      return undefined
  }
}
