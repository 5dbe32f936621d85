import assert from 'node:assert/strict'
import { it } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { clientAddressOf } from '../../src/status/discovery.ts'

/** The address of server 2, after server 1 was asked on `port`. */
function second(lines: readonly string[], port: number, usesTls = false) {
  const membership = parseMembership(lines.map((line, at) => `server.${at + 1}=${line}`).join('\n'))
  const discovery = { address: { host: 'a', port }, serverId: 1, membership }
  return clientAddressOf(membership.memberById.get(2)!, discovery, usesTls)
}

it("takes the client port from a member's line, and the peer host in place of a wildcard", () => {
  assert.deepEqual(second(['a:1:2;2181', 'b:1:2;2182'], 2181), { host: 'b', port: 2182 })
  assert.deepEqual(second(['a:1:2;2181', 'b:1:2;c:2182'], 2181), { host: 'c', port: 2182 })
})

it('assumes the same port on separate hosts if the lines name none', () => {
  assert.deepEqual(second(['a:1:2', 'b:1:2'], 2181), { host: 'b', port: 2181 })
  assert.equal(second(['a:1:2', 'a:3:4'], 2181), undefined)
})

it('uses the ports of the lines for TLS only if the server was reached on its own', () => {
  assert.deepEqual(second(['a:1:2;2181', 'b:1:2;2182'], 2281, true), { host: 'b', port: 2281 })
  assert.deepEqual(second(['a:1:2;2181', 'b:1:2;2182'], 2181, true), { host: 'b', port: 2182 })
})
