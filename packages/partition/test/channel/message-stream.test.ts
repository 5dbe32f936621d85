import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import * as fc from 'fast-check'
import { decodeCall, decodeOutcome } from '../../src/channel/call-codec.ts'
import { MessageReader, MessageWriter } from '../../src/channel/message-stream.ts'
import { channelVersion, type Message } from '../../src/channel/messages.ts'

const int = fc.nat(0x7fff_ffff)
const long = fc.maxSafeNat()
const text = fc.string({ unit: 'grapheme', maxLength: 8 })
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined })
const identities = fc.array(fc.record({ scheme: text, id: text }), { maxLength: 3 })
const session = fc.record({
  id: fc.bigInt(1n, 2n ** 64n - 1n),
  timeoutMs: int,
  generation: int,
  capabilities: optional(int),
  identities,
})
const client = fc.record({
  remoteAddress: text,
  remotePort: int,
  certificateName: optional(text),
  isAgent: fc.boolean(),
  session: optional(session),
})
const kind = fc.constantFrom('data', 'child', 'persistent', 'recursive')
const watches = fc.array(fc.record({ path: text, kind }), { maxLength: 3 })
const handover = fc.record({ unit: text, to: int, releasedAt: long, watches })

function typed(types: string, fields: Record<string, fc.Arbitrary<unknown>> = {}) {
  return fc.record({ type: fc.constantFrom(...types.split(' ')), id: int, ...fields })
}

const messages = fc.array(
  fc.oneof(
    typed('hello', {
      id: fc.constant(channelVersion),
      group: int,
      isDirect: fc.boolean(),
      silenceMsMax: int,
    }),
    typed('ready reset receiptAsked receipt close dropped barrier reached ping'),
    typed('rejected', { reason: text }),
    typed('open', { client }),
    typed('identify', { session }),
    typed('identified', { identities }),
    typed('adopt', { call: int, handover }),
    typed('adopted', { call: int, adoption: fc.constantFrom('adopted', 'retry', 'lost') }),
    typed('released', { handover }),
    typed('arrived', {
      arrival: fc.record({ unit: text, arrivedAt: long, from: int, releasedAt: long }),
    }),
    typed('position', { position: long }),
    typed('input output call outcome', { bytes: fc.uint8Array() }).map((message) => ({
      ...message,
      start: 0,
      end: (message as unknown as { bytes: Uint8Array }).bytes.length,
    })),
  ),
  { minLength: 1 },
) as fc.Arbitrary<Message[]>

function written(write: (writer: MessageWriter) => void): Uint8Array {
  const writer = new MessageWriter()
  let stream = new Uint8Array(0)
  write(writer)
  const link: Pick<PeerLink, 'write'> = {
    write: (bytes, start, end) => (stream = bytes.slice(start, end)).length > 0,
  }
  writer.flush(link as PeerLink)
  return stream
}

function read(stream: Uint8Array, chunkBytes: number): Message[] {
  const all: Message[] = []
  const reader = new MessageReader((message) => {
    if ('bytes' in message) {
      const bytes = message.bytes.slice(message.start, message.end)
      all.push({ ...message, bytes, start: 0, end: bytes.length })
    } else all.push(message)
  })
  for (let at = 0; at < stream.length; at += chunkBytes)
    reader.take(Buffer.from(stream), at, Math.min(stream.length, at + chunkBytes))
  return all
}

test('messages are read as they were written, however the stream is cut', () => {
  fc.assert(
    fc.property(messages, fc.integer({ min: 1, max: 200 }), (sent, chunkBytes) => {
      const stream = written((writer) => sent.forEach((message) => writer.write(message)))
      assert.deepEqual(read(stream, chunkBytes), structuredClone(sent))
    }),
    { seed: 1 },
  )
})

test('damaged bytes are either read or refused with a JuteError', () => {
  fc.assert(
    fc.property(messages, fc.nat(), fc.nat(255), (sent, at, value) => {
      const stream = written((writer) => sent.forEach((message) => writer.write(message)))
      stream[at % stream.length] = value
      for (const decode of [
        () => read(stream, 64),
        () => decodeCall(stream),
        () => decodeOutcome(stream),
      ])
        try {
          decode()
        } catch (error) {
          assert.ok(error instanceof JuteError, String(error))
        }
    }),
    { seed: 1, numRuns: 300 },
  )
})

test('a frame length outside the limits is refused before the frame arrives', () => {
  for (const length of [
    [0, 0, 0, 4],
    [16, 0, 0, 1],
    [255, 255, 255, 255],
  ])
    assert.throws(() => read(Uint8Array.from(length), 1), /invalid frame length/)
})

test('consecutive frames of one lane share a message', () => {
  const stream = written((writer) => {
    for (const lane of [1, 1, 2, 1]) writer.writeInput(lane, Uint8Array.of(9), 0, 1)
  })
  const sizes = read(stream, 100).map((message) => [message.id, 'end' in message && message.end])
  assert.deepEqual(sizes, [
    [1, 10],
    [2, 5],
    [1, 5],
  ])
})
