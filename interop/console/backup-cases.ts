/** The backups on the overview. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { scratchDirectory } from '../../harness/scratch.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
  startStandalone,
} from './harness.ts'

export function backupCases(shared: () => Shared): void {
  test('the overview shows the last backup, and an administrator takes another', async (context) => {
    const { url, stop } = await startStandalone([
      `quorate.backup.dir=${join(scratchDirectory('console'), 'backups')}`,
      `DigestAuthenticationProvider.superDigest=${digestId('admin:secret')}`,
    ])
    context.after(stop)
    const page = await shared().ui.open(url)
    const path = page.locator('code', { hasText: '/history-' })
    const before = await path.innerText()
    await signIn(page, 'admin', 'secret')
    await page.getByRole('button', { name: 'Take a backup' }).click()
    await page.getByRole('button', { name: 'Back up' }).click()
    await page.getByText('The backup is verified').waitFor()
    assert.match(await path.filter({ hasNotText: before }).innerText(), /\/backups\/history-/)
    await screenshot(page, 'backups')
    await assertFitsNarrowWindow(page, 'backups')

    await page.getByRole('button', { name: 'Restorable times' }).click()
    const rows = page
      .getByRole('table', { name: 'Backups' })
      .getByRole('row', { name: /-server0$/ })
    await rows.nth(1).waitFor()
    assert.match(await rows.last().innerText(), /^\d{4}-.*\t\d{4}-/)
    await assertAccessible(page)
    await screenshot(page, 'backup-list')
    await assertFitsNarrowWindow(page, 'backup-list')
    await page.close()
  })
}
