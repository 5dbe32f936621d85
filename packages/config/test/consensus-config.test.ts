import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setZooCfgKey } from '../src/sources/zoo-cfg-edit.ts'
import { resolveLines, warningsOf } from './config-fixture.ts'

const servers = [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888\n`).join('')
const files = { '/d/myid': '1' }
const member = (lines: string) =>
  resolveLines(`initLimit=10\nsyncLimit=5\n${servers}${lines}`, { files })

describe('quorate.consensus', () => {
  it('is zab by default, and accepts each engine in any case', () => {
    assert.equal(member('').config.ensemble?.consensus, 'zab')
    for (const name of ['zab', 'raft', 'Paxos']) {
      const resolved = member(`quorate.consensus=${name}`)
      assert.equal(resolved.config.ensemble?.consensus, name.toLowerCase())
      assert.equal(warningsOf(resolved), '')
    }
  })

  it('refuses any other value, also on a standalone server, and suggests the nearest', () => {
    for (const [value, advice] of [
      ['ratf', /Did you mean quorate\.consensus=raft\?/],
      ['multi-paxos', /Did you mean quorate\.consensus=paxos\?/],
      ['etcd', /one of zab, raft, paxos, for example/],
      ['', /has an empty value/],
    ] as const)
      for (const resolve of [member, resolveLines])
        assert.throws(() => resolve(`quorate.consensus=${value}`), {
          code: 'CONFIG_VALUE_INVALID',
          message: advice,
        })
  })

  it('has no effect on a standalone server, which warns about it', () => {
    for (const lines of ['', 'server.1=s1:2888:3888\n']) {
      const resolved = resolveLines(`${lines}quorate.consensus=raft`, { files })
      assert.equal(resolved.config.ensemble, undefined)
      assert.match(warningsOf(resolved), /consensus=raft has no effect: the server is standalone/)
    }
  })

  it('refuses hierarchical quorums and observer masters, except with zab', () => {
    for (const [lines, feature] of [
      ['group.1=1:2:3\n', /hierarchical quorums/],
      ['group.1=1:2:3\nweight.1=2\n', /hierarchical quorums/],
      ['observerMasterPort=2191\n', /observer masters/],
    ] as const) {
      assert.equal(member(lines).config.ensemble?.consensus, 'zab')
      for (const name of ['raft', 'paxos'])
        assert.throws(() => member(`${lines}quorate.consensus=${name}`), {
          code: 'CONFIG_UNSUPPORTED',
          message: feature,
        })
    }
  })

  it('warns about settings that belong to another engine', () => {
    const tuned = member('quorate.consensus=raft\nfastleader.minNotificationInterval=50')
    assert.match(warningsOf(tuned), /has no effect: raft does not use it/)
    assert.match(warningsOf(member('quorate.clusterId=1')), /zab has no consensus ID/)
  })

  it('refuses a malformed consensus ID', () => {
    assert.throws(() => member('quorate.consensus=raft\nquorate.clusterId=prod'), {
      code: 'CONFIG_VALUE_INVALID',
    })
  })

  it('is set and removed in zoo.cfg without a change to other lines', () => {
    const name = 'quorate.consensus'
    const text = '# zab\r\nquorate.consensus : raft\r\ntickTime=5'
    assert.equal(setZooCfgKey(text, { name, value: 'raft' }), text)
    assert.equal(setZooCfgKey(text, { name, value: undefined }), '# zab\r\ntickTime=5\n')
    assert.equal(
      setZooCfgKey(text, { name, value: 'paxos' }),
      '# zab\r\ntickTime=5\nquorate.consensus=paxos\n',
    )
  })
})
