/** The access page, and the other pages as a user with grants sees them. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { accessAcl, accessPath, formatAccess, noRules } from '@quorate/replica/access/access-rules'
import { startServer } from '@quorate/testkit'
import type { Locator, Page } from 'playwright-core'
import { scratchDirectory } from '../../harness/scratch.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'
import { button, item, shownValue } from './tree-steps.ts'

const settings = { 'DigestAuthenticationProvider.superDigest': digestId('admin:secret') }

export function accessCases(shared: () => Shared): void {
  test('an administrator adds a user, rotates its password, revokes it and removes it', () =>
    users(shared()))
  test('an administrator accepts a proposed grant, and enforces it', () => grants(shared()))
  test('a user who may not list the root reaches its subtrees', () => confined(shared()))
  test('beyond loopback, the console shows its sign-in form instead of a page', () =>
    beyondLoopback(shared()))
  test('a read-only console filters and pages 1,000 grants, and offers no changes', () =>
    readOnly(shared()))
}

async function beyondLoopback({ ui }: Shared): Promise<void> {
  const file = join(scratchDirectory('console-login'), 'password')
  writeFileSync(file, 'the right password\n', { mode: 0o600 })
  const exposed = { 'admin.serverAddress': '0.0.0.0', 'quorate.adminPasswordFile': file }
  await using server = await startServer({ admin: true, settings: exposed })
  await (await server.client()).create('/app', 'a value')
  const page = await ui.open(`${server.adminUrl}/#/tree?path=/app`)
  const form = page.getByRole('main').locator('form')
  await form.getByText(file).waitFor()
  assert.equal(await page.getByRole('alert').count(), 0)
  await screenshot(page, 'sign-in-page')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'sign-in-page')
  await form.getByLabel('User name').fill('admin')
  await form.getByLabel('Password').fill('a guess')
  await page.keyboard.press('Enter')
  await form.getByRole('alert').getByText('The password is wrong').waitFor()
  await form.getByLabel('Password').fill('the right password')
  await page.keyboard.press('Enter')
  await shownValue(page).getByText('a value').waitFor()
  await page.getByRole('banner').getByText('Standalone').waitFor()
  await button(page, 'Sign out').click()
  await form.getByText(file).waitFor()
  await page.close()
}

async function users({ ui }: Shared): Promise<void> {
  await using server = await startServer({ admin: true, settings })
  const page = await ui.open(server.adminUrl)
  await signIn(page, 'admin', 'secret')
  await page.keyboard.press('0')
  await button(page, 'Add a user').press('Enter')
  await page.keyboard.type('<b>\n')
  await page.getByRole('alert').getByText('Invalid user name "<b>"').waitFor()
  await assertFitsNarrowWindow(page, 'access-user')
  await page.getByLabel('Name').fill('orders')
  await page.keyboard.press('Enter')
  const password = await page.getByLabel('Generated password').inputValue()
  assert.equal(await page.evaluate('getSelection().toString()'), password)
  await screenshot(page, 'access-password')
  await page.keyboard.press('Escape')
  await button(page, 'Add a user').and(page.locator(':focus')).waitFor()
  await page.getByRole('dialog', { includeHidden: true }).waitFor({ state: 'detached' })

  await using zk = new ZooKeeper(server.connectString)
  await zk.addAuth('digest', `orders:${password}`)
  await page.getByRole('link', { name: 'Sessions' }).click()
  await row(page, 'Sessions', 'user:orders').getByRole('link', { name: '0x' }).click()
  await page.getByRole('definition').getByText('user:orders').waitFor()
  await page.getByRole('link', { name: 'Traffic' }).click()
  await button(page, 'Add a limit').click()
  await page.getByRole('radio', { name: 'Identity' }).check()
  await page.getByLabel('Subject').fill('user:orders')
  await page.getByLabel('Requests per second').fill('100')
  await button(page, 'Set the limit').click()
  await row(page, 'Limits', 'user:orders').waitFor()
  await zk.close()

  await page.getByRole('link', { name: 'Access', exact: true }).click()
  await button(page, 'Set the roles').click()
  await submit(page, { Roles: 'shop, readers' })
  await button(row(page, 'Users', 'shop'), 'Rotate the password').click()
  await page.getByLabel('Keep the old one').selectOption('For an hour')
  await submit(page, { Password: 'the second password' })
  await row(page, 'Users', 'Old password until').waitFor()
  await button(page, 'Revoke an identity').click()
  await submit(page, { Subject: 'orders' })
  await row(page, 'Users', 'Revoked').waitFor()
  await button(page, 'Restore').click()
  await submit(page)
  await page.getByText('No revocations.').waitFor()
  await using second = new ZooKeeper(server.connectString)
  await second.addAuth('digest', 'orders:the second password')
  await button(page, 'Remove the user').click()
  await page.getByLabel('Also end its sessions').check()
  await button(page.getByRole('dialog'), 'Remove the user').click()
  await row(page, '1 affected client', 'Cannot log in').waitFor()
  await page.getByText('quorate users add orders').waitFor()
  await screenshot(page, 'access-affected')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'access-affected')
  await second.sync()
  await button(page, 'Remove the user anyway').click()
  await page.getByText('Ended 1 session.').waitFor()
  await button(page, 'Done').click()
  await page.getByText('No users.').waitFor()
  await page.close()
}

async function grants({ ui }: Shared): Promise<void> {
  await using server = await startServer({ admin: true, settings })
  const page = await ui.open(`${server.adminUrl}/#/access`)
  await signIn(page, 'admin', 'secret')
  await button(page, 'Switch to report').click()
  await submit(page)
  await using zk = new ZooKeeper(server.connectString)
  await zk.addAuth('digest', 'orders:the first password')
  await zk.create('/<b>orders', 'value')
  await button(page, 'Refresh').click()
  await button(row(page, 'Proposed grants', '/<b>orders'), 'Add the user').click()
  await submit(page, { Password: 'the first password' })
  await button(page, 'Add the grant').waitFor()
  await page.getByText(/Open risk.*compute session passwords/).waitFor()
  await screenshot(page, 'access')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'access')

  const json = { code: 'MEMBERS_CANNOT_ENFORCE', message: 'Server 3 cannot enforce grants.' }
  await page.route('**/v1/access/mode', (it) => it.fulfill({ status: 409, json }), { times: 1 })
  await button(page, 'Switch to enforce').click()
  await page.getByText('every application will lose its access').waitFor()
  await page.getByText('The report lists requests that will fail').waitFor()
  await button(page, 'Switch the mode').click()
  await page.getByRole('alert').getByText(json.message).waitFor()
  await screenshot(page, 'access-enforce')
  await button(page, 'Switch the mode').click()
  await row(page, '1 affected client', '/<b>orders').waitFor()
  await button(page, 'Switch the mode anyway').click()
  await page
    .getByRole('dialog', { name: 'The change was made' })
    .getByRole('alert')
    .first()
    .waitFor()
  await screenshot(page, 'access-warnings')
  await button(page, 'Done').click()
  await button(page, 'Add the grant').click()
  await submit(page)
  await zk.set('/<b>orders', 'granted')
  await button(row(page, 'Grants', 'user:orders'), 'Remove the grant').click()
  await button(page.getByRole('dialog'), 'Remove the grant').click()
  await row(page, '1 affected client', 'Loses access').waitFor()
  await submit(page)
  await assert.rejects(zk.get('/<b>orders'), { code: 'NoAuth' })
  await page.close()
}

async function confined({ ui }: Shared): Promise<void> {
  await using server = await startServer({ admin: true, settings })
  await using zk = new ZooKeeper(server.connectString)
  await zk.addAuth('digest', 'admin:secret')
  for (const path of ['/apps/orders/config', '/apps/billing', '/shared/jobs'])
    await zk.create(path, 'first', { createParents: true })
  await zk.create(`/shared/jobs/${'a'.repeat(32)}__lock__`, 'worker', {
    ephemeral: true,
    sequential: true,
  })
  const page = await ui.open(`${server.adminUrl}/#/access`)
  const headers = { authorization: `Basic ${btoa('admin:secret')}` }
  for (const [method, route, data] of [
    ['POST', 'users', { name: 'orders', password: 'right' }],
    ['PUT', 'grants', { subject: 'orders', path: '/apps/orders', allow: 'write' }],
    ['PUT', 'grants', { subject: 'orders', path: '/shared/jobs', allow: 'read' }],
    ['PUT', 'mode', { mode: 'enforce' }],
  ] as const)
    await page.request.fetch(`${server.adminUrl}/v1/access/${route}`, {
      method,
      headers,
      data,
      failOnStatusCode: true,
    })
  await button(page.getByRole('main'), 'Sign in').click()
  await page.getByLabel('User name').fill('orders')
  await page.keyboard.press('Tab')
  await page.keyboard.type('mistaken\n')
  await page
    .getByRole('dialog')
    .getByRole('alert')
    .getByText(/password.* wrong/)
    .waitFor()
  await submit(page, { Password: 'right' })
  await page.getByText('Access denied').waitFor()
  await page.getByText('/apps/orders,').waitFor()
  await screenshot(page, 'access-denied')

  await page.getByRole('link', { name: 'Tree' }).click()
  await item(page, 'orders')
    .and(page.getByRole('treeitem', { expanded: false }))
    .click()
  await item(page, 'config').click()
  await shownValue(page).getByText('first').waitFor()
  await zk.set('/apps/orders/config', 'second')
  await shownValue(page).getByText('second').waitFor()
  assert.equal(await item(page, 'billing').count(), 0)
  await screenshot(page, 'access-tree')
  await item(page, 'shared').click()
  await item(page, 'jobs').click()
  await page.getByLabel('Search, or go to a path').fill('worker')
  await page.keyboard.press('Enter')
  await page.getByText('1 result').waitFor()
  await page.getByRole('link', { name: 'Locks', exact: true }).click()
  await page.getByText('No held lock was found').waitFor()
  await page.getByRole('link', { name: 'jobs' }).click()
  await row(page, 'Holders and waiters', 'worker').waitFor()
  await assertFitsNarrowWindow(page, 'access-locks')
  await page.getByRole('link', { name: 'Usage' }).click()
  await page.getByRole('row', { name: 'config' }).waitFor()
  await page.request.delete(`${server.adminUrl}/v1/access/users?name=orders`, { headers })
  await page.getByText('Grants are enforced, and you have none.').waitFor()
  await page.getByRole('row', { name: 'config' }).waitFor({ state: 'detached' })
  await page.close()
}

async function readOnly({ ui }: Shared): Promise<void> {
  await using server = await startServer({
    admin: true,
    settings: { ...settings, 'quorate.admin.readOnly': 'true' },
  })
  await using zk = new ZooKeeper(server.connectString)
  await zk.addAuth('digest', 'admin:secret')
  const many = Array.from(
    { length: 1_000 },
    (_, at) => ({ subject: `role:team${at}`, path: `/apps/${at}`, allow: 'read' }) as const,
  )
  await zk.create(accessPath, formatAccess({ ...noRules, grants: many }), {
    acl: accessAcl,
    createParents: true,
  })
  const page = await ui.open(`${server.adminUrl}/#/access`)
  await signIn(page, 'admin', 'secret')
  await button(page, 'Next').click()
  await page.getByText('16–30 of 1,000').waitFor()
  await screenshot(page, 'access-many')
  await page.getByLabel('Filter the grants').fill('Team987 read')
  await row(page, 'Grants', '/apps/987').waitFor()
  assert.equal(await page.getByRole('main').getByRole('button').count(), 0)
  await page.close()
}

function row(page: Page, table: string, hasText: string): Locator {
  return page.getByRole('table', { name: table, exact: true }).getByRole('row').filter({ hasText })
}

/** Fills in and sends the open form, and dismisses any warnings. */
async function submit(page: Page, values: Readonly<Record<string, string>> = {}): Promise<void> {
  const form = page.locator('dialog form')
  for (const [label, value] of Object.entries(values)) await form.getByLabel(label).fill(value)
  await form.locator('[type=submit]').click()
  await form.waitFor({ state: 'detached' })
  await page.keyboard.press('Escape')
}
