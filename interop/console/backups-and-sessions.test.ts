/** Every member's console gives the same account of the backups, the sessions and the locks, or says whose part is missing. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { backupListSchema, backupsSchema } from '@quorate/admin/v1/contract/backups'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { Mutex } from '@quorate/recipes'
import type { Locator, Page } from 'playwright-core'
import { adminRequest, adminLogin, adminSettings } from '../../harness/admin-api.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePorts } from '../../harness/ports.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  ConsoleBrowser,
  screenshot,
  signIn,
} from './harness.ts'

const ids = [1, 2, 3]
const [user = '', password = ''] = adminLogin.split(':')
const directory = scratchDirectory('console')
let ui: ConsoleBrowser
let ensemble: Ensemble
let adminPorts: readonly number[]

before(async () => {
  ensemble = await Ensemble.create({ voters: ['quorate', 'quorate', 'quorate'] })
  adminPorts = await freePorts(ids.length)
  for (const id of ids) {
    const settings = {
      ...adminSettings,
      'admin.serverPort': String(adminPorts[id - 1]),
      'quorate.backup.dir': backupsOf(id),
    }
    for (const [key, value] of Object.entries(settings)) ensemble.member(id).configure(key, value)
  }
  ui = await ConsoleBrowser.start()
  await ensemble.startInOrder([2, 3])
})

afterEach(async () => {
  await ui.closePages()
  ui.assertNoProblems()
})

after(() => Promise.all([ui.stop(), ensemble.dispose()]))

function backupsOf(id: number): string {
  return join(directory, `backups${id}`)
}

function urlOf(id: number): string {
  return `http://127.0.0.1:${adminPorts[id - 1]}/`
}

async function openAsAdministrator(id: number, hash: string): Promise<Page> {
  const page = await ui.open(urlOf(id) + hash)
  await signIn(page, user, password)
  return page
}

async function find(page: Page, text: string): Promise<void> {
  await page.getByRole('search').getByRole('textbox').fill(text)
  await page.keyboard.press('Enter')
}

async function sessionsCommand(id: number, args: readonly string[]): Promise<string> {
  const server = ['--server', ensemble.member(id).address, '--digest-user', user]
  const environment = { QUORATE_DIGEST_PASSWORD: password }
  const { status, output, errors } = await quorate.run(['sessions', ...args, ...server], {
    environment,
  })
  assert.equal(status, 0, errors)
  return output
}

/** Waits for an answer of a member's API. */
function untilAnswer<Answer>(
  id: number,
  path: string,
  schema: { parse(json: unknown): Answer },
  accepts: (answer: Answer) => boolean,
): Promise<Answer> {
  return eventually({ what: path, timeoutMs: 90_000 }, async () => {
    const response = await fetch(urlOf(id) + path)
    const json: unknown = await response.json()
    return response.ok && accepts(schema.parse(json)) ? schema.parse(json) : undefined
  })
}

/** The zone is neither UTC nor a whole number of hours from it. */
async function openRestorableTimes(id: number): Promise<{ page: Page; rows: Locator }> {
  const page = await ui.open(urlOf(id), { timezoneId: 'America/St_Johns' })
  await page.getByRole('button', { name: 'Restorable times' }).click()
  const rows = page.getByRole('table', { name: 'Backups' }).locator('tbody tr')
  await rows.first().waitFor()
  return { page, rows }
}

/** Selects a time as a user does, and passes the selection to the command. */
async function restoreTo(time: Locator, backups: string): Promise<void> {
  await time.click()
  const copied = await time.page().evaluate<string>('getSelection().toString()')
  const target = join(scratchDirectory('restored'), 'data')
  const { status, errors } = await quorate.run(['restore', backups, target, '--to-time', copied])
  assert.equal(status, 0, errors)
}

test('an administrator finds the sessions of a digest user, and every member shows its lock', async () => {
  await using zk = new ZooKeeper(ensemble.member(1).address)
  await zk.addAuth('digest', 'billing:secret')
  await new Mutex(zk, '/locks/report', { id: 'worker 1' }).acquire()
  const id = formatSessionId(zk.sessionId!)

  const page = await openAsAdministrator(2, '#/traffic')
  await eventually({ what: 'the client to appear in Traffic', timeoutMs: 30_000 }, async () => {
    await zk.exists('/locks')
    return (await page.getByText('digest:billing').count()) > 0 || undefined
  })
  await page.getByRole('link', { name: 'Sessions' }).click()
  await find(page, 'nobody')
  await page.getByText('No session matches').waitFor()
  assert.equal(await page.getByText('Only an administrator').count(), 0)
  await find(page, 'digest:billing')
  await page.getByRole('heading', { name: '1 session' }).waitFor()
  await page.getByRole('row', { name: new RegExp(`^${id} .*Server 1.*digest:billing`) }).waitFor()
  await screenshot(page, 'sessions-user')
  assert.match(await sessionsCommand(3, ['billing']), new RegExp(`${id} .* digest:billing `))
  const everything = await sessionsCommand(3, ['--json'])
  assert.ok(!everything.includes(digestId('billing:secret')))

  for (const member of ids) {
    const anonymous = await ui.open(`${urlOf(member)}#/locks`)
    await anonymous.getByRole('row', { name: new RegExp(`^Holder worker 1 ${id}`) }).waitFor()
    await anonymous.getByRole('link', { name: 'Sessions' }).click()
    await find(anonymous, 'billing')
    await anonymous.getByText('Only an administrator can search for users.').waitFor()
    assert.doesNotMatch(await (await fetch(`${urlOf(member)}v1/sessions`)).text(), /billing/)
    await anonymous.close()
  }
})

test('every member shows the client and the cause of a session that expired on another one', async () => {
  const pages = [
    await openAsAdministrator(2, '#/sessions'),
    await openAsAdministrator(3, '#/sessions'),
    await openAsAdministrator(1, '#/sessions'),
  ]
  const session = await RawSession.open(ensemble.member(1).port, { timeOut: 6_000 })
  const id = formatSessionId(session.sessionId)
  const rowOf = (page: Page): Locator => page.getByRole('row', { name: id })
  const heartbeats = setInterval(() => void session.ping(), 1_000)
  const address = await rowOf(pages[2]!)
    .locator('code')
    .innerText()
    .finally(() => clearInterval(heartbeats))
  await session.ping()
  session.abandon()
  const live = await fetch(`${urlOf(2)}v1/sessions/${id}`, {
    headers: { authorization: `digest ${adminLogin}` },
  })
  assert.ok((await live.text()).includes(address))

  for (const page of pages) {
    await page.getByRole('radio', { name: 'Expired' }).click()
    await rowOf(page).getByText('Connection lost and never resumed').waitFor()
    await find(page, address)
    await page.getByRole('heading', { name: '1 session' }).waitFor()
  }
  const rows = await Promise.all(pages.map((page) => rowOf(page).innerText()))
  assert.equal(new Set(rows).size, 1, rows.join('\n'))
  assert.match(rows[0]!, new RegExp(`Expired\\s+Server 1\\s+${address}\\s+Connection lost`))
  assert.match(
    await sessionsCommand(2, [address, '--state', 'expired']),
    new RegExp(`${id} +expired +1 +${address} .*connection-lost`),
  )

  const page = pages[0]!
  await screenshot(page, 'sessions-expired')
  await rowOf(page).getByRole('link', { name: id }).click()
  await page.getByText('The client or the network closed the connection').waitFor()
  await page.getByText('Server 1 saw no election and no stall.').waitFor()
  await screenshot(page, 'session-expired')
})

test('the backups of a member stay listed after another takes over, and their times can be restored', async () => {
  const status = await untilAnswer(
    1,
    'v1/backups',
    backupsSchema,
    (it) => it.archivedUntilMs !== null,
  )
  const first = status.last!.serverId
  const [asked = 0, other = 0] = ids.filter((id) => id !== first)
  await ensemble.member(first).stop()
  await eventually({ what: 'another member to take a backup', timeoutMs: 60_000 }, () =>
    adminRequest(ensemble.member(asked), '/v1/backups', {}).then(
      () => true,
      () => undefined,
    ),
  )

  const { page: partial } = await openRestorableTimes(other)
  await partial.getByText(`Backups that only server ${first} has are not listed`).waitFor()
  await screenshot(partial, 'backups-partial')
  const sessions = await openAsAdministrator(other, '#/sessions?state=ended')
  await sessions.getByText(`Server ${first} did not report any ended sessions`).waitFor()
  await assertAccessible(sessions)
  await screenshot(sessions, 'sessions-partial')
  await assertFitsNarrowWindow(sessions, 'sessions-partial')
  await ui.closePages()

  await ensemble.member(first).start()
  await ensemble.member(first).awaitServing()
  for (const id of ids)
    await untilAnswer(
      id,
      'v1/backups/list',
      backupListSchema,
      ({ backups, unlisted }) =>
        unlisted!.length === 0 && backups.at(-1)!.untilMs >= backups.at(-1)!.fromMs,
    )
  const accounts = new Set<string>()
  for (const id of [first, other]) {
    const { page, rows } = await openRestorableTimes(id)
    // The second cell grows while the log is archived.
    accounts.add((await rows.locator('td:not(:nth-child(2))').allInnerTexts()).join())
    await page.close()
  }
  const { page, rows } = await openRestorableTimes(asked)
  assert.deepEqual(
    [...accounts],
    [(await rows.locator('td:not(:nth-child(2))').allInnerTexts()).join()],
  )
  const holders = await rows.locator('td:last-child').allInnerTexts()
  assert.equal(holders.at(-1), `Server ${first}`)
  assert.notEqual(holders[0], `Server ${first}`)
  await page.getByText('first copy their directories into one').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'backups-scattered')
  await assertFitsNarrowWindow(page, 'backups-scattered')

  const latest = backupsOf(Number(holders[0]!.split(' ')[1]))
  await restoreTo(rows.last().locator('time').first(), backupsOf(first))
  await restoreTo(rows.first().locator('time').last(), latest)
  await page.keyboard.press('Escape')
  await screenshot(page, 'backups-card')
  await assertFitsNarrowWindow(page, 'backups-card')
  await restoreTo(page.locator('dd time'), latest)

  await page.getByRole('link', { name: 'Servers' }).click()
  await page.getByText('No version or setting is known to differ.').waitFor()
  assert.equal(await page.getByText('did not report any settings').count(), 0)
})
