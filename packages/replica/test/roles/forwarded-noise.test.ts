import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { create } from '../replica-fixture.ts'
import { EnginelessEnsemble } from './engineless-ensemble.ts'

const types = [...Object.values(OpCode), OpCode.createSession, OpCode.closeSession, 77]
const ints = [0, 1, -1, 4_000, 2 ** 31 - 1, -(2 ** 31)]

for (const localSessionsEnabled of [false, true])
  test(`arbitrary requests from a peer stop no server (local sessions: ${localSessionsEnabled})`, () => {
    let state = 1
    const pick = <T>(values: readonly T[]): T => {
      state = (state * 48_271) % 0x7fff_ffff
      return values[state % values.length]
    }
    for (let run = 0; run < 40; run++) {
      const world = new EnginelessEnsemble({ localSessionsEnabled, reconfigEnabled: true })
      world.arePeersCorrect = false
      const [{ leader }, peer] = world.servers
      const known = world.servers.map((server) => server.connectedClient().connection.sessionId)
      const sessions = [...known, 0n, 5n, -1n] as SessionId[]
      for (let step = 0; step < 60; step++) {
        const session = pick(sessions)
        const fields = new DataView(new ArrayBuffer(4 * pick([0, 1, 2, 6])))
        for (let at = 0; at < fields.byteLength; at += 4) fields.setInt32(at, pick(ints))
        const body = new Uint8Array(fields.buffer)
        const type = pick([pick(types), pick(types), OpCode.createSession, OpCode.closeSession])
        const request = { session, cxid: pick(ints), type, body, identities: [] }
        pick([
          () => leader!.requestForwarded(peer, request),
          () => leader!.requestForwarded(peer, request),
          () => leader!.revalidationAsked(peer, session, pick(ints)),
          () => leader!.sessionTouched(peer, session),
          () => world.advance(pick([0, 3_000])),
        ])()
      }
      world.advance(0)
      assert.equal(create(peer.connectedClient(), '/after').err, ErrorCode.Ok, `run ${run}`)
    }
  })
