/** Browsing the tree. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import type { Page } from 'playwright-core'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
  startStandalone,
} from './harness.ts'
import { button, item, openNode, shownValue, untilCursorAt, withClient } from './tree-steps.ts'

export function treeCases(shared: () => Shared): void {
  test(
    'the tree follows a deep link, the keyboard, other clients and a search',
    withClient(shared, browse),
  )
  test(
    'a long list of children is read and rendered only where it is in view',
    withClient(shared, longList),
  )
  test(
    'a denied read shows nothing of the node until the user signs in',
    withClient(shared, deniedRead),
  )
  test(
    'markup and invisible characters in a path and a value are shown as text',
    withClient(shared, markup),
  )
  test('a read-only console offers no editing', () => readOnly(shared()))
}

async function browse(shared: Shared, zk: ZooKeeper): Promise<void> {
  const config = '{"pool":{"size":16,"hosts":["db1","db2"]},"id":12345678901234567890}'
  await zk.create('/shop/config/database', config, { createParents: true })
  await zk.create('/shop/workers/w1', 'idle', { createParents: true, ephemeral: true })
  const page = await openNode(shared, '/shop/config/database')
  await shownValue(page).getByText('"id": 12345678901234567890').waitFor()
  await untilCursorAt(page, 'database')
  assert.equal(await item(page, 'database').getAttribute('aria-level'), '4')
  await page.getByRole('tree').press('ArrowDown')
  await untilCursorAt(page, 'workers')
  await page.keyboard.press('ArrowRight')
  await item(page, 'w1').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'tree')
  await assertFitsNarrowWindow(page, 'tree')
  await page.keyboard.press('ArrowRight')
  await page.keyboard.press('Enter')
  await shownValue(page).getByText('idle').waitFor()

  await zk.set('/shop/workers/w1', 'busy')
  await zk.create('/shop/workers/w0')
  await shownValue(page).getByText('busy').waitFor()
  await item(page, 'w0').waitFor()
  await untilCursorAt(page, 'w1')
  await zk.delete('/shop/workers/w1')
  await page.getByText('This node does not exist').waitFor()
  await item(page, 'w1').waitFor({ state: 'detached' })

  await page.getByLabel('Search, or go to a path').fill('DB2')
  await page.keyboard.press('Enter')
  await page.getByRole('list', { name: 'Search results' }).getByRole('link').click()
  await shownValue(page).getByText('"db2"').waitFor()
  await screenshot(page, 'tree-search')
  await button(page, 'Back to the tree').click()
  await untilCursorAt(page, 'database')
}

async function longList(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.create('/queue')
  await Promise.all(
    Array.from({ length: 2_000 }, (_, index) => zk.create(`/queue/n${1_000 + index}`)),
  )
  await zk.create('/queue/n2500/inner')
  const page = await openNode(shared, '/queue/n2500/inner')
  await untilCursorAt(page, 'inner')
  assert.equal(await item(page, 'n2500').getAttribute('aria-posinset'), '1501')
  assert.equal(await item(page, 'n2500').getAttribute('aria-setsize'), '2000')
  assert.ok((await page.getByRole('treeitem').count()) < 60)
  await page.getByRole('tree').press('ArrowUp')
  await typeWhileLocating(page)
  await untilCursorAt(page, 'n1234')
  await page.keyboard.press('ArrowLeft')
  await untilCursorAt(page, 'queue')
  await zk.delete('/queue', { recursive: true })
  await item(page, 'queue').waitFor({ state: 'detached' })
}

/** Types `n1234`, the last two keys while the match for `n12` has no row yet. The events carry no pause, however slow the machine is. */
async function typeWhileLocating(page: Page): Promise<void> {
  const type = async (text: string): Promise<void> => {
    for (const key of text) await page.getByRole('tree').dispatchEvent('keydown', { key })
  }
  await page.evaluate(
    "Object.defineProperty(KeyboardEvent.prototype, 'timeStamp', { value: 0 }); undefined",
  )
  // This request asks for the position of n1200.
  const released = Promise.withResolvers<void>()
  await page.route(
    (url) => url.searchParams.get('after')?.startsWith('n120/') === true,
    (route) => released.promise.then(() => route.continue()),
  )
  await type('n12')
  await untilCursorAt(page, 'queue')
  await type('34')
  released.resolve()
}

async function deniedRead(shared: Shared, zk: ZooKeeper): Promise<void> {
  await zk.addAuth('digest', 'alice:secret')
  await zk.create('/private', 'for alice', { acl: creatorAcl })
  await zk.create('/private/plans')
  const page = await openNode(shared, '/private/plans')
  await item(page, 'Access denied').waitFor()
  await item(page, 'private').click()
  await page.getByRole('alert').getByText('NO_AUTH').waitFor()
  await screenshot(page, 'tree-denied')
  assert.doesNotMatch(await page.getByRole('main').innerText(), /for alice|plans/)
  await signIn(page, 'alice', 'secret')
  await shownValue(page).getByText('for alice').waitFor()
  await item(page, 'plans').waitFor()
  await button(page, 'Sign out').click()
  await item(page, 'plans').waitFor({ state: 'detached' })
  await shownValue(page).waitFor({ state: 'detached' })
}

async function markup(shared: Shared, zk: ZooKeeper): Promise<void> {
  const name = '<img src=x onerror=alert(1)> &amp;#?%41+'
  await zk.create(`/${name}\u202etxt`, '<script>alert(1)</script>\u001b\u2066')
  const page = await openNode(shared, '/')
  await page.getByRole('treeitem').getByText(`${name}U+202Etxt`).click()
  await page.getByRole('heading', { name }).waitFor()
  assert.equal(await shownValue(page).textContent(), '<script>alert(1)</script>U+001BU+2066')
  assert.equal(await page.locator('main :is(img, script)').count(), 0)
  assert.ok(!(await page.getByRole('main').textContent())!.includes('\u202e'))
  await screenshot(page, 'tree-markup')
}

async function readOnly({ ui }: Shared): Promise<void> {
  const standalone = await startStandalone(['quorate.admin.readOnly=true'])
  try {
    const page = await openNode({ ui, standalone }, '/zookeeper')
    await page.getByText('Editing is off').waitFor()
    await page.getByRole('heading', { name: 'Access control list' }).waitFor()
    assert.equal(await page.getByRole('button', { name: /Edit|Delete|New child/ }).count(), 0)
    await using zk = new ZooKeeper(standalone.connectString)
    await zk.create('/gone', 'last value')
    await zk.delete('/gone')
    await page.goto(`${standalone.url}#/tree?path=/gone&tab=history`)
    await shownValue(page).getByText('last value').waitFor()
    assert.equal(await page.getByRole('button', { name: 'Restore' }).count(), 0)
    await page.close()
  } finally {
    await standalone.stop()
  }
}
