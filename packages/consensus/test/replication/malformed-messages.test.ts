import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  helloCodec,
  joinCodec,
  Message,
  questionCodec,
  QuestionKind,
  wireVersion,
} from '../../src/replication/network/messages.ts'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { greetingByEngine } from '../../src/parts/peers/engine-greeting.ts'
import { textTransaction } from '../world/transactions.ts'
import { engines, Ensemble } from './ensemble.ts'
import { FakeLink } from '../world/fake-link.ts'
import { Prng } from '../../../simulator/src/prng.ts'

const types = Object.values(Message)

/** Messages of known types with random contents, and then one that no parser accepts. */
function writeNoise(writer: JuteWriter, prng: Prng, among: readonly number[]): void {
  for (let count = prng.below(4); count > 0; count--) {
    const data = Uint8Array.from({ length: prng.below(60) }, () => prng.below(256))
    const zxid = [-1, 0, prng.below(9), 2 ** 32 + prng.below(9), prng.below(2 ** 52)][prng.below(5)]
    writeQuorumPacket(
      writer,
      among[prng.below(among.length)],
      zxid,
      prng.below(4) === 0 ? null : data,
    )
  }
  if (prng.below(2) === 0) writeQuorumPacket(writer, 9_999, 0, null)
  else writer.writeBytes(new Uint8Array(24).fill(0x80))
}

for (const engine of engines) {
  test(`${engine}: malformed input on either port closes that link and nothing else`, () => {
    const prng = new Prng('7')
    const ensemble = new Ensemble(engine).serve()
    const terms = ensemble.servers.map(({ term }) => term)
    for (let round = 0; round < 1_500; round++) {
      const server = ensemble.servers[round % 3]
      const writer = new JuteWriter()
      const depth = prng.below(3)
      const hello = encode(helloCodec, {
        serverId: 77,
        clusterId: '',
        isClusterFinal: false,
        capabilities: PeerCapability.grants,
      })
      const join = {
        epoch: terms[0]!.epoch,
        isFetch: prng.chance(0.2),
        isObserver: false,
        isDiskless: false,
        isJoining: prng.chance(0.5),
      }
      if (depth > 0) writeQuorumPacket(writer, greetingByEngine[engine], wireVersion, hello)
      if (depth > 1) writeQuorumPacket(writer, Message.join, 0, encode(joinCodec, join))
      writeNoise(writer, prng, types)
      const link = new FakeLink()
      const listener = server.member!.accept(prng.chance(0.5) ? 'election' : 'quorum', link)
      const split = prng.below(writer.position)
      listener.received(writer.bytes, 0, split)
      listener.received(writer.bytes, split, writer.position)
      assert.ok(link.isClosed, `round ${round}`)
      listener.closed('closed here')
      if (round % 100 === 0) ensemble.write()
    }
    assert.ok(ensemble.servers.every(({ term }, at) => term === terms[at]))
  })

  test(`${engine}: a follower drops a leader's malformed stream and rejoins with its log intact`, () => {
    const prng = new Prng('11')
    const ensemble = new Ensemble(engine).serve()
    const { leader, world } = ensemble
    const { term } = leader
    const [follower] = ensemble.followers
    for (let round = 0; round < 150; round++) {
      const before = follower.term
      const writer = new JuteWriter()
      // A well-formed stepDown is an instruction, not noise.
      writeNoise(
        writer,
        prng,
        types.filter((type) => type !== Message.stepDown),
      )
      follower.newestLinkTo(leader.id).listener!.received(writer.bytes, 0, writer.position)
      assert.notEqual(follower.term, before, `round ${round}`)
      ensemble.serve().write()
      world.run(20)
    }
    assert.equal(leader.term, term)
    assert.deepEqual(follower.ledger.applied, leader.ledger.applied)
  })

  test(`${engine}: an entry with a valid header and a corrupt body closes the link and is not logged`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader } = ensemble
    const [follower] = ensemble.followers
    const zxid = ensemble.write() + 1
    const writer = new JuteWriter()
    writeQuorumPacket(
      writer,
      Message.entry,
      zxid,
      textTransaction(zxid, 'cut short').subarray(0, txnHeaderLength + 6),
    )
    follower.newestLinkTo(leader.id).listener!.received(writer.bytes, 0, writer.position)
    assert.equal(follower.ledger.lastZxid, zxid - 1)
    assert.equal(follower.term, undefined)
    assert.match(ensemble.reported(follower.id, 'LEADER_BROKEN')!, /malformed transaction/)
    ensemble.serve().write()
    assert.deepEqual(follower.ledger.applied, leader.ledger.applied)
  })

  test(`${engine}: a question with an implausible epoch, or from an unknown server, changes no epoch`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, world } = ensemble
    const { term } = leader
    const own = { clusterId: leader.ledger.hardState!.clusterId, isClusterFinal: true }
    const none = { clusterId: '', isClusterFinal: false }
    const senders = [
      { serverId: 77, identity: none, epoch: 5 },
      { serverId: 77, identity: none, epoch: 2 ** 21 - 2 },
      { serverId: ensemble.followers[0].id, identity: own, epoch: 2 ** 21 - 2 },
    ]
    for (const { serverId, identity, epoch } of senders)
      for (const kind of Object.values(QuestionKind)) {
        const sender = {
          ...identity,
          epoch,
          acceptedEpoch: 0,
          lastZxid: 0,
          leaderId: serverId,
          isCampaigning: false,
          membership: '',
        }
        const writer = new JuteWriter()
        writeQuorumPacket(
          writer,
          greetingByEngine[engine],
          wireVersion,
          encode(helloCodec, { serverId, ...identity, capabilities: PeerCapability.grants }),
        )
        writeQuorumPacket(writer, Message.question, 1, encode(questionCodec, { kind, sender }))
        leader.member!.accept('election', new FakeLink()).received(writer.bytes, 0, writer.position)
        world.run(100)
      }
    assert.equal(leader.term, term)
    assert.match(ensemble.reported(leader.id, 'PEER_REFUSED')!, /epoch 2097150/)
  })

  test(`${engine}: a server that is very many epochs behind still rejoins`, () => {
    const ensemble = new Ensemble(engine).serve()
    const [away, ...others] = ensemble.servers
    for (const server of ensemble.servers) server.crash()
    for (const { ledger } of others) ledger.hardState = { ...ledger.hardState!, epoch: 500_000 }
    ensemble.serve(others).serve()
    assert.ok(away.term!.epoch > 500_000)
  })

  test(`${engine}: a peer of another protocol version is refused with both versions`, () => {
    const ensemble = new Ensemble(engine).serve()
    const writer = new JuteWriter()
    writeQuorumPacket(writer, greetingByEngine[engine], wireVersion + 1, null)
    const link = new FakeLink()
    ensemble.leader.member!.accept('election', link).received(writer.bytes, 0, writer.position)
    assert.ok(link.isClosed)
    assert.match(ensemble.reported(ensemble.leader.id, 'PEER_REFUSED')!, /version 2 .* version 1/)
  })
}
