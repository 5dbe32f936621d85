/** `quorate reload` in an ensemble with members that cannot reload. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { adminLogin, adminSettings } from '../../harness/admin-api.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { createAt } from '../../harness/node-calls.ts'
import { quorate } from '../../harness/quorate-server.ts'

test('a reload fails for the Apache ZooKeeper members, and leaves them serving', async () => {
  await using ensemble = await Ensemble.create({
    voters: ['quorate', 'apache', 'apache'],
  })
  const current = ensemble.member(1)
  for (const [key, value] of Object.entries(adminSettings)) current.configure(key, value)
  await ensemble.startInOrder([2, 3])
  const [user = '', password = ''] = adminLogin.split(':')
  const passwordFile = join(ensemble.directory, 'password')
  writeFileSync(passwordFile, password, { mode: 0o600 })
  const login = ['--digest-user', user, '--digest-password-file', passwordFile]
  current.configure('maxCnxns', '50')
  const { status, output, errors } = await quorate.run([
    'reload',
    '--server',
    current.address,
    ...login,
  ])
  assert.equal(status, 1)
  assert.match(output, /^Server 1 .*\n {2}applied +maxCnxns: 0 -> 50\n$/)
  assert.match(errors, /Server 2 .*\n.*Server 3 .*Apache ZooKeeper.*RELOAD_UNSUPPORTED/)
  for (const member of ensemble.members) await createAt(member, `/after-${member.id}`)
})
