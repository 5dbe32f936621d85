/** Drives the console in Chromium, and collects what the browser complains about. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import type { Standalone } from './console-servers.ts'

export { startStandalone } from './console-servers.ts'

/** What all browser tests share. After each test, its pages are closed and their problems are checked. */
export interface Shared {
  readonly ui: ConsoleBrowser
  readonly standalone: Standalone
}

export type Theme = 'light' | 'dark'

export interface OpenOptions extends Pick<
  BrowserContextOptions,
  'clientCertificates' | 'ignoreHTTPSErrors' | 'timezoneId'
> {
  readonly theme?: Theme
  readonly width?: number
  readonly height?: number
}

const themes: readonly Theme[] = ['light', 'dark']
const timeoutMs = 30_000
/** Chromium logs these for every error status and refused connection, which tests provoke on purpose. */
const failedRequest =
  /^Failed to load resource: (?:the server responded .* (?:40[0139]|404|41\d|429|503)|net::ERR_(?:CONNECTION|EMPTY|INCOMPLETE))/
/** A flag, a query parameter or a client option. A key of zoo.cfg is none of them. */
const optionName =
  /(?:^|[\s("])--?[a-z]|[?&]\w+=|\b(?:querystring|body|params)\/|\b(?:options?|parameters?|cursor)\b|(?<![.\w])(?:addAuth|getAcl|whoAmI|createParents|dryRun|endSessions|skipUnreadable|toZxid|toTime|[a-z]\w+Max)\b/
/** A command for a job that the console cannot do: in quotes, or with the lead-in of the server's messages. */
const command = /"quorate [^"]+"|your connection options: quorate .*/g
/** Reports each error or notice that names an option outside a command. It runs in the page, because a message may be shown only briefly. */
const messageWatch = `new MutationObserver(() => {
  for (const it of document.querySelectorAll('[role=alert], .notice, .toast, .state, .sign-in-page p')) {
    const copy = it.cloneNode(true)
    for (const code of copy.querySelectorAll('code'))
      if (code.textContent.startsWith('quorate ')) code.remove()
    for (const block of copy.querySelectorAll('p, div, code, button')) block.before(' ')
    if (${optionName}.test(copy.textContent.replace(${command}, '')))
      console.error('This message names an option: ' + it.textContent)
  }
}).observe(document, { subtree: true, childList: true, characterData: true })`
const axeSource = readFileSync(
  createRequire(import.meta.url).resolve('axe-core/axe.min.js'),
  'utf8',
)

export class ConsoleBrowser {
  readonly #browser: Browser
  readonly #problems: string[] = []

  private constructor(browser: Browser) {
    this.#browser = browser
  }

  static async start(): Promise<ConsoleBrowser> {
    const args = [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ]
    return new ConsoleBrowser(await chromium.launch({ executablePath: findChromium(), args }))
  }

  /** Opens a page with its own storage, as a new user would. */
  async open(url: string, options: OpenOptions = {}): Promise<Page> {
    const { theme = 'light', width = 1_280, height = 860, ...security } = options
    const page = await this.#browser.newPage({
      ...security,
      colorScheme: theme,
      locale: 'en-US',
      reducedMotion: 'reduce',
      viewport: { width, height },
    })
    page.setDefaultTimeout(timeoutMs)
    await page.addInitScript(messageWatch)
    // Chromium reports violations of the content security policy as console errors.
    page.on('console', (message) => {
      if (message.type() === 'error' && !failedRequest.test(message.text()))
        this.#problems.push(`console error: ${message.text()}`)
    })
    page.on('pageerror', (error) => this.#problems.push(`uncaught error: ${error.stack}`))
    page.on('request', (request) => {
      if (
        !request.url().startsWith('blob:') &&
        new URL(request.url()).hostname !== new URL(url).hostname
      )
        this.#problems.push(`outside request: ${request.url()}`)
    })
    await page.goto(url)
    return page
  }

  /** Fails on console errors, policy violations, uncaught errors, outside requests and messages that name an option since the last call. */
  assertNoProblems(allowed?: RegExp): void {
    const problems = this.#problems.splice(0).filter((problem) => allowed?.test(problem) !== true)
    assert.deepEqual(problems, [])
  }

  async closePages(): Promise<void> {
    await Promise.all(this.#browser.contexts().map((context) => context.close()))
  }

  async stop(): Promise<void> {
    await this.#browser.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }
}

/** Fails if axe finds a serious or critical violation in either theme. */
export async function assertAccessible(page: Page): Promise<void> {
  if (await page.evaluate(`typeof axe === 'undefined'`)) await page.evaluate(axeSource)
  await inEachTheme(page, async (theme) => {
    // The themes differ only in their colours.
    const rules = theme === 'light' ? '' : `runOnly: ['color-contrast', 'link-in-text-block'],`
    const violations = await page.evaluate(`
      axe.run({ ${rules} resultTypes: ['violations'], preload: false }).then(({ violations }) => violations
        .filter(({ impact }) => impact === 'serious' || impact === 'critical')
        .flatMap(({ id, nodes }) => nodes.map((node) => id + ': ' + node.html + ' ' + node.failureSummary)))`)
    assert.deepEqual(
      violations,
      [],
      `${page.url()} (${theme}): ${JSON.stringify(violations, undefined, 2)}`,
    )
  })
}

/** Saves NAME-light.png and NAME-dark.png in the directory CONSOLE_SCREENSHOTS, if that is set. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const directory = process.env['CONSOLE_SCREENSHOTS']
  if (directory === undefined) return
  mkdirSync(directory, { recursive: true })
  await inEachTheme(page, async (theme) => {
    await page.screenshot({ path: join(directory, `${name}-${theme}.png`), fullPage: true })
  })
}

/** Fails if the page or a table needs sideways scrolling on a phone, or if a path is broken although it would fit on one line. */
export async function assertFitsNarrowWindow(page: Page, name: string): Promise<void> {
  const before = page.viewportSize()!
  await page.setViewportSize({ width: 390, height: 800 })
  const overflow = await page.evaluate(
    'document.documentElement.scrollWidth - document.documentElement.clientWidth',
  )
  const cramped = await page.evaluate(`[
    ...[...document.querySelectorAll('.table')].filter((it) => it.scrollWidth > it.clientWidth),
    ...[...document.querySelectorAll('td a .user-text')].filter((it) => it.textContent.length <= 32 && it.offsetHeight > 30),
  ].map((it) => it.textContent)`)
  await screenshot(page, `${name}-narrow`)
  assert.deepEqual(cramped, [])
  assert.equal(overflow, 0, `${name} is wider than the window`)
  await page.setViewportSize(before)
}

export async function signIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByRole('banner').getByRole('button', { name: 'Sign in' }).click()
  const dialog = page.getByRole('dialog', { name: 'Sign in' })
  await dialog.getByLabel('User name').fill(user)
  await dialog.getByLabel('Password').fill(password)
  await dialog.getByRole('button', { name: 'Sign in' }).click()
  await dialog.waitFor({ state: 'detached' })
}

async function inEachTheme(page: Page, action: (theme: Theme) => Promise<void>): Promise<void> {
  const before = (await page.locator('html').getAttribute('data-theme')) as Theme
  for (const theme of themes) {
    await useTheme(page, theme)
    await action(theme)
  }
  await useTheme(page, before)
}

async function useTheme(page: Page, theme: Theme): Promise<void> {
  await page.emulateMedia({ colorScheme: theme })
  await page.locator(`html[data-theme=${theme}]`).waitFor()
}

function findChromium(): string {
  const names = ['chromium', 'chromium-browser', 'google-chrome']
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  const found =
    process.env['CHROMIUM'] ??
    names
      .flatMap((name) => directories.map((directory) => join(directory, name)))
      .find((path) => existsSync(path))
  if (found === undefined)
    throw new Error('Cannot find Chromium on the PATH. Install it, or set CHROMIUM to its path.')
  return found
}
