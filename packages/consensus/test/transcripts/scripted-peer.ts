/** A peer of a Raft or Paxos server that sends only what a transcript tells it to, and traces what it receives. */
import type { PeerPort } from '../../src/engine/engine.ts'
import type { Dialling, DialListener } from '../../src/engine/peer-link.ts'
import {
  answerCodec,
  dataOf,
  helloCodec,
  joinCodec,
  Message,
  questionCodec,
  QuestionKind,
  welcomeCodec,
} from '../../src/replication/network/messages.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode, long, string } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  PeerCapability,
  revalidationReply,
  revalidationRequest,
} from '@quorate/protocol/peer/learner-records'
import { writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { zxidIn as headerZxidIn } from '../../src/parts/log/txn-bytes.ts'
import { greetingByEngine } from '../../src/parts/peers/engine-greeting.ts'
import type { ReceivedPacket } from '../../src/parts/peers/packet-channel.ts'
import { FakeLink } from '../world/fake-link.ts'
import { membershipOf } from '../world/memberships.ts'
import { signature } from '../world/memory-ledger.ts'
import type { MemoryServer } from '../world/memory-server.ts'
import { reconfigTxn, textTransaction } from '../world/transactions.ts'
import { MessageTrace } from './message-trace.ts'
import { valuesIn, zxidIn, zxidsIn } from './transcript.ts'

/** Parses `2,10-12`. */
export function idsIn(text: string): readonly number[] {
  return zxidsIn(text.replaceAll(/\d+/g, '0:$&'))
}

/** The fields of any message. `config=1,2/3@2:1` has the voters 1 and 2, the observer 3 and the version 2:1. */
export function fieldsIn(words: readonly string[], epoch: number) {
  const values = valuesIn(words)
  const number = (key: string, usual: number): number => Number(values.get(key) ?? usual)
  const [members, version = '1:0'] = (values.get('config') ?? '1,2,3').split('@')
  const [voters, observers] = members.split('/').map((ids) => idsIn(ids))
  const clusterId = (values.get('id') ?? 'a').repeat(16)
  return {
    values,
    number,
    clusterId,
    isClusterFinal: clusterId !== '' && !words.includes('founding'),
    epoch: number('epoch', epoch),
    acceptedEpoch: number('accepted', 0),
    lastZxid: zxidIn(values.get('last') ?? '1:3'),
    leaderId: number('leader', -1),
    isCampaigning: words.includes('campaigning'),
    isFetch: words.includes('fetch'),
    isObserver: words.includes('observer'),
    isDiskless: words.includes('diskless'),
    isJoining: words.includes('joining'),
    capabilities: words.includes('old') ? 0 : PeerCapability.grants | PeerCapability.earlyCommits,
    membership:
      members === ''
        ? 'invalid'
        : membershipOf({ voters, observers, version: zxidIn(version) }).text,
  }
}

class DetailedTrace extends MessageTrace {
  questionId = 0
  round = 0

  protected override textOf(packet: ReceivedPacket): string {
    const { type, zxid, start, end } = packet
    const text = super.textOf(packet).replace(/, last .*|, accepted in ballot 0.*/, '')
    if (type === Message.question) this.questionId = zxid
    if (type === Message.ping) this.round = zxid
    if (type === Message.ping && start >= 0 && end > start) return `${text} with touches`
    if (type === Message.answer && dataOf(answerCodec, packet).sender.isCampaigning)
      return `${text} (campaigning)`
    if (type === Message.entry && headerZxidIn(packet.bytes, start, end) !== zxid)
      return 'a corrupt entry'
    if (type === Message.heartbeat) return zxid === 0 ? 'heartbeat' : 'busy'
    if (type === Message.backlog) return `backlog ${zxid}`
    return type === Message.alive ? 'alive' : text
  }
}

type TracedLink = FakeLink & { readonly trace: DetailedTrace }

export class ScriptedPeer {
  readonly links: TracedLink[] = []
  /** `echoes`: it answers pings by itself. `down` and `hangs`: a dial fails, at once or after five seconds. */
  #habit = 'up'
  /** The newest connections. The server asks its questions on `election`, and the peer on `asking`. */
  readonly #linkByName = new Map<string, TracedLink>()
  readonly #greeted = new Set<TracedLink>()
  readonly #id: number
  readonly #server: MemoryServer
  readonly #print: (text: string) => void

  constructor(id: number, server: MemoryServer, print: (text: string) => void) {
    this.#id = id
    this.#server = server
    this.#print = print
  }

  dialled(port: PeerPort, listener: DialListener): Dialling {
    return this.#server.after(this.#habit === 'hangs' ? 5_000 : 0, () => {
      if (this.#habit === 'down' || this.#habit === 'hangs') return listener.failed('refused')
      const link = this.#open(port)
      link.listener = listener.opened(link)
    })
  }

  act([verb, ...words]: readonly string[]): void {
    const fields = fieldsIn(words, this.#server.member!.status().epoch)
    const isAnswer = verb === 'yes' || verb === 'no'
    const name =
      fields.values.get('on') ?? (isAnswer ? 'election' : verb === 'asks' ? 'asking' : 'quorum')
    let link = this.#linkByName.get(name)!
    if (['up', 'down', 'hangs', 'echoes'].includes(verb)) return void (this.#habit = verb)
    if (verb === 'connects' || verb === 'join' || (verb === 'asks' && link === undefined)) {
      link = this.#open(name)
      link.listener = this.#server.member!.accept(
        name === 'asking' ? 'election' : (name as PeerPort),
        link,
      )
      if (words.includes('impostor')) Object.assign(link, { mayClaim: () => false })
    }
    const writer = new JuteWriter()
    const send = (type: number, zxid: number, data: Uint8Array | null): void => {
      const hello = encode(helloCodec, { ...fields, serverId: fields.number('as', this.#id) })
      if (!this.#greeted.has(link) && !words.includes('unintroduced'))
        writeQuorumPacket(writer, greetingByEngine[this.#engine], 1, hello)
      this.#greeted.add(link)
      writeQuorumPacket(writer, type, zxid, data)
    }
    if (verb === 'closes') {
      link.isClosed = true
      link.listener!.closed('closed there')
    } else if (verb === 'queues') {
      link.queuedBytes = Number(words[0])
      if (link.queuedBytes === 0) link.listener!.drained()
    } else if (verb === 'state') writer.writeInt(0)
    else if (verb === 'signature') writer.writeString(words[0] ?? signature)
    else if (verb === 'asks')
      send(
        Message.question,
        1,
        encode(questionCodec, {
          kind: QuestionKind[words[0] as 'vote'] ?? Number(words[0]),
          sender: fields,
        }),
      )
    else if (isAnswer)
      send(
        Message.answer,
        fields.number('question', link.trace.questionId),
        encode(answerCodec, { isGranted: verb === 'yes', sender: fields }),
      )
    else if (verb !== 'connects') {
      const usual = verb === 'ping' ? link.trace.round : 0
      const zxids = /^\d+:/.test(words[0])
        ? zxidsIn(words[0])
        : [/^-?\d/.test(words[0]) ? Number(words[0]) : usual]
      for (const zxid of zxids) send(Message[verb as 'ack'], zxid, this.#dataOf(verb, zxid, fields))
    }
    if (writer.position > 0) link.listener!.received(writer.bytes, 0, writer.position)
  }

  get #engine(): 'raft' | 'paxos' {
    return this.#server.consensus as 'raft' | 'paxos'
  }

  #dataOf(verb: string, zxid: number, fields: ReturnType<typeof fieldsIn>): Uint8Array | null {
    const { values, membership } = fields
    const other = (key: string): number => (values.has(key) ? zxidIn(values.get(key)!) : zxid)
    const touch = { session: 7n as SessionId, timeoutMs: 9, isValid: true }
    const kind = values.get('data') ?? verb
    if (kind === 'join') return encode(joinCodec, fields)
    if (kind === 'welcome') return encode(welcomeCodec, fields)
    if (kind === 'question')
      return encode(questionCodec, { kind: QuestionKind.probe, sender: fields })
    if (kind === 'answer') return encode(answerCodec, { isGranted: true, sender: fields })
    if (kind === 'position') return encode(long, other('try'))
    if (kind === 'established') return encode(string, membership)
    if (kind === 'request') return new Uint8Array(16 + fields.number('bytes', 0))
    if (kind === 'syncRequest') return new Uint8Array(16).with(15, OpCode.sync)
    if (kind === 'session') return encode(revalidationRequest, touch)
    if (kind === 'verdict') return encode(revalidationReply, touch)
    if (kind !== 'entry') return null
    return values.has('config')
      ? reconfigTxn(zxid, membership)
      : textTransaction(other('header'), 'x'.repeat(fields.number('bytes', 1)))
  }

  #open(name: string): TracedLink {
    const trace = new DetailedTrace(this.#engine, () => true)
    const link: TracedLink = Object.assign(new FakeLink(), {
      trace,
      write: (bytes: Uint8Array, start: number, end: number): boolean => {
        for (const text of trace.take(bytes.subarray(start, end))) {
          this.#print(text)
          if (this.#habit === 'echoes' && text.startsWith('ping'))
            this.#server.after(0, () => this.act(['ping']))
        }
        return true
      },
      close: (): void => {
        if (!link.isClosed) this.#print(name === 'quorum' ? 'close' : `close ${name}`)
        link.isClosed = true
        this.#server.after(0, () => link.listener!.closed('closed here'))
      },
    })
    this.links.push(link)
    this.#linkByName.set(name, link)
    return link
  }
}
