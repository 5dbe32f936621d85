import assert from 'node:assert/strict'
import dns from 'node:dns'
import { it } from 'node:test'
import { answersMax, HostResolver } from '../../src/node/host-resolver.ts'

/** A resolver whose name service gives `state.reply`: an address, an error code, or nothing until `state.late` is called. */
function scripted() {
  const state = { reply: '127.0.0.1', askedCount: 0, late: (_address: string): void => {} }
  const resolver = new HostResolver((_name, _options, answer) => {
    state.askedCount++
    state.late = (address) => answer(null, [{ address, family: 4 }])
    if (state.reply.startsWith('E'))
      answer(Object.assign(new Error(state.reply), { code: state.reply }), [])
    else if (state.reply !== 'hang') state.late(state.reply)
  })
  return { state, resolver }
}

for (const outage of ['EAI_AGAIN', 'ENOTFOUND', 'hang'])
  it(`uses the last addresses when a lookup ends with ${outage}`, async () => {
    const { state, resolver } = scripted()
    await resolver.addressesOf('zk1')
    state.reply = outage
    const address = await new Promise((resolve) => {
      resolver.lookup('ZK1', { hints: dns.ADDRCONFIG }, (_error, found) => resolve(found))
    })
    assert.equal(address, '127.0.0.1')
  })

it('returns a changed address at once', async () => {
  const { state, resolver } = scripted()
  await resolver.addressesOf('zk1')
  state.reply = '127.0.0.2'
  assert.deepEqual(await resolver.addressesOf('zk1'), ['127.0.0.2'])
})

it('shares a slow lookup, and keeps its late answer', async () => {
  const { state, resolver } = scripted()
  await resolver.addressesOf('zk1')
  state.reply = 'hang'
  await resolver.addressesOf('zk1')
  await resolver.addressesOf('zk1')
  assert.equal(state.askedCount, 2)
  state.late('127.0.0.2')
  await new Promise(setImmediate)
  state.reply = 'EAI_AGAIN'
  assert.deepEqual(await resolver.addressesOf('zk1'), ['127.0.0.2'])
})

it('fails for a name that never resolved, or that newer names have displaced', async () => {
  const { state, resolver } = scripted()
  for (let i = 0; i <= answersMax; i++) await resolver.addressesOf(`zk${i}`)
  state.reply = 'ENOTFOUND'
  await assert.rejects(resolver.addressesOf('other'), /ENOTFOUND/)
  await assert.rejects(resolver.addressesOf('zk0'), /ENOTFOUND/)
  assert.deepEqual(await resolver.addressesOf('zk1'), ['127.0.0.1'])
})

it('uses the last name of an address when a reverse lookup fails', async (t) => {
  const { resolver } = scripted()
  const found = { hostname: 'zk1', service: '0' }
  const reverse = t.mock.method(dns.promises, 'lookupService', () => Promise.resolve(found))
  await resolver.nameOf('127.0.0.1')
  reverse.mock.mockImplementation(() => Promise.reject(new Error('EAI_AGAIN')))
  assert.equal(await resolver.nameOf('127.0.0.1'), 'zk1')
})

for (const [failure, others, elapsedMs, isKept] of [
  ['ENOTFOUND', ['zk2', 'zk3'], 29_000, true],
  ['ENOTFOUND', ['zk2', 'zk3'], 30_000, false],
  ['ENOTFOUND', ['zk2', 'localhost', 'kdc.test'], 3_600_000, true],
  ['ENOTFOUND', ['zk2'], 86_400_000, false],
  ['EAI_AGAIN', ['zk2', 'zk3'], 86_400_000, true],
] as const)
  it(`${isKept ? 'keeps' : 'forgets'} an address after ${elapsedMs} ms of ${failure}, with answers for ${others.join(', ')}`, async (t) => {
    let nowMs = 0
    t.mock.method(performance, 'now', () => nowMs)
    const { state, resolver } = scripted()
    const resolves = (name: string, reply: string): Promise<boolean> => {
      state.reply = reply
      return resolver.addressesOf(name).then(
        () => true,
        () => false,
      )
    }
    for (const reply of ['127.0.0.1', failure]) await resolves('zk1', reply)
    nowMs += elapsedMs
    for (const name of others) await resolves(name, '127.0.0.2')
    assert.equal(await resolves('zk1', failure), isKept)
  })
