import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import * as fc from 'fast-check'
import { isSecretAnswer, isSecretQuestion } from '../../src/features/secrets/messages.ts'
import { unsignedCursorsMs } from '../../src/secrets/ensemble-secret.ts'
import { SecretMembers, sessionTimeoutMsMax } from './secret-members.ts'

const session = 0x0100_0019_f24e_0000n as SessionId
const cursor = Uint8Array.of(1, 2, 3)
const ids = [1, 2, 3]

async function started(start?: Parameters<SecretMembers['start']>[1]): Promise<SecretMembers> {
  const members = new SecretMembers()
  for (const id of ids) members.start(id, start)
  await members.run()
  return members
}

function protections(members: SecretMembers, among = ids): string[] {
  return among.map((id) => members.member(id).secret.protection)
}

function assertClientsCanMove(members: SecretMembers, among = ids): void {
  for (const from of among.map((id) => members.member(id).secret))
    for (const to of among.map((id) => members.member(id).secret)) {
      assert.ok(to.passwords.accepts(session, from.passwords.issue(session)))
      assert.ok(to.cursorSigner.verifies(cursor, from.cursorSigner.sign(cursor)))
    }
}

test('new members agree on one key and one password, and keep every key that a client has used', async () => {
  const events = fc.array(fc.tuple(fc.constantFrom('start', 'use', 'step', 'step'), fc.nat(20)), {
    maxLength: 60,
    size: 'max',
  })
  const property = fc.asyncProperty(fc.constantFrom(3, 5), events, async (size, list) => {
    const members = new SecretMembers(size)
    const all = Array.from({ length: size }, (_, index) => index + 1)
    const issued: Uint8Array[] = []
    for (const [event, choice] of list) {
      const id = 1 + (choice % size)
      members.nowMs++
      if (event === 'step') await members.step(choice)
      else if (!members.running.has(id)) members.start(id)
      else if (event === 'use') issued.push(members.member(id).secret.passwords.issue(session))
    }
    members.nowMs++
    for (const id of all) if (!members.running.has(id)) members.start(id)
    await members.run(2_000)
    const first = members.member(1)
    assert.notEqual(first.password, undefined)
    for (const { secret, password } of all.map((id) => members.member(id))) {
      assert.deepEqual([secret.key, password], [first.secret.key, first.password])
      assert.deepEqual([secret.isSettled, secret.protection], [true, 'require'])
      assert.ok(issued.every((it) => secret.passwords.accepts(session, it)))
      assert.ok(!secret.passwords.accepts(session, sessionPassword(session)))
    }
  })
  await fc.assert(property, { seed: 20_270_106, numRuns: 300 })
})

test('an emptied member takes the secret and the password, whatever its clock says', async () => {
  const members = await started()
  const { secret, password } = members.member(1)
  members.running.delete(3)
  members.nowMs = 0
  const emptied = members.start(3)
  assert.equal(emptied.secret.passwords.areAllKnown, false)
  await members.run()
  // A field that is undefined is not stored, so it equals an absent one.
  const [taken, held] = [emptied.secret, secret].map(({ stored }) => ({
    otherKeys: undefined,
    ...stored,
  }))
  assert.deepEqual([taken, emptied.password], [held, password])
  assert.equal(secret.stored.otherKeys, undefined)
})

test('a member that has lost only its secret does not turn the protection off', async () => {
  const members = await started()
  members.running.delete(3)
  members.start(3, { hasData: true })
  await members.run()
  assert.deepEqual(protections(members), ['require', 'require', 'require'])
})

test('a restart sends no key and no password', async () => {
  const members = await started()
  const { secret, password } = members.member(1)
  members.answers.length = 0
  members.start(2)
  await members.run()
  assert.ok(members.answers.length > 0)
  assert.doesNotMatch(members.answers.join(), new RegExp(`${secret.key}|${password}`))
})

test('new members issue computed passwords if a member has older data', async () => {
  const members = new SecretMembers()
  members.start(1)
  members.start(2)
  await members.run()
  const issued = members.member(1).secret.passwords.issue(session)
  const secret = { protection: 'off', key: 'a'.repeat(64), generatedAtMs: 1 } as const
  members.start(3, { secret })
  await members.run()
  assert.deepEqual(protections(members), ['off', 'off', 'off'])
  assert.ok(members.member(3).secret.passwords.accepts(session, issued))
  assertClientsCanMove(members)
})

for (const kind of ['apache', 'earlier'] as const)
  test(`a generated secret yields to an ${kind} member, and still signs cursors alike`, async () => {
    const members = new SecretMembers()
    members.running.set(3, kind)
    members.start(1)
    await members.run()
    members.start(2)
    await members.run(1_000)
    assert.deepEqual(protections(members, [1, 2]), ['off', 'off'])
    assert.equal(members.member(1).password, members.member(2).password)
    assert.equal(members.member(2).secret.cursorSigner.isSigning, kind === 'apache')
    assertClientsCanMove(members, [1, 2])
  })

test('a secret that came with a join stays required beside an earlier release', async () => {
  const members = new SecretMembers()
  members.running.set(3, 'earlier')
  for (const id of [1, 2])
    members.start(id, { secret: { protection: 'require', key: 'a'.repeat(64) } })
  await members.run(1_000)
  assert.deepEqual(protections(members, [1, 2]), ['require', 'require'])
})

test('unsigned cursors are accepted until ten minutes after the last upgrade', async () => {
  const members = new SecretMembers()
  for (const id of ids) members.running.set(id, 'earlier')
  const signer = () => members.member(1).secret.cursorSigner
  for (const id of ids) {
    if (id > 1) assert.deepEqual([signer().isSigning, signer().acceptsUnsigned], [false, true])
    members.start(id, { hasData: true, isUpgrade: true })
    await members.run(id === 3 ? unsignedCursorsMs - 2_000 : 2 * unsignedCursorsMs)
  }
  assert.deepEqual([signer().isSigning, signer().acceptsUnsigned], [true, true])
  await members.run(3_000)
  assert.deepEqual([signer().isSigning, signer().acceptsUnsigned], [true, false])
  assert.deepEqual(protections(members), ['off', 'off', 'off'])
})

test('cursors are unsigned again when a follower is rolled back within a term', async () => {
  const members = await started()
  const { secret, exchange } = members.member(1)
  const states = () => [secret.cursorSigner.isSigning, secret.cursorSigner.acceptsUnsigned]
  exchange.releaseChanged(2)
  await members.run()
  assert.deepEqual(states(), [true, false])
  members.running.set(3, 'earlier')
  exchange.releaseChanged(3)
  await members.run(2 * unsignedCursorsMs)
  assert.deepEqual(states(), [false, true])
})

test('a member that is merely down opens nothing', async () => {
  const members = await started()
  members.running.delete(3)
  const { secret } = members.start(1)
  await members.run(60_000)
  assert.deepEqual([secret.protection, secret.cursorSigner.acceptsUnsigned], ['require', false])
})

test('one rolling restart with require switches the passwords, after the longest session timeout', async () => {
  const members = await started({ hasData: true })
  for (const id of ids) {
    await members.run(2 * sessionTimeoutMsMax)
    members.start(id, { protection: 'require' })
    await members.run()
    assertClientsCanMove(members)
  }
  await members.run(sessionTimeoutMsMax - 1_000)
  assert.deepEqual(protections(members), ['issue', 'issue', 'issue'])
  await members.run(3_000)
  assert.deepEqual(protections(members), ['require', 'require', 'require'])
  assert.equal(members.start(1).secret.protection, 'require')
})

test('one rolling restart with off switches them back', async () => {
  const members = await started({ protection: 'require' })
  for (const id of ids) {
    members.start(id, { protection: 'off' })
    await members.run()
    assertClientsCanMove(members)
  }
  assert.deepEqual(protections(members), ['off', 'off', 'off'])
})

test('a question or an answer with a changed field is refused, or has no effect on the protection', async () => {
  const members = await started()
  const { secret, exchange } = members.member(1)
  const question = { serverId: 2, keyIds: [], needsPassword: true, isNews: false }
  const answer = exchange.answer(question)
  const names = Object.keys({ ...question, ...answer })
  const property = fc.property(fc.constantFrom(...names), fc.jsonValue(), (name, value) => {
    const asked = { ...question, [name]: value }
    if (isSecretQuestion(asked)) exchange.answer(asked)
    const answered = { ...answer, [name]: value }
    if (isSecretAnswer(answered)) secret.reported(2, answered)
    assert.deepEqual([secret.key, secret.protection], [answer.keys[0], 'require'])
  })
  fc.assert(property, { seed: 20_270_106, numRuns: 500 })
})
