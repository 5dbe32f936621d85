/** The list of children, coloured values, and the export, import and copy of a subtree. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import type { Locator, Page } from 'playwright-core'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  startStandalone,
} from './harness.ts'
import { button, openNode, shownValue, withClient } from './tree-steps.ts'

export function subtreeCases(shared: () => Shared): void {
  test('a parent lists its children with their owners', withClient(shared, children))
  test('YAML and XML are coloured, and stay text', withClient(shared, colours))
  test('a subtree is exported, and imported over a changed one', withClient(shared, roundTrip))
  test('a user without permission can neither export nor copy', withClient(shared, denied))
  test('a subtree is copied while a member is down', () => memberDown(shared()))
  test('a parent with 100,000 children is listed, searched and copied', () => wide(shared()))
}

async function preview(page: Page, action: 'Copy' | 'Import', target?: string): Promise<Locator> {
  const dialog = page.getByRole('dialog')
  if (action === 'Copy') await button(page, action).click()
  if (target !== undefined) await dialog.getByLabel('New path of the subtree').fill(target)
  await button(dialog, 'Preview').click()
  return dialog
}

async function children(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.addAuth('digest', 'owner:secret')
  await zk.create('/registry/<b>web', 'four', { ephemeral: true, createParents: true })
  await zk.create('/registry/private', 'hidden', { acl: creatorAcl })
  const page = await openNode(shared, '/registry')
  const table = page.getByRole('table', { name: 'Children' })
  const id = `0x${zk.sessionId!.toString(16)}`
  await table.getByRole('row', { name: new RegExp(`^<b>web 4 B 0 ${id} \\d{4}-`) }).waitFor()
  await table.getByRole('row', { name: /^private – – Not readable/ }).waitFor()
  await zk.create('/registry/later')
  await table.getByRole('row', { name: /^later/ }).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'children')
  await assertFitsNarrowWindow(page, 'children')
}

async function colours(shared: Shared, zk: ZooKeeper): Promise<void> {
  for (const [name, value, coloured] of [
    ['yaml', '# The shop\nshop:\n  title: "<img src=x>"\n  replicas: 3\n', 'replicas:'],
    ['xml', '<?xml version="1.0"?>\n<script a="1">alert(1)</script><!-- note -->', 'a'],
  ] as const) {
    await zk.create(`/${name}`, value)
    const page = await openNode(shared, `/${name}`)
    await shownValue(page).locator('.hljs-attr').getByText(coloured, { exact: true }).waitFor()
    assert.equal(await shownValue(page).textContent(), value)
    await assertAccessible(page)
    await screenshot(page, name)
  }
}

async function roundTrip(shared: Shared, zk: ZooKeeper): Promise<void> {
  for (const name of ['<i>same', 'changed', 'deleted'])
    await zk.create(`/depot/${name}`, name, { createParents: true })
  await zk.create('/depot/member', '', { ephemeral: true })
  const page = await openNode(shared, '/depot')
  await button(page, 'Export').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Left out 1 ephemeral node.').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'export')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(dialog, 'Download').click(),
  ])
  const buffer = readFileSync(await download.path())
  assert.deepEqual(
    [download.suggestedFilename(), JSON.parse(String(buffer)).nodes.length],
    ['depot.json', 4],
  )

  await zk.set('/depot/changed', 'newer')
  await zk.delete('/depot/deleted')
  await button(page, 'Import').click()
  const file = { name: 'depot.json', mimeType: 'application/json' }
  await dialog.getByLabel('File').setInputFiles({ ...file, buffer: buffer.subarray(0, -30) })
  await preview(page, 'Import', '/depot')
  await dialog.getByText('IMPORT_FILE_INVALID').waitFor()
  await dialog.getByLabel('File').setInputFiles({ ...file, buffer })
  await preview(page, 'Import')
  await dialog.getByText('This creates 1 of 4 nodes').waitFor()
  await dialog.getByText('/depot/changed (value)').waitFor()
  assert.equal(await zk.exists('/depot/deleted'), null)
  await dialog.getByRole('radio', { name: 'Overwrite them' }).check()
  await assertAccessible(page)
  await screenshot(page, 'import')
  await assertFitsNarrowWindow(page, 'import')
  await button(dialog, 'Import').click()
  await page.getByText('Created 1 node and overwrote 1').waitFor()
  assert.deepEqual(
    [await zk.get('/depot/changed'), await zk.get('/depot/deleted')],
    ['changed', 'deleted'],
  )
}

async function denied(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.addAuth('digest', 'owner:secret')
  await zk.create('/vault/open', 'value', { createParents: true })
  await zk.create('/vault/closed', 'value', { acl: creatorAcl })
  const page = await openNode(shared, '/vault')
  await button(page, 'Export').click()
  await page.getByRole('dialog').getByText('Cannot export /vault/closed').waitFor()
  assert.ok(await button(page, 'Download').isDisabled())
  await screenshot(page, 'export-denied')

  const open = await openNode(shared, '/vault/open')
  const dialog = await preview(open, 'Copy', '/vault/closed/copy')
  await button(dialog, 'Copy').click()
  await dialog.getByText('after creating 0 nodes').waitFor()
  await screenshot(open, 'copy-denied')
  assert.deepEqual(await zk.children('/vault/closed'), [])
}

async function memberDown({ ui }: Shared): Promise<void> {
  await using ensemble = await startEnsemble(3, { admin: true })
  const zk = await ensemble.client()
  await zk.create('/app/config', 'value', { createParents: true })
  await ensemble.members[2]!.kill()
  await ensemble.settled()
  const page = await ui.open(`${ensemble.members[0]!.adminUrl}/#/tree?path=/app`)
  const dialog = await preview(page, 'Copy')
  await dialog.getByText('This creates 2 of 2 nodes').waitFor()
  await screenshot(page, 'copy')
  await button(dialog, 'Copy').click()
  await page.getByRole('link', { name: 'config' }).and(page.locator('[href*="app-copy"]')).waitFor()
  await zk.sync('/')
  assert.equal(await zk.get('/app-copy/config'), 'value')
  await page.close()
}

async function wide({ ui }: Shared): Promise<void> {
  const { url, connectString, stop } = await startStandalone()
  await using _ = { [Symbol.asyncDispose]: stop }
  await using zk = new ZooKeeper(connectString)
  await zk.create('/wide')
  for (let start = 0; start < 100_000; start += 2_000) {
    const transaction = zk.transaction()
    for (let i = start; i < start + 2_000; i++)
      transaction.create(`/wide/n${String(i).padStart(6, '0')}`, 'value')
    await transaction.commit()
  }
  await zk.create('/wide/owned', '', { ephemeral: true })
  const page = await ui.open(`${url}#/tree?path=/wide`)
  page.setDefaultTimeout(180_000)
  await page.getByText('1–25 of 100,001').waitFor()
  await button(page, 'Next').click()
  await page.getByRole('table', { name: 'Children' }).getByText('n000025').waitFor()
  await screenshot(page, 'children-wide')

  const dialog = await preview(page, 'Copy')
  await dialog.getByText('This creates 100,001 of 100,001 nodes').waitFor()
  await button(dialog, 'Copy').click()
  await page.getByText('Created 100,001 nodes').waitFor()
  assert.equal((await zk.exists('/wide-copy'))!.numChildren, 100_000)

  await page.goto(`${url}#/sessions?search=/wide`)
  await page.getByRole('heading', { name: '1 session' }).waitFor()
  await page.getByRole('link', { name: `0x${zk.sessionId!.toString(16)}` }).waitFor()
  await page.close()
}
