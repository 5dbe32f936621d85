/** Schedules in which a server could give a wrong answer to one client's request. Random faults rarely produce them. */
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { createEnsembleMember } from '../../src/server/ensemble-member-factory.ts'
import { usPerMs } from '../../src/world.ts'
import {
  elapsed,
  join,
  othersOf,
  play,
  type Played,
  type PlayOptions,
  type Script,
  separate,
} from './scenario.ts'
import { clientOfFollower, clientOfLeader, sync, write } from './scripted-client.ts'

const asksOutcomes = { usesExtensions: true }

export const requestScenarios = {
  /** A leader pauses, and another commits writes. The first then receives a `sync` before it learns of that. */
  *'sync-at-deposed-leader'(targets, leader) {
    const { client, server } = yield* clientOfLeader(targets, leader)
    const others = othersOf(targets, server)
    yield () => client.ask(sync) !== undefined
    yield () => client.isIdle
    for (const it of others) separate(targets, server, it)
    server.host.pause()
    yield () => others.some(({ role }) => role === 'leading')
    yield elapsed(targets, 300)
    client.ask(sync)
    yield elapsed(targets, 20)
    server.host.resume()
    yield () => !server.isLeading
    for (const it of others) join(targets, server, it)
  },

  /** A query without the session's password is refused at once, while an earlier write is still in flight. */
  *'refusal-behind-write'(targets, leader) {
    const { client, session } = yield* clientOfFollower(targets, leader, asksOutcomes)
    client.ask(write)
    client.ask({ type: 'outcomes', questions: [], ended: { id: session, passwd: null } })
    yield () => client.isIdle
  },

  /** A client asks for the outcome of a write that both followers know only from a snapshot without outcomes. */
  *'outcome-before-snapshot'(targets, leader) {
    const { client, near, server, other } = yield* clientOfFollower(targets, leader, asksOutcomes)
    const question = { after: server.lastZxid, xid: client.ask(write)! }
    yield () => client.isIdle
    for (const follower of [other, server]) {
      follower.end(false)
      follower.start()
      yield () => follower.role !== undefined
    }
    yield () => near.isOver && client.ask({ type: 'outcomes', questions: [question] }) !== undefined
    yield () => client.isIdle
  },

  /** A write is delayed in the network. Meanwhile another session asks for its outcome, as if the writer's session had ended. */
  *'outcome-of-delayed-write'(targets, leader) {
    const { client, session, near, server } = yield* clientOfFollower(targets, leader)
    const { client: successor } = yield* clientOfFollower(targets, leader, {
      ...asksOutcomes,
      name: 'successor',
    })
    near.peer!.stall(300 * usPerMs)
    const question = { after: server.lastZxid, xid: client.ask(write)! }
    const ended = { id: session, passwd: sessionPassword(session) }
    successor.ask({ type: 'outcomes', questions: [question], ended })
    yield () => client.isIdle && successor.isIdle
  },
} satisfies Record<string, Script>

export type RequestScenario = keyof typeof requestScenarios

export function isRequestScenario(name: string): name is RequestScenario {
  return name in requestScenarios
}

export function playRequestScenario(name: RequestScenario, options: PlayOptions): Played {
  const losesOutcomes = name === 'outcome-before-snapshot'
  const createMember: typeof createEnsembleMember = (driver, member) =>
    createEnsembleMember(driver, {
      ...member,
      zab: { ...member.zab, leaderDiskLagMs: 0, forceSnapshotSync: losesOutcomes },
      replica: { ...member.replica, holdsConnections: true, localSessionsEnabled: false },
      ledger: { ...member.ledger, snapshotOptions: { writesLastZxid: !losesOutcomes } },
    })
  const light = { clientCount: 4, loadPerSecond: 100, durationMs: 4_000, livenessBoundMs: 3_000 }
  return play({ ...light, createMember, ...options }, requestScenarios[name])
}
