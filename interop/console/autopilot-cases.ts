/** The autopilot page, on an ensemble in this process. */
import { test } from 'node:test'
import { startEnsemble } from '@quorate/testkit'
import { assertAccessible, assertFitsNarrowWindow, screenshot, type Shared } from './harness.ts'

export function autopilotCases(shared: () => Shared): void {
  test('the autopilot page says when autopilot is off', async () => {
    const { ui, standalone } = shared()
    const page = await ui.open(`${standalone.url}#/autopilot`)
    await page.getByText('Autopilot is off').waitFor()
    await page.getByText('A standalone server has no members').waitFor()
  })
  test('the autopilot page shows a promotion, a failed voter and a lost quorum', () =>
    failures(shared()))
}

async function failures({ ui }: Shared): Promise<void> {
  const settings = {
    // A member counts as unhealthy after two silent ticks.
    tickTime: 2_000,
    'quorate.autopilot': 'true',
    'quorate.autopilot.stableAfterMs': 0,
    'quorate.zone': 'eu-west-1a',
  }
  await using ensemble = await startEnsemble(2, { observers: 2, admin: true, settings })
  const page = await ui.open(`${ensemble.members[3]!.adminUrl}/#/autopilot`)
  await page.getByText('Steady', { exact: true }).waitFor()
  const decision = page.getByRole('list', { name: 'Decisions' }).getByRole('listitem')
  await decision.filter({ hasText: /Promote server [34].*caught up/ }).waitFor()
  await screenshot(page, 'autopilot-steady')

  // Server 4 serves the page, so it must outlive both of these.
  const [first, second] = ensemble.members
  const lost = (await ensemble.leader()) === first ? second! : first!
  await lost.kill()
  await page.getByText('A voter is unhealthy').waitFor()
  const row = new RegExp(`Server ${lost.id} 127.0.0.1:\\d+ Voter eu-west-1a Unhealthy`)
  await page.getByRole('row', { name: row }).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'autopilot-degraded')
  await assertFitsNarrowWindow(page, 'autopilot-degraded')

  await (lost === first ? second! : first!).kill()
  await page.getByText("The leader's view is not available").waitFor()
  await screenshot(page, 'autopilot-no-leader')
  await page.close()
}
