/** The part `console`: each run opens a page in Chromium with an empty cache, and ends when the page shows its data. */
import assert from 'node:assert/strict'
import { ConsoleBrowser } from '../../interop/console/harness.ts'
import type { Part, Plan, Run } from './case.ts'
import {
  createChildren,
  createTree,
  largeValue,
  lockCount,
  nodeCount,
  type TestServer,
  withQuorate,
} from './test-server.ts'

interface PageCase {
  readonly name: string
  readonly input: string
  /** The address after `#/`. */
  readonly page: string
  /** A CSS selector that matches once the page has its data. */
  readonly shown: string
  /** The largest request that the page needs. */
  readonly request: string
  readonly prepare?: () => Promise<unknown>
}

export const consolePages: Part = (plan, time) =>
  withQuorate(plan, async ({ url, zk, holdLocks }) => {
    await using browser = await ConsoleBrowser.start()
    /** The browser's clock starts with the navigation, so the time to make a tab does not count. */
    const opening =
      (address: string, selector: string): Run =>
      async () => {
        try {
          const page = await browser.open(`${url}/${address}`)
          const ms = await page.evaluate<number>(paintedMs(selector))
          assert.equal(await page.getByText(/topped after/).count(), 0, 'The page is incomplete.')
          return ms
        } finally {
          await browser.closePages()
        }
      }
    await holdLocks()
    await opening('#/overview', 'main table')()
    for (const { name, input, page, shown, request, prepare } of pagesOf(plan, zk)) {
      await prepare?.()
      await time({
        name: `${name} page`,
        input,
        run: opening(`#/${page}`, shown),
        peersByName: { 'Its JSON in Chromium': opening(`v1/${request}`, 'pre') },
      })
    }
  })

function pagesOf(plan: Plan, zk: TestServer['zk']): readonly PageCase[] {
  return [
    {
      name: 'Overview',
      input: 'one server',
      page: 'overview',
      shown: 'main table',
      request: 'ensemble',
    },
    {
      name: 'Sessions',
      input: `${lockCount} sessions`,
      page: 'sessions',
      shown: 'main table',
      request: 'sessions',
    },
    {
      name: 'Tree',
      input: 'a value of 500 KB',
      page: 'tree?path=/value',
      shown: '[aria-label=Value]',
      request: 'node?path=/value',
      prepare: () => zk.create('/value', largeValue),
    },
    {
      name: 'Tree',
      input: `${plan.nodes.toLocaleString('en')} children`,
      page: 'tree?path=/wide',
      shown: 'main table a[href*=n0000001]',
      request: 'children?path=/wide',
      prepare: () => createChildren(zk, '/wide', plan.nodes),
    },
    {
      name: 'Usage',
      input: nodeCount(plan.nodes),
      page: 'usage?path=/wide',
      shown: 'main table',
      request: 'usage?path=/wide',
    },
    {
      name: 'Locks',
      input: `${lockCount} locks among ${nodeCount(plan.treeNodes)}`,
      page: 'locks',
      shown: 'main table',
      request: 'locks?path=/locks',
      prepare: () => createTree(zk, '/large', plan.treeNodes - plan.nodes),
    },
  ]
}

/** A script that resolves with the browser's time after the first frame in which the selector matches. */
function paintedMs(selector: string): string {
  return `new Promise(function check(resolve, reject) {
    if (performance.now() > 60000) reject(new Error('The page shows no data.'))
    else if (document.querySelector(${JSON.stringify(selector)})) setTimeout(() => resolve(performance.now()))
    else requestAnimationFrame(() => check(resolve, reject))
  })`
}
