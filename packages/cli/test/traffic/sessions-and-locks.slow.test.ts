import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { Mutex } from '@quorate/recipes'
import { startEnsemble } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { quorate } from '../../src/commands.ts'
import { runTool } from '../tool-run.ts'

const ensemble = await startEnsemble(3, {
  admin: true,
  settings: { 'quorate.partitions': '/services/*' },
})
after(() => ensemble[Symbol.asyncDispose]())
const [asked, other] = ensemble.members
const holder = await other.client()
const waiter = await asked.client()
const holderId = `0x${holder.sessionId!.toString(16)}`
const waiterId = `0x${waiter.sessionId!.toString(16)}`

async function printed(args: readonly string[], chroot = ''): Promise<string> {
  const server = asked.connectString + chroot
  const { code, output, notices } = await runTool(quorate, [...args, '--server', server])
  assert.equal(code, 0, notices.join())
  return output
}

it('sessions lists the clients of all members, and finds those of a path or an address', async () => {
  await holder.create('/services/orders/one', '', { ephemeral: true, createParents: true })
  await waiter.sync('/')
  await until(async () =>
    new RegExp(`${holderId} +connected +${other.id} +127\\.0\\.0\\.1:`).test(
      await printed(['sessions']),
    ),
  )
  assert.match(await printed(['sessions', 'list']), new RegExp(waiterId))
  for (const found of [
    await printed(['sessions', '/services']),
    await printed(['sessions', '/orders'], '/services'),
  ])
    assert.deepEqual(found.match(/^0x\w+/gm), [holderId])
  assert.equal(await printed(['sessions', '10.9.8.7']), '')
  assert.match(
    await printed(['sessions', holderId]),
    /Ephemeral nodes:\n {2}\/services\/orders\/one/,
  )
  assert.match((await printed(['sessions'])).trimEnd().split('\n').at(-1)!, /\(console\)/)
})

it('sessions tells why a session has ended', async () => {
  const zk = await other.client()
  const id = `0x${zk.sessionId!.toString(16)}`
  await zk.close()
  assert.match(
    await printed(['sessions', '--state', 'ended']),
    new RegExp(`${id} +closed +${other.id} +127\\.0\\.0\\.1:.*closed-by-client`),
  )
})

it('locks shows the holder and the waiter, and prints their names as text', async () => {
  const held = await new Mutex(holder, '/locks/report', { id: 'one\u001b[2J' }).acquire()
  const waiting = new Mutex(waiter, '/locks/report').acquire()
  await until(async () => (await waiter.children('/locks/report')).length === 2)
  const output = await printed(['locks'])
  assert.match(output, /^\/locks\/report \(mutex\): 1 holder, 1 waiter/)
  assert.match(output, new RegExp(`holder .*${holderId}.*\\n +waiter .*${waiterId}`))
  assert.ok(!output.includes('\u001b'), output)
  assert.match(await printed(['locks'], '/locks'), /^\/report /)
  await held.release()
  await (await waiting).release()
})

it('locks lists more locks than one page has', async () => {
  const options = { ephemeral: true, sequential: true, createParents: true }
  await Promise.all(
    Array.from({ length: 250 }, (_, at) => holder.create(`/many/${at}/_c_0-lock-`, '', options)),
  )
  const output = await printed(['locks', '/many'])
  assert.equal(output.match(/\(mutex\)/g)?.length, 250)
  await holder.delete('/many', { recursive: true })
})
