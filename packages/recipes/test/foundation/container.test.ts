import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Link, World } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper } from '@quorate/client/core'
import { startServer } from '@quorate/testkit'
import { Barrier } from '../../src/index.ts'

const createContainer = 19
const unimplemented = -6
/** The length of Apache ZooKeeper's connect request, which has no capabilities. */
const connectLength = 45

/** Servers before 3.5.3 do not support containers, and close the connection after an unknown request. */
const oldWorld: World = {
  ...nodeWorld,
  transport: {
    dial(address, listener) {
      const link: Link = nodeWorld.transport.dial(address, listener)
      let isFirst = true
      const send = (bytes: Uint8Array): void => {
        const frame = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
        if (isFirst) {
          isFirst = false
          frame.setInt32(0, connectLength)
          return link.send(bytes.subarray(0, 4 + connectLength))
        }
        if (frame.getInt32(8) !== createContainer) return link.send(bytes)
        const reply = new DataView(new ArrayBuffer(20))
        reply.setInt32(0, 16)
        reply.setInt32(4, frame.getInt32(4))
        reply.setInt32(16, unimplemented)
        link.close()
        setImmediate(() => {
          listener.received(new Uint8Array(reply.buffer))
          // Close only after the client has handled the reply.
          queueMicrotask(() => process.nextTick(() => listener.closed(new Error('closed'))))
        })
      }
      return { send, close: () => link.close() }
    },
  },
}

test('parents are made on servers that know no containers', { timeout: 20_000 }, async () => {
  await using server = await startServer()
  await using zk = new ZooKeeper(server.connectString, {}, oldWorld)
  await new Barrier(zk, '/some/parents/barrier').set()
  assert.ok(await zk.exists('/some/parents/barrier'))
})
