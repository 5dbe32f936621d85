/** An operator's jobs on the Tree and Usage pages, on three servers with default settings. */
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { Locator, Page } from 'playwright-core'
import { adminLogin, adminSettings } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  ConsoleBrowser,
  screenshot,
  signIn,
  startStandalone,
} from './harness.ts'
import { button, item, shownValue, untilCursorAt } from './tree-steps.ts'

const [user, password] = adminLogin.split(':') as [string, string]
const configuration = Object.entries(adminSettings).map((setting) => setting.join('='))
let ui: ConsoleBrowser
let ensemble: Ensemble
let zk: ZooKeeper

before(async () => {
  ;[ui, ensemble] = await Promise.all([
    ConsoleBrowser.start(),
    Ensemble.start({ ...threeServers, configuration }),
  ])
  zk = new ZooKeeper(ensemble.member(1).address)
})

afterEach(async () => {
  await ui.closePages()
  ui.assertNoProblems(/status of 501/)
})

after(async () => {
  await zk.close()
  await Promise.all([ui.stop(), ensemble.dispose()])
})

async function open(address: string): Promise<Page> {
  const [origin] = await ensemble.member(1).program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  return await ui.open(`${origin}/#/${address}`)
}

async function openAsAdministrator(path: string): Promise<Page> {
  const page = await open(`tree?path=${path}`)
  await signIn(page, user, password)
  return page
}

async function goTo(page: Page, text: string): Promise<void> {
  await page.getByLabel('Search, or go to a path').fill(text)
  await page.keyboard.press('Enter')
}

/** Creates the parent, and the children `n0000`, `n0001` and so on. */
async function fill(parent: string, count: number, value = 'old'): Promise<void> {
  await zk.create(parent, '', { createParents: true })
  const names = Array.from({ length: count }, (_, at) => `n${String(at).padStart(4, '0')}`)
  await Promise.all(names.map((name) => zk.create(`${parent}/${name}`, value)))
}

async function deleteSelected(page: Page, { isRecursive = false } = {}): Promise<void> {
  await button(page, 'Delete').click()
  const dialog = page.getByRole('dialog')
  if (isRecursive) await dialog.getByLabel('to confirm').fill('delete')
  await button(dialog, 'Delete').click()
  await dialog.waitFor({ state: 'detached' })
}

function undoDialog(page: Page): Locator {
  return page.getByRole('dialog', { name: 'Undo this delete?' })
}

async function restore(page: Page, nodes: string): Promise<void> {
  const dialog = undoDialog(page)
  await dialog.getByText(`This restores ${nodes}.`).waitFor()
  await button(dialog, 'Restore').click()
  await dialog.getByText(`Restored ${nodes}.`).waitFor()
  await button(dialog, 'Close').click()
  await zk.sync('/')
}

test('a user who has deleted 13 nodes is led to sign in, and then to the undo', async () => {
  await fill('/team', 12)
  const page = await open('tree?path=/team')
  await deleteSelected(page, { isRecursive: true })
  await page.getByText('Deleted 13 nodes').waitFor()
  await screenshot(page, 'undo-offer')
  await button(page, 'Undo').click()
  await undoDialog(page).getByText('Sign in to undo this delete').waitFor()
  await screenshot(page, 'undo-sign-in')
  await button(undoDialog(page), 'Sign in').click()
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Password').fill(password)
  await page.keyboard.press('Enter')
  await undoDialog(page).getByText('Nodes that come back: 13').waitFor()
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'undo-preview')
  await restore(page, '13 nodes')
  await page.getByRole('link', { name: 'n0011' }).waitFor()
  assert.equal(await zk.get('/team/n0011'), 'old')
})

test('the undo takes the delete of one node, and not a larger one before it', async () => {
  await fill('/single', 30)
  await zk.delete('/single', { recursive: true })
  await zk.create('/single', 'second')
  const page = await openAsAdministrator('/single')
  await shownValue(page).getByText('second').waitFor()
  await deleteSelected(page)
  await button(page, 'Undo').click()
  await restore(page, '1 node')
  assert.deepEqual([await zk.get('/single'), await zk.children('/single')], ['second', []])
})

test('the undo brings back thousands of nodes after a client has created their parent again', async () => {
  await fill('/many', 2_000)
  const page = await openAsAdministrator('/many')
  await deleteSelected(page, { isRecursive: true })
  await zk.create('/many', '')
  await button(page, 'Undo').click()
  await button(undoDialog(page), 'Restore').click()
  await undoDialog(page)
    .getByText(/^Restored/)
    .waitFor()
  await zk.sync('/')
  assert.equal(await zk.allChildrenNumber('/many'), 2_000)
})

test('a delete that ends after its dialog was closed offers the undo, and leaves the page alone', async () => {
  await zk.create('/slow')
  const page = await open('tree?path=/slow')
  const released = Promise.withResolvers<void>()
  await page.route(/v1\/node.*recursive/, (route) => released.promise.then(() => route.continue()))
  await button(page, 'Delete').click()
  await button(page.getByRole('dialog'), 'Delete').click()
  await page.keyboard.press('Escape')
  await goTo(page, '/zookeeper')
  released.resolve()
  await button(page, 'Undo').waitFor()
  assert.match(page.url(), /path=\/zookeeper$/)
})

test("a deleted node's page offers the undo, or says why it cannot work", async () => {
  await fill('/gone/part', 2)
  await zk.delete('/gone', { recursive: true })
  await zk.delete(await zk.create('/worker', '', { ephemeral: true }))
  const page = await openAsAdministrator('/gone/part')
  await page.getByText('Its parent does not exist either').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'deleted-node')
  await page.getByRole('link', { name: '/gone', exact: true }).click()
  await page.getByText('Its parent does not exist either').waitFor({ state: 'detached' })
  await button(page, 'Undo the delete').click()
  await restore(page, '4 nodes')
  for (const [path, reason] of [
    ['/worker', 'An ephemeral node cannot be brought back'],
    ['/never', 'The history has no delete of this node'],
  ] as const) {
    await goTo(page, path)
    await page.getByText('No name or value matches').waitFor()
    await button(page, 'Undo the delete').click()
    await undoDialog(page).getByText(reason).waitFor()
    await page.keyboard.press('Escape')
  }
})

test('the undo says that a delete is older than the history', async () => {
  const page = await openAsAdministrator('/ancient')
  const beginsAt = { zxid: '0x100000001', timeMs: Date.UTC(2020, 5, 15) }
  await page.route(/v1\/history/, (route) =>
    route.fulfill({ json: { path: '/ancient', entries: [], next: null, beginsAt } }),
  )
  await button(page, 'Undo the delete').click()
  await undoDialog(page)
    .getByText(/history begins at 2020-06-1.*only a backup/)
    .waitFor()
})

test('the undo says that the history is turned off', async (t) => {
  const { url, stop } = await startStandalone(['quorate.history.maxSizeMb=0'])
  t.after(stop)
  const page = await ui.open(`${url}#/tree?path=/gone`)
  await button(page, 'Undo the delete').click()
  await undoDialog(page).getByText('This server keeps no history').waitFor()
})

test('5,000 children can be filtered and sorted, and Back restores the list', async () => {
  await fill('/wide', 5_000)
  const page = await open('tree?path=/wide')
  const filter = page.getByLabel('Filter the children')
  const links = page.getByRole('table').first().getByRole('link')
  await page.getByText('1–25 of 5,000').waitFor()
  await filter.fill('N12')
  await page.getByText('1–25 of 100').waitFor()
  await page.getByText('Descending').click()
  await links.getByText('n1299').waitFor()
  await button(page, 'Next').click()
  await page.getByText('26–50 of 100').waitFor()
  await item(page, 'wide').click()
  await item(page, 'n1299').and(page.locator('[aria-posinset="1"][aria-setsize="100"]')).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'children')
  await assertFitsNarrowWindow(page, 'children')

  await links.getByText('n1274').click()
  await untilCursorAt(page, 'n1274')
  assert.equal(await item(page, 'n1274').getAttribute('aria-posinset'), '26')
  await page.goBack()
  await page.getByText('26–50 of 100').waitFor()
  assert.deepEqual([await filter.inputValue(), await links.first().innerText()], ['N12', 'n1274'])
  await filter.fill('absent')
  await page.getByText('No name matches').waitFor()
  await goTo(page, '/wide/n4000')
  await untilCursorAt(page, 'n4000')
  assert.equal(await item(page, 'n4000').getAttribute('aria-posinset'), '4001')
})

test('Usage by bytes lists all top-level subtrees beside a large one', async () => {
  await fill('/usage/large', 400, 'v'.repeat(100))
  for (const name of 'abcdefg') await zk.create(`/usage/${name}`, name)
  const page = await open('usage?path=/usage&sort=bytes')
  await page.getByRole('table').getByText('/usage/large').waitFor()
  assert.equal(await page.getByRole('table').getByRole('link').count(), 9)
  await screenshot(page, 'usage-skewed')
})

test('Escape closes an untouched form, and asks before it discards a typed value', async () => {
  await zk.create('/forms')
  const page = await open('tree?path=/forms')
  const form = page.getByRole('dialog', { name: 'Create a node' })
  const question = page.getByRole('dialog', { name: 'Discard your changes?' })
  await button(page, 'New child').click()
  await form.getByLabel('Name').pressSequentially('x')
  await page.keyboard.press('Backspace')
  await page.keyboard.press('Escape')
  await form.waitFor({ state: 'detached' })

  await button(page, 'New child').click()
  await form.getByLabel('Value').fill('typed')
  // A browser by itself closes a dialog at the second Escape in a row.
  for (const state of ['visible', 'detached', 'visible', 'detached', 'visible'] as const) {
    await page.keyboard.press('Escape')
    await question.waitFor({ state })
  }
  await assertAccessible(page)
  await screenshot(page, 'discard')
  await button(question, 'Keep editing').click()
  assert.equal(await form.getByLabel('Value').inputValue(), 'typed')
  await button(form, 'Close').click()
  await button(question, 'Discard').click()
  await form.waitFor({ state: 'detached' })
  await button(page, 'New child').and(page.locator(':focus')).waitFor()

  await button(page, 'Edit ACL').click()
  await button(page, 'Add entry').click()
  await page.keyboard.press('Escape')
  await button(question, 'Discard').click()
  await page.getByRole('button', { name: /^Edit( value)?$/ }).click()
  await page.getByLabel('Draft').fill('draft')
  await page.keyboard.press('Escape')
  assert.equal(await page.getByLabel('Draft').inputValue(), 'draft')
})

test('the search finds a value that begins with a slash, also if it is the path of a node', async () => {
  await zk.create('/find/file', '/var/log/app', { createParents: true })
  await zk.create('/find/link', '/find/file')
  const page = await open('tree?path=/find')
  const results = page.getByRole('list', { name: 'Search results' })
  await goTo(page, '/var/log')
  await results.getByText('/var/log/app').waitFor()
  await screenshot(page, 'search-slash')
  await goTo(page, '/find/file')
  await untilCursorAt(page, 'file')
  await page.getByLabel('Search, or go to a path').fill('/find/file')
  await button(page, 'Search').click()
  await results.getByText('/find/link').waitFor()
})
