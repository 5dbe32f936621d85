import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { queue } from '../../src/index.ts'
import { exhaustedCounterCases } from '../support/exhausted-counter-cases.ts'
import { apacheNumbering, intercepting, sequenceMax } from '../support/intercepting.ts'
import { other, path, useTwoClients, zk } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }

useTwoClients('/exhausted')

describe('with a sequence counter that stays at its limit', () => {
  for (const one of exhaustedCounterCases)
    it(one.name, limits, async () => {
      const numbering = apacheNumbering()
      await zk.create(path, '', { createParents: true })
      await one.run(intercepting(zk, numbering), intercepting(other, numbering), path)
    })

  it(
    'a consumer does not delete a newer item with the name of the one it read',
    limits,
    async () => {
      const items = queue(intercepting(zk, apacheNumbering(sequenceMax)), path)
      await items.put('first')
      const taken: string[] = []
      const slow = intercepting(other, async (name, args, call) => {
        const result = await call(...args)
        if (name.startsWith('get') && taken.length === 0) {
          taken.push(await items.take())
          await items.put('second')
        }
        return result
      })
      const last = await queue(slow, path).take()
      assert.deepEqual([...taken, last], ['first', 'second'])
    },
  )
})
