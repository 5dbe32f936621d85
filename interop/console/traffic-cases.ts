/** The traffic and usage pages. */
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startServer } from '@quorate/testkit'
import type { Locator } from 'playwright-core'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'

export function trafficCases(shared: () => Shared): void {
  test('an administrator finds a busy client, limits it and removes the limit', () =>
    limitClient(shared()))
  test('the usage page draws the subtrees, and the keyboard opens one', () => usage(shared()))
}

async function limitClient({ ui }: Shared): Promise<void> {
  const settings = { 'DigestAuthenticationProvider.superDigest': digestId('admin:secret') }
  await using server = await startServer({ admin: true, settings })
  await using zk = new ZooKeeper(server.connectString, { name: '<b>billing' })
  await zk.addAuth('digest', 'alice:secret')
  await zk.create('/jobs/queue', '', { createParents: true })
  const loadUntil = async (shown: Locator): Promise<void> => {
    const waiting = shown.waitFor().then(() => true)
    do
      await Promise.allSettled(
        Array.from({ length: 10 }, () => zk.set('/jobs/queue', 'x'.repeat(2_000))),
      )
    while (!(await Promise.race([waiting, delay(20, false)])))
  }
  const page = await ui.open(`${server.adminUrl}/#/traffic`)
  await page.getByText('Only an administrator sees identities').waitFor()
  await signIn(page, 'admin', 'secret')
  const client = page
    .getByRole('table', { name: 'Busiest clients' })
    .getByRole('row', { name: '<b>billing digest:alice' })
  await loadUntil(client.filter({ hasText: '/jobs/queue' }))
  await client.getByRole('button', { name: 'Limit' }).click()
  await page.getByLabel('KiB per value').fill('1')
  await screenshot(page, 'traffic-limit')
  await page.getByRole('button', { name: 'Set the limit' }).click()
  await loadUntil(client.getByText('Over limit: identity digest:alice'))
  await screenshot(page, 'traffic')
  await assertAccessible(page)
  await assertFitsNarrowWindow(page, 'traffic')
  const limit = page
    .getByRole('table', { name: 'Limits' })
    .getByRole('row', { name: '1 KiB/value' })
  await limit.getByRole('button', { name: 'Remove' }).click()
  await page.getByRole('button', { name: 'Remove the limit' }).click()
  await page.getByText('No limits are set').waitFor()
  await page.close()
}

async function usage({ ui, standalone }: Shared): Promise<void> {
  await using zk = new ZooKeeper(standalone.connectString)
  const counts = { 'jobs/done': 120, 'jobs/queue': 40, '<b>locks/a': 50, 'config/flags': 20 }
  for (const [name, count] of Object.entries(counts)) {
    await zk.create(`/usage/${name}`, '', { createParents: true })
    await Promise.all(
      Array.from({ length: count }, (_, at) => zk.create(`/usage/${name}/${at}`, 'value')),
    )
  }
  const page = await ui.open(`${standalone.url}#/usage?path=/usage`)
  const picture = page.getByRole('group', { name: 'Nodes by subtree' })
  await picture.getByRole('link', { name: '<b>locks 52' }).waitFor()
  await screenshot(page, 'usage')
  await assertFitsNarrowWindow(page, 'usage')
  await picture.getByRole('link', { name: 'jobs 163' }).press('Enter')
  await page.getByRole('row', { name: '/usage/jobs/done 121 600 B' }).waitFor()
  await page.getByRole('radio', { name: 'Bytes' }).check()
  await page
    .getByRole('group', { name: 'Bytes by subtree' })
    .getByRole('link', { name: 'queue 200 B' })
    .waitFor()
}
