/** The main jobs of the console, in the order of one visit. Each checks what a client of the ensemble sees. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { ZooKeeper } from '@quorate/client'
import { hasCode } from '@quorate/client/zookeeper-error'
import type { Locator, Page } from 'playwright-core'
import { until } from '../../harness/wait.ts'
import { password } from './deployments.ts'
import { signIn } from './harness.ts'
import { button, shownValue } from './tree-steps.ts'

export interface Visit {
  readonly page: Page
  readonly zk: ZooKeeper
  readonly hasApacheLeader: boolean
}

const childCount = 1_000
const shop = '/apps/shop'

/** Creates what the jobs work on. */
export async function seed(zk: ZooKeeper): Promise<void> {
  for (const path of ['/apps', shop, `${shop}/old`, '/apps/queue']) await zk.create(path, path)
  await zk.create(`${shop}/old/note`, 'first')
  await zk.set(`${shop}/old/note`, 'second')
  const transaction = zk.transaction()
  for (let at = 0; at < childCount; at++) transaction.create(`/apps/queue/job-${at}`, 'work')
  await transaction.commit()
  await zk.create('/apps/queue/worker', '', { ephemeral: true })
}

export const jobs: Readonly<Record<string, (visit: Visit) => Promise<void>>> = {
  'sign in': ({ page }) => signIn(page, 'admin', password),
  'create, edit and search nodes': editNodes,
  'delete a subtree, and undo that': undoDelete,
  'filter the children of a large parent': filterChildren,
  'export, import and copy': transfer,
  'see the servers, the timeline, the sessions and the usage': observe,
  'add a grant and a limit': restrict,
  'end a session': endSession,
}

async function go(page: Page, address: string): Promise<void> {
  await page.goto(new URL(`#/${address}`, page.url()).href)
}

async function openNode(page: Page, path: string): Promise<void> {
  await go(page, `tree?path=${path}`)
  await shownValue(page).getByText(path, { exact: true }).waitFor()
}

async function valueOf(zk: ZooKeeper, path: string): Promise<string | null> {
  await zk.sync(path)
  return await zk.get(path)
}

function row(page: Page, table: string, hasText: string): Locator {
  return page.getByRole('table', { name: table, exact: true }).getByRole('row').filter({ hasText })
}

async function editNodes({ page, zk }: Visit): Promise<void> {
  const dialog = page.getByRole('dialog')
  await openNode(page, shop)
  await button(page, 'New child').click()
  await dialog.getByLabel('Name').fill('config')
  await dialog.getByLabel('Value').fill('created')
  await button(dialog, 'Create').click()
  await shownValue(page).getByText('created').waitFor()
  await button(page, 'Edit value').click()
  await page.getByLabel('Draft').fill('edited')
  await button(page, 'Save').click()
  await shownValue(page).getByText('edited').waitFor()
  assert.equal(await valueOf(zk, `${shop}/config`), 'edited')

  // Only the stream of watches can report this change.
  await zk.set(`${shop}/config`, 'a needle')
  await shownValue(page).getByText('a needle').waitFor()
  await page.getByRole('search').getByRole('textbox').fill('needle')
  await page.keyboard.press('Enter')
  await page.getByRole('list', { name: 'Search results' }).getByText(`${shop}/config`).waitFor()
}

async function undoDelete({ page, zk, hasApacheLeader }: Visit): Promise<void> {
  const dialog = page.getByRole('dialog')
  await openNode(page, `${shop}/old`)
  await button(page, 'Delete').click()
  await dialog.getByLabel('to confirm').fill('delete')
  await button(dialog, 'Delete').click()
  await button(page, 'Undo').click()
  await dialog.getByText('This restores 2 nodes').waitFor()
  await button(dialog, 'Restore').click()
  await dialog.getByText('Restored 2 nodes').waitFor()
  if (hasApacheLeader)
    await dialog.getByText('cannot be put back, because the leader is Apache ZooKeeper').waitFor()
  assert.equal(await valueOf(zk, `${shop}/old/note`), 'second')
  await button(dialog, 'Close').click()
}

async function filterChildren({ page }: Visit): Promise<void> {
  await openNode(page, '/apps/queue')
  await page.getByText('1–25 of 1,001').waitFor()
  await page.getByLabel('Filter the children').fill('job-99')
  await row(page, 'Children', 'job-990').waitFor()
  await page.getByRole('radio', { name: 'Descending' }).check()
  const links = page.getByRole('table', { name: 'Children' }).getByRole('link')
  await links.first().getByText('job-999').waitFor()
  assert.equal(await links.count(), 11)
}

async function transfer({ page, zk, hasApacheLeader }: Visit): Promise<void> {
  const dialog = page.getByRole('dialog')
  const write = async (action: 'Import' | 'Copy', target: string): Promise<void> => {
    await dialog.getByLabel('New path of the subtree').fill(target)
    await button(dialog, 'Preview').click()
    await dialog.getByText('This creates 4 of 4 nodes').waitFor()
    if (hasApacheLeader && action === 'Import')
      await dialog.getByText('cannot be imported, because the leader is Apache ZooKeeper').waitFor()
    await button(dialog, action).click()
    await dialog.waitFor({ state: 'detached' })
    assert.equal(await valueOf(zk, `${target}/old/note`), 'second')
    await page
      .getByRole('link', { name: 'config' })
      .and(page.locator(`[href*="${target.slice(6)}"]`))
      .waitFor()
  }
  await openNode(page, shop)
  await button(page, 'Export').click()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(dialog, 'Download').click(),
  ])
  const buffer = readFileSync(await download.path())
  await button(page, 'Import').click()
  await dialog
    .getByLabel('File')
    .setInputFiles({ name: 'shop.json', mimeType: 'application/json', buffer })
  await write('Import', '/apps/imported')
  await button(page, 'Copy').click()
  await write('Copy', '/apps/copied')
}

async function observe({ page, zk, hasApacheLeader }: Visit): Promise<void> {
  await go(page, 'servers')
  for (const id of [1, 2, 3]) {
    const version = hasApacheLeader && id === 3 ? /ZooKeeper 3\./ : /Quorate \d/
    await row(page, 'Servers', `Server ${id}`).getByText(version).waitFor()
  }
  await row(page, 'Servers', 'Leader').waitFor()

  await go(page, 'timeline')
  await page
    .getByRole('list', { name: 'Server 2' })
    .getByText(/^(Follower|Leader) from/)
    .first()
    .waitFor()
  const events = page.getByRole('list', { name: 'Events' })
  await events.getByText(/^Server 2 .*started/).waitFor()
  if (hasApacheLeader) await page.getByText(/Events of server 3 .*Apache ZooKeeper/).waitFor()
  else
    await events
      .getByText(/leads in epoch/)
      .first()
      .waitFor()

  await go(page, 'sessions')
  if (hasApacheLeader) await page.getByText('or that runs Apache ZooKeeper').waitFor()
  const session = row(page, 'Sessions', `0x${zk.sessionId!.toString(16)}`)
  await session.getByText('Connected', { exact: true }).waitFor()
  await session.getByRole('link', { name: /^0x/ }).click()
  await row(page, 'Ephemeral nodes', '/apps/queue/worker').waitFor()

  await go(page, 'usage?path=/apps')
  await page.getByRole('row', { name: /^\/apps\/queue 1,002 / }).waitFor()
  if (hasApacheLeader) await page.getByText(/Server 3 .*watches.*Apache ZooKeeper/).waitFor()
}

async function restrict({ page, zk, hasApacheLeader }: Visit): Promise<void> {
  const dialog = page.getByRole('dialog')
  await go(page, 'access')
  await button(page, 'Add a grant').click()
  await dialog.getByLabel('Subject').fill('ip:10.1.0.0/16')
  await dialog.getByLabel('Path').fill(shop)
  await button(dialog, 'Add the grant').click()
  await row(page, 'Grants', shop).waitFor()
  if (hasApacheLeader) {
    await dialog.getByText(/Server 3 checks no .*grants, because it runs Apache/).waitFor()
    await button(dialog, 'Done').click()
  }

  await go(page, 'traffic')
  await button(page, 'Add a limit').click()
  await dialog.getByLabel('Subject').fill(shop)
  await dialog.getByLabel('KiB per value').fill('1')
  await button(dialog, 'Set the limit').click()
  if (hasApacheLeader) await page.getByText('Server 3 enforces no limits, because').waitFor()
  await row(page, 'Limits', '1 KiB/value').waitFor()
  if (hasApacheLeader) await page.getByText(/^Server 3 .*Apache ZooKeeper.*no limits/).waitFor()
  await until(() =>
    zk.set(shop, 'x'.repeat(2_000)).then(
      () => false,
      (error: unknown) => hasCode(error, 'QuotaExceeded'),
    ),
  )
}

async function endSession({ page, zk, hasApacheLeader }: Visit): Promise<void> {
  await go(page, `sessions?id=0x${zk.sessionId!.toString(16)}`)
  await button(page, 'End this session').click()
  await button(page, 'End the session').click()
  const outcome = hasApacheLeader
    ? 'it runs Apache ZooKeeper. Stop the client instead.'
    : 'Ended by an administrator'
  await page.getByText(outcome).waitFor()
}
