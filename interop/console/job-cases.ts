/** The firings of scheduled jobs in the Tree. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms, type ZooKeeper } from '@quorate/client'
import { oncePerFiring } from '@quorate/recipes'
import { assertAccessible, assertFitsNarrowWindow, screenshot, type Shared } from './harness.ts'
import { button, openNode, withClient } from './tree-steps.ts'

const day = (number: number): Date => new Date(Date.UTC(2026, 2, number))

export function jobCases(shared: () => Shared): void {
  test('a parent of jobs leads to their recent firings', withClient(shared, firings))
}

async function firings(shared: Shared, zk: ZooKeeper): Promise<void> {
  const markup = '<b>web</b>:7'
  const job = (name: string, id: string) =>
    oncePerFiring(zk, `/scheduled/${name}`, { id, noOverlap: true })
  for (let number = 1; number <= 9; number++)
    await job('report', 'web-1:41').run(day(number), () => {})
  await assert.rejects(job('report', markup).run(day(10), () => Promise.reject(new Error('fails'))))
  await job('report', 'web-2:52').claim(day(11))
  const details = { startedAtMs: day(1).getTime(), durationMs: 90_000, attempts: 2 }
  const failed = { key: day(1), id: 'db:9', outcome: 'failed', reason: 'exit code 3', claim: 'x' }
  const record = JSON.stringify({ version: 1, firings: [{ ...failed, ...details }] })
  await zk.create('/scheduled/backup/firings', record, { createParents: true })
  await job('secret', 'hidden:1').run(day(1), () => {})
  await zk.setAcl('/scheduled/secret/firings', [
    { perms: Perms.write, id: { scheme: 'world', id: 'anyone' } },
  ])

  const page = await openNode(shared, '/scheduled')
  const jobs = page.getByRole('table', { name: 'Scheduled jobs' })
  const table = page.getByRole('table', { name: 'Recent firings' })
  await jobs.getByRole('row', { name: /^secret Not readable/ }).waitFor()
  await jobs.getByRole('row', { name: /^report Unfinished .* web-2:52 / }).waitFor()
  await screenshot(page, 'jobs')
  await jobs.getByRole('link', { name: 'backup' }).click()
  const failedRow = /^Failed exit code 3, attempt 2 2026-.* 1 min 30 s db:9$/
  await table.getByRole('row', { name: failedRow }).waitFor()
  await screenshot(page, 'failed-firing')
  await page.goBack()

  await job('report', 'web-3:63').run(day(12), async () => {
    await jobs.getByRole('link', { name: 'report' }).click()
    for (const name of [/^Running .* web-3:63$/, /^Unfinished .* web-2:52$/])
      await table.getByRole('row', { name }).waitFor()
    await table
      .getByRole('row', { name: /^Failed/ })
      .getByText(markup)
      .waitFor()
    await assertAccessible(page)
    await screenshot(page, 'firings')
    await assertFitsNarrowWindow(page, 'firings')
  })
  await table.getByRole('row', { name: /^Succeeded .* web-3:63$/ }).waitFor()
  await button(page, 'Next').click()
  await table.getByText(day(1).toISOString()).waitFor()

  await page
    .getByRole('table', { name: 'Children' })
    .getByRole('link', { name: 'firings', exact: true })
    .click()
  await table.getByText(day(12).toISOString()).waitFor()
}
