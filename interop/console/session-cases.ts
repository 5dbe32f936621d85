/** The sessions and locks pages. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { assertAccessible, assertFitsNarrowWindow, screenshot, type Shared } from './harness.ts'
import { withClient } from './tree-steps.ts'

export function sessionCases(shared: () => Shared): void {
  test(
    'a lock leads to the session of its holder, and to the cause of its end',
    withClient(shared, lockAndSession),
  )
  test(
    "sessions are found by address and path, and the console's own come last",
    withClient(shared, search),
  )
}

async function lockAndSession({ ui, standalone }: Shared, zk: ZooKeeper): Promise<void> {
  await using holder = new ZooKeeper(standalone.connectString)
  await new Mutex(holder, '/locks/report', { id: '<b>worker 1</b>' }).acquire()
  await holder.exists('/locks', { watch: true })
  const acquired = new Mutex(zk, '/locks/report', { id: 'worker 2' }).acquire()
  const page = await ui.open(`${standalone.url}#/locks`)
  const holderRow = page.getByRole('row', { name: /^Holder/ })
  await page.getByRole('row', { name: /^Waiter 1.*worker 2/ }).waitFor()
  assert.match(await holderRow.innerText(), /<b>worker 1<\/b>/)
  await assertAccessible(page)
  await screenshot(page, 'locks')

  const link = holderRow.getByRole('link', { name: /^0x/ })
  const id = await link.innerText()
  await link.click()
  await page.getByRole('table', { name: 'Ephemeral nodes' }).getByText('/locks/report/').waitFor()
  await page.getByRole('table', { name: 'Watches' }).getByText('/locks', { exact: true }).waitFor()
  await screenshot(page, 'session')
  await assertFitsNarrowWindow(page, 'session')
  await holder.close()
  await acquired
  await page.getByText('Closed by the client', { exact: true }).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'session-ended')
  await page.getByRole('link', { name: 'All sessions' }).click()
  await page.getByRole('radio', { name: 'All ended' }).click()
  await page.getByRole('row', { name: id }).getByText('Closed by the client').waitFor()
  await screenshot(page, 'sessions')
  await page.getByRole('link', { name: 'Locks' }).click()
  await holderRow.getByText('worker 2').waitFor()
}

async function search({ ui, standalone }: Shared, zk: ZooKeeper): Promise<void> {
  // This opens the console's session before the client's.
  const page = await ui.open(`${standalone.url}#/tree`)
  await page.getByRole('heading', { name: 'Stat' }).waitFor()
  await zk.create('/found/here', '', { ephemeral: true, createParents: true })
  const id = `0x${zk.sessionId!.toString(16)}`
  await page.getByRole('link', { name: 'Sessions' }).click()
  const rows = page.getByRole('table', { name: 'Sessions' }).getByRole('row')
  await rows.filter({ hasText: id }).waitFor()
  assert.match(await rows.last().innerText(), /Console/)
  await screenshot(page, 'sessions-console')

  const address = await rows.filter({ hasText: id }).locator('code').innerText()
  const find = async (text: string): Promise<void> => {
    await page.getByRole('search').getByRole('textbox').fill(text)
    await page.keyboard.press('Enter')
  }
  for (const text of [address, '/found']) {
    await find('nobody')
    await page.getByText('No session matches').waitFor()
    await find(text)
    await page.getByRole('heading', { name: '1 session' }).waitFor()
    await rows.filter({ hasText: id }).waitFor()
  }
  await assertAccessible(page)
  await screenshot(page, 'sessions-search')
  await find(id)
  await page.getByRole('table', { name: 'Ephemeral nodes' }).getByText('/found/here').waitFor()
}
