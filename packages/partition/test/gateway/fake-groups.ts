/** Groups that answer lanes only as a test tells them to. Barriers and calls succeed unless the test withholds them. */
import { watcherEvent } from '@quorate/protocol/client/client-records'
import { replyHeader } from '@quorate/protocol/client/connect-records'
import { OpCode, opName, type OpName, Xid } from '@quorate/protocol/client/op-code'
import type { EventType } from '@quorate/protocol/client/watch-event'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { type Codec, encode, int } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { CallName, Calls, Outcome } from '../../src/model/commands.ts'
import type { GroupId } from '../../src/model/records.ts'
import type {
  Groups,
  Handover,
  Lane,
  LaneClient,
  LaneListener,
  LaneLoss,
  LaneSession,
} from '../../src/ports/groups.ts'

/** As from a release that lacks the query. */
export const unknownQuery = { ok: false, refusal: 'invalid', message: '' } as const

export class FakeLane implements Lane {
  readonly group: GroupId
  readonly listener: LaneListener
  session: LaneSession | undefined
  /** The requests that have not been answered, without touches. */
  readonly unanswered: Uint8Array[] = []
  readonly adoptions: {
    readonly handover: Handover
    readonly done: (outcome: 'adopted' | 'retry' | 'lost') => void
  }[] = []
  touchCount = 0
  resetCount = 0
  isPaused = false
  isOpen = true
  isDetour = false
  readonly #groups: FakeGroups
  #run: Uint8Array[] | undefined

  constructor(groups: FakeGroups, group: GroupId, client: LaneClient, listener: LaneListener) {
    this.#groups = groups
    this.group = group
    this.session = client.session
    this.listener = listener
  }

  get types(): (OpName | undefined)[] {
    return this.unanswered.map((frame) => opName(new JuteReader(frame, 4).readInt()))
  }

  /** The record of the oldest unanswered request. */
  body<Body>(codec: Codec<Body>): Body {
    return codec.decode(new JuteReader(this.unanswered[0], 8))
  }

  /** Answers the oldest request. */
  reply(err = 0, body: Uint8Array = new Uint8Array(0)): void {
    const xid = new JuteReader(this.unanswered.shift()!).readInt()
    this.deliver(concatBytes([encode(replyHeader, { xid, zxid: 999, err }), body]))
  }

  event(type: EventType, path: string): void {
    const header = encode(replyHeader, { xid: Xid.notification, zxid: 999, err: 0 })
    this.deliver(concatBytes([header, encode(watcherEvent, { type, state: 3, path })]))
  }

  deliver(frame: Uint8Array): void {
    if (this.#run === undefined) this.together(() => this.deliver(frame))
    else this.#run.push(frame)
  }

  /** Delivers the frames of `produce` as one run. It overwrites the bytes afterwards, as a channel does. */
  together(produce: () => void): void {
    const frames: Uint8Array[] = (this.#run = [])
    produce()
    this.#run = undefined
    const framed = frames.flatMap((frame) => [encode(int, frame.length), frame])
    const bytes = Buffer.from(concatBytes([new Uint8Array(3), ...framed]))
    let end = 3
    this.listener.runBegan(bytes)
    for (const { length } of frames) this.listener.frame(bytes, end + 4, (end += 4 + length))
    this.listener.runEnded()
    bytes.fill(0xee)
  }

  end(cause: 'unavailable' | 'dropped', loss?: LaneLoss): void {
    this.isOpen = false
    this.listener.closed(cause, loss)
  }

  send(bytes: Uint8Array, start: number, end: number): void {
    if (end - start === 8 && new JuteReader(bytes, start + 4).readInt() === OpCode.ping)
      this.touchCount++
    else this.unanswered.push(bytes.slice(start, end))
  }

  identify(session: LaneSession): void {
    this.session = session
  }

  reset(): void {
    this.resetCount++
  }

  adopt(handover: Handover, done: (outcome: 'adopted' | 'retry' | 'lost') => void): void {
    this.adoptions.push({ handover, done })
  }

  reach(done: (position: number) => void): void {
    this.#groups.barrier(this.group, () => done(this.#groups.position(this.group)))
  }

  mirror(_change: unknown, done: () => void): void {
    this.#groups.barrier(this.group, () => done())
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  close(): void {
    this.isOpen = false
  }
}

export class FakeGroups implements Groups {
  readonly lanes: FakeLane[] = []
  /** Such as `attach 1`. */
  readonly calls: string[] = []
  /** By the entry of {@link calls}. */
  readonly lastArgs: Map<string, unknown> = new Map()
  /** The groups whose barriers and calls wait. */
  readonly withheld: Set<GroupId> = new Set()
  readonly positions: Map<GroupId, number> = new Map()
  /** The next outcomes of each call. Without one it succeeds, unless its result needs a payload. */
  readonly outcomes: { [Name in CallName]?: Outcome<Name>[] } = {}
  #pending: { readonly group: GroupId; readonly run: () => void }[] = []

  /** The latest lane to the group. */
  lane(group: GroupId): FakeLane {
    return this.lanes.findLast((lane) => lane.group === group)!
  }

  /** @returns whether a barrier or a call has ended */
  completeOne(): boolean {
    const next = this.#pending.find(({ group }) => !this.withheld.has(group))
    this.#pending = this.#pending.filter((each) => each !== next)
    next?.run()
    return next !== undefined
  }

  call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    done: (outcome: Outcome<Name>) => void,
  ): void {
    const value = { ticket: 1, generation: 1, groups: [] } as Calls[Name]['result']
    const isExtension = /^(?:outcomes|planDelete|readHistory|\w+Changes|changePosition)$/.test(name)
    this.calls.push(`${name} ${group}`)
    this.lastArgs.set(`${name} ${group}`, args)
    this.#pending.push({
      group,
      run: () =>
        done(this.outcomes[name]?.shift() ?? (isExtension ? unknownQuery : { ok: true, value })),
    })
  }

  barrier(group: GroupId, done: (isReached: boolean) => void): void {
    this.#pending.push({ group, run: () => done(true) })
  }

  position(group: GroupId): number {
    return this.positions.get(group) ?? 0
  }

  openLane(group: GroupId, client: LaneClient, listener: LaneListener): Lane {
    this.lanes.push(new FakeLane(this, group, client, listener))
    return this.lanes.at(-1)!
  }
}
