/** Steps that the cases of the tree, sessions and locks pages share. */
import { ZooKeeper } from '@quorate/client'
import type { Locator, Page } from 'playwright-core'
import type { Shared } from './harness.ts'

/** Makes a test body that has a client of the standalone server. */
export function withClient(
  shared: () => Shared,
  body: (shared: Shared, zk: ZooKeeper) => Promise<void>,
): () => Promise<void> {
  return async () => {
    await using zk = new ZooKeeper(shared().standalone.connectString)
    await body(shared(), zk)
  }
}

export function openNode({ ui, standalone }: Shared, path: string): Promise<Page> {
  return ui.open(`${standalone.url}#/tree?${new URLSearchParams({ path }).toString()}`)
}

export function item(page: Page, name: string): Locator {
  return page.getByRole('treeitem', { name, exact: true })
}

export function button(scope: Page | Locator, name: string): Locator {
  return scope.getByRole('button', { name, exact: true })
}

export function shownValue(page: Page): Locator {
  return page.getByRole('group', { name: 'Value', exact: true })
}

export function untilCursorAt(page: Page, name: string): Promise<void> {
  return item(page, name).and(page.locator('.tree-cursor')).waitFor()
}

/** @param action `Copy` opens that dialog, and `Open` uses the one that is open */
export async function preview(
  page: Page,
  action: 'Copy' | 'Open',
  target?: string,
): Promise<Locator> {
  const dialog = page.getByRole('dialog')
  if (action === 'Copy') await button(page, action).click()
  if (target !== undefined) await dialog.getByLabel('New path of the subtree').fill(target)
  await button(dialog, 'Preview').click()
  return dialog
}
