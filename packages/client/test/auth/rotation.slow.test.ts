/** A client whose password ends on real servers. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { until } from '../../../../harness/wait.ts'
import { SessionLoss, ZooKeeper } from '../../src/node/index.ts'
import { startWithUsers } from '../support/rotating-users.ts'

type Scene = Awaited<ReturnType<typeof startWithUsers>>

/** @param name the user, named after its kind of login */
async function checkRotations(scene: Scene, name: string): Promise<void> {
  let password = 'first'
  await using zk = new ZooKeeper(scene.connectString, {
    timeout: 6_000,
    onExpired: 'renew',
    ...(name === 'sasl' && { sasl: { username: name, password: async () => password } }),
  })
  if (name === 'digest') await zk.addAuth('digest', async () => `${name}:${password}`)
  const path = await zk.create(`/t/a/${name}`, '', { ephemeral: true })
  const events: string[] = []
  zk.on('state', ({ state, cause }) =>
    events.push(cause instanceof SessionLoss ? cause.reason : state),
  )
  zk.on('unreachable', ({ code }) => events.push(code))
  const expect = async (...expected: string[]): Promise<void> => {
    await until(() => events.length >= expected.length)
    assert.deepEqual(events.splice(0), expected)
  }

  await scene.rotate(name, (password = 'in time'))
  await expect('disconnected', 'connected')

  await scene.rotate(name, 'late')
  await expect('disconnected', 'AuthFailed')
  const written = zk.set(path, 'kept')
  password = 'late'
  await written
  await expect('connected')

  await scene.rotate(name, 'too late')
  await expect('disconnected', 'AuthFailed', 'loginFailed', 'connecting')
  await assert.rejects(zk.get('/t/a'), { code: 'AuthFailed' })
  await until(async () => (await scene.root.exists(path)) === null)
  password = 'too late'
  await expect('connected')
  assert.ok((await zk.whoAmI()).some(({ authScheme }) => authScheme === name))
}

describe(
  'a rotation costs a session only if the new password comes too late',
  { concurrency: true },
  () => {
    for (const [mode, isPartitioned] of [
      ['off'],
      ['report'],
      ['enforce'],
      ['enforce', true],
    ] as const)
      it(`in the mode ${mode}${isPartitioned ? ', with partitions' : ''}`, async () => {
        const names = ['digest', 'sasl']
        await using scene = await startWithUsers(names, mode, isPartitioned)
        await Promise.all(names.map((name) => checkRotations(scene, name)))
      })
  },
)
