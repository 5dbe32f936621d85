/** A gateway between scripted clients and groups. The unit `/t/a` is in group 1, and `/t/b` and `/t/c` are in group 2. */
import type { Acl } from '@quorate/protocol/client/acl'
import {
  connectRequest,
  type ConnectRequest,
  connectResponse,
} from '@quorate/protocol/client/connect-records'
import { decode, encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { replicaDefaults } from '@quorate/replica/replica-options'
import { type AccessPolicy, noPolicy } from '@quorate/replica/access/access-policy'
import type { GatewayOptions, GatewayParts } from '../../src/gateway/gateway-parts.ts'
import { Gateway } from '../../src/gateway/gateway.ts'
import type {
  Checkpoint,
  GroupId,
  GroupRecord,
  Layout,
  SessionRecord,
  UnitRecord,
} from '../../src/model/records.ts'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'
import type { Placement } from '../../src/ports/placement.ts'
import { VirtualEnvironment } from '../virtual-environment.ts'
import { FakeClient } from './fake-client.ts'
import { FakeGroups, type FakeLane } from './fake-groups.ts'

export const sessionId = 7n as SessionId
export const timeoutMs = 6_000
export const checkpointIntervalMs = 2 * timeoutMs

class FakePlacement implements Placement {
  zxid = 1
  layout: Layout | undefined
  groups: GroupRecord[] = [1, 2].map((id) => ({ id, founders: [], hosts: [1] }))
  readonly units: Map<string, UnitRecord> = new Map([
    ['/t/a', { group: 1, changedAt: 1 }],
    ['/t/b', { group: 2, changedAt: 1 }],
    ['/t/c', { group: 2, changedAt: 1 }],
  ])
  readonly checkpoints: Checkpoint[] = []
  readonly decisions: [] = []
  readonly closingSessions: Set<SessionId> = new Set()
  record: SessionRecord | undefined
  acl: readonly Acl[] | undefined

  aclOf(): readonly Acl[] | undefined {
    return this.acl
  }

  session(): SessionRecord | undefined {
    return this.record
  }

  listen(): () => void {
    return () => {}
  }
}

export class GatewayBed extends VirtualEnvironment {
  readonly groups: FakeGroups = new FakeGroups()
  readonly placement: FakePlacement = new FakePlacement()
  readonly gateway: Gateway
  storedLimits: Uint8Array | undefined
  accessPolicy: AccessPolicy = noPolicy
  hasExpired = false
  readonly #deferred: (() => void)[] = []

  constructor(options: Partial<GatewayOptions> = {}, admin?: GatewayParts['admin']) {
    super()
    this.gateway = new Gateway({
      admin,
      storedLimits: () => this.storedLimits,
      accessPolicy: () => this.accessPolicy,
      forgotten: () => [],
      rootService: undefined,
      hasExpired: () => this.hasExpired,
      checkpointIntervalMs,
      groups: this.groups,
      placement: this.placement,
      patterns: new UnitPatterns(['/t/*']),
      options: { ...replicaDefaults, tickTimeMs: 1_000, ...options },
      environment: this,
    })
  }

  /** Deferred work runs in {@link settle}, between the barriers and calls. */
  override defer(run: () => void): void {
    this.#deferred.push(run)
  }

  lane(group: GroupId): FakeLane {
    this.settle()
    return this.groups.lane(group)
  }

  /** A client that has sent nothing. */
  open(): FakeClient {
    return new FakeClient(this.gateway, () => this.settle())
  }

  /** Sends a ConnectRequest. */
  greet(client: FakeClient, request: Partial<ConnectRequest> = {}): void {
    const fresh = {
      protocolVersion: 0,
      lastZxidSeen: 0,
      timeOut: timeoutMs,
      passwd: null,
      readOnly: false,
    }
    client.sendFrame(encode(connectRequest, { ...fresh, sessionId: 0n as SessionId, ...request }))
  }

  /** Lets the root group accept the ConnectRequest with all its capabilities. */
  accept(): void {
    const request = decode(connectRequest, this.lane(0).unanswered.shift()!)
    this.lane(0).deliver(encode(connectResponse, { ...request, sessionId }))
    this.settle()
  }

  connect(request: Partial<ConnectRequest> = {}): FakeClient {
    const client = this.open()
    this.greet(client, request)
    this.accept()
    client.frames.length = 0
    return client
  }

  /** A client that watches the path, which is in the group. */
  connectWatching(path: string, group: GroupId): FakeClient {
    const client = this.connect()
    client.watch(path)
    this.lane(group).reply()
    client.take()
    return client
  }

  move(unit: string, group: GroupId): void {
    this.placement.units.set(unit, { group, changedAt: ++this.placement.zxid })
  }

  withhold(group: GroupId): void {
    this.groups.withheld.add(group)
  }

  release(group: GroupId): void {
    this.groups.withheld.delete(group)
    this.settle()
  }

  /** Ends the barriers and calls that are not withheld, and flushes the output. */
  settle(): void {
    while (this.groups.completeOne() || this.#deferred.length > 0) this.#deferred.shift()?.()
  }

  /** Runs timers and ticks. */
  pass(durationMs: number): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs;) {
      this.settle()
      this.run(10)
      if (this.nowMs % 500 === 0) this.gateway.ticked()
    }
    this.settle()
  }
}
