/** The History tab of a node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { digestId, Perms, type ZooKeeper } from '@quorate/client'
import type { Locator, Page } from 'playwright-core'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'
import { button, openNode, shownValue, withClient } from './tree-steps.ts'

export function historyCases(shared: () => Shared): void {
  test(
    'a value is changed three times, compared, and restored with a version check',
    withClient(shared, restore),
  )
  test(
    'a deleted node is restored with a chosen ACL, unless it was ephemeral',
    withClient(shared, recreate),
  )
}

function config(replicas: number): string {
  return JSON.stringify({ name: '<img src=x>\u202e', replicas, zone: 'a' })
}

/** The removed and the added lines of the difference in `scope`. */
async function assertDiff(
  scope: Page | Locator,
  label: string,
  expected: readonly string[],
): Promise<void> {
  const diff = scope.getByRole('group', { name: label })
  await diff.waitFor()
  const lines = [await diff.locator('del').innerText(), await diff.locator('ins').innerText()]
  assert.deepEqual(
    lines.map((line) => line.trim()),
    expected,
  )
}

async function restore(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/versioned', config(1))
  const page = await openNode(shared, '/versioned')
  await signIn(page, '<b>ann', 'secret')
  await button(page, 'Edit value').click()
  await page.getByLabel('Draft').fill(config(2))
  await button(page, 'Save').click()
  await button(page, 'Edit value').waitFor()
  await zk.set('/versioned', config(3))
  await page.getByRole('tab', { name: 'Details' }).press('ArrowRight')
  await page.getByRole('radio', { name: 'Version 2' }).waitFor()
  await zk.set('/versioned', config(4))
  await page.getByRole('heading', { name: 'Version 3 (current)' }).waitFor()
  await assertDiff(page, 'from version 2 to version 3', ['"replicas": 3,', '"replicas": 4,'])
  await page
    .getByRole('row', { name: /Version 1 .* digest:<b>ann from 127\.0\.0\.1.* 0x/ })
    .waitFor()
  await page.getByText('The retained history').waitFor()
  await page.getByLabel('Compare with').selectOption('3')
  await assertDiff(page, 'from version 0 to version 3', ['"replicas": 1,', '"replicas": 4,'])
  assert.equal(await page.locator('main :is(img, b)').count(), 0)
  await assertAccessible(page)
  await screenshot(page, 'history')
  await assertFitsNarrowWindow(page, 'history')

  await page.getByRole('radio', { name: 'Version 1' }).press('ArrowDown')
  await page.getByRole('heading', { name: 'Version 0' }).waitFor()
  await button(page, 'Restore this value').press('Enter')
  const dialog = page.getByRole('dialog')
  await assertDiff(dialog, 'What the restore changes', ['"replicas": 4,', '"replicas": 1,'])
  await zk.set('/versioned', config(5))
  await button(dialog, 'Restore').click()
  await dialog.getByRole('alert').getByText('Not restored: version conflict').waitFor()
  assert.equal(await zk.get('/versioned'), config(5))
  await screenshot(page, 'history-conflict')
  await button(dialog, 'Compare with version 4').click()
  await dialog.locator('del').getByText('"replicas": 5,').waitFor()
  await button(dialog, 'Restore').click()
  await page.getByRole('heading', { name: 'Version 5 (current)' }).waitFor()
  assert.equal(await zk.get('/versioned'), config(1))
}

async function recreate(shared: Shared, zk: ZooKeeper): Promise<void> {
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('ann:secret') } }]
  await zk.addAuth('digest', 'ann:secret')
  await zk.create('/lost', 'v0', { acl })
  await Promise.all(Array.from({ length: 55 }, (_, i) => zk.set('/lost', `v${i + 1}`)))
  await zk.delete('/lost')
  await zk.create('/lease', 'holder', { ephemeral: true })
  await zk.delete('/lease')

  const page = await openNode(shared, '/lost')
  await page.getByRole('link', { name: 'its earlier values' }).click()
  await page.getByText('You may not read this version.').waitFor()
  await signIn(page, 'ann', 'secret')
  await shownValue(page).getByText('v55').waitFor()
  await button(page, 'Show older changes').click()
  await page.getByRole('radio', { name: 'Created Version 0' }).waitFor()
  await button(page, 'Restore this value').click()
  const dialog = page.getByRole('dialog')
  assert.ok(await button(dialog, 'Restore').isDisabled())
  await dialog.getByLabel('Access').selectOption('Only me')
  await screenshot(page, 'history-recreate')
  await button(dialog, 'Restore').click()
  await page.getByRole('heading', { name: 'Version 55 (current)' }).waitFor()
  assert.deepEqual([await zk.get('/lost'), (await zk.getAcl('/lost')).acl], ['v55', acl])

  await page.goto(`${shared.standalone.url}#/tree?path=/lease&tab=history`)
  await page.getByText('The node was ephemeral.').waitFor()
  assert.ok(await button(page, 'Restore this value').isDisabled())
  await screenshot(page, 'history-ephemeral')
}
