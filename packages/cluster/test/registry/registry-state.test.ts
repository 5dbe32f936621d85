import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ClusterError } from '../../src/cluster-error.ts'
import { type Applicant, type IdUse, reserveId } from '../../src/registry/id-allocation.ts'
import { isRetired, reconciled, withIdentity } from '../../src/registry/reconcile.ts'
import { formatRegistry, parseRegistry } from '../../src/registry/registry-format.ts'
import {
  decisionsMax,
  emptyRegistry,
  type RegistryState,
  retiredMax,
  withDecision,
  withLeaving,
  withRetired,
} from '../../src/registry/registry-state.ts'

const fixture = readFileSync(new URL('registry-format-1.json', import.meta.url), 'utf8')
const stored = parseRegistry(fixture)
const leavingUuid = stored.members[1].uuid!
const joiningUuid = stored.members[2].uuid!
const retiredUuid = stored.retired[0].uuid!

function reserve(state: RegistryState, applicant: Applicant, use: Partial<IdUse> = {}) {
  return reserveId(state, applicant, { memberIds: [], hasSessionsOf: () => false, ...use })
}

test('format 1 is read, and written with its unknown fields', () => {
  const extended = { ...(JSON.parse(fixture) as object), later: true }
  assert.equal(stored.wantedObservers, 2)
  assert.deepEqual(JSON.parse(formatRegistry(parseRegistry(JSON.stringify(extended)))), extended)
})

test('a later format and a damaged registry are refused', () => {
  assert.throws(() => parseRegistry('{"format":2}'), /has format 2.*Upgrade/)
  assert.throws(() => parseRegistry(fixture.replace('"leaving"', '"x"')), /"members" is invalid/)
  const damage = fc.tuple(fc.constantFrom('clusterId', 'members', 'retired'), fc.jsonValue())
  const texts = fc.oneof(
    fc.string(),
    fc.json(),
    damage.map(([name, value]) => JSON.stringify({ format: 1, ...stored, [name]: [[value]] })),
  )
  fc.assert(
    fc.property(texts, (text) => {
      assert.throws(() => parseRegistry(text), { code: 'REGISTRY_UNREADABLE' })
    }),
  )
})

test('a server keeps its reservation, and nothing is written again', () => {
  const again = reserve(stored, { uuid: joiningUuid, clusterId: stored.clusterId })
  assert.equal(again.state, stored)
  assert.equal(again.record.id, 4)
})

test('retired members, other clusters and invalid names are refused', () => {
  const refusals: [Applicant, string][] = [
    [{ uuid: retiredUuid }, 'MEMBER_RETIRED'],
    [{ uuid: leavingUuid }, 'MEMBER_RETIRED'],
    [{ uuid: joiningUuid, clusterId: 'other' }, 'CLUSTER_MISMATCH'],
    [{ uuid: '' }, 'MEMBER_INVALID'],
    [{ uuid: 'u', zone: 'a\n' }, 'MEMBER_INVALID'],
    [{ uuid: 'u'.repeat(64) }, 'MEMBER_INVALID'],
  ]
  for (const [applicant, code] of refusals)
    assert.throws(() => reserve(stored, applicant), { code })
})

const idOf = (use: Partial<IdUse>) => reserve(stored, { uuid: 'u' }, use).record.id

test('an ID is reused last, and only after its sessions have ended', () => {
  assert.equal(idOf({ memberIds: [5] }), 6)
  assert.equal(idOf({ idMax: 4 }), 2)
  assert.throws(() => idOf({ idMax: 4, hasSessionsOf: (id) => id === 2 }), {
    code: 'IDS_EXHAUSTED',
  })
})

test('no two members ever share an ID', () => {
  const operation = fc.tuple(fc.constantFrom('join', 'join', 'leave', 'retire'), fc.nat(12))
  fc.assert(
    fc.property(fc.array(operation, { maxLength: 60, size: 'max' }), (operations) => {
      let state = emptyRegistry('c')
      const idByUuid = new Map<string, number>()
      for (const [kind, n] of operations) {
        if (kind === 'leave') state = withLeaving(state, n)
        else if (kind === 'retire') state = withRetired(state, n)
        else {
          try {
            const { state: next, record } = reserve(state, { uuid: `u${n}` }, { idMax: 5 })
            assert.equal(record.id, idByUuid.get(`u${n}`) ?? record.id)
            assert.ok(state.members.every(({ id, uuid }) => id !== record.id || uuid === `u${n}`))
            idByUuid.set(`u${n}`, record.id)
            state = next
          } catch (error) {
            if (!(error instanceof ClusterError)) throw error
          }
        }
      }
    }),
  )
})

const name = (n: number) => `${n}`.padStart(63, 'x')

test('the registry stays far below the size limit of a znode', () => {
  let state = emptyRegistry('c')
  for (let n = 0; n < retiredMax + 300; n++) {
    if (state.members.length === 254) state = withRetired(state, (n % 254) + 1)
    state = reserve(state, { uuid: name(n), zone: name(n) }).state
    state = withDecision(state, { atMs: n, action: 'join', reason: 'x'.repeat(1_000) })
  }
  assert.equal(state.retired.length, retiredMax)
  assert.equal(state.decisions.length, decisionsMax)
  assert.equal(state.decisions.at(-1)?.atMs, retiredMax + 299)
  assert.ok(formatRegistry(state).length < 160_000)
})

test('the leader activates members, and retires former members and abandoned reservations', () => {
  const states = (memberIds: number[], isAbandoned: boolean) =>
    reconciled(stored, memberIds, () => isAbandoned)
      .members.map(({ id, state }) => `${id} ${state}`)
      .join(', ')
  assert.equal(
    reconciled(stored, [1, 3], () => false),
    stored,
  )
  assert.equal(states([1, 3, 4, 9], true), '1 active, 3 leaving, 4 active, 9 active')
  assert.equal(states([1], false), '1 active, 4 joining')
  assert.equal(states([1], true), '1 active')
})

test('a member updates only its own record', () => {
  assert.equal(withIdentity(stored, { id: 1, zone: 'a' }), stored)
  assert.equal(withIdentity(stored, { id: 1, zone: 'b' }).members[0].zone, 'b')
  assert.equal(
    withIdentity(stored, { id: 3, uuid: leavingUuid, zone: 'b' }).members[1].state,
    'leaving',
  )
  for (const other of [{ id: 9 }, { id: 4 }, { id: 4, uuid: 'u' }, { id: 1, uuid: retiredUuid }]) {
    assert.equal(withIdentity(stored, other), stored)
    assert.equal(isRetired(stored, other), other.uuid === retiredUuid)
  }
  assert.equal(withIdentity(stored, { id: 3, uuid: 'u' }).members[1].uuid, 'u')
})
