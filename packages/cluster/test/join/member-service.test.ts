import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { MemberService } from '../../src/join/member-service.ts'

function membership(version: number, ...hosts: readonly (string | undefined)[]) {
  const lines = hosts.flatMap((host, i) => (host ? [`server.${i + 1}=${host}:2888:3888`] : []))
  return parseMembership([...lines, `version=${version}`].join('\n'))
}

/** Member 2, whose periodic check never runs. */
function joinedMember() {
  let committed = membership(5, 'a', 'b')
  const service = new MemberService(
    { serverId: 2, uuid: 'b-1', joinedVersion: 5, engine: 'zab', seeds: [], defaultPort: 2181 },
    {
      caller: { pause: () => new Promise(() => {}) },
      membership: () => committed,
    } as unknown as ConstructorParameters<typeof MemberService>[1],
  )
  const change = (next: typeof committed): void => {
    committed = next
    service.membershipChanged()
  }
  return { removed: service.untilRemoved(), change }
}

test('a joined member stops as soon as a newer configuration lacks it', async () => {
  const { removed, change } = joinedMember()
  change(membership(4, 'a'))
  change(membership(6, 'a', 'b', 'c'))
  const pending = new Promise((resolve) => setImmediate(resolve, 'running'))
  assert.equal(await Promise.race([removed, pending]), 'running')
  change(membership(7, 'a', undefined, 'c'))
  assert.equal(await removed, true)
})

test('a joined member stops as soon as its ID has another address', async () => {
  const { removed, change } = joinedMember()
  change(membership(9, 'a', 'other'))
  await assert.rejects(removed, { code: 'JOIN_ADDRESS_CHANGED' })
})

test('a founder stops only for a serving ensemble that is not its own and claims its address', async () => {
  const own = { serverId: 1, uuid: 'a-1', clusterId: 'new', joinedVersion: 0 }
  const line = 'a:2888:3888:observer'
  const guilty = { clusterId: 'old', line, isServing: true, addresses: [] }
  const outcomeOf = async (identity: typeof own, notice: typeof guilty): Promise<unknown> => {
    const service = new MemberService(
      { ...identity, engine: 'zab', seeds: [], defaultPort: 2181 },
      {
        caller: { pause: () => new Promise(() => {}) },
        membership: () => membership(5, 'a'),
        agent: () => undefined,
        isServing: () => true,
      } as unknown as ConstructorParameters<typeof MemberService>[1],
    )
    const stopped = service.untilRemoved().catch(({ code }: { code: string }) => code)
    await service.answer({ type: 'probe', notice })
    return await Promise.race([stopped, new Promise((resolve) => setImmediate(resolve, 'running'))])
  }
  assert.equal(await outcomeOf(own, guilty), 'JOIN_SECOND_ENSEMBLE')
  assert.equal(await outcomeOf({ ...own, joinedVersion: 5 }, guilty), 'running')
  for (const change of [{ clusterId: 'new' }, { isServing: false }, { line: `b${line}` }])
    assert.equal(await outcomeOf(own, { ...guilty, ...change }), 'running')
})
