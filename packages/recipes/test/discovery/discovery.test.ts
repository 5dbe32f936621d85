import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client/core'
import { nodeWorld } from '@quorate/client/node/node-world'
import {
  type Candidate,
  parseUriSpec,
  serviceDiscovery,
  type ServiceInstance,
  type ServiceProvider,
  type StrategyChoice,
  uriOf,
} from '../../src/index.ts'
import { other, path as base, server, zk, useTwoClients } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }

useTwoClients('/services')

/** A provider that knows `amount` instances, whose ids are a, b, c… */
async function provided(
  amount: number,
  strategy: StrategyChoice<unknown>,
): Promise<ServiceProvider<unknown>> {
  const mine = serviceDiscovery(zk, base)
  for (let i = 0; i < amount; i++) await mine.register({ name: 'api', id: 'abcdef'[i] })
  const provider = serviceDiscovery(other, base).provider('api', { strategy, down: { forMs: 50 } })
  await untilKnown(provider, amount)
  return provider
}

async function untilKnown(provider: ServiceProvider<unknown>, amount: number): Promise<void> {
  for await (const instances of provider) if (instances.length === amount) return
}

function ids(provider: ServiceProvider<unknown>, amount: number): string {
  return Array.from({ length: amount }, () => provider.next().id).join('')
}

function lastOf(candidates: readonly Candidate<unknown>[]): ServiceInstance<unknown> {
  return candidates.at(-1)!.instance
}

function failingAtA({ id }: ServiceInstance<unknown>): string {
  if (id === 'a') throw new Error('refused')
  return id
}

describe('a registered instance', () => {
  it("is kept as Curator's x-discovery keeps it", limits, async () => {
    const discovery = serviceDiscovery(zk, base)
    await using registered = await discovery.register({
      name: 'api',
      id: 'a',
      address: '10.0.0.1',
      port: 8080,
      payload: { zone: 'x' },
      registrationTimeUTC: 1_700_000_000_000,
      uriSpec: '{scheme}://{address}:{port}/',
    })
    assert.deepEqual(JSON.parse(await zk.get(`${base}/api/a`)), {
      name: 'api',
      id: 'a',
      address: '10.0.0.1',
      port: 8080,
      sslPort: null,
      payload: { zone: 'x' },
      registrationTimeUTC: 1_700_000_000_000,
      serviceType: 'DYNAMIC',
      uriSpec: {
        parts: [
          { value: 'scheme', variable: true },
          { value: '://', variable: false },
          { value: 'address', variable: true },
          { value: ':', variable: false },
          { value: 'port', variable: true },
          { value: '/', variable: false },
        ],
      },
      enabled: true,
    })
    assert.equal((await zk.exists(`${base}/api/a`))!.ephemeralOwner, zk.sessionId)
    assert.equal(uriOf(registered.instance), 'http://10.0.0.1:8080/')
    assert.deepEqual(await discovery.services(), ['api'])
  })

  it('is found by others, with its payload checked', limits, async () => {
    const payload = {
      parse(value: unknown): { zone: string } {
        const { zone } = value as { zone: unknown }
        if (typeof zone !== 'string') throw new TypeError('no zone')
        return { zone }
      },
    }
    const discovery = serviceDiscovery(zk, base, { payload })
    const registered = await discovery.register({ name: 'api', payload: { zone: 'x' } })
    await zk.create(`${base}/api/broken`, '{"name":"api"')
    await zk.create(`${base}/api/other`, '{"name":"api","id":"other","payload":{"zone":1}}')
    await using provider = serviceDiscovery(other, base, { payload }).provider('api')
    await provider.ready()
    assert.deepEqual(
      provider.instances.map((instance) => instance.payload.zone),
      ['x'],
    )
    await registered.update({ enabled: false })
    for await (const [instance] of provider) if (!(instance?.enabled ?? true)) break
    assert.throws(() => provider.next(), { code: 'NoInstance', message: /\(1 registered\)/ })
    await registered.close()
    await untilKnown(provider as ServiceProvider<unknown>, 0)
  })

  it('has its defaults for what is undefined', limits, async () => {
    const nothing = undefined as never
    const discovery = serviceDiscovery(zk, base)
    const said = { name: 'api', id: nothing, port: nothing, enabled: nothing }
    await using registered = await discovery.register(said)
    const { id, port, enabled } = registered.instance
    assert.match(id, /^[0-9a-f-]{36}$/)
    assert.deepEqual([port, enabled], [null, true])
    await using provider = serviceDiscovery(other, base).provider('api')
    await untilKnown(provider, 1)
    await registered.update({ enabled: false })
    await registered.update({ port: 80, enabled: nothing })
    assert.equal(registered.instance.enabled, false)
  })

  it('that does not fit is not registered', limits, async () => {
    const payload = {
      parse(): string {
        throw new TypeError('never')
      },
    }
    const discovery = serviceDiscovery(zk, base, { payload })
    await assert.rejects(discovery.register({ name: 'api', payload: 'x' }), {
      code: 'InvalidValue',
    })
  })

  it('needs no permission to read the node of its service', limits, async () => {
    const acl = [{ perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } }]
    await zk.create(base, '', { createParents: true })
    await zk.create(`${base}/api`, '', { acl })
    await using registered = await serviceDiscovery(zk, base).register({ name: 'api' })
    assert.equal(registered.isRegistered, true)
  })

  it('is gone when its session is', limits, async () => {
    const lost = await server.client()
    const registered = await serviceDiscovery(lost, base).register({ name: 'api', id: 'a' })
    await using provider = serviceDiscovery(other, base).provider('api')
    await untilKnown(provider, 1)
    await server.expire(lost)
    await untilKnown(provider, 0)
    await registered.close()
  })

  it("of Curator's is understood, its older form too", limits, async () => {
    const text =
      '{"name":"api","id":"a","address":"h","port":1,"sslPort":2,"payload":{"@class":"com.example.Details","x":1},"registrationTimeUTC":5,"serviceType":"STATIC","uriSpec":{"parts":[{"value":"scheme","variable":true}]}}'
    for (const path of [base, `${base}/api`]) await zk.create(path)
    await zk.create(`${base}/api/a`, text)
    await using provider = serviceDiscovery(other, base).provider('api')
    await provider.ready()
    const instance = provider.next()
    assert.equal(instance.enabled, true)
    assert.equal(instance.serviceType, 'STATIC')
    assert.equal(uriOf(instance), 'https')
  })
})

describe('a provider', () => {
  it('hands instances out one after the other', limits, async () => {
    await using provider = await provided(3, 'roundRobin')
    assert.equal(ids(provider, 7), 'abcabca')
  })

  it('hands out any of them', limits, async () => {
    await using provider = await provided(3, 'random')
    assert.equal(new Set(ids(provider, 200)).size, 3)
  })

  it('keeps to one as long as it is there', limits, async () => {
    await using provider = await provided(3, 'sticky')
    const first = provider.next()
    assert.equal(ids(provider, 20), first.id.repeat(20))
    await zk.delete(`${base}/api/${first.id}`)
    provider.noteError(first)
    provider.noteError(first)
    assert.notEqual(provider.next().id, first.id)
  })

  it('spares those that are busy', limits, async () => {
    await using provider = await provided(2, 'leastUsed')
    const release = Promise.withResolvers<void>()
    const used: string[] = []
    const busy = provider.using(async ({ id }) => {
      used.push(id)
      await release.promise
    })
    for (let i = 0; i < 3; i++) await provider.using(({ id }) => used.push(id))
    release.resolve()
    await busy
    assert.deepEqual(used, ['a', 'b', 'b', 'b'])
  })

  it('asks a strategy of the application', limits, async () => {
    await using provider = await provided(3, lastOf)
    assert.equal(ids(provider, 2), 'cc')
  })

  it('leaves out for a time what makes errors', limits, async () => {
    await using provider = await provided(2, 'roundRobin')
    for (let i = 0; i < 4; i++) await provider.using(failingAtA).catch(() => {})
    assert.equal(ids(provider, 3), 'bbb')
    while (provider.next().id === 'b') await new Promise((resolve) => setImmediate(resolve))
  })

  it('uses all enabled instances again if each of them has failed', limits, async () => {
    await using all = await provided(3, 'roundRobin')
    await using provider = serviceDiscovery(other, base).provider('api', {
      filter: ({ id }) => id !== 'c',
    })
    await provider.ready()
    const [a, b] = all.instances
    for (const instance of [a, a, b]) provider.noteError(instance)
    assert.equal(ids(provider, 2), 'bb')
    provider.noteError(b)
    assert.equal(ids(provider, 4), 'abab')
  })

  it('reports each unreadable entry once, and serves the others', limits, async () => {
    const warnings: string[] = []
    const warn = ({ message }: Error): void => void warnings.push(message)
    await using client = new ZooKeeper(server.connectString, {}, { ...nodeWorld, warn })
    await serviceDiscovery(zk, base).register({ name: 'api', id: 'a' })
    await zk.create(`${base}/api/b`, 'secret')
    await using provider = serviceDiscovery(client, base).provider('api')
    await provider.ready()
    assert.deepEqual([ids(provider, 2), provider.unreadable], ['aa', ['b']])
    await zk.set(`${base}/api/b`, 'still broken')
    await zk.create(`${base}/api/c`, '{"name":"api"}')
    await zk.set(`${base}/api/b`, '{"name":"api","id":"b"}')
    await untilKnown(provider, 2)
    assert.deepEqual(provider.unreadable, ['c'])
    assert.equal(warnings.length, 2)
    assert.match(warnings[0], /skips \S+\/api\/b\. It is not JSON\.$/)
    assert.match(warnings[1], /skips \S+\/api\/c\..* The id .* must be a string/)
  })

  it('continues with what it saw last while its connection is lost', limits, async () => {
    await using provider = await provided(2, 'roundRobin')
    server.dropConnections(other)
    assert.equal(ids(provider, 2), 'ab')
    assert.equal((await other.exists('/'))?.version, 0)
  })
})

describe('a uriSpec', () => {
  it('is parsed as Curator does', () => {
    assert.deepEqual(parseUriSpec('a{ b }c').parts, [
      { value: 'a', variable: false },
      { value: 'b', variable: true },
      { value: 'c', variable: false },
    ])
    for (const text of ['a{b', 'a}b', '{a{b}}']) assert.throws(() => parseUriSpec(text), TypeError)
  })
})
