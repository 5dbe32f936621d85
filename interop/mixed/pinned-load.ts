/**
 * Many concurrent clients of every operation on each member. A client never leaves its member, so one that stops answering is noticed.
 *
 * A client repeats one round: it opens a session, pipelines the operations with syncs between them, resumes the session on a new
 * connection, pipelines them again, closes the session, and tries to resume it.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  createRequest,
  createTtlRequest,
  getChildrenResponse,
  getEphemeralsRequest,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { create } from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { Random } from '../differential/random.ts'

export interface PinnedLoadOptions {
  readonly clientsPerMember: number
  /** Whether servers fail during the load. A client then starts a new round after losing its connection. */
  readonly hasFaults: boolean
}

interface Client {
  readonly member: EnsembleMember
  readonly random: Random
  roundCount: number
  lastError?: unknown
}

type Call = readonly [type: OpCode, body: Uint8Array, err?: number]

const root = '/pinned'
const roundsTimeoutMs = 90_000
const syncCall: Call = [OpCode.sync, encode(pathRecord, { path: root })]

export class PinnedLoad {
  replyCount = 0
  readonly #ensemble: Ensemble
  readonly #hasFaults: boolean
  /** An Apache ZooKeeper leader can answer a sync before it has applied a committed write. */
  readonly #isSyncLinearizable: boolean
  readonly #clients: readonly Client[]
  readonly #running: Promise<unknown>
  #highestZxid = 0
  #pathCount = 0
  #isStopped = false
  #failure: Error | undefined

  private constructor(ensemble: Ensemble, leader: EnsembleMember, options: PinnedLoadOptions) {
    this.#ensemble = ensemble
    this.#hasFaults = options.hasFaults
    this.#isSyncLinearizable = leader.kind === 'quorate' && !options.hasFaults
    this.#clients = ensemble.members
      .flatMap((member) => Array.from({ length: options.clientsPerMember }, () => member))
      .map((member, at) => ({ member, random: new Random(at + 1), roundCount: 0 }))
    this.#running = Promise.all(this.#clients.map((client) => this.#run(client)))
  }

  static async start(ensemble: Ensemble, options: PinnedLoadOptions): Promise<PinnedLoad> {
    const leader = await ensemble.awaitLeader()
    await using session = await RawSession.open(leader.port)
    await create(session, root)
    return new PinnedLoad(ensemble, leader, options)
  }

  /** Waits until every client of every member has finished this many more rounds. */
  async awaitRounds(count: number): Promise<void> {
    const goals = this.#clients.map(({ roundCount }) => roundCount + count)
    for (const endMs = performance.now() + roundsTimeoutMs; ; await delay(50)) {
      if (this.#failure !== undefined) throw this.#failure
      const late = this.#clients.find(({ roundCount }, at) => roundCount < goals[at]!)
      if (late === undefined) return
      assert.ok(
        performance.now() < endMs,
        `${late.member.name} has stopped answering: ${String(late.lastError)}`,
      )
    }
  }

  /** Lets the clients finish their rounds, and deletes the nodes of interrupted ones. */
  async end(): Promise<void> {
    this.stop()
    await this.#running
    if (this.#failure !== undefined) throw this.#failure
    await using session = await RawSession.open(this.#ensemble.member(1).port)
    const { children } = await session.ask(
      OpCode.getChildren,
      pathWatchRequest,
      { path: root, watch: false },
      getChildrenResponse,
    )
    for (const name of children ?? [])
      await session.call(OpCode.delete, pathVersionRequest, {
        path: `${root}/${name}`,
        version: -1,
      })
  }

  stop(): void {
    this.#isStopped = true
  }

  async #run(client: Client): Promise<void> {
    while (!this.#isStopped && this.#failure === undefined) {
      try {
        await this.#round(client)
        client.roundCount++
      } catch (error) {
        client.lastError = error
        if (!this.#hasFaults || error instanceof assert.AssertionError)
          this.#failure ??= new Error(
            `a client of ${client.member.name} failed: ${String(error)}`,
            { cause: error },
          )
      }
      // A starting server needs some of the CPU.
      if (this.#hasFaults) await delay(client.random.below(500))
      else while (!this.#isStopped && this.#isFarAhead(client)) await delay(20)
    }
  }

  /** The clients of a fast member would otherwise keep a slow one busy with their writes. */
  #isFarAhead({ roundCount }: Client): boolean {
    return this.#clients.some((other) => other.roundCount + 1 < roundCount)
  }

  async #round({ member: { port }, random }: Client): Promise<void> {
    let session = await RawSession.open(port, { timeOut: 60_000 })
    try {
      await this.#pipeline(session, random)
      session = await session.moveTo(port)
      await this.#pipeline(session, random)
      session.client.sendRequest(1_000, OpCode.closeSession)
      await session.reply()
      const resumed = await session.moveTo(port).then(
        (it) => (session = it),
        (error: Error) => (/refused/.test(error.message) ? undefined : Promise.reject(error)),
      )
      assert.ok(resumed === undefined, 'a closed session was resumed')
    } finally {
      session.abandon()
    }
  }

  async #pipeline(session: RawSession, random: Random): Promise<void> {
    const calls = callsOn(`${root}/n${this.#pathCount++}-`).flatMap((call) =>
      random.chance(0.3) ? [syncCall, call] : [call],
    )
    const seenZxid = this.#highestZxid
    for (const [at, [type, body]] of calls.entries()) session.client.sendRequest(at + 1, type, body)
    for (const [at, [type, , expected = ErrorCode.Ok]] of calls.entries()) {
      const { xid, err, zxid } = await session.reply()
      assert.deepEqual(
        { op: opName(type), xid, err },
        { op: opName(type), xid: at + 1, err: expected },
      )
      if (type === OpCode.sync && this.#isSyncLinearizable)
        assert.ok(zxid >= seenZxid, `a sync reached ${zxid}, but a client had seen ${seenZxid}`)
      this.#highestZxid = Math.max(this.#highestZxid, zxid)
      this.replyCount++
    }
  }
}

export async function assertEveryMemberAnswers(ensemble: Ensemble): Promise<void> {
  const load = await PinnedLoad.start(ensemble, { clientsPerMember: 8, hasFaults: false })
  try {
    await load.awaitRounds(5)
    await load.end()
  } finally {
    load.stop()
  }
}

/** Every operation on an absent node, which is absent again afterwards. */
function callsOn(path: string): readonly Call[] {
  const data = Buffer.from(path)
  const node = { path, data, acl: openAcl, flags: CreateMode.persistent }
  const any = { path, version: -1 }
  const remove: Call = [OpCode.delete, encode(pathVersionRequest, any)]
  const watching = encode(pathWatchRequest, { path, watch: true })
  const anyWatch = encode(watchTypeRequest, { path, type: 3 })
  const change = { type: OpCode.setData, ...any, data } as const
  return [
    [OpCode.create, encode(createRequest, node)],
    [OpCode.create, encode(createRequest, node), ErrorCode.NodeExists],
    [OpCode.exists, watching],
    [OpCode.setData, encode(setDataRequest, change)],
    [OpCode.getData, watching],
    [OpCode.setACL, encode(setAclRequest, { ...any, acl: openAcl })],
    [OpCode.getACL, encode(pathRecord, { path })],
    [OpCode.multi, encode(multiRequest, [{ type: OpCode.check, ...any }, change])],
    [OpCode.multi, encode(multiRequest, [change, { type: OpCode.check, path, version: 0 }])],
    [OpCode.multiRead, encode(multiRequest, [{ type: OpCode.getData, path, watch: false }])],
    [OpCode.getChildren, watching],
    [OpCode.getChildren2, watching],
    [OpCode.getAllChildrenNumber, encode(pathRecord, { path })],
    [OpCode.addWatch, encode(addWatchRequest, { path, mode: 0 })],
    [OpCode.checkWatches, anyWatch],
    [OpCode.removeWatches, anyWatch],
    remove,
    [OpCode.createContainer, encode(createRequest, { ...node, flags: CreateMode.container })],
    remove,
    [OpCode.createTTL, encode(createTtlRequest, { ...node, flags: 5, ttl: 3_600_000 })],
    remove,
    [OpCode.create2, encode(createRequest, { ...node, flags: CreateMode.ephemeralSequential })],
    [OpCode.getEphemerals, encode(getEphemeralsRequest, { prefixPath: path })],
    [OpCode.whoAmI, new Uint8Array(0)],
  ]
}
