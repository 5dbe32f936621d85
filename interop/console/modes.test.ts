/** One tour of the console's main jobs, in each kind of deployment of three servers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { Page } from 'playwright-core'
import {
  behindProxy,
  type Deployment,
  overHttps,
  withApacheLeader,
  withPartitions,
} from './deployments.ts'
import { ConsoleBrowser, screenshot } from './harness.ts'
import { jobs, seed } from './tour.ts'
import { button } from './tree-steps.ts'

let ui: ConsoleBrowser

before(async () => {
  ui = await ConsoleBrowser.start()
})
after(() => ui.stop())

for (const [name, deploy] of [
  ['over HTTPS with a client certificate', overHttps],
  ['behind a proxy that balances over the members', behindProxy],
  ['with partitions', withPartitions],
  ['with a leader that runs Apache ZooKeeper', withApacheLeader],
] as const)
  test(`the main jobs work ${name}`, async (t) => {
    await using deployment = await deploy()
    await using zk = new ZooKeeper(deployment.ensemble.member(2).address, { onExpired: 'end' })
    await seed(zk)
    await using page = await ui.open(deployment.url, deployment.browser)
    for (const [job, run] of Object.entries(jobs))
      await t.test(job, async () => {
        await run({ page, zk, hasApacheLeader: deploy === withApacheLeader })
        await screenshot(page, `${deploy.name}-${job.split(/\W/, 1)[0]}`)
        ui.assertNoProblems()
      })
    if (deploy === behindProxy)
      await t.test('drain no other server than the one that the dialog names', () =>
        drain(page, deployment),
      )
  })

async function drain(page: Page, { url, ensemble, ports }: Deployment): Promise<void> {
  await page.goto(`${url}#/overview`)
  await button(page, 'Drain this server').click()
  const dialog = page.getByRole('dialog')
  const title = await dialog.getByRole('heading').innerText()
  const named = ensemble.members.find(({ address }) => title.includes(address))!
  const other = `http://127.0.0.1:${ports[named.id % 3]}`
  // The proxy chooses the member by the order of all requests, so the test makes the unlucky choice itself.
  await page.route(/v1\/drain\?/, async (route) => {
    const response = await route.fetch({
      url: route.request().url().replace(url, `${other}/`),
      headers: { ...(await route.request().allHeaders()), 'sec-fetch-site': 'same-origin' },
    })
    await route.fulfill({ response })
  })
  await button(dialog, 'Drain').click()
  await dialog.getByText(`not ${named.id}. Use that server's own address.`).waitFor()
  assert.equal((await page.request.get(`${other}/readyz`)).status(), 200)
  ui.assertNoProblems(/421/)
}
