/**
 * Checks grants. The front end of a replica or a gateway asks it about every request, by the `grant` column of the table of operations,
 * and about what it sends without a request for that path: events, pages of streams, and the paths in a session's results.
 *
 * 1. A request is judged whenever it is offered to admission, by the rules that this server has applied.
 * 2. A request with several operations is refused as a whole, and so is one that cannot be decoded.
 * 3. Superusers, and so the servers' agents, need no grant.
 * 4. A client that has missed an event is disconnected when its grants grow. Nothing else makes it read again what it watches.
 */
import {
  CreateMode,
  ErrorCode,
  EventType,
  OpCode,
  readInt32,
  slash,
  utf8Encode,
} from '@quorate/protocol'
import { isCreate } from '@quorate/tree'
import { ancestorRequestOf, mayNameAncestor } from '@quorate/tree/internal'
import type { AdmittedClient, EarlyEvents } from '../admission/admitted-client.ts'
import type { WindowClock } from '../admission/write-window.ts'
import { type Operation, operationOf } from '../front/operations.ts'
import { type Frame, RequestView } from '../front/request-view.ts'
import { disclosureOf } from '../requests/outcome-access.ts'
import { withheldBytesMax, withheldMs } from '../watches/withheld-events.ts'
import { type AccessPolicy, configPath, noPolicy, Principal } from './access-policy.ts'
import type { Grant } from './access-rules.ts'
import { Right } from './grant-tree.ts'
import type { RefusalReport, Refusals } from './refusals.ts'

export interface GatePorts {
  readonly clock: WindowClock
  /** A group of a partitioned ensemble has none, because the gateways check its clients. */
  readonly accessPolicy: (() => AccessPolicy) | undefined
}

const configPathBytes = utf8Encode(configPath)
/** The memory of an event besides its path. */
const eventBytes = 256

export class AccessGate {
  /** Whether any rules were stored at the last {@link refresh}. */
  isActive = false
  readonly #ports: GatePorts
  readonly #refusals: Refusals
  readonly #view = new RequestView()
  readonly #restoring = new Set<AdmittedClient>()
  /** The clients that have missed an event, with the latest rules that hide it. */
  readonly #hidingPolicyByClient = new Map<AdmittedClient, AccessPolicy>()
  #policy = noPolicy

  constructor(ports: GatePorts, refusals: Refusals) {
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

  ticked(): void {
    for (const client of this.#restoring) {
      if (!client.isClosed && this.#ports.clock.nowMs <= client.earlyEvents!.untilMs) continue
      client.earlyEvents = undefined
      this.#restoring.delete(client)
    }
  }

  /** Removes and returns the clients that must reconnect; see invariant 4. */
  takeRegranted(): readonly AdmittedClient[] {
    const regranted: AdmittedClient[] = []
    if (this.#hidingPolicyByClient.size > 0) this.refresh()
    for (const client of this.#hidingPolicyByClient.keys()) {
      if (!client.isClosed && this.#noteHidden(client)) continue
      this.#hidingPolicyByClient.delete(client)
      if (!client.isClosed) regranted.push(client)
    }
    return regranted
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
    const { grant, paths } = operationOf(view.type)
    const { mode } = this.#policy
    if (paths === 'watches') this.#beginWithholding(client)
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

  /** Whether the client may get an event for the path `bytes[start, end)`. If not, the event may be kept until it authenticates. */
  admitsEvent(
    client: AdmittedClient,
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    this.refresh()
    if (!this.isActive || this.#admits(client, rightToSee(type), { bytes, start, end })) return true
    this.#noteHidden(client)
    const early = client.earlyEvents
    if (early !== undefined && (early.bytes += eventBytes + end - start) <= withheldBytesMax)
      early.events.push({ type, path: new Uint8Array(bytes.subarray(start, end)) })
    return false
  }

  /** Removes and returns the withheld events that the client may see now. */
  takeEvents(client: AdmittedClient): EarlyEvents['events'] {
    const early = client.earlyEvents
    if (early === undefined) return []
    const [taken, kept]: [EarlyEvents['events'], EarlyEvents['events']] = [[], []]
    for (const it of early.events)
      (this.mayRead(client, it.path, rightToSee(it.type)) ? taken : kept).push(it)
    early.events = kept
    if (kept.length === 0 && early.bytes <= withheldBytesMax)
      this.#hidingPolicyByClient.delete(client)
    return taken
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
    const isGranted =
      client.earlyEvents === undefined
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

  /** Records that the current rules hide events from the client. @returns false instead if they show more than the recorded rules */
  #noteHidden(client: AdmittedClient): boolean {
    const policy = this.#policy
    const hiding = this.#hidingPolicyByClient.get(client) ?? policy
    if (hiding !== policy) {
      const { identities } = client.peer
      const before = new Principal(hiding, identities, this.#ports.clock.wallMs)
      const subjects = policy.subjectsOf(identities)
      const isNew = ({ subject, path }: Grant): boolean => {
        if (!subjects.includes(subject)) return false
        const bytes = utf8Encode(path)
        return !before.has(Right.read, bytes, 0, bytes.length)
      }
      if (policy.mode !== 'enforce' || policy.rules.grants.some(isNew)) return false
    }
    this.#hidingPolicyByClient.set(client, policy)
    return true
  }

  #beginWithholding(client: AdmittedClient): void {
    client.earlyEvents ??= { untilMs: this.#ports.clock.nowMs + withheldMs, bytes: 0, events: [] }
    this.#restoring.add(client)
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
