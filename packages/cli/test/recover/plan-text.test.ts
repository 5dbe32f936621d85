import assert from 'node:assert/strict'
import { it } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { planLines } from '../../src/recover/plan-text.ts'
import { planRecovery } from '../../../data-tools/src/recover/recovery-plan.ts'
import type { Survivor } from '../../../data-tools/src/recover/survivor.ts'
import { membershipWith, survivor } from '../../../data-tools/test/recover/sample-survivor.ts'

const text = (...survivors: Survivor[]): string =>
  planLines({ ...planRecovery(survivors), lone: [] }).join('\n')

it('a plan trusts no quorum blindly that an empty disk is needed for', () => {
  const three = membershipWith([1, 2, 3])
  const kept = survivor(1, { lastZxid: makeZxid(5, 10) }, three)
  const withOther = (lastZxid: number): string => text(kept, survivor(2, { lastZxid }, three))
  assert.doesNotMatch(withOther(makeZxid(5, 9)), /WARNING/)
  assert.match(
    withOther(0),
    /No recovery is needed[^]*WARNING: server 2 has no history.*counts as lost/,
  )
})

it('a plan for servers that joined does not mention zoo.cfg or myid', () => {
  const three = membershipWith([1, 2, 3])
  const listed = (id: number) => survivor(id, { lastZxid: makeZxid(5, 10) }, three)
  const joined = (id: number): Survivor => {
    const configuration = listed(id).configuration!
    const files = { ...configuration.files, isSingleFile: true }
    return { ...listed(id), configuration: { ...configuration, files } }
  }
  for (const plan of [text(joined(1)), text(joined(1), joined(2))]) {
    assert.match(plan, /--join/)
    assert.doesNotMatch(plan, /zoo\.cfg|myid|reconfig/)
  }
  assert.match(text(listed(1)), /in zoo\.cfg, replace the old server lines/)
  assert.doesNotMatch(text(listed(1)), /--join/)
})

it('a plan names the hosts of the survivors and of the servers to disable', () => {
  assert.match(
    text(survivor(1, { lastZxid: makeZxid(5, 10) }, membershipWith([1, 2, 3]))),
    /survivors: server 2 \(\S+\),[^]* server 1 \(\S+\) [^]*servers 2 \(\S+\), 3 \(\S+\) start/,
  )
})
