import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { defaultPolicy } from '@quorate/cluster/autopilot/policy'
import { resolveLines, warningsOf } from './config-fixture.ts'

const servers = [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888\n`).join('')
const files = { '/d/myid': '1' }
const member = (lines: string) =>
  resolveLines(`initLimit=10\nsyncLimit=5\n${servers}${lines}`, { files })
const removeAfterMs = (lines: string) => member(lines).config.autopilot?.policy.removeAfterMs

describe('quorate.autopilot', () => {
  it('is off by default, with the defaults of the policy', () => {
    const { config } = member('tickTime=2000')
    assert.deepEqual(config.autopilot?.policy, defaultPolicy)
    assert.equal(config.ensemble?.zab.reconfigEnabled, false)
  })

  it('enables reconfiguration in the engine, but not for clients', () => {
    const resolved = member('quorate.autopilot=true')
    assert.equal(resolved.config.ensemble?.zab.reconfigEnabled, true)
    assert.equal(resolved.config.reconfigEnabled, false)
    assert.equal(warningsOf(resolved), '')
  })

  it('removes an observer after twice the time that replaces a voter, unless that is set', () => {
    assert.equal(removeAfterMs('quorate.autopilot.deadAfterMs=7000'), 14_000)
    assert.equal(removeAfterMs('quorate.autopilot.removeAfterMs=9000'), 9_000)
  })

  it('refuses values that are out of range, and warns about an even number of voters', () => {
    for (const line of ['voters=0', 'voters=three', 'deadAfterMs=0', 'stableAfterMs=-1'])
      assert.throws(() => member(`quorate.autopilot.${line}`), { code: 'CONFIG_VALUE_INVALID' })
    const resolved = member('quorate.autopilot=true\nquorate.autopilot.voters=4')
    assert.match(warningsOf(resolved), /tolerates no more failures than 3/)
  })

  it('refuses hierarchical quorums and observer masters', () => {
    for (const line of ['group.1=1:2:3', 'observerMasterPort=2191'])
      assert.throws(() => member(`quorate.autopilot=true\n${line}`), {
        code: 'CONFIG_UNSUPPORTED',
        message: /autopilot does not support/,
      })
  })

  it('has no effect on a standalone server, which warns about it', () => {
    const resolved = resolveLines('quorate.autopilot=true')
    assert.equal(resolved.config.autopilot, undefined)
    assert.match(warningsOf(resolved), /autopilot=true has no effect: the server is standalone/)
  })
})

describe('quorate.zone', () => {
  it('is a short label', () => {
    assert.equal(member('quorate.zone=eu-west-1a ').config.autopilot?.zone, 'eu-west-1a')
    for (const zone of ['rack 1', 'a/b', 'z'.repeat(64)])
      assert.throws(() => member(`quorate.zone=${zone}`), { code: 'CONFIG_VALUE_INVALID' })
  })
})

describe('quorate.leaderZone', () => {
  it('prefers the servers that have that zone', () => {
    for (const own of ['quorate.zone=a', 'quorate.zone=b', ''])
      assert.deepEqual(member(`quorate.leaderZone=a\n${own}`).config.ensemble?.leaderZone, {
        name: 'a',
        isOwn: own.endsWith('a'),
      })
  })

  it('is one label', () => {
    assert.throws(() => member('quorate.leaderZone=a,b'), /quorate\.leaderZone.*1 to 63 letters/)
  })

  it('has no effect on a standalone server, which notes that', () => {
    assert.match(
      JSON.stringify(resolveLines('quorate.leaderZone=a').notices),
      /leaderZone.*standalone/,
    )
  })
})
