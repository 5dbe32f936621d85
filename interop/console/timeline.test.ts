/** What the consoles of three servers say about starts, elections and failures. The tests of one ensemble build on each other. */
import assert from 'node:assert/strict'
import { after, afterEach, before, describe, test } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import { adminLogin, adminSettings } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { JoinedCluster, promptAutopilot } from '../../harness/joined-cluster.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  ConsoleBrowser,
  screenshot,
  signIn,
} from './harness.ts'

const configuration = Object.entries(adminSettings).map((setting) => setting.join('='))
let ui: ConsoleBrowser

before(async () => {
  ui = await ConsoleBrowser.start()
})

afterEach(async () => {
  await ui.closePages()
  ui.assertNoProblems()
})

after(() => ui.stop())

async function open(server: ServerProcess, name: string): Promise<Page> {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  return await ui.open(`${origin}/#/${name}`)
}

function events(page: Page, hasText: RegExp): Locator {
  return page.getByRole('list', { name: 'Events' }).getByRole('listitem').filter({ hasText })
}

/** Waits until the consoles of these servers list the same events. @returns the page of the first */
async function sameTimeline(servers: readonly ServerProcess[]): Promise<Page> {
  const pages = await Promise.all(servers.map((server) => open(server, 'timeline')))
  let accounts: string[] = []
  await until(
    async () => {
      const lists = pages.map((page) => page.locator('.event-text').allInnerTexts())
      // Events within a few milliseconds of each other may be in either order.
      accounts = (await Promise.all(lists)).map((list) => list.toSorted().join('\n'))
      return accounts.every((it) => it !== '' && it === accounts[0] && !/looking/i.test(it))
    },
    { timeoutMs: 30_000, explain: () => accounts.join('\n---\n') },
  )
  for (const page of pages.slice(1)) await page.close()
  return pages[0]!
}

describe('three servers that have joined', () => {
  const cluster = new JoinedCluster({ configuration: [...configuration, ...promptAutopilot] })
  let thirdStartedAtMs = 0

  before(async () => {
    await (await cluster.add()).awaitServing()
    await (await cluster.add()).awaitServing()
    await (await cluster.add()).awaitServing()
    thirdStartedAtMs = performance.now()
    await cluster.awaitVoters()
  })
  after(() => cluster.dispose())

  test('a start and a join are not outages', async () => {
    const page = await sameTimeline(cluster.members.toReversed())
    await events(page, /Server 2 \S+ was added/).waitFor()
    await events(page, /Election.*Server 1 \S+ leads/).waitFor()
    assert.equal(await events(page, /Server \d \S+ started/).count(), 3)
    assert.equal(await page.getByText(/Outage|Unreachable/).count(), 0)
    await screenshot(page, 'timeline-joined')
  })

  test('a transfer is not a lost leader, and resets no uptime', async () => {
    const overview = await open(cluster.members[0]!, 'overview')
    const [user, password] = adminLogin.split(':')
    await signIn(overview, user!, password!)
    await overview.getByRole('button', { name: /^Make server 2 / }).click()
    await overview.getByRole('button', { name: 'Transfer leadership' }).click()
    await overview.getByRole('img', { name: 'Server 2: leader' }).waitFor()
    await assertUptime(overview)

    const page = await sameTimeline(cluster.members.toReversed())
    await events(page, /Server 2 \S+ took over from server 1.*LEADER_HANDED_OVER/).waitFor()
    assert.equal(await page.getByText(/Outage|Unreachable|LEADER_LOST/).count(), 0)
  })

  test('a killed leader is an outage, its record is named as missing, and the others keep their uptime', async () => {
    const [first, leader, third] = cluster.members
    await leader!.kill()
    const page = await sameTimeline([first!, third!])
    await events(page, /took over from server 2/).waitFor()
    await page.getByText('Events of server 2 may be missing').waitFor()
    // The restart in the next test must be well after the election.
    await events(
      page,
      /Outage.*Server 2 \S+ is unreachable\s*([4-9]|\d\d)[.\d]* s so far/,
    ).waitFor()
    await assertAccessible(page)
    await screenshot(page, 'timeline-outage')
    await assertFitsNarrowWindow(page, 'timeline-outage')
    await assertUptime(page)
    await screenshot(page, 'servers-uptime')
  })

  test('a restarted server shows the real election, and none at its own start', async () => {
    const [first, restarted, third] = cluster.members
    await restarted!.start()
    await restarted!.awaitServing()
    const page = await sameTimeline([restarted!, first!, third!])
    await events(page, /Election.*took over from server 2.*LEADER_LOST/).waitFor()
    await events(page, /Outage.*Server 2 \S+ was unreachable/).waitFor()
    const kinds = await events(page, /^[^A-Z]*(Start|Election)/).allTextContents()
    assert.match(kinds[0]!, /Server 2 \S+ started/)
    assert.equal(await events(page, /STARTUP/).count(), 1)
    assert.equal(await page.getByText('may be missing').count(), 0)
    await screenshot(page, 'timeline-restarted')
  })

  test('a server that is down when all others restart is an outage at once', async () => {
    const [first, second] = cluster.members
    await Promise.all(cluster.members.map((member) => member.kill()))
    await Promise.all([first!.start(), second!.start()])
    await first!.awaitServing()
    const page = await open(first!, 'timeline')
    await events(page, /Outage.*Server 3 \S+ is unreachable/).waitFor()
  })

  /** The page of the servers shows at least the time since the third one began to serve. */
  async function assertUptime(page: Page): Promise<void> {
    const uptimeMsMin = performance.now() - thirdStartedAtMs
    await page.getByRole('link', { name: 'Servers', exact: true }).click()
    await page.getByRole('columnheader', { name: 'Uptime' }).waitFor()
    const cell = page
      .getByRole('row', { name: /^Server 3/ })
      .getByRole('cell')
      .nth(3)
    const text = await cell.filter({ hasText: /\d/ }).innerText()
    const [, minutes = 0, seconds = 0] = /^(?:(\d+) ?m(?:in)?\b)? ?(?:([\d.]+) ?s)?/.exec(text)!
    assert.ok(1_000 * (60 * Number(minutes) + Number(seconds) + 1) >= uptimeMsMin, text)
  }
})

test('a killed server of a partitioned ensemble is unreachable on every console, and not behind', async () => {
  const partitions = ['quorate.partitions=/tenants/*', 'quorate.partitions.groups=1']
  await using ensemble = await Ensemble.start({
    ...threeServers,
    configuration: [...configuration, ...partitions],
  })
  const pages = await Promise.all([2, 3].map((id) => open(ensemble.member(id), 'partitions')))
  await pages[0]!.getByRole('row', { name: /^Group 1 Serving/ }).waitFor()
  await ensemble.member(1).kill()
  for (const page of pages) {
    await page.getByRole('row', { name: /^Root group Degraded .* 1 unreachable/ }).waitFor()
    await page.getByRole('row', { name: /^Group 1 Degraded .* 1 unreachable/ }).waitFor()
    assert.equal(await page.getByText('1 behind').count(), 0)
  }
  await assertAccessible(pages[0]!)
  await screenshot(pages[0]!, 'partitions-unreachable')
  await assertFitsNarrowWindow(pages[0]!, 'partitions-unreachable')
  await ui.closePages()
})
