import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type FilePiece, keyLengthMax } from '@quorate/tree/stored/ports/key-value-store'
import { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
import * as fc from 'fast-check'
import { FileImage } from '../../src/persistence/stored/files/file-image.ts'
import {
  FileStreamParser,
  FrameKind,
  writeFrame,
} from '../../src/persistence/stored/files/file-stream.ts'

const seeded = { seed: 1, numRuns: 200 }
const isMalformed = { code: 'STATE_STREAM_BAD' }

const pieceLists = fc
  .array(fc.array(fc.uint8Array({ minLength: 1 }), { maxLength: 3 }), { maxLength: 4 })
  .map((files) =>
    files.flatMap((parts, number) =>
      (parts.length === 0 ? [new Uint8Array(0)] : parts).map((bytes, index): FilePiece => ({
        name: `${number}.sst`,
        sizeBytes: concatBytes(parts).length,
        position: concatBytes(parts.slice(0, index)).length,
        bytes,
      })),
    ),
  )

const batches = fc
  .array(fc.tuple(fc.uint8Array({ minLength: 1 }), fc.option(fc.uint8Array())))
  .map((changes) => {
    const batch = new WriteBatch()
    for (const [key, value] of changes) {
      if (value === null) batch.delete(key)
      else batch.put(key, value)
    }
    return batch
  })

function streamOf(
  reads: readonly (FilePiece | Error)[],
  { batch = new WriteBatch(), format = 'test' } = {},
): Uint8Array {
  const rest = [...reads]
  const image = new FileImage({
    format,
    files: {
      read(done) {
        const next = rest.shift()
        if (next instanceof Error) done(next)
        else done(undefined, next)
      },
      close() {},
    },
    storedZxid: 7,
    batches: [batch],
    zxid: 9,
    closed() {},
  })
  const writer = new JuteWriter()
  while (image.writeNext(writer, 20));
  writer.writeString('BenWasHere')
  return writer.copy()
}

function parse(stream: Uint8Array, chunkBytes = stream.length) {
  const pieces: FilePiece[] = []
  const pieceReceived = (each: FilePiece): void =>
    void pieces.push({ ...each, bytes: each.bytes.slice() })
  const parser = new FileStreamParser({ format: 'test', pieceReceived })
  let end = -1
  for (let at = 0; at < stream.length && end === -1; at += chunkBytes)
    end = parser.push(stream, at, Math.min(at + chunkBytes, stream.length))
  return { pieces, changes: [...parser.changes.changes()], storedZxid: parser.storedZxid, end }
}

function piece(name: string, sizeBytes = 1, position = 0): FilePiece {
  return { name, sizeBytes, position, bytes: Uint8Array.of(1) }
}

test('the parser returns what was sent, however the stream is split', () => {
  fc.assert(
    fc.property(pieceLists, batches, fc.integer({ min: 1, max: 99 }), (pieces, batch, length) => {
      const stream = streamOf(pieces, { batch })
      const expected = { pieces, changes: [...batch.changes()], storedZxid: 7, end: stream.length }
      assert.deepEqual(parse(concatBytes([stream, Uint8Array.of(1, 2)]), length), expected)
    }),
    seeded,
  )
})

test('a stream with a changed byte never completes', () => {
  const masks = fc.integer({ min: 1, max: 255 })
  fc.assert(
    fc.property(pieceLists, batches, fc.nat(), masks, (pieces, batch, at, mask) => {
      const stream = streamOf(pieces, { batch })
      stream[at % stream.length] ^= mask
      let outcome: unknown
      try {
        outcome = parse(stream).end
      } catch (error) {
        outcome = (error as { code?: string }).code
      }
      assert.ok(outcome === -1 || outcome === isMalformed.code, String(outcome))
    }),
    seeded,
  )
})

test('a file name cannot leave the directory', () => {
  for (const name of ['', '.', '..', '../1.sst', '/1.sst', 'a/b', 'a\\b', 'a\0', 'a\n'])
    assert.throws(() => parse(streamOf([piece(name)])), /not a valid file name/, name)
})

test('files must be whole, distinct and of their declared size', () => {
  for (const pieces of [
    [piece('a', 2)],
    [piece('a', 2), piece('b')],
    [piece('a', 0)],
    [piece('a', -1)],
    [piece('a', 2, 1)],
    [piece('a', 2), piece('a', 3, 1)],
    [piece('a'), piece('a')],
    [piece('a'), piece('b'), piece('a')],
  ])
    assert.throws(() => parse(streamOf(pieces)), isMalformed, JSON.stringify(pieces))
})

test('another format, or a read error of the sender, ends the copy with its reason', () => {
  const code = 'STORE_COPY_FAILED'
  assert.throws(() => parse(streamOf([], { format: 'next' })), { code, message: /"next"/ })
  assert.throws(() => parse(streamOf([piece('a', 2), new Error('EIO')])), { code, message: /EIO/ })
})

const frame = (kind: number, ...ints: number[]): Uint8Array => {
  const writer = new JuteWriter()
  writeFrame(writer, kind, () => ints.forEach((it) => writer.writeInt(it)))
  return writer.copy()
}

test('a stream has one head, known frames, valid keys, all its files and one end', () => {
  const empty = streamOf([])
  const head = empty.subarray(0, 26)
  const withKey = (length: number): Uint8Array => {
    const batch = new WriteBatch()
    batch.delete(new Uint8Array(length))
    return streamOf([], { batch })
  }
  for (const [parts, message] of [
    [[empty.with(0, 1)], /first byte/],
    [[head.subarray(0, 1), frame(FrameKind.end, 0)], /its head/],
    [[head, head.subarray(1)], /its head/],
    [[head, frame(9)], /unknown kind/],
    [[head, new Uint8Array(8)], /has 0 bytes/],
    [[head, Uint8Array.of(8, 0, 0, 1, 0, 0, 0, 0)], /expected 1 to/],
    [[head, frame(FrameKind.end)], /malformed/],
    [[head, frame(FrameKind.end, 1)], /files are missing/],
    [[head, frame(FrameKind.changes, -1, -1)], /a key/],
    [[withKey(0)], /a key/],
    [[withKey(keyLengthMax + 1)], /a key/],
    [[streamOf([piece('a'), piece('b', 2), piece('a', 2, 1)])], /do not continue/],
    [[streamOf([piece('a', 2), piece('a', 2)])], /do not continue/],
  ] as const)
    assert.throws(() => parse(concatBytes(parts)), { ...isMalformed, message })
  assert.equal(parse(withKey(keyLengthMax)).changes.length, 1)
  assert.equal(parse(concatBytes([head, Uint8Array.of(8, 0, 0, 0, 0, 0, 0, 0)])).end, -1)
  const parser = new FileStreamParser({ format: 'test', pieceReceived() {} })
  parser.push(empty, 0, empty.length)
  assert.throws(() => parser.push(empty, 0, 1), /already ended/)
})
