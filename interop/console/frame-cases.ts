/** The frame around the pages, on a standalone server. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'

export function frameCases(shared: () => Shared): void {
  test('every page is accessible in both themes and fits a narrow window', () =>
    everyPage(shared()))
  test('the console can be used with the keyboard, and remembers the theme', () =>
    keyboard(shared()))
  test('a user name is shown as text, and is kept across a reload only on request', () =>
    account(shared()))
  test('a page shows an error as text, and recovers by itself', () => errorState(shared()))
  test('the harness reports a message that names an option, unless it is a command or a key', () =>
    wording(shared()))
}

async function wording({ ui, standalone }: Shared): Promise<void> {
  const page = await ui.open(standalone.url)
  for (const [index, [message, isReported]] of (
    [
      ['Pass --force.', true],
      ['Use createParents.', true],
      ['querystring/path is invalid.', true],
      ['Run "quorate restore --to-time TIME".', false],
      ['Set quorate.partitions.groupsMax=4.', false],
    ] as const
  ).entries()) {
    const json = { code: 'REFUSED', message }
    await page.route('**/v1/usage*', (it) => it.fulfill({ status: 409, json }))
    await page.goto(`${standalone.url}#/usage?path=/${index}`)
    await page.getByRole('alert').getByText(message).waitFor()
    if (isReported) assert.throws(() => ui.assertNoProblems(), /names an option/)
    else ui.assertNoProblems()
  }
}

async function everyPage({ ui, standalone }: Shared): Promise<void> {
  const page = await ui.open(standalone.url)
  await page.getByText('A standalone server.').waitFor()
  const links = await page.getByRole('navigation', { name: 'Pages' }).getByRole('link').all()
  assert.ok(links.length >= 2)
  for (const link of links) {
    const title = await link.innerText()
    await link.click()
    await heading(page, title).waitFor()
    await page.locator('.state-loading').first().waitFor({ state: 'detached' })
    await assertAccessible(page)
    await screenshot(page, `standalone-${title}`)
    await assertFitsNarrowWindow(page, `standalone-${title}`)
  }
}

async function keyboard({ ui, standalone }: Shared): Promise<void> {
  const page = await ui.open(`${standalone.url}#/absent`)
  await heading(page, 'Page not found').waitFor()
  await page.keyboard.press('Tab')
  assert.equal(await page.locator(':focus').innerText(), 'Skip to content')
  await page.keyboard.press('Enter')
  await page.locator('main:focus').waitFor()
  await page.keyboard.press('2')
  await heading(page, 'Timeline').waitFor()
  await page.keyboard.press('?')
  await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor()
  await screenshot(page, 'shortcuts')
  await page.keyboard.press('Escape')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page.keyboard.press('t')
  await page.reload()
  await heading(page, 'Timeline').waitFor()
  assert.equal(await page.locator('html').getAttribute('data-theme'), 'dark')
}

async function account({ ui, standalone }: Shared): Promise<void> {
  const user = '<b>zoë</b>'
  const page = await ui.open(`${standalone.url}#/timeline`)
  const banner = page.getByRole('banner')
  await signIn(page, user, 'pass:word')
  await banner.getByText(user).waitFor()
  await page.reload()
  await banner.getByRole('button', { name: 'Sign in' }).click()
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Password').fill('pass:word')
  await page.getByLabel('Stay signed in').check()
  await assertAccessible(page)
  await screenshot(page, 'sign-in')
  await page.getByLabel('Password').press('Enter')
  await banner.getByText(user).waitFor()
  await page.reload()
  await banner.getByRole('button', { name: 'Sign out' }).click()
  await banner.getByRole('button', { name: 'Sign in' }).waitFor()
  assert.equal(await page.evaluate('sessionStorage.length'), 0)
}

async function errorState({ ui, standalone }: Shared): Promise<void> {
  const page = await ui.open(standalone.url)
  const json = { code: 'UNAVAILABLE', message: '<img src=x> is still loading.' }
  await page.route('**/v1/timeline', (route) => route.fulfill({ status: 503, json }))
  await page.getByRole('link', { name: 'Timeline' }).click()
  await page.getByRole('alert').getByText(json.message).waitFor()
  await screenshot(page, 'error')
  await page.unrouteAll()
  await page.getByRole('heading', { name: 'Roles' }).waitFor()
}

function heading(page: Page, name: string): Locator {
  return page.getByRole('heading', { level: 1, name })
}
