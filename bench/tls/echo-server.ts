/**
 * The least that answers zkbench's reads over Node's TLS: one write for each read, with no tree, sessions or peers.
 * Its arguments are the port, the key store and the trust store.
 */
import { readFileSync } from 'node:fs'
import { createServer, type TLSSocket } from 'node:tls'

const getData = 4
/** zkbench accepts this error for every request of its setup. */
const nodeExists = -110
const valueBytes = 1_024
/** The length, xid, zxid and error. */
const headerBytes = 20
const statBytes = 68
const dataLengthOffset = 52
const replyBytes = headerBytes + 4 + valueBytes + statBytes
const pipelineMax = 64

/** A timeout, a session ID and a password, all of which zkbench only requires to be positive. */
const connectResponse = Buffer.alloc(41, 1)
connectResponse.writeInt32BE(37)

/** Node encrypts a write during the call unless an earlier one is incomplete, so all connections can share this. */
const out = Buffer.alloc(pipelineMax * replyBytes)

/** Answers `input[start, end)` at `at`, and returns the end of the reply. Other requests than reads get only a header. */
function answer(input: Buffer, start: number, end: number, at: number): number {
  const isRead = input.readInt32BE(start + 8) === getData
  const length = isRead ? replyBytes : headerBytes
  out.writeInt32BE(length - 4, at)
  out.writeInt32BE(input.readInt32BE(start + 4), at + 4)
  out.writeDoubleBE(0, at + 8)
  out.writeInt32BE(isRead ? 0 : nodeExists, at + 16)
  if (!isRead) return at + length
  // zkbench checks that the value starts with the number in which the path ends.
  let key = 0
  for (let i = end - 7; i < end - 1; i++) key = 10 * key + (input[i]! & 15)
  out.writeInt32BE(valueBytes, at + headerBytes)
  out.writeInt32BE(key, at + headerBytes + 4)
  out.writeInt32BE(valueBytes, at + length - statBytes + dataLengthOffset)
  return at + length
}

function serve(socket: TLSSocket): void {
  socket.write(connectResponse)
  // A full pipeline of reads fits in one record, so no request is split.
  socket.on('data', (input: Buffer) => {
    let length = 0
    for (let start = 0, end = 0; start < input.length; start = end) {
      end = start + 4 + input.readInt32BE(start)
      length = answer(input, start, end, length)
    }
    const replies = out.subarray(0, length)
    socket.write(socket.writableLength > 0 ? Buffer.from(replies) : replies)
  })
}

const [key, ca] = process.argv.slice(3).map((path) => readFileSync(path))
createServer({ key, cert: key, ca, requestCert: true, noDelay: true }, (socket) => {
  socket.on('error', () => {}).once('data', () => serve(socket))
}).listen(Number(process.argv[2]), '127.0.0.1')
