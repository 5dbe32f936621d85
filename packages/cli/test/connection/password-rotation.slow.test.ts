/** Long-running commands whose password is rotated. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { until } from '../../../../harness/wait.ts'
import { startWithUsers } from '../../../client/test/support/rotating-users.ts'
import { loadConnectionSecurity } from '../../src/connection/connection-security.ts'
import { currentDigest } from '../../src/connection/login.ts'

const file = join(scratchDirectory('password-rotation'), 'password')

/** Starts a command while another client leads the election at `/t/a`. */
async function start(t: TestContext, kind: string, line: string) {
  writeFileSync(file, 'first\n')
  const scene = await startWithUsers(['app'], 'enforce')
  t.after(() => scene[Symbol.asyncDispose]())
  const leader = await scene.root.create('/t/a/x-lock-', '', { ephemeral: true, sequential: true })
  const login = [`--${kind}-user`, 'app', `--${kind}-password-file`, file]
  const program = await quorateFromSource.start([
    ...line.split(' '),
    '--server',
    scene.connectString,
    ...login,
  ])
  t.after(() => program.kill())
  const queued = (count: number) =>
    until(async () => (await scene.root.exists('/t/a'))?.numChildren === count)
  const refused = async (): Promise<void> => {
    await scene.rotate('app', 'second')
    await until(() => program.errors.includes(`Put the current password in ${file}`))
  }
  return { root: scene.root, leader, program, queued, refused }
}

for (const kind of ['digest', 'sasl']) {
  it(`a standby takes over once its ${kind} password file is corrected`, async (t) => {
    const { root, leader, program, queued, refused } = await start(t, kind, 'elect /t/a standby')
    await queued(2)
    await refused()
    writeFileSync(file, 'second\n')
    await root.delete(leader)
    await program.awaitOutput(/standby/)
  })

  it(`a standby whose ${kind} password stays wrong says so, and gives up its place`, async (t) => {
    const { queued, refused } = await start(t, kind, 'elect /t/a --session-timeout 3s')
    await queued(2)
    await refused()
    await queued(1)
  })
}

it('watch reports a change that was made while its password was wrong', async (t) => {
  const { root, program, refused } = await start(t, 'digest', 'watch /t/a')
  await until(() => program.errors.includes('Watching'))
  await refused()
  await root.set('/t/a', 'meanwhile')
  writeFileSync(file, 'second\n')
  await program.awaitOutput(/meanwhile/)
})

it('the shell reads its password file again', async (t) => {
  const { program, queued, refused } = await start(t, 'digest', 'shell')
  program.write('create /t/a/before\n')
  await queued(2)
  await refused()
  writeFileSync(file, 'second\n')
  program.write('create /t/a/after\n')
  await queued(3)
})

it('the last password stays in use while its file is empty or missing', async () => {
  writeFileSync(file, 'first\n')
  const flags = { 'digest-user': 'app', 'digest-password-file': file }
  const security = await loadConnectionSecurity(flags, {}, () => {})
  for (const text of ['second\r\n', '', undefined]) {
    if (text === undefined) rmSync(file)
    else writeFileSync(file, text)
    assert.equal(currentDigest(security), 'app:second')
  }
})
