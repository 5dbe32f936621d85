/** Changing the tree. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import type { Page } from 'playwright-core'
import { assertAccessible, screenshot, type Shared } from './harness.ts'
import { button, item, openNode, shownValue, untilCursorAt, withClient } from './tree-steps.ts'

export function editCases(shared: () => Shared): void {
  test('an edit keeps line endings, large numbers and binary data', withClient(shared, edit))
  test('a version conflict keeps the draft and overwrites nothing', withClient(shared, conflict))
  test(
    'a node is created, and a subtree is deleted after a confirmation',
    withClient(shared, createAndDelete),
  )
  test('the ACL editor warns before a lockout, and detects a conflict', withClient(shared, editAcl))
}

async function save(page: Page): Promise<void> {
  await page.keyboard.press('Control+Enter')
  await button(page, 'Edit value').waitFor()
}

async function edit(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/edit/json', '{"id":9007199254740993,\r\n"rate":1.10}', { createParents: true })
  await zk.create('/edit/binary', Uint8Array.of(0, 0xff, 13), { codec: 'bytes' })
  const page = await openNode(shared, '/edit/json')
  await button(page, 'Edit value').click()
  await page.keyboard.type('x')
  await page.getByText('Invalid JSON').waitFor()
  assert.ok(await button(page, 'Save').isDisabled())
  await page.keyboard.press('Backspace')
  await button(page, 'Indent').click()
  await save(page)
  assert.equal(await zk.get('/edit/json'), '{\r\n  "id": 9007199254740993,\r\n  "rate": 1.10\r\n}')

  await item(page, 'binary').click()
  await shownValue(page).getByText('00 ff 0d').waitFor()
  await button(page, 'Edit value').click()
  await page.getByRole('radio', { name: 'Text' }).click()
  await page.getByText('edited only as hex').waitFor()
  assert.ok(await page.getByRole('radio', { name: 'Hex' }).isChecked())
  await page.getByLabel('Draft').fill('00 ff 0d 80')
  await save(page)
  assert.deepEqual([...(await zk.get('/edit/binary', { codec: 'bytes' }))!], [0, 0xff, 13, 0x80])
}

async function conflict(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/contended', 'first')
  const page = await openNode(shared, '/contended')
  await button(page, 'Edit value').click()
  await page.getByLabel('Draft').fill('mine')
  await zk.set('/contended', 'theirs')
  await button(page, 'Save').click()
  await page.getByRole('alert').getByText('Not saved: version conflict').waitFor()
  await page.getByRole('group', { name: 'Current value' }).getByText('theirs').waitFor()
  assert.equal(await zk.get('/contended'), 'theirs')
  await assertAccessible(page)
  await screenshot(page, 'tree-conflict')
  await item(page, 'zookeeper').click()
  await item(page, 'contended').click()
  assert.equal(await page.getByLabel('Draft').inputValue(), 'mine')
  await button(page, 'Base my draft on version 1').click()
  await save(page)
  assert.equal(await zk.get('/contended'), 'mine')
}

async function createAndDelete(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/scratch')
  const page = await openNode(shared, '/scratch')
  const dialog = page.getByRole('dialog')
  await button(page, 'New child').click()
  await dialog.getByLabel('Name').fill('note')
  await dialog.getByLabel('Value').fill('héllo')
  await screenshot(page, 'tree-create')
  await button(dialog, 'Create').click()
  await untilCursorAt(page, 'note')
  assert.equal(await zk.get('/scratch/note'), 'héllo')

  await page.getByRole('link', { name: 'scratch' }).click()
  await page
    .getByText('This node has no value.')
    .or(page.getByText('The value is empty.'))
    .waitFor()
  await button(page, 'Delete').click()
  await dialog.getByText('and 1 descendant').waitFor()
  assert.ok(await button(dialog, 'Delete').isDisabled())
  await dialog.getByText('can bring back nodes that are not ephemeral').waitFor()
  await dialog.getByLabel('to confirm').fill('delete')
  await screenshot(page, 'tree-delete')
  await page.keyboard.press('Enter')
  await item(page, 'scratch').waitFor({ state: 'detached' })
  assert.equal(await zk.exists('/scratch'), null)
}

async function editAcl(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/guarded')
  const page = await openNode(shared, '/guarded')
  const dialog = page.getByRole('dialog')
  await button(page, 'Edit ACL').click()
  await dialog.getByLabel('admin', { exact: true }).uncheck()
  await dialog.getByText('You may lock yourself out').waitFor()
  assert.ok(await button(dialog, 'Save ACL').isDisabled())
  await dialog.getByLabel('I accept losing access').check()
  await zk.setAcl('/guarded', (await zk.getAcl('/guarded')).acl)
  await button(dialog, 'Save ACL').click()
  await dialog.getByText('Not saved. Another client has changed the ACL').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'tree-acl')
  await button(dialog, 'Base my draft on this ACL').click()
  await button(dialog, 'Save ACL').click()
  await dialog.waitFor({ state: 'detached' })
  assert.deepEqual(
    (await zk.getAcl('/guarded')).acl.map(({ perms }) => perms),
    [15],
  )
}
