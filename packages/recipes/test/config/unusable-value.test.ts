import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { callerOf } from '@quorate/client/calls/caller'
import { Perms, ZooKeeper, type ZooKeeperError } from '@quorate/client/core'
import { startInMemoryServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { config, type RecipeError } from '../../src/index.ts'
import { cacheSources } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }
const path = '/rate'
const options = {
  schema: {
    parse(value: unknown): number {
      if (typeof value !== 'number') throw new TypeError('expected a number')
      return value
    },
  },
  default: 10,
}

function noValueBecause(code: string): (error: RecipeError) => boolean {
  return (error) => error.code === 'NoValue' && (error.cause as ZooKeeperError).code === code
}

for (const [source, settings] of cacheSources)
  describe(`a configuration that is read through ${source}`, () => {
    it('does not give the default for an invalid value, and set repairs it', limits, async () => {
      await using server = await startInMemoryServer({ settings })
      const zk = await server.client()
      await zk.create(path, '"fast"')
      await using rate = config(zk, path, options)
      await assert.rejects(rate.ready(), noValueBecause('InvalidValue'))
      assert.throws(() => rate.value, noValueBecause('InvalidValue'))
      await assert.rejects(rate[Symbol.asyncIterator]().next(), noValueBecause('InvalidValue'))
      await rate.set(5)
      await rate.ready()
      assert.deepEqual([rate.value, rate.problem], [5, undefined])
    })

    it('recovers when another client repairs or deletes the node', limits, async () => {
      await using server = await startInMemoryServer({ settings })
      const zk = await server.client()
      for (const [repair, expected] of [
        [() => zk.delete(path), 10],
        [() => zk.set(path, '7'), 7],
      ] as const) {
        await zk.create(path, '{')
        await using rate = config(zk, path, options)
        await assert.rejects(rate.ready(), { code: 'NoValue', path })
        await repair()
        await until(() => rate.problem === undefined)
        await rate.ready()
        assert.equal(rate.value, expected)
      }
    })

    it('does not give the default for an unreadable value', limits, async () => {
      await using server = await startInMemoryServer({ settings })
      const zk = await server.client()
      await zk.create(path, '5', {
        acl: [{ perms: Perms.write, id: { scheme: 'world', id: 'anyone' } }],
      })
      await using rate = config(zk, path, options)
      await assert.rejects(rate.ready(), noValueBecause('NoAuth'))
      assert.throws(() => rate.value, noValueBecause('NoAuth'))
    })

    it('keeps the default of a missing node if an invalid value is stored', limits, async () => {
      await using server = await startInMemoryServer({ settings })
      const zk = await server.client()
      await using rate = config(zk, path, options)
      await rate.ready()
      await zk.create(path, '"fast"')
      await until(() => rate.problem !== undefined)
      assert.equal(rate.value, 10)
    })

    for (const [isMissing, behaviour] of [
      [true, 'keeps the default of a missing node'],
      [false, 'gives no default for an invalid value'],
    ] as const)
      it(`${behaviour} if it starts during an outage`, limits, async () => {
        await using server = await startInMemoryServer({ settings })
        const writer = await server.client()
        if (!isMissing) await writer.create(path, '"fast"')
        await server.stop()
        await using zk = new ZooKeeper(
          'in-memory',
          { timeout: 6_000 },
          callerOf(writer).shared.world,
        )
        zk.on('unreachable', () => {})
        await using rate = config(zk, path, options)
        const refused = assert.rejects(rate.ready(), { code: 'ConnectionLoss' })
        await server.advance(30_000)
        await refused
        await server.start()
        await server.advance(30_000)
        assert.equal(zk.state, 'connected')
        if (isMissing) await zk.create(path, '"fast"')
        await until(() => rate.problem !== undefined)
        if (isMissing) assert.equal(rate.value, 10)
        else assert.throws(() => rate.value, noValueBecause('InvalidValue'))
      })
  })
