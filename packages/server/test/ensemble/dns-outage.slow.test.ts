/** Ensembles whose members know each other by name, with a name service that the test controls. */
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { describe, it } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { MemberAddresses } from '../../src/ensemble/member-addresses.ts'
import { probeMember } from '../../src/four-letter-words/probe-member.ts'
import {
  peerTlsSettings,
  startEnsemble,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

const tls = `sslQuorum=true\n${(await peerTlsSettings('*.zk.test')).stores}`

let outage: string | undefined
const lookup: LookupFunction = (name, { all }, answer) => {
  const address = '127.0.0.1'
  if (outage === undefined || isIP(name) !== 0)
    setImmediate(answer, null, all === true ? [{ address, family: 4 }] : address, 4)
  else if (outage !== 'no answer') setImmediate(answer, new Error(outage), [])
}

describe('an ensemble whose name service is down', { timeout: 120_000 }, () => {
  for (const [engine, failure, settings] of [
    ['zab', 'no answer', tls],
    ['raft', 'ENOTFOUND', ''],
    ['paxos', 'EAI_AGAIN', tls],
  ])
    it(`fails over and restarts a member with ${engine} when lookups give ${failure}`, async (t) => {
      outage = undefined
      t.mock.method(dns, 'lookup', lookup as typeof dns.lookup)
      t.mock.method(dns.promises, 'lookupService', () => Promise.reject(new Error('ENOTFOUND')))
      const hostOf = (id: number): string => `${engine}${id}.zk.test.`
      const lines = `quorate.consensus=${engine}\n${settings}`
      const { ensemble, leader } = await startEnsemble(t, lines, threeVoters, hostOf)
      outage = failure
      await ensemble.stopLeader(leader)
      await ensemble.start(leader)
      await ensemble.leader()
      const client = await RawSession.open(ensemble.port(leader))
      assert.equal((await client.create('/a', '')).err, 0)
      client.abandon()
      const probe = await probeMember({ host: hostOf(leader), port: ensemble.port(leader) })
      assert.equal(probe.state, 'serving')
    })
})

describe('MemberAddresses', () => {
  it('resolves every name of every member on request, at most once a second, and periodically', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const committed = parseMembership('server.1=a:1:2;b:3\nserver.2=127.0.0.1:4:5')
    const lastSeen = parseMembership('server.3=c:1:2')
    let asked = ''
    const addressesOf = (name: string) => Promise.reject(new Error((asked += name)))
    const addresses = new MemberAddresses({ committed, lastSeen }, { addressesOf })
    for (let i = 0; i < 3; i++) addresses.refresh()
    assert.equal(asked, 'abc')
    for (const ms of [1_000, 1_000]) t.mock.timers.tick(ms)
    assert.equal(asked, 'abcabc')
    t.mock.timers.tick(29_000)
    assert.equal(asked, 'abcabcabc')
    addresses.close()
    t.mock.timers.tick(60_000)
    assert.equal(asked, 'abcabcabc')
  })
})
