/** The partitions page, on an ensemble in this process. */
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { startEnsemble, startServer } from '@quorate/testkit'
import { assertAccessible, assertFitsNarrowWindow, screenshot, type Shared } from './harness.ts'

export function partitionCases(shared: () => Shared): void {
  test('the partitions page says when partitioning is off', async () => {
    const { ui, standalone } = shared()
    const page = await ui.open(`${standalone.url}#/partitions`)
    await page.getByText('Partitioning is off').waitFor()
  })
  test('the partitions page shows groups, load, decisions and a failed server', () =>
    underLoad(shared()))
  test('a unit is moved after a confirmation', () => moveUnit(shared()))
}

/** One server with one data group, so that no election and no other move can interfere. */
async function moveUnit({ ui }: Shared): Promise<void> {
  const settings = { 'quorate.partitions': '/tenants/*', 'quorate.partitions.groups': 1 }
  await using server = await startServer({ admin: true, settings })
  await using zk = new ZooKeeper(server.connectString)
  await zk.create('/tenants/acme', '', { createParents: true })
  const page = await ui.open(`${server.adminUrl}/#/partitions`)
  const row = page.getByRole('table', { name: 'All units' }).getByRole('row', { name: 'acme' })
  await row.filter({ hasText: 'Group 1' }).getByRole('button', { name: 'Move' }).click()
  await page.getByLabel('Move to').selectOption('0')
  await screenshot(page, 'partitions-move')
  await page.getByRole('button', { name: 'Move the unit' }).click()
  await row.getByText(/^Root group stays until/).waitFor()
  await page.close()
}

async function underLoad({ ui }: Shared): Promise<void> {
  const settings = {
    'quorate.partitions': '/tenants/*',
    'quorate.partitions.groupsMax': 2,
    'quorate.partitions.groupNodeCount': 10,
    'quorate.partitions.balanceIntervalMs': 200,
  }
  await using ensemble = await startEnsemble(3, { admin: true, settings })
  const [serving, lost] = ensemble.members
  await using zk = new ZooKeeper(serving!.connectString)
  const units = ['acme', 'globex', 'initech', '<b>umbrella'].map((name) => `/tenants/${name}`)
  await zk.create('/tenants', '')
  for (const unit of units)
    for (const child of ['', '/config', '/locks', '/queue']) await zk.create(unit + child, 'value')

  const page = await ui.open(`${serving!.adminUrl}/#/partitions`)
  const decision = page.getByRole('list', { name: 'Decisions' }).getByRole('listitem')
  await decision.filter({ hasText: /Adding group 2 on servers 1, 2, 3\..*limit is 10/ }).waitFor()
  await decision.filter({ hasText: /Moving "\/tenants\/.* from group 1 to group 2/ }).waitFor()
  const all = page.getByRole('table', { name: 'All units' })
  await all.getByRole('link', { name: '/tenants/<b>umbrella' }).waitFor()
  await page.getByRole('row', { name: /Group 2 Serving Server \d 1 2 3 2 / }).waitFor()

  const busiest = page.getByRole('table', { name: 'Busiest units' })
  while (!(await busiest.getByRole('link', { name: units[0]! }).isVisible())) {
    // A transfer of a leadership may interrupt a write.
    await Promise.allSettled([0, 0, 0, 1, 1, 3].map((index) => zk.set(units[index]!, 'value')))
    await delay(20)
  }
  await screenshot(page, 'partitions')
  await assertAccessible(page)

  await lost!.kill()
  await page.getByRole('row', { name: /Group 1 Degraded .* 2 unreachable/ }).waitFor()
  await screenshot(page, 'partitions-degraded')
  await assertFitsNarrowWindow(page, 'partitions-degraded')
  await page.close()
}
