/**
 * Checks grants. The front end of a replica or a gateway asks it about every request, by the `grant` column of the table of operations,
 * and about what it sends without a request for that path: events, pages of streams, and the paths in a session's results.
 *
 * 1. A request is judged whenever it is offered to admission, by the rules that this server has applied.
 * 2. A request with several operations is refused as a whole, and so is one that cannot be decoded.
 * 3. Superusers, and so the servers' agents, need no grant.
 * 4. An event without a grant is held. Once the client may see it, it gets the event or is disconnected before any further reply.
 * 5. Held events, and watches that were restored without a grant, are bounded for all connections together.
 */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { slash } from '@quorate/protocol/client/path'
import { EventType } from '@quorate/protocol/client/watch-event'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { isCreate } from '@quorate/tree/prepare/write-request'
import { ancestorRequestOf, mayNameAncestor } from '@quorate/tree/acl/ancestor-acl'
import type { AdmittedClient } from '../admission/admitted-client.ts'
import type { WindowClock } from '../admission/write-window.ts'
import type { ReplicaReport } from '../driver-port.ts'
import { type Operation, operationOf } from '../front/operations.ts'
import { type Frame, RequestView } from '../front/request-view.ts'
import { disclosureOf } from '../requests/outcome-access.ts'
import { HeldWatches, permits, refusedWatch, type Release } from '../watches/held-watches.ts'
import { withheldBytesMax } from '../watches/withheld-events.ts'
import { type AccessPolicy, configPath, noPolicy, Principal } from './access-policy.ts'
import { Right } from './grant-tree.ts'
import type { RefusalReport, Refusals } from './refusals.ts'

export interface GatePorts {
  readonly clock: WindowClock
  /** A group of a partitioned ensemble has none, because the gateways check its clients. */
  readonly accessPolicy: (() => AccessPolicy) | undefined
  report(report: ReplicaReport): void
}

const configPathBytes = utf8Encode(configPath)
/** A throttled login waits until its client gives up, which is within the longest default session timeout. */
const loginMsMax = 40_000
const logIntervalMs = 60_000
/** The refused watches that are remembered for a connection, and the longest path of one. */
const refusedCountMax = 32
const refusedPathBytesMax = 1_024

export class AccessGate {
  /** Whether any rules were stored at the last {@link refresh}. */
  isActive = false
  /** The clients that have `held` watches, the earliest first. */
  readonly holders: Set<AdmittedClient> = new Set()
  readonly #ports: GatePorts
  readonly #refusals: Refusals
  readonly #view = new RequestView()
  readonly #watchBytesMax: () => number
  #policy = noPolicy
  #eventBytes = 0
  #hasNewWatches = false
  #loggedAtMs = -Infinity

  /** @param watchBytesMax the memory for watches without a grant; held events may take an eighth as much */
  constructor(ports: GatePorts, refusals: Refusals, watchBytesMax: () => number) {
    this.#watchBytesMax = watchBytesMax
    this.#ports = ports
    this.#refusals = refusals
  }

  refresh(): void {
    const policy = this.#ports.accessPolicy?.() ?? noPolicy
    if (policy === this.#policy) return
    this.#policy = policy
    this.isActive = policy !== noPolicy
    if (policy.mode === 'off') this.#refusals.clear()
  }

  report(): RefusalReport {
    this.refresh()
    return this.#refusals.report(this.#policy, this.#ports.clock.wallMs)
  }

  forget(client: AdmittedClient): void {
    if (this.holders.delete(client)) this.#eventBytes -= client.held!.eventBytes
    client.held = undefined
    assertInvariant(this.holders.size > 0 || this.#eventBytes === 0, 'held events have a holder')
  }

  /**
   * Notes the watches without a grant in a setWatches, or in a refused request of a resumed session. kazoo restores its watches by reading.
   * @returns whether {@link takeExcess} is due
   */
  noteWatches(client: AdmittedClient, { bytes, start, end }: Frame): boolean {
    const principal = this.#principalOf(client)
    const view = this.#view.openFrame(bytes, start, end)
    const isRestoring = operationOf(view.type).paths === 'watches'
    if (isRestoring) client.loginDueAtMs ??= this.#ports.clock.nowMs + loginMsMax
    while (view.next()) {
      const right = view.restoresDataWatch || view.type === OpCode.exists ? Right.probe : Right.read
      if (!(isRestoring || view.setsWatch) || permits(principal, right, view)) continue
      const held = this.#heldOf(client)
      this.#hasNewWatches ||= isRestoring
      if (isRestoring) held.add(right, EventType.none, view)
      else if (held.refusedCount < refusedCountMax && view.end - view.start <= refusedPathBytesMax)
        held.add(right, refusedWatch, view)
    }
    return this.#hasNewWatches
  }

  /**
   * The clients to disconnect for their watches without a grant: the earliest of those with more than an equal share. The latest of them
   * is the most likely to log in yet, so it is spared up to twice the bound.
   */
  takeExcess(): readonly AdmittedClient[] {
    if (!this.#hasNewWatches) return []
    this.#hasNewWatches = false
    const holders = [...this.holders]
    const bytesMax = this.#watchBytesMax()
    const large = holders.filter(({ held }) => held!.watchBytes > bytesMax / holders.length)
    let bytes = holders.reduce((sum, { held }) => sum + held!.watchBytes, 0)
    return large.filter((client) => {
      if (bytes <= (client === large.at(-1) ? 2 : 1) * bytesMax) return false
      bytes -= client.held!.watchBytes
      this.forget(client)
      return true
    })
  }

  /** Whether the request names a path on which the client has no right at all, as a `sync` may. */
  isForeign(client: AdmittedClient, { bytes, start, end }: Frame): boolean {
    const view = this.#view.openFrame(bytes, start, end)
    if (operationOf(view.type).grant !== 'none' || !view.next()) return false
    return !permits(this.#principalOf(client), Right.probe, view)
  }

  /** @returns Ok, or the error with which the request `bytes[start, end)` is refused */
  judge(
    client: AdmittedClient,
    operation: Operation,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): ErrorCode {
    const principal = this.#principalOf(client)
    if (principal.isSuper || (this.#policy.mode === 'off' && !principal.isRevoked))
      return ErrorCode.Ok
    if (operation.isPathFirst && end - start >= 12) {
      const pathEnd = start + 12 + readInt32(bytes, start + 8)
      if (
        pathEnd <= end &&
        principal.hasParentOf(operation.isWrite, bytes, start + 12, pathEnd) &&
        !(operation.isWrite && mayCopyAcl(readInt32(bytes, start + 4), bytes, pathEnd))
      )
        return ErrorCode.Ok
    }
    const view = this.#view.openFrame(bytes, start, end)
    const { grant } = operationOf(view.type)
    const { mode } = this.#policy
    if (grant === 'none' || grant === 'results') return ErrorCode.Ok
    if (principal.isRevoked) return ErrorCode.NoAuth
    let isGranted = true
    if (grant === 'ensemble')
      isGranted = this.#check(principal, Right.write, configPathBytes, 0, configPathBytes.length)
    else
      while (isGranted && view.next())
        isGranted = this.#checkOperation(principal, view) || mode === 'report'
    if (mode === 'report') return ErrorCode.Ok
    if (view.malformation !== undefined) return ErrorCode.MarshallingError
    return isGranted ? ErrorCode.Ok : ErrorCode.NoAuth
  }

  /** Whether the client may get an event for the path `bytes[start, end)`. If not, the event is held. */
  admitsEvent(
    client: AdmittedClient,
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    this.refresh()
    if (!this.isActive || this.#admits(client, rightToSee(type), { bytes, start, end })) return true
    if (client.isClosed) return false
    codeProbe('access.event-held')
    const held = this.#heldOf(client)
    const { eventBytes, watchBytes } = held
    const spareBytes = this.#eventBytes < this.#watchBytesMax() / 8 ? withheldBytesMax : 0
    if (eventBytes + end - start >= watchBytes + spareBytes) held.hasLostEvents = true
    else held.add(rightToSee(type), type, { bytes, start, end })
    this.#eventBytes += held.eventBytes - eventBytes
    return false
  }

  /** Removes and returns what is due to the client, if its rules or identities have changed. */
  release(client: AdmittedClient): Release | undefined {
    const { held } = client
    if (held === undefined) return undefined
    this.refresh()
    const principal = this.#principalOf(client)
    if (principal === held.principal) return undefined
    assertInvariant(this.holders.has(client), 'a client with held watches is listed')
    this.#eventBytes -= held.eventBytes
    const release = held.release(principal, this.#ports.clock.wallMs)
    this.#eventBytes += held.eventBytes
    if (!held.isOwed && held.refusedCount === 0) this.forget(client)
    return release
  }

  ticked(): void {
    const { nowMs } = this.#ports.clock
    if (nowMs - this.#loggedAtMs < logIntervalMs) return
    const owed = [...this.holders].filter((it) => it.held!.isOwed && !this.#isLoggingIn(it))
    if (owed.length === 0) return
    this.#loggedAtMs = nowMs
    const sessionIds = owed.slice(0, 10).map(({ peer }) => formatSessionId(peer.sessionId))
    this.#ports.report({
      level: 'warn',
      code: 'WATCH_EVENTS_HELD',
      message:
        'Clients watch nodes without a grant, so their events are held back. Run "quorate grants report" to see what they need.',
      fields: { count: owed.length, sessionIds },
    })
  }

  mayRead(client: AdmittedClient, path: string | Uint8Array, right: Right = Right.read): boolean {
    this.refresh()
    if (!this.isActive) return true
    const bytes = typeof path === 'string' ? utf8Encode(path) : path
    return this.#admits(client, right, { bytes, start: 0, end: bytes.length })
  }

  /** Whether the client may see the paths in the recorded result of a write. */
  maySeeOutcome(client: AdmittedClient, body: Uint8Array): boolean {
    this.refresh()
    const paths = this.isActive ? disclosureOf(body) : []
    return paths === 'configuration' || paths.every((it) => this.mayRead(client, it, Right.probe))
  }

  #admits(client: AdmittedClient, right: Right, { bytes, start, end }: Frame): boolean {
    const principal = this.#principalOf(client)
    const { mode } = this.#policy
    if (principal.isRevoked) return false
    if (mode === 'off') return true
    // A client that has yet to log in again must not be reported under its address.
    const isGranted = !this.#isLoggingIn(client)
      ? this.#check(principal, right, bytes, start, end)
      : principal.has(right, bytes, start, end)
    return isGranted || mode === 'report'
  }

  #checkOperation(principal: Principal, view: RequestView): boolean {
    const { bytes, start, type, write } = view
    const { grant } = operationOf(type)
    if ((isCreate(type) || type === OpCode.setACL) && mayNameAncestor(bytes, write!.aclStart)) {
      // The copy shows the ancestor's ACL.
      const ancestor = ancestorRequestOf(write!.readAcl(), write!)
      if (ancestor && !this.#check(principal, Right.read, bytes, start, ancestor.pathEnd))
        return false
    }
    let { end } = view
    let right: Right = grant === 'probe' || grant === 'read' ? Right[grant] : Right.write
    if (view.isSequential) {
      // The number makes it a sibling of the node that the request names.
      while (end > start && bytes[--end] !== slash);
    } else if (isCreate(type) && write!.dataLength <= 0) {
      if (write!.flags === CreateMode.persistent || write!.flags === CreateMode.container)
        right = Right.parent
    } else if (grant === 'subtree' && end - start <= 1) return false
    return this.#check(principal, right, bytes, start, end)
  }

  #check(
    principal: Principal,
    right: Right,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    if (principal.has(right, bytes, start, end)) return true
    this.#refusals.add(principal, right, { bytes, start, end }, this.#ports.clock.wallMs)
    return false
  }

  #principalOf(client: AdmittedClient): Principal {
    const { principal } = client
    const { identities } = client.peer
    if (principal?.policy === this.#policy && principal.identities === identities) return principal
    return (client.principal = new Principal(this.#policy, identities, this.#ports.clock.wallMs))
  }

  #isLoggingIn({ loginDueAtMs }: AdmittedClient): boolean {
    return loginDueAtMs !== undefined && this.#ports.clock.nowMs <= loginDueAtMs
  }

  #heldOf(client: AdmittedClient): HeldWatches {
    this.holders.add(client)
    return (client.held ??= new HeldWatches(this.#principalOf(client)))
  }
}

/** Whether a write, whose path ends at `pathEnd`, may ask for the ACL of an ancestor. */
function mayCopyAcl(type: number, bytes: Uint8Array, pathEnd: number): boolean {
  if (!isCreate(type)) return type === OpCode.setACL
  return mayNameAncestor(bytes, pathEnd + 4 + Math.max(0, readInt32(bytes, pathEnd)))
}

/** The other events show no more than `exists` does. */
function rightToSee(type: EventType): Right {
  return type === EventType.nodeChildrenChanged ? Right.read : Right.probe
}
