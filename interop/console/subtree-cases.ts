/** The list of children, coloured values, and a parent with very many children. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  startStandalone,
} from './harness.ts'
import { button, openNode, preview, shownValue, withClient } from './tree-steps.ts'

export function subtreeCases(shared: () => Shared): void {
  test('a parent lists its children with their owners', withClient(shared, children))
  test('YAML and XML are coloured, and stay text', withClient(shared, colours))
  test('a parent with 100,000 children is listed, searched and copied', () => wide(shared()))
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
