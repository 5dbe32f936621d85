/** The forms of grants, roles and limits, and logins that end, on three servers. A colleague works through another member. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, afterEach, before, test } from 'node:test'
import type { Access } from '@quorate/admin/v1/contract/access'
import type { LimitList } from '@quorate/admin/v1/contract/traffic'
import { ZooKeeper } from '@quorate/client'
import type { Locator, Page } from 'playwright-core'
import { type LocalEnsemble, startLocalEnsemble } from './console-servers.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  ConsoleBrowser,
  screenshot,
  signIn,
} from './harness.ts'
import { button } from './tree-steps.ts'

let ui: ConsoleBrowser
let ensemble: LocalEnsemble

before(async () => {
  ;[ui, ensemble] = await Promise.all([ConsoleBrowser.start(), startLocalEnsemble()])
})

afterEach(async () => {
  await ui.closePages()
  ui.assertNoProblems()
})

after(() => Promise.all([ui.stop(), ensemble.stop()]))

test('adding a grant takes no access away, and changing one replaces it', async () => {
  await colleague('PUT', 'access/grants', { subject: 'role:shop', path: '/shop', allow: 'write' })
  const page = await open('access')
  await button(page, 'Add a grant').click()
  await send(page, { Subject: 'role:shop', Path: '/shop' })
  await alert(page, 'role:shop already has write on /shop, which includes read').waitFor()
  assert.deepEqual(await grantsOf('role:shop'), ['/shop write'])
  await button(page, 'Cancel').click()

  await button(row(page, 'Grants', 'role:shop'), 'Change the grant').click()
  await page.getByLabel('Allow').selectOption('read')
  await save(page, { Path: '/store' })
  assert.deepEqual(await grantsOf('role:shop'), ['/store read'])
})

test('a form does not overwrite the grant or the roles that a colleague has changed', async () => {
  const grant = { subject: 'ann', path: '/ann' }
  await colleague('POST', 'access/users', { name: 'ann', roles: ['a'] })
  await colleague('PUT', 'access/grants', { ...grant, allow: 'write' })
  const page = await open('access')
  await button(row(page, 'Grants', 'user:ann'), 'Change the grant').click()
  await colleague('PUT', 'access/grants', { ...grant, allow: 'read' })
  await send(page, { Path: '/ann/own' })
  await alert(page, 'Somebody has changed this grant').waitFor()
  assert.deepEqual(await grantsOf('user:ann'), ['/ann read'])
  await button(page, 'Cancel').click()

  await button(row(page, 'Users', 'ann'), 'Set the roles').click()
  await colleague('PATCH', 'access/users', { name: 'ann', roles: ['a', 'b'] })
  await send(page, { Roles: 'a c' })
  await alert(page, 'Somebody has changed the roles of ann').waitFor()
  await button(page, 'Cancel').click()
  await button(row(page, 'Users', 'a, b'), 'Set the roles').click()
  await save(page, { Roles: ' a b c\u200B' })
  await row(page, 'Users', 'a, b, c').waitFor()
})

test('a pasted grant loses the characters around it, unless a node has that name', async () => {
  await using zk = new ZooKeeper(ensemble.connectString)
  await zk.create('/spaced ', '')
  const page = await open('access')
  for (const Path of ['/orders ', '\u00A0/billing\u200B', '/spaced ']) {
    await button(page, 'Add a grant').click()
    await save(page, { Subject: ' x509:CN=app\u200E ', Path })
  }
  assert.deepEqual(await grantsOf('x509:CN=app'), [
    '/billing read',
    '/orders read',
    '/spaced  read',
  ])
  await button(page, 'Add a grant').click()
  await send(page, { Subject: 'x509:CN=app', Path: '/apps/\u200Bjobs' })
  await alert(page, '/apps/‹U+200B›jobs does not exist').waitFor()
  await screenshot(page, 'access-invisible')
  await button(page, 'Cancel').click()

  // The stored grant now covers nothing.
  await zk.delete('/spaced ')
  const stored = row(page, 'Grants', '/spacedSPACE')
  await stored.waitFor()
  await screenshot(page, 'access-space')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'access-space')
  await button(stored, 'Change the grant').click()
  await save(page, { Path: '/spaced' })
  assert.deepEqual(await grantsOf('x509:CN=app'), ['/billing read', '/orders read', '/spaced read'])
})

test('adding a limit keeps the other measures, and a new subject moves the limit', async () => {
  const limit = { kind: 'path', subject: '/jobs', requestsPerSecond: 500, isReportOnly: true }
  await colleague('PUT', 'limits', limit)
  const page = await open('traffic')
  await row(page, 'Limits', '/jobs').waitFor()
  await button(page, 'Add a limit').click()
  await page.getByLabel('Watches per session').fill('7')
  await page.getByLabel('Subject').fill('/jobs')
  await page.getByText('This path already has a limit').waitFor()
  await screenshot(page, 'limit-existing')
  await button(page, 'Change the limit').click()
  const stored = row(page, 'Limits', '500 requests/s, 7 watches/session')
  await stored.getByText('Reports').waitFor()

  await button(stored, 'Change').click()
  await page.getByLabel('Subject').fill('/tasks ')
  await button(page, 'Change the limit').click()
  await stored.getByText('path /tasks', { exact: true }).waitFor()
  const { limits } = await colleague<LimitList>('GET', 'limits')
  assert.deepEqual(
    limits.filter(({ kind }) => kind === 'path').map(({ subject }) => subject),
    ['/tasks'],
  )
})

test('a limit that a colleague has set or changed meanwhile is shown, and kept', async () => {
  const subject = { kind: 'address', subject: '10.1.0.0/16' }
  const page = await open('traffic')
  await button(page, 'Add a limit').click()
  await page.getByRole('radio', { name: 'Address' }).check()
  await page.getByLabel('Subject').fill(`${subject.subject} `)
  await page.getByLabel('Connected sessions').fill('3')
  for (const [action, watches] of [
    ['Set the limit', 5],
    ['Change the limit', 6],
  ] as const) {
    await colleague('PUT', 'limits', { ...subject, watches })
    await button(page, action).click()
    await alert(page, `The stored limit is now ${watches} watches/session`).waitFor()
    if (watches === 6) {
      await screenshot(page, 'limit-conflict')
      await assertAccessible(page)
      await assertFitsNarrowWindow(page, 'limit-conflict')
    }
    await button(page, 'Base my draft on that').click()
  }
  await button(page, 'Change the limit').click()
  await row(page, 'Limits', '3 sessions, 6 watches/session').waitFor()
})

test('a user who is removed learns why it is signed out', async () => {
  await colleague('POST', 'access/users', { name: 'bob', password: 'the password of bob' })
  const page = await ui.open(ensemble.members[0]!.url)
  await signIn(page, 'bob ', 'the password of bob')
  await colleague('DELETE', 'access/users?name=bob')
  const notice = alert(page, 'The user bob has been removed or revoked')
  await notice.waitFor()
  await screenshot(page, 'signed-out')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'signed-out')
  await signIn(page, 'admin', ensemble.password)
  await notice.waitFor({ state: 'detached' })
  await button(page, 'Sign out').click()
  await page.getByRole('banner').getByRole('button', { name: 'Sign in' }).waitFor()
  assert.equal(await page.getByText('You have been signed out').count(), 0)
})

// It is the last test, because the others need the first password.
test('a tab stops being the administrator when the password is replaced', async () => {
  const page = await open('servers?id=1')
  const badge = page.getByRole('banner').getByText('Administrator')
  await badge.waitFor()
  // The page must be right even before the tab knows of the change.
  const held = Promise.withResolvers<void>()
  await page.route('**/v1/whoami', (route) => held.promise.then(() => route.continue()))
  writeFileSync(ensemble.passwordFile, 'the second password of admin\n')
  await colleague('POST', 'reload')
  await page.getByText('Only an administrator sees the warnings').waitFor()
  held.resolve()
  await alert(page, 'The password of admin has been replaced').waitFor()
  assert.equal(await badge.count(), 0)
  await signIn(page, 'admin', 'the second password of admin')
  await page.getByText('Only an administrator sees').waitFor({ state: 'detached' })
})

async function open(address: string): Promise<Page> {
  const page = await ui.open(`${ensemble.members[0]!.url}#/${address}`)
  await signIn(page, 'admin', ensemble.password)
  return page
}

async function colleague<Result>(method: string, route: string, body?: object): Promise<Result> {
  const response = await fetch(`${ensemble.members[method === 'GET' ? 0 : 1]!.url}v1/${route}`, {
    method,
    headers: {
      authorization: `Basic ${btoa(`admin:${ensemble.password}`)}`,
      ...(body && { 'content-type': 'application/json' }),
    },
    ...(body && { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  assert.ok(response.ok, text)
  return JSON.parse(text) as Result
}

async function grantsOf(subject: string): Promise<string[]> {
  const { grants } = await colleague<Access>('GET', 'access')
  return grants.filter((it) => it.subject === subject).map(({ path, allow }) => `${path} ${allow}`)
}

function row(page: Page, table: string, hasText: string): Locator {
  return page.getByRole('table', { name: table, exact: true }).getByRole('row').filter({ hasText })
}

function alert(page: Page, hasText: string): Locator {
  return page.getByRole('alert').filter({ hasText })
}

async function send(page: Page, values: Readonly<Record<string, string>>): Promise<void> {
  const form = page.locator('dialog form')
  for (const [label, value] of Object.entries(values)) await form.getByLabel(label).fill(value)
  await form.locator('[type=submit]').click()
}

/** Also dismisses any warnings. */
async function save(page: Page, values: Readonly<Record<string, string>>): Promise<void> {
  await send(page, values)
  await page.locator('dialog form').waitFor({ state: 'detached' })
  await page.keyboard.press('Escape')
}
