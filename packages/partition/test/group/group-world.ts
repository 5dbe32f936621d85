/** Standalone replicas of groups, reached through real channels, on a virtual clock. The test plays the gateway and the controller. */
import assert from 'node:assert/strict'
import type { DialListener, PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { ChannelGroups } from '../../src/channel/channel-groups.ts'
import { connectPipe } from '../../src/channel/pipe.ts'
import { GroupEndpoint, type GroupEndpointParts } from '../../src/group/group-endpoint.ts'
import type { CallName, Calls, Outcome } from '../../src/model/commands.ts'
import type { GroupRecord } from '../../src/model/records.ts'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import { replicaDefaults, type ReplicaOptions } from '@quorate/replica/replica-options'
import { VirtualEnvironment } from '../virtual-environment.ts'
import { TestLane } from './test-lane.ts'

export const patterns = new UnitPatterns(['/t/*'])

export class GroupWorld extends VirtualEnvironment {
  readonly groups: ChannelGroups
  readonly records: GroupRecord[] = []
  /** By "group/server". This server has the ID 1. */
  readonly acceptors = new Map<string, (link: PeerLink) => PeerLinkListener>()
  readonly endpoints = new Map<number, GroupEndpoint>()
  readonly dialled: string[] = []
  readonly #options: Partial<ReplicaOptions>

  constructor(options: Partial<ReplicaOptions> = {}) {
    super()
    this.#options = options
    this.groups = new ChannelGroups({
      environment: this,
      placement: { groups: this.records },
      dial: (group, serverId, listener) => this.dial(group, serverId, listener),
    })
  }

  /** The root group with `/t`, and the data groups 1 and 2. */
  static started(more: Partial<GroupEndpointParts> = {}): GroupWorld {
    const world = new GroupWorld()
    world.start(0, more)
    world.must(0, 'initialise', { patterns: patterns.texts })
    for (const id of [1, 2]) {
      world.start(id, more)
      world.records.push({ id, founders: [1], hosts: [1] })
      world.must(0, 'addGroup', { id, founders: [1] })
    }
    world.connect().create('/t')
    return world
  }

  dial(group: number, serverId: number, listener: DialListener) {
    const key = `${group}/${serverId}`
    this.dialled.push(key)
    const accept = this.acceptors.get(key)
    if (accept === undefined) return this.after(0, () => listener.failed('connection refused'))
    return connectPipe((run) => this.defer(run), listener, accept)
  }

  start(group: number, more: Partial<GroupEndpointParts> = {}, disk = new MemoryDisk()) {
    const { clock } = this
    const endpoint: GroupEndpoint = new GroupEndpoint({
      group,
      patterns,
      parts: {
        options: { ...replicaDefaults, random: () => 0, ...this.#options },
        driver: {
          get monotonicMs() {
            return clock.nowMs
          },
          get wallMs() {
            return 1_700_000_000_000 + clock.nowMs
          },
          termObserver: undefined,
          ledgerObserver: undefined,
          alignedDelayMs: undefined,
          isShortOfSpace: false,
          logRoomBytes: Infinity,
          after: (delayMs, run) => this.after(delayMs, run),
          yieldToInput: (run) => this.after(0, run),
          runSyncCompletion: (run) => run(),
          requestTurnEnd: () => this.defer(() => endpoint.replica.turnEnded()),
          writeSnapshot() {},
          abortSnapshot() {},
          report: (report) => this.reports.push(report),
          failed(error) {
            throw error
          },
        },
        storage: {
          disk,
          dataDirectory: '/data',
          logDirectory: '/data',
          treeOptions: { extendedTypesEnabled: true },
          logOptions: { preallocateBytes: 0 },
        },
      },
      ...more,
    })
    endpoint.replica.start(() => {})
    this.endpoints.set(group, endpoint)
    this.acceptors.set(`${group}/1`, (link) => endpoint.accept(link))
    return endpoint
  }

  /** Advances the clock until the callback has been called. */
  wait<Value>(begin: (done: (value: Value) => void) => void): Value {
    const values: Value[] = []
    begin((value) => values.push(value))
    this.run()
    for (let left = 1_000; values.length === 0 && left > 0; left--) this.run(10)
    assert.equal(values.length, 1)
    return values[0]
  }

  call<Name extends CallName>(
    group: number,
    name: Name,
    args: Calls[Name]['args'],
    payload?: Uint8Array,
  ) {
    return this.wait<Outcome<Name>>((done) =>
      this.groups.call(group, name, args, done, { payload }),
    )
  }

  must<Name extends CallName>(
    group: number,
    name: Name,
    args: Calls[Name]['args'],
    payload?: Uint8Array,
  ) {
    const outcome = this.call(group, name, args, payload)
    assert.ok(outcome.ok, JSON.stringify(outcome))
    return outcome.value
  }

  /** A root lane with a new session. */
  connect(): TestLane {
    return new TestLane(this, 0).handshake()
  }

  /** A lane of the session that may write in the data group. */
  attach(group: number, id: SessionId, generation = 0): TestLane {
    const session = formatSessionId(id)
    const { ticket } = this.must(0, 'recordAttachment', { session, generation, group })
    this.must(group, 'attach', { session, generation, ticket })
    return new TestLane(this, group, { id, generation })
  }

  /** Moves a unit up to its release. `activate` completes the move. */
  release(unit: string, from: number, to: number) {
    this.must(0, 'beginMove', { unit, to, reason: 'A test.', restMs: 0 })
    const record = this.endpoints.get(0)!.replica.tree.control.get(`unit/${unit}`)
    const move = { unit, attempt: (record as { move: { attempt: number } }).move.attempt }
    while (!this.must(to, 'stage', move).isStaged);
    this.must(from, 'freeze', move)
    const page = this.call(from, 'exportPage', { unit, id: move.attempt, sequence: 0 })
    assert.ok(page.ok && page.value.remainingCount === 0)
    this.must(to, 'importPage', { ...move, page: 0 }, page.payload)
    this.must(to, 'seal', { ...move, pageCount: 1 })
    const digest = this.must(from, 'unitDigest', move)
    assert.deepEqual({ ...this.must(to, 'unitDigest', move), changedAt: digest.changedAt }, digest)
    this.must(0, 'commitMove', move)
    const releasedAt = this.must(from, 'release', { ...move, to }).releasedAt!
    const activate = () => {
      this.must(to, 'activate', { ...move, from, releasedAt })
      this.must(0, 'finishMove', move)
    }
    return { digest, activate }
  }

  move(unit: string, from: number, to: number): void {
    this.release(unit, from, to).activate()
  }
}
