/** An ensemble of real processes turns secret session passwords on by rolling restarts. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'

test('no session is lost, and clients can move at every step', { timeout: 180_000 }, async () => {
  await using ensemble = await Ensemble.start({
    voters: ['quorate', 'quorate', 'quorate'],
    configuration: ['maxSessionTimeout=60000'],
  })
  await using disposables = new AsyncDisposableStack()
  const zk = disposables.use(new ZooKeeper(ensemble.connectString, { timeout: 60_000 }))
  await zk.create('/held', '', { ephemeral: true })
  const heldBy = zk.sessionId
  let traveller = await RawSession.open(ensemble.member(1).port, { timeOut: 60_000 })
  disposables.defer(() => traveller.abandon())
  const { sessionId } = traveller

  for (const protection of ['accept', 'issue', 'require'])
    for (const member of ensemble.members) {
      const file = join(member.directory, 'session-secret')
      writeFileSync(file, 'the secret of this ensemble\n')
      member.configure('quorate.sessionSecretFile', file)
      member.configure('quorate.sessionProtection', protection)
      await member.stop()
      await member.start()
      await ensemble.awaitServing()
      await zk.sync('/')
      // Every member takes the password that the one before has issued, in both directions.
      for (const id of [1, 2, 3, 2, 1]) traveller = await traveller.moveTo(ensemble.member(id).port)
    }

  assert.equal(zk.sessionId, heldBy)
  assert.equal((await zk.exists('/held'))?.ephemeralOwner, heldBy)
  for (const { port } of ensemble.members) {
    const forged = { sessionId, password: sessionPassword(sessionId) }
    await assert.rejects(RawSession.open(port, forged), /the session is refused/)
  }
  for (const member of ensemble.members) assert.doesNotMatch(member.log(), /the secret of/)
})
