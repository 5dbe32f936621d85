/**
 * Plays the rules of one Raft or Paxos server, number 1, against scripted peers. Each line starts a new server:
 *
 *     let NAME step; step    gives the steps a name, without running them
 *     from step; step        runs them, and prints what each step after the first causes, separated by `|`
 *
 * A step is a name, a peer's action (`2 ack 2:1`, see `ScriptedPeer`) or one of `Scene`'s. `>2` is sent to server 2, and `@20` is the time
 * since the step began. Links and the disk take no time, and a tick is 200 ms. Unless `raft` or `paxos` is given other values, the server
 * is one of three voters, in epoch 1, with the log 1:1-1:3. At the end it is stopped, and must leave nothing behind.
 */
import assert from 'node:assert/strict'
import { engineDefaults } from '../../src/engine/engine-options.ts'
import type { LeaderTerm, LearnerTerm, Term } from '../../src/engine/terms.ts'
import { parseMembership } from '../../src/quorum/parse-membership.ts'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { serverLine } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { zxidText } from '../world/memory-ledger.ts'
import type { MemoryServer } from '../world/memory-server.ts'
import { textTransaction, txnOf } from '../world/transactions.ts'
import { fieldsIn, idsIn, ScriptedPeer } from './scripted-peer.ts'
import { type Command, TranscriptPlayer, zxidIn, zxidsIn } from './transcript.ts'

const routineCodes = new Set(['LEARNER_SYNC', 'SYNCHRONISING', 'LEARNER_LEFT', 'HISTORY_FETCHING'])
const request = {
  session: 7n as SessionId,
  cxid: 1,
  type: 1,
  body: new Uint8Array(0),
  identities: [],
}

export class RuleTranscript extends TranscriptPlayer {
  readonly #stepsByName = new Map<string, string>()
  protected readonly commands = new Map<string, Command>([
    ['let', ([name, ...words]) => this.#stepsByName.set(name, words.join(' '))],
    ['from', (words) => this.#run(words.join(' ').split('; '))],
  ])

  #run(steps: readonly string[]): void {
    const scene = new Scene()
    const effects = steps.map((step) => scene.effectsOf(this.#expand(step)))
    this.trace(effects.slice(1).join(' | '))
    scene.end()
  }

  /** The words after a name are added to its first step. */
  #expand(step: string): string[] {
    const [name, ...words] = step.split(' ')
    const [first, ...rest] = this.#stepsByName.get(name)?.split('; ') ?? []
    if (first === undefined) return [step]
    return [[first, ...words].join(' '), ...rest].flatMap((it) => this.#expand(it))
  }
}

class Scene {
  readonly #peerById = new Map<number, ScriptedPeer>()
  readonly #world = new MemoryEnsemble({
    random: () => 0,
    delayMs: () => 0,
    observer: {
      completed: (_, what) => this.#print(what.replaceAll(/ \(member\)|,| the log/g, '')),
      hostCalled: (_, what) => this.#print(what),
      delivered: (_, { zxid }) => {
        if (this.#onDelivery.length > 0) this.#act(this.#onDelivery.splice(0))
        this.#print(`delivers ${zxidText(zxid)}`)
      },
      termStarted: (_, term) => this.#print((this.#term = term).role),
      termEnded: () => this.#print('term ends'),
      membershipChanged: (_, text) =>
        this.#print(`config ${zxidText(parseMembership(text).version)}`),
      reported: (_, { code }) => routineCodes.has(code) || this.#print(code),
    },
  })
  #server!: MemoryServer
  /** The last term, even if it has ended. */
  #term: Term | undefined
  #effects: { text: string; readonly to: number[]; readonly atMs: number }[] = []
  #hidden: RegExp | undefined
  #onDelivery: string[] = []

  readonly #actions: Readonly<Record<string, (words: readonly string[]) => unknown>> = {
    raft: (words) => this.#start('raft', words),
    paxos: (words) => this.#start('paxos', words),
    restart: () => {
      this.#server.crash()
      this.#peerById.clear()
      while (this.#world.step());
      this.#server.start()
    },
    stop: () => this.#server.member!.stop(() => this.#print('stopped')),
    // `wait` omits pings and heartbeats, and `skip` polls too.
    watch: ([ms]) => this.#run(ms, undefined),
    wait: ([ms]) => this.#run(ms, /^(ping|heartbeat)/),
    skip: ([ms]) => this.#run(ms, /^(ping|heartbeat|PreVote|probe|who|close election)/),
    stall: ([ms]) => this.#world.stall(Number(ms)),
    // Timers stay overdue from `freeze` to `thaw`.
    freeze: () => (this.#server.overdue = []),
    thaw: () => {
      const { overdue } = this.#server
      this.#server.overdue = undefined
      for (const run of overdue!) run()
    },
    hold: () => (this.#server.isDiskHeld = true),
    complete: () => this.#server.completeNext(),
    release: () => this.#server.releaseDisk(),
    purge: ([zxid]) => this.#server.ledger.takeSnapshot(zxidIn(zxid)),
    spool: ([bytes]) => {
      const receiver = this.#server.ledger.receiver!
      receiver.queuedBytes = Number(bytes)
      if (bytes === '0') receiver.onDrained?.()
    },
    offer: (words) =>
      this.#server.member!.offerMembership(parseMembership(fieldsIn(words, 0).membership)),
    applyLog: () => this.#server.member!.applyLog(),
    keepAlive: () => this.#server.member!.keepAlive(),
    transfer: ([id]) =>
      this.#print(`${this.#server.member!.transferLeadership(id ? Number(id) : undefined)}`),
    submit: ([bytes = '1']) => {
      const zxid = this.#leading.nextZxid()
      this.#leading.submit({ zxid, bytes: textTransaction(zxid, 'x'.repeat(Number(bytes))) })
    },
    add: ([id]) => this.#reconfigure({ joining: serverLine(Number(id)) }),
    remove: ([leaving]) => this.#reconfigure({ leaving }),
    replace: ([newMembers]) =>
      this.#reconfigure({
        newMembers: newMembers.replaceAll(/#(\d)/g, (_, id) => serverLine(Number(id))),
      }),
    read: () => this.#leading.confirmLeadership(() => this.#print('confirmed')),
    confirmQuorum: () => this.#leading.confirmQuorum!(() => this.#print('quorum confirmed')),
    catchUp: () => this.#leading.catchUp(() => this.#print('caught up')),
    backlog: ([state]) => this.#print(`${this.#term!.shareBacklog(state === '1')}`),
    logRoom: ([bytes]) => void (this.#server.logRoomBytes = Number(bytes)),
    turnEnded: () => this.#term!.turnEnded(),
    forward: () => this.#learning.forward(request),
    touch: () => {
      this.#server.touch(7n, 9)
      this.#learning.reportTouches()
    },
    sync: () => this.#learning.sync(request),
    // The step runs inside the next delivery, which is printed when it returns.
    onDelivery: (words) => this.#onDelivery.push(...words),
    refuseState: () =>
      Object.assign(this.#server.ledger.receiver!, {
        isOpen: false,
        install: (done: (refusal: Error) => void) => done(new Error('unusable')),
      }),
    tearLog: () => {
      const { ledger } = this.#server
      const read = ledger.readAfter.bind(ledger)
      ledger.readAfter = (after) => Object.assign(read(after)!, { next: () => false })
    },
    show: (keys) => this.#show(keys),
  }

  /** Steps that are joined by ` & ` share an event-loop iteration. */
  effectsOf(steps: readonly string[]): string {
    const sinceMs = this.#world.nowMs
    this.#effects = []
    for (const step of steps) {
      for (const action of step.split(' & ')) this.#act(action.split(' '))
      this.#world.run(0)
    }
    const texts = this.#effects.map(({ text, to, atMs }, at) => {
      const last = this.#effects[at - 1] ?? { to: [], atMs: sinceMs }
      const time = atMs > last.atMs ? `@${atMs - sinceMs} ` : ''
      return `${time}${to.length > 0 ? `>${to.join(',')} ` : ''}${text}`
    })
    return texts.join(', ') || '-'
  }

  end(): void {
    const { ledger } = this.#server
    assert.match(this.effectsOf(['stop', 'release']), /stopped/)
    assert.equal(ledger.durableZxid, ledger.lastZxid, 'the log is not durable')
    assert.ok(!this.#world.step(), 'a timer or dial is left')
    assert.ok(ledger.opened.size === 0 && !ledger.receiver?.isOpen, 'a file is left open')
    for (const { links } of this.#peerById.values())
      assert.ok(
        links.every((it) => it.isClosed),
        'a link is left open',
      )
  }

  get #leading(): LeaderTerm {
    return this.#term as LeaderTerm
  }

  get #learning(): LearnerTerm {
    return this.#term as LearnerTerm
  }

  #act([first, ...words]: readonly string[]): void {
    if (first in this.#actions) this.#actions[first](words)
    else for (const id of idsIn(first)) this.#peer(id).act(words)
  }

  #start(engine: 'raft' | 'paxos', words: readonly string[]): void {
    const { values, number, membership, clusterId, epoch, acceptedEpoch, isDiskless } = fieldsIn(
      words,
      1,
    )
    const settings = [...values]
      .filter(([key]) => key in engineDefaults || key.endsWith('Ms'))
      .map(([key, value]) => [key, JSON.parse(value)])
    const transferLimits = {
      sliceBytes: 1_000,
      inFlightBytesMax: 1_000,
      unwrittenSnapshotBytesMax: 1_000,
      unwrittenLogBytesMax: 1_000,
    }
    const options = {
      reconfigEnabled: true,
      isDiskless,
      transferLimits,
      ...Object.fromEntries(settings),
    }
    const server = (this.#server = this.#world.add(1, parseMembership(membership), options))
    const { ledger } = server
    const standing = (['founding', 'joining'] as const).find((it) => words.includes(it)) ?? 'member'
    ledger.plant({ log: zxidsIn(values.get('log') ?? '1:1-1:3').map(txnOf) })
    ledger.hardState = {
      engine,
      clusterId,
      standing,
      epoch,
      votedFor: number('vote', -1),
      acceptedEpoch,
    }
    if (words.includes('blank')) ledger.wipe()
    Object.assign(ledger, {
      needsSnapshot: words.includes('damaged'),
      isImageLate: true,
      surveyAfter: (_: number, ready: (log: object) => void) =>
        server.after(0, () => ready(ledger)),
    })
    server.consensus = engine
    server.enforcesGrants = () => false
    server.leaderUnreachable = () => this.#print('leader unreachable')
    server.dial = (port, id, listener) => this.#peer(id).dialled(port, listener)
    server.start()
  }

  #run(durationMs: string, hidden: RegExp | undefined): void {
    this.#hidden = hidden
    this.#world.run(Number(durationMs))
    this.#hidden = undefined
  }

  #reconfigure(change: Parameters<MemoryServer['reconfigure']>[0]): void {
    const result = this.#server.reconfigure(change)
    if (result < 0) this.#print(`error ${result}`)
  }

  #show(keys: readonly string[]): void {
    const { member, ledger, lastSeen, contactMs, isTurnEndDue } = this.#server
    const status = member!.status()
    const values: Record<string, unknown> = {
      ...status,
      contactMs,
      isTurnEndDue,
      applied: zxidText(ledger.appliedZxids.at(-1) ?? -1),
      latest: zxidText(lastSeen.version),
      heard: [...status.lastContactMsByServerId.keys()],
      caughtUp: status.learners.filter((it) => it.isCaughtUp).map((it) => it.serverId),
    }
    for (const key of keys) this.#print(`${key}=${String(values[key])}`)
  }

  #peer(id: number): ScriptedPeer {
    if (!this.#peerById.has(id))
      this.#peerById.set(id, new ScriptedPeer(id, this.#server, (text) => this.#print(text, id)))
    return this.#peerById.get(id)!
  }

  #print(text: string, ...to: number[]): void {
    const atMs = this.#world.nowMs
    const last = this.#effects.at(-1)
    const isNext = last?.atMs === atMs && last.to.length > 0 && to.length > 0
    if (this.#hidden?.test(text)) return
    if (isNext && last.to.join() === to.join()) last.text += ` · ${text}`
    else if (isNext && last.text === text) last.to.push(...to)
    else this.#effects.push({ text, to, atMs })
  }
}
