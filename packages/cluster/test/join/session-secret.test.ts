import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sessionConflict } from '../../src/join/session-secret.ts'
import { toggleEncryption } from '../../src/join/wire.ts'
import { credentialOf, JoinNetwork } from './join-network.ts'

test('the secrets of a reply reach the caller, but are not readable on the wire', async () => {
  const network = new JoinNetwork()
  const sessionSecret = { protection: 'require', key: `00${'5a'.repeat(31)}` } as const
  const reply = {
    type: 'joined',
    serverId: 2,
    clusterId: 'c',
    membership: '',
    sessionSecret,
    adminPasswordHex: `00${'5a'.repeat(70)}`,
  } as const
  network.answerByHost.set('a', () => reply)
  assert.deepEqual(await network.caller().call({ host: 'a', port: 1 }, { type: 'probe' }), reply)
  assert.ok(!Buffer.concat(network.traffic).includes('5a5a5a5a5a5a'))
})

test('the pad of the session key is that of earlier releases', () => {
  const credential = credentialOf('key')
  const sessionSecret = { protection: 'require', key: '0'.repeat(64) } as const
  const reply = { type: 'joined', serverId: 2, clusterId: 'c', membership: '' } as const
  assert.deepEqual(toggleEncryption({ ...reply, sessionSecret }, credential, ['a', 'b']), {
    ...reply,
    sessionSecret: { ...sessionSecret, key: credential.sign('["quorate-session-secret","a","b"]') },
  })
})

test('a release without session secrets may join only while computed passwords are issued', () => {
  assert.equal(sessionConflict({}, undefined), undefined)
  assert.equal(sessionConflict({ protection: 'accept', keyId: 'k' }, undefined), undefined)
  for (const protection of ['issue', 'require'] as const)
    assert.match(sessionConflict({ protection, keyId: 'k' }, undefined)!, /Upgrade this server/)
})

test("a joining server may be one step away from the cluster, with the cluster's key", () => {
  const cluster = { protection: 'require', keyId: 'k' } as const
  for (const joiner of [{}, cluster, { protection: 'issue' } as const])
    assert.equal(sessionConflict(cluster, joiner), undefined)
  assert.equal(sessionConflict({}, { protection: 'accept', keyId: 'k' }), undefined)
  assert.match(sessionConflict(cluster, { protection: 'accept' })!, /this server has accept/)
  assert.match(sessionConflict({}, cluster)!, /sessionProtection=off/)
  assert.match(
    sessionConflict(cluster, { ...cluster, keyId: 'other' })!,
    /sessionSecretFile differs/,
  )
})
