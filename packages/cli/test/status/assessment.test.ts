import assert from 'node:assert/strict'
import { it } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import type { ServerMode } from '@quorate/server/four-letter-words/inspected-server'
import { parseSrvr } from '../../../server/src/four-letter-words/probe-member.ts'
import { assess } from '../../src/status/assessment.ts'
import { statusJson, statusLines } from '../../src/status/status-report.ts'
import type { SurveyedMember } from '../../src/status/survey.ts'

function member(role: ServerMode, zxid = 0x1_0000_0010, version = '3.9.4'): SurveyedMember {
  const counts = { nodeCount: 5, connectionCount: 1, outstandingCount: 0 }
  return {
    address: { host: 'zk', port: 2181 },
    probe: { state: 'serving', role, zxid, version, engine: 'zab', ...counts },
  }
}

function healthOf(members: readonly SurveyedMember[], discoveryProblem?: string): string {
  return assess({ members, isListOnly: false, discoveryProblem }, 10).health
}

it('degrades an ensemble when a member lags by more than the limit', () => {
  assert.equal(healthOf([member('leader'), member('follower', 0x1_0000_0006)]), 'healthy')
  assert.equal(healthOf([member('leader'), member('follower', 0x1_0000_0005)]), 'degraded')
})

it('does not call servers healthy that cannot be one whole ensemble', () => {
  assert.equal(healthOf([member('leader'), member('leader')]), 'degraded')
  assert.equal(healthOf([member('standalone'), member('standalone')]), 'degraded')
  assert.equal(healthOf([member('follower'), member('follower')]), 'degraded')
})

it('judges by the given addresses if the membership is unreadable, unless there is only one', () => {
  assert.equal(healthOf([member('leader'), member('follower')], 'NoAuth'), 'healthy')
  assert.equal(healthOf([member('leader')], 'NoAuth'), 'degraded')
})

it('names a disputed data group and repeated repairs, although the server is ready', () => {
  const { address, probe } = member('follower')
  const dataProblems = [{ state: 'disputed', serverId: 2, group: 4 }] as const
  const disputed = { id: 2, address, probe: { ...probe!, dataProblems, repairCount: 3 } }
  const status = assess({ members: [member('leader'), disputed], isListOnly: false }, 10)
  assert.deepEqual([status.health, status.members[1].health], ['degraded', 'disputed'])
  assert.match(
    status.notes.join(' '),
    /group 4 on server 2 is in a digest.*2 has been repaired 3 times/,
  )
})

function weightedReport(voterCount: number, ...quorumLines: readonly string[]): string {
  const ids = Array.from({ length: voterCount }, (_, index) => index + 1)
  const serverLines = ids.map((id) => `server.${id}=zk${id}:2888:3888`)
  const membership = parseMembership([...serverLines, ...quorumLines].join('\n'))
  const members = ids.map((id) => member(id === 1 ? 'leader' : 'follower'))
  const discovery = { address: members[0].address!, serverId: 1, membership }
  return statusLines(assess({ members, isListOnly: false, discovery }, 10)).join('\n')
}

it('calls an ensemble at risk whose weights or groups make it depend on one voter, and names it', () => {
  const heavy = weightedReport(3, 'group.1=1:2:3', 'weight.1=10')
  assert.match(heavy, /^At risk: 3 of 3[^]*server 1 \(zk1\) is a quorum by itself/m)
  assert.doesNotMatch(heavy, /server [23] \(/)
  const weightless = weightedReport(3, 'group.1=1:2:3', 'weight.3=0')
  assert.match(weightless, /^At risk[^]*server 1 .* every quorum[^]*server 2 .* every quorum/m)
  const grouped = weightedReport(4, 'group.1=1:2:3', 'group.2=4')
  assert.match(grouped, /^At risk[^]*server 4 \(zk4\) is part of every quorum/m)
})

it('calls weights healthy that tolerate as many failures as one can expect', () => {
  assert.match(weightedReport(3, 'group.1=1:2:3'), /Healthy: 3 of 3 servers are ok\.$/)
  assert.match(weightedReport(4, 'group.1=1:2:3:4', 'weight.1=2'), /Healthy: .* ok\.$/)
  assert.match(weightedReport(2, 'group.1=1:2', 'weight.1=2'), /Healthy[^]*a quorum by itself/)
})

it('reports no quorum if only read-only servers answer', () => {
  assert.equal(healthOf([member('read-only'), {}]), 'no-quorum')
})

it("escapes control characters in a server's answer", () => {
  const members = [member('standalone', 0, '3.9\u001b[2J')]
  assert.ok(
    !statusLines(assess({ members, isListOnly: false }, 10))
      .join()
      .includes('\u001b'),
  )
})

const lines = (mode: string, more: string): string =>
  `Zookeeper version: 3.9.4, built\nConnections: 1\nOutstanding: 0\nZxid: 0x1\nMode: ${mode}\nNode count: 5\n${more}`
const report = (leader: string, follower = ''): string => {
  const probes = [parseSrvr(lines('leader', leader)), parseSrvr(lines('follower', follower))]
  const members = probes.map((probe) => ({ probe }))
  return statusLines(assess({ members, isListOnly: false }, 10)).join('\n')
}

it('degrades an ensemble for what the lines after the mode report', () => {
  assert.match(report('Failure tolerance: 1\n'), /^Failure tolerance: 1\.\nHealthy/m)
  assert.match(report('', 'Not ready: JOINING\n'), /not-ready \(JOINING\)\n\nDegraded: 1 of 2/)
  assert.match(report('Degraded groups: 2\n'), /Degraded: .*\n2 data groups are short of replicas/)
  const stopped = 'Not ready: WRITES_STOPPED\n'
  assert.match(report(stopped, stopped), /Degraded: 0 of 2.*\nAll writes fail/)
})

for (const state of ['failing', 'overdue'])
  it(`ends with backups that are ${state}, after all notes, and stays healthy`, () => {
    const backups = `Backups: ${state} interval=60 age=1 logAge=1 server=1\n`
    const note = `Backups are ${state}\\. Look for BACKUP_FAILED`
    assert.match(report(backups, backups), new RegExp(`Healthy: .*\n${note}.*$`))
    assert.match(report('Disk: low\n', backups), new RegExp(`DISK_LOW.*\n${note}.*$`))
    const members = [{ probe: parseSrvr(lines('standalone', backups)) }]
    const json = JSON.parse(statusJson(assess({ members, isListOnly: false }, 10)))
    assert.deepEqual([json.health, json.backups.state], ['healthy', state])
    assert.match(json.notes.join(), new RegExp(note))
  })

it('ends with the verdict if backups are off, pending or good according to the latest news', () => {
  const good = 'Backups: ok interval=60 age=1 logAge=1 server=1\n'
  const outdated = 'Backups: failing interval=60 age=90 logAge=90 server=1\n'
  for (const text of [report(''), report('Backups: ok interval=60\n'), report(outdated, good)])
    assert.match(text, /\nHealthy: .*$/)
})

it('names a server that refuses load for lack of memory', () => {
  const members = [{ id: 2, probe: parseSrvr(lines('leader', 'Memory: full\n')) }]
  const { health, notes } = assess({ members, isListOnly: false }, 10)
  assert.equal(health, 'degraded')
  assert.match(notes[0], /^Server 2 refuses new load/)
})

it('degrades a server whose files would not survive a restart', () => {
  assert.match(report('Data: unsaved server=1\n'), /unsaved.*Degraded.*Keep the server running/s)
})

it('asks for more voters in a dispute only if one is down', () => {
  const disputed = 'Data: disputed server=1\n'
  assert.doesNotMatch(report(disputed), /Start/)
  const down = { probe: { state: 'unreachable', reason: 'refused' } } as const
  const members = [{ probe: parseSrvr(lines('leader', disputed)) }, down]
  assert.match(assess({ members, isListOnly: false }, 10).notes.join(), /Start the voters/)
})

it('names the preferred leaders, or says why there is none', () => {
  const srvr = 'Zookeeper version: 3\nConnections: 1\nOutstanding: 0\nZxid: 0x1\nNode count: 5\n'
  const noteOf = (...zones: string[]): string => {
    const members = zones.map((zone, at) => ({
      id: at + 1,
      probe: parseSrvr(`${srvr}Mode: ${at ? 'follower' : 'leader'}\nLeader zone: ${zone}\n`),
    }))
    return assess({ members, isListOnly: false }, 10).notes.join()
  }
  assert.equal(noteOf('a outside', 'a inside'), 'Preferred leader: server 2 in zone a.')
  assert.match(noteOf('a outside', 'a outside'), /no serving voter is in zone a/)
  assert.match(noteOf('a inside', ''), /differ in quorate.leaderZone/)
})

const diverged =
  'Data: diverged server=3 zxid=0x100000020 since=1000 nodes=9 others=2 otherZxid=0x0\n'

it('names both histories, and degrades a leader that alone reports them', () => {
  const members = [
    { id: 1, probe: parseSrvr(lines('follower', '')) },
    { id: 2, probe: parseSrvr(lines('leader', diverged)) },
  ]
  const assessment = assess({ members, isListOnly: true }, 10)
  assert.equal(assessment.health, 'degraded')
  assert.deepEqual(assessment.notes.slice(1, 5), [
    '  History of server 3: last zxid 0x100000020, since 1970-01-01T00:00:01.000Z, 9 nodes.',
    '  History of servers 1 and 2: last zxid 0x1, 5 nodes.',
    'To keep the history of server 3, stop servers 1 and 2, then run "quorate accept-loss ZOO.CFG --discard" on each, and start them.',
    'To keep the history of servers 1 and 2, stop server 3, then run "quorate accept-loss ZOO.CFG --discard" on it, and start it.',
  ])
  assert.deepEqual(JSON.parse(statusJson(assessment)).historyConflicts, [
    {
      group: 0,
      own: {
        serverIds: [3],
        lastZxid: '0x100000020',
        since: '1970-01-01T00:00:01.000Z',
        nodeCount: 9,
      },
      other: { serverIds: [1, 2], lastZxid: '0x1', since: null, nodeCount: 5 },
    },
  ])
})

it('names each diverged replica once, and gives the commands once for its server', () => {
  const text = report(diverged, diverged + diverged.replace('server=3', 'server=3 group=1'))
  assert.equal(text.match(/stays out/g)!.length, 2)
  assert.equal(text.match(/To keep/g)!.length, 2)
})
