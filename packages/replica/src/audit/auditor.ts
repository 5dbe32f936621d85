/**
 * Produces the audit events of a client service.
 *
 * 1. Each write of this server's clients is reported once, whether or not its connection is still open.
 * 2. A success is described from its transaction, so the log shows what happened and not what was asked for.
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { type Identity, shownIdentities, userScheme } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import { Tree } from '@quorate/tree/tree'
import type { AdmittedConnection } from '../admission/client-description.ts'
import type { Frame } from '../front/request-view.ts'
import { operationOf } from '../front/operations.ts'
import type { OrderedRequest } from '../requests/write.ts'
import type { AuditEvent, AuditSink } from './audit-event.ts'
import {
  type AppliedOperation,
  type AuditedRequest,
  readAppliedOperations,
  readAuditedRequest,
  requestTextLengthMax,
} from './audited-request.ts'

type Change = Omit<AuditEvent, 'session' | 'users' | 'ip'>

export class Auditor {
  readonly #sink: AuditSink
  readonly #tree: Tree
  readonly #reader: JuteReader
  readonly #pending = new Map<OrderedRequest, AuditedRequest>()

  constructor(sink: AuditSink, tree: Tree) {
    this.#sink = sink
    this.#tree = tree
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: 0x7fff_ffff })
  }

  /** Sets `request.settled` if the request is audited. `body` is positioned at the request's record and is not advanced. */
  requested(request: OrderedRequest, body: JuteReader): void {
    const operation = operationOf(request.type).audit
    if (operation === undefined) return
    const reader = this.#reader.reset(body.bytes, body.position, body.end)
    this.#pending.set(request, readAuditedRequest(operation, reader))
    request.settled = (applied) => this.#settled(request, applied)
  }

  /** Delivers the proposal, and reports the ephemeral nodes that it deleted by closing a session. */
  deliver(proposal: Proposal, host: { deliver(proposal: Proposal): void }): void {
    const { bytes } = proposal
    if (txnType(bytes) !== OpCode.closeSession) return host.deliver(proposal)
    const id = txnSession(bytes)
    const { znodes } = this.#tree
    const paths = znodes.ephemeralPaths(id)
    host.deliver(proposal)
    const session = formatSessionId(id)
    const events = paths
      .filter((path) => znodes.find(path, 0, path.length) === absent)
      .map((path): AuditEvent => ({
        session,
        operation: 'ephemeralZNodeDeletionOnSessionCloseOrExpire',
        znode: utf8Decode(path, 0, path.length),
        result: 'success',
      }))
    if (events.length > 0) this.#sink(events)
  }

  /**
   * Reports the writes of closed connections, after their term has ended.
   *
   * Compatibility: such a write may still commit under the next leader. Apache ZooKeeper logs nothing for it.
   */
  abandonClosed(): void {
    for (const [request, asked] of this.#pending) {
      if (!request.connection.isClosed) continue
      this.#pending.delete(request)
      this.#report(request, [attempt(asked, 'invoked')])
    }
  }

  #settled(request: OrderedRequest, applied: Uint8Array | undefined): void {
    const asked = this.#pending.get(request)
    if (asked === undefined) return
    this.#pending.delete(request)
    const parts = applied && readAppliedOperations(this.#reader.reset(applied, 0, applied.length))
    this.#report(request, changesOf(asked, parts))
  }

  #report({ session, connection, identities }: OrderedRequest, changes: readonly Change[]): void {
    if (changes.length === 0) return
    const client = {
      session: formatSessionId(session.id),
      users: usersOf(identities),
      ip: connection.remoteAddress,
    }
    this.#sink(changes.map((change) => ({ ...client, ...change })))
  }
}

/** Reports a request that grants have refused, if it is a write. */
export function auditRefusal(sink: AuditSink, client: AdmittedConnection, frame: Frame): void {
  const { bytes, start, end } = frame
  const operation = operationOf(readInt32(bytes, start + 4)).audit
  if (operation === undefined) return
  const asked = readAuditedRequest(operation, new JuteReader(bytes, start + 8, end))
  const session = formatSessionId(client.sessionId)
  const users = usersOf(client.identities)
  sink([{ session, users, ip: client.link.remoteAddress, ...attempt(asked, 'failure') }])
}

function changesOf(
  asked: AuditedRequest,
  parts: readonly AppliedOperation[] | undefined,
): readonly Change[] {
  if (parts === undefined || parts.some(({ type }) => type === OpCode.error))
    return [attempt(asked, 'failure')]
  // Apache ZooKeeper shows the ACL as it was requested, before `auth` entries are expanded.
  const askedAcl = (asked.acl?.length ?? 0) <= requestTextLengthMax ? asked.acl : undefined
  let index = 0
  return parts.flatMap(({ type, znode, acl, isImplied }) => {
    const znodeType = isImplied === true ? undefined : asked.znodeTypes?.[index++]
    const operation = operationOf(type).audit
    if (operation === undefined) return []
    return [{ operation, znode, znodeType, acl: askedAcl ?? acl, result: 'success' }]
  })
}

function attempt(asked: AuditedRequest, result: 'failure' | 'invoked'): Change {
  const { operation, znode, acl } = asked
  const znodeType = operation === 'create' ? asked.znodeTypes?.[0] : undefined
  return { operation, znode, znodeType, acl, result }
}

/** Omits `super` and `user`, which always accompany the identity that granted them. */
export function usersOf(identities: readonly Identity[]): NonNullable<AuditEvent['users']> {
  return shownIdentities(identities)
    .filter(({ scheme }) => scheme !== 'super' && scheme !== userScheme)
    .map(({ scheme, id }) => ({ scheme, name: id }))
}
