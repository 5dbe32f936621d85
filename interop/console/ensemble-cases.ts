/** The overview and the timeline of the ensemble that `npm start` runs. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import { type LocalEnsemble, type Member, startLocalEnsemble } from './console-servers.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'

export function ensembleCases(shared: () => Shared): void {
  describe('an ensemble', () => {
    let ensemble: LocalEnsemble
    before(async () => {
      ensemble = await startLocalEnsemble()
    })
    after(() => ensemble.stop())

    test('the overview shows the roles, the lag, and the writes of another server', () =>
      overview(shared(), ensemble))
    test('an administrator, and nobody with a wrong password, ends a session on another server', () =>
      endSession(shared(), ensemble))
    test('a leader kill appears on the timeline, and its console reconnects', () =>
      leaderKill(shared(), ensemble))
    test('an administrator transfers the leadership, drains a server and undoes that', () =>
      maintenance(shared(), ensemble))
  })
  test('the timeline names the address of each server on one host, also of a removed one', () =>
    addresses(shared()))
}

async function addresses({ ui }: Shared): Promise<void> {
  const settings = { reconfigEnabled: 'true', skipACL: 'yes', tickTime: 2_000 }
  await using ensemble = await startEnsemble(2, { observers: 1, admin: true, settings })
  const leader = await ensemble.leader()
  await using zk = new ZooKeeper(leader.connectString)
  await zk.reconfig({ leaving: '3' })
  const page = await ui.open(`${leader.adminUrl}/#/timeline`)
  await page.getByText(`Server 3 (${ensemble.members[2]!.connectString}) was removed`).waitFor()
  await page.getByText(`Server ${leader.id} (${leader.connectString}) leads`).waitFor()
  for (const { id, connectString } of ensemble.members)
    await page
      .locator('.lane-name', { hasText: `Server ${id}` })
      .getByText(connectString)
      .waitFor()
  await assertAccessible(page)
  await screenshot(page, 'timeline-addresses')
  await assertFitsNarrowWindow(page, 'timeline-addresses')
  await page.close()
}

async function overview({ ui }: Shared, { members, connectString }: LocalEnsemble): Promise<void> {
  const page = await ui.open(members.find(({ role }) => role === 'follower')!.url)
  await page.getByText('3 of 3 servers serving.').waitFor()
  const roles = members.map(({ id, role }) => `Server ${id}: ${role}`).join(', ')
  const diagram = page.getByRole('img', { name: roles })
  await diagram.getByText('in sync').nth(1).waitFor()
  const leader = members.find(({ role }) => role === 'leader')!
  await using zk = new ZooKeeper(addressOf(leader, connectString))
  for (const name of ['a', 'b', 'c']) await zk.create(`/${name}`, 'hello')
  await page.getByRole('img', { name: /^Requests per second.*Writes: at most (?!0\.$)/ }).waitFor()
  await page.getByText('No backups are scheduled on this server.').waitFor()
  await page.getByRole('img', { name: /^Sessions over time\. Sessions: at most [1-9]/ }).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'ensemble-overview')
  await assertFitsNarrowWindow(page, 'ensemble-overview')
}

async function endSession({ ui }: Shared, ensemble: LocalEnsemble): Promise<void> {
  const [shown, holder] = ensemble.members.filter(({ role }) => role === 'follower')
  await using zk = new ZooKeeper(addressOf(holder!, ensemble.connectString))
  const path = '/a/worker-0000000001.example.com'
  await zk.create(path, '', { ephemeral: true, createParents: true })
  await zk.exists('/a', { watch: true })
  const page = await ui.open(`${shown!.url}#/sessions`)
  const row = page.getByRole('row', { name: `0x${zk.sessionId!.toString(16)}` })
  await row.getByText(`Server ${holder!.id}`).waitFor()
  await row.getByText('Connected', { exact: true }).waitFor()
  await screenshot(page, 'ensemble-sessions')
  await assertFitsNarrowWindow(page, 'ensemble-sessions')
  await row.getByRole('link', { name: /^0x/ }).click()
  await page.getByRole('link', { name: path }).waitFor()

  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByLabel('User name').fill('admin')
  await page.getByLabel('Password').fill('wrong')
  await page.getByLabel('Password').press('Enter')
  await page.getByRole('alert').getByText('The password of admin is wrong.').waitFor()
  await screenshot(page, 'sign-in-refused')
  await page.getByRole('button', { name: 'Cancel' }).click()
  const end = page.getByRole('button', { name: 'End this session' })
  assert.equal(await end.count(), 0)

  await signIn(page, 'admin', ensemble.password)
  await end.click()
  await screenshot(page, 'ensemble-end-session')
  await page.getByRole('button', { name: 'End the session' }).click()
  await page.getByText('Ended by an administrator').waitFor()
  await screenshot(page, 'ensemble-session-ended')
}

function addressOf({ id }: Member, connectString: string): string {
  return connectString.split(',')[id - 1]!
}

async function leaderKill({ ui }: Shared, { members }: LocalEnsemble): Promise<void> {
  const leader = members.find(({ role }) => role === 'leader')!
  const follower = members.find(({ role }) => role === 'follower')!
  const page = await ui.open(`${follower.url}#/timeline`)
  const leaderPage = await ui.open(`${leader.url}#/timeline`)
  const lane = page.getByRole('list', { name: `Server ${leader.id}` })
  await lane.getByText(/^Leader from/).waitFor()
  await leaderPage.getByText('Healthy').waitFor()

  // The supervisor restarts the leader within a second, so its console is kept from noticing that.
  await leaderPage.route('**/v1/**', (route) => route.abort('connectionrefused'))
  process.kill(leader.pid, 'SIGKILL')

  const election = page
    .getByRole('list', { name: 'Events' })
    .getByRole('listitem')
    .filter({ hasText: /took over from server|was elected again/ })
    .last()
  assert.match(await election.innerText(), new RegExp(`erver ${leader.id} .*\\d m?s`, 's'))
  assert.notEqual(await election.locator('code').innerText(), 'STARTUP')
  await lane
    .getByText(/^(Follower|Leader) from/)
    .nth(1)
    .waitFor()

  const banner = leaderPage.getByRole('alert').filter({ hasText: 'Connection lost' })
  const link = banner.getByRole('link', { name: `Server ${follower.id}` })
  assert.equal(await link.getAttribute('href'), `${follower.url}#/timeline`)
  await assertAccessible(leaderPage)
  await screenshot(leaderPage, 'disconnected')
  await leaderPage.unrouteAll()
  await banner.waitFor({ state: 'detached' })
  await leaderPage.getByRole('link', { name: 'Overview' }).click()
  await leaderPage
    .getByRole('table')
    .getByRole('link', { name: `Server ${follower.id}` })
    .click()
  await leaderPage.getByRole('banner').getByText(`Server ${follower.id}`).waitFor()

  await assertAccessible(page)
  await screenshot(page, 'ensemble-timeline')
  await assertFitsNarrowWindow(page, 'ensemble-timeline')
  await election.getByRole('button', { name: 'Zoom' }).click()
  await screenshot(page, 'ensemble-timeline-zoomed')
  await page.getByRole('button', { name: 'Back to live' }).click()
  await page.getByRole('radio', { name: '10 min', checked: true }).waitFor()
}

async function maintenance({ ui }: Shared, { members, password }: LocalEnsemble): Promise<void> {
  const page = await ui.open(members[0]!.url)
  await page.getByText('3 of 3 servers serving.').waitFor()
  const crowns = page.getByRole('button', { name: /^Make server \d \(.+\) the leader$/ })
  assert.equal(await crowns.count(), 0)
  await signIn(page, 'admin', password)

  const [id] = /\d/.exec((await crowns.first().getAttribute('aria-label'))!)!
  await crowns.first().click()
  await page.getByRole('button', { name: 'Transfer leadership' }).click()
  await page.getByRole('img', { name: `Server ${id}: leader` }).waitFor()
  await page.getByText('3 of 3 servers serving.').waitFor()

  await page.getByRole('button', { name: 'Drain this server' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Drain', exact: true }).click()
  await page.getByText(/^This server \(.+\) is drained/).waitFor()
  await page.getByText('1 server draining.').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'ensemble-drained')
  await assertFitsNarrowWindow(page, 'ensemble-drained')

  await page.getByRole('button', { name: 'Undo the drain' }).click()
  await page.getByRole('banner').getByText('Healthy').waitFor()
}
