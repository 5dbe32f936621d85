/** The log events of Zab's election and of a learner's synchronisation. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { EngineReport } from '../engine/engine-ports.ts'

/** The server that a learner is connected to, which is the leader or an observer master. */
interface Source {
  readonly serverId: number
  readonly leaderId: number
}

export function notificationIgnored(serverId: number, reason: string): EngineReport {
  return {
    level: 'warn',
    code: 'NOTIFICATION_IGNORED',
    message: `Ignored an election notification from server ${serverId}: ${reason}.`,
    fields: { serverId },
  }
}

export function leaderAvoided(serverId: number, isSelf: boolean): EngineReport {
  const message = isSelf
    ? 'This server was elected but could not form a quorum. It will vote for another server. Check that the other servers can reach its quorum port.'
    : `Server ${serverId} was elected but did not accept this server as a follower. This server will vote for another one. Check that the quorum port of server ${serverId} is reachable.`
  return { level: 'warn', code: 'LEADER_AVOIDED', message, fields: { serverId } }
}

export function electionRestarted(reason: string): EngineReport {
  return { level: 'warn', code: 'EPOCH_BEHIND', message: `restarting the election: ${reason}` }
}

export function synchronising(source: Source, kind: string, zxid: Zxid): EngineReport {
  return {
    level: 'info',
    code: 'SYNCHRONISING',
    message: `synchronising with server ${source.serverId} using ${kind} to zxid 0x${zxid.toString(16)}`,
    fields: { kind, zxid, ...source },
  }
}

export function servedByMaster(source: Source): EngineReport {
  return {
    level: 'info',
    code: 'OBSERVER_MASTER',
    message: `this observer is served by observer master ${source.serverId}`,
    fields: { ...source },
  }
}
