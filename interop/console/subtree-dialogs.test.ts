/** The export, import and copy of a subtree, on three servers. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, afterEach, before, test } from 'node:test'
import { creatorAcl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import type { Locator, Page } from 'playwright-core'
import { type Deployment, password, startThreeServers } from './deployments.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  ConsoleBrowser,
  screenshot,
  signIn,
} from './harness.ts'
import { button, preview } from './tree-steps.ts'

const readAcl = [{ ...openAcl[0]!, perms: Perms.read }]

let ui: ConsoleBrowser
let servers: Deployment

before(async () => {
  ui = await ConsoleBrowser.start()
  servers = await startThreeServers()
})
afterEach(async () => {
  await ui.closePages()
  ui.assertNoProblems()
})
after(() => Promise.all([ui.stop(), servers[Symbol.asyncDispose]()]))

for (const [title, body] of [
  ['a subtree is exported, and imported over a changed one', roundTrip],
  ['a user with partial rights exports and copies a part', partialRights],
  ['a preview refuses a copy that cannot succeed', impossible],
  ['a copy overwrites only what its preview showed', colleague],
  ['a copy that ends in the background leaves the page alone', background],
  ['a preview refuses a copy into a read-only grant', readOnlyGrant],
  // The member stays down, so this test is the last.
  ['a subtree is copied while a member is down', memberDown],
] as const)
  test(title, async () => {
    // The client shares its server with the console, so each sees the other's writes at once.
    await using zk = new ZooKeeper(servers.ensemble.member(1).address)
    await body(zk)
  })

function openNode(path: string): Promise<Page> {
  return ui.open(`${servers.url}#/tree?path=${path}`)
}

async function roundTrip(zk: ZooKeeper): Promise<void> {
  for (const name of ['<i>same', 'changed', 'deleted'])
    await zk.create(`/depot/${name}`, name, { createParents: true })
  await zk.create('/depot/member', '', { ephemeral: true })
  const page = await openNode('/depot')
  await button(page, 'Export').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Left out 1 ephemeral node.').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'export')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(dialog, 'Download').click(),
  ])
  const buffer = readFileSync(await download.path())
  assert.deepEqual(
    [download.suggestedFilename(), JSON.parse(String(buffer)).nodes.length],
    ['depot.json', 4],
  )

  await zk.set('/depot/changed', 'newer')
  await zk.delete('/depot/deleted')
  await button(page, 'Import').click()
  const file = { name: 'depot.json', mimeType: 'application/json' }
  await dialog.getByLabel('File').setInputFiles({ ...file, buffer: buffer.subarray(0, -30) })
  await preview(page, 'Open', '/depot')
  await dialog.getByText('IMPORT_FILE_INVALID').waitFor()
  await dialog.getByLabel('File').setInputFiles({ ...file, buffer })
  await preview(page, 'Open')
  await dialog.getByText('This creates 1 of 4 nodes').waitFor()
  await dialog.getByText('/depot/changed (value)').waitFor()
  assert.equal(await zk.exists('/depot/deleted'), null)
  await dialog.getByRole('radio', { name: 'Overwrite them' }).check()
  await dialog.locator('[aria-busy=true]').waitFor({ state: 'detached' })
  await assertAccessible(page)
  await screenshot(page, 'import')
  await assertFitsNarrowWindow(page, 'import')
  await button(dialog, 'Import').click()
  await page.getByText('Created 1 node and overwrote 1').waitFor()
  assert.deepEqual(
    [await zk.get('/depot/changed'), await zk.get('/depot/deleted')],
    ['changed', 'deleted'],
  )
}

/** No message may name a flag, a query parameter or a client option. */
async function assertPlainWords(dialog: Locator): Promise<void> {
  assert.doesNotMatch(await dialog.innerText(), /--\w|\w=\w|\b[a-z]+[A-Z][a-z]/)
}

async function partialRights(zk: ZooKeeper): Promise<void> {
  await zk.addAuth('digest', 'owner:secret')
  await zk.create('/vault/masked', 'value', { createParents: true })
  await zk.setAcl('/vault/masked', [...creatorAcl, ...readAcl])
  await zk.create('/vault/closed', 'value', { acl: creatorAcl })
  const page = await openNode('/vault')
  const dialog = page.getByRole('dialog')
  const leaveOut = dialog.getByLabel('Leave out the nodes that I may not read')
  await button(page, 'Export').click()
  await dialog.getByText('Cannot export /vault/closed').waitFor()
  assert.ok(await button(page, 'Download').isDisabled())
  await assertPlainWords(dialog)
  await screenshot(page, 'export-denied')
  await leaveOut.check()
  await dialog.getByText('Left out /vault/masked').waitFor()
  await assertPlainWords(dialog)
  assert.ok(await button(page, 'Download').isEnabled())
  await button(dialog, 'Cancel').click()

  await preview(page, 'Copy')
  await dialog.getByText('Cannot export /vault/closed').waitFor()
  await leaveOut.check()
  await dialog.getByLabel('Include the ACLs').uncheck()
  await button(dialog, 'Preview').click()
  await dialog.getByText('There is no ACL for 2 new nodes').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'copy-partial')
  await button(dialog, 'Copy').click()
  await page.getByText('Created 2 nodes').waitFor()
  assert.deepEqual(await zk.children('/vault-copy'), ['masked'])
}

async function impossible(zk: ZooKeeper): Promise<void> {
  await zk.create('/doomed/source/child', 'new', { createParents: true })
  await zk.create('/doomed/member', 'mine', { ephemeral: true })
  await zk.create('/doomed/frozen', 'mine', { acl: readAcl })
  await zk.create('/doomed/half', 'mine')
  await zk.create('/doomed/half/child', 'mine', { acl: readAcl })
  const page = await openNode('/doomed/source')
  const dialog = page.getByRole('dialog')
  await button(page, 'Copy').click()
  for (const [target, reason] of [
    ['member', '/doomed/member (it is an ephemeral node'],
    ['member/below', '/doomed/member (it is an ephemeral node'],
    ['frozen/below', '/doomed/frozen/below (you lack the permission or the grant to create it)'],
  ] as const) {
    await preview(page, 'Open', `/doomed/${target}`)
    await dialog.getByText(reason).waitFor()
    assert.ok(await button(dialog, 'Copy').isDisabled())
    await assertPlainWords(dialog)
  }
  await preview(page, 'Open', '/doomed/missing/below')
  await dialog.getByText('/doomed/missing does not exist').waitFor()
  await assertPlainWords(dialog)
  await preview(page, 'Open', '/doomed/half')
  await dialog.getByRole('radio', { name: 'Overwrite them' }).check()
  await dialog.getByText('/doomed/half/child (you lack the permission').waitFor()
  await dialog.getByText('Existing nodes that differ: 2').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'copy-refused')
  await dialog.getByRole('radio', { name: 'Keep them' }).check()
  await dialog.getByText('This creates 0 of 2 nodes').waitFor()
  assert.deepEqual([await zk.get('/doomed/half'), await zk.get('/doomed/member')], ['mine', 'mine'])
}

async function readOnlyGrant(zk: ZooKeeper): Promise<void> {
  for (const path of ['/own/config', '/shared']) await zk.create(path, '', { createParents: true })
  const page = await openNode('/own/config')
  const headers = { authorization: `Basic ${btoa(`admin:${password}`)}` }
  for (const [method, route, data] of [
    ['POST', 'users', { name: 'orders', password: 'right' }],
    ['PUT', 'grants', { subject: 'orders', path: '/own', allow: 'write' }],
    ['PUT', 'grants', { subject: 'orders', path: '/shared', allow: 'read' }],
  ] as const)
    await page.request.fetch(`${servers.url}v1/access/${route}`, {
      method,
      headers,
      data,
      failOnStatusCode: true,
    })
  await signIn(page, 'orders', 'right')
  const setMode = (mode: string): Promise<unknown> =>
    page.request.put(`${servers.url}v1/access/mode`, {
      headers,
      data: { mode },
      failOnStatusCode: true,
    })
  await setMode('enforce')
  await using _ = { [Symbol.asyncDispose]: async () => void (await setMode('off')) }
  const dialog = await preview(page, 'Copy', '/shared/config')
  await dialog.getByText('/shared/config (you lack the permission or the grant').waitFor()
  await preview(page, 'Open', '/own/copy')
  await button(dialog, 'Copy').click()
  await page.getByText('Created 1 node').waitFor()
}

async function colleague(zk: ZooKeeper): Promise<void> {
  for (const path of [
    '/team/source/a',
    '/team/source/b',
    '/team/one/b',
    '/team/two/a',
    '/team/two/b',
  ])
    await zk.create(path, path.endsWith('a') ? path : 'equal', { createParents: true })
  await zk.create('/team/one/a', 'other')
  const page = await openNode('/team/source')
  const dialog = await preview(page, 'Copy', '/team/one')
  const overwrite = async (count: number): Promise<void> => {
    assert.ok(await dialog.getByRole('radio', { name: 'Keep them' }).isChecked())
    await dialog.getByRole('radio', { name: 'Overwrite them' }).check()
    await dialog.getByText(`overwrites ${count}`).waitFor()
    await dialog.locator('[aria-busy=true]').waitFor({ state: 'detached' })
  }
  await overwrite(1)
  // The choice ends with its target.
  await preview(page, 'Open', '/team/two')
  await overwrite(1)
  await zk.set('/team/two/b', 'a colleague')
  await button(dialog, 'Copy').click()
  await dialog.getByText('SUBTREE_CHANGED').waitFor()
  await assertPlainWords(dialog)
  await screenshot(page, 'copy-conflict')
  assert.deepEqual(
    [await zk.get('/team/two/a'), await zk.get('/team/two/b')],
    ['/team/two/a', 'a colleague'],
  )
  await button(dialog, 'Preview again').click()
  await dialog.getByText('/team/two/b (value)').waitFor()
  await overwrite(2)
  await button(dialog, 'Copy').click()
  await page.getByText('Created 0 nodes and overwrote 2').waitFor()
}

async function background(zk: ZooKeeper): Promise<void> {
  await zk.create('/slow/source', 'value', { createParents: true })
  const page = await openNode('/slow/source')
  let release = Promise.withResolvers<void>()
  await page.route(/v1\/import.*plan=/, (route) => release.promise.then(() => route.continue()))
  const startCopy = async (target: string): Promise<void> => {
    release = Promise.withResolvers()
    const dialog = await preview(page, 'Copy', target)
    await button(dialog, 'Copy').click()
    await dialog.getByText('cannot be cancelled now').waitFor()
    assert.equal(await button(dialog, 'Cancel').count(), 0)
    await screenshot(page, 'copy-running')
    await button(dialog, 'Continue in the background').click()
  }
  await startCopy('/slow/taken')
  await zk.create('/slow/taken', 'theirs')
  release.resolve()
  await page.getByText('The copy to /slow/taken did not complete').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'copy-failed-later')
  await button(page, 'Dismiss').click()

  await startCopy('/slow/copy')
  const address = page.url()
  await button(page, 'Import').click()
  const field = page.getByLabel('New path of the subtree')
  await field.fill('/typed')
  release.resolve()
  await page.getByText('Created 1 node').waitFor()
  assert.deepEqual([page.url(), await field.inputValue()], [address, '/typed'])
}

async function memberDown(zk: ZooKeeper): Promise<void> {
  await zk.create('/app/config', 'value', { createParents: true })
  await servers.ensemble.member(2).kill()
  const page = await openNode('/app')
  const dialog = await preview(page, 'Copy')
  await dialog.getByText('This creates 2 of 2 nodes').waitFor()
  await screenshot(page, 'copy')
  await button(dialog, 'Copy').click()
  await page.getByRole('link', { name: 'config' }).and(page.locator('[href*="app-copy"]')).waitFor()
  await zk.sync('/')
  assert.equal(await zk.get('/app-copy/config'), 'value')
}
