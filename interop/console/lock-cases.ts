/** The Locks page, with the nodes that Curator and kazoo really create. */
import { hostname } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import type { LockList } from '@quorate/admin/v1/contract/locks'
import type { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { ChildProgram } from '../../harness/child-program.ts'
import { until } from '../../harness/wait.ts'
import { clientCommand } from '../recipes/contenders.ts'
import { assertAccessible, assertFitsNarrowWindow, screenshot, type Shared } from './harness.ts'
import { withClient } from './tree-steps.ts'

/** The recipe, and the names of the holders, undecided clients and waiters. */
const expected = [
  ['/stock/curator/latch', 'leader-latch', 'holder', '', 'waiter'],
  ['/stock/curator/mutex', 'mutex', 'holder', '', 'waiter'],
  ['/stock/curator/read', 'read-write-lock', 'holder', '', 'waiter'],
  ['/stock/curator/semaphore', 'semaphore', 'holder,holder', '', 'waiter'],
  ['/stock/curator/write-and-read', 'read-write-lock', 'holder', 'holder', ''],
  ['/stock/kazoo/lock', 'mutex', 'holder', '', 'waiter'],
  ['/stock/kazoo/semaphore', 'semaphore', 'holder,holder', '', 'waiter'],
  ['/stock/kazoo/write', 'read-write-lock', 'holder', '', 'waiter'],
  ['/stock/quorate', 'mutex', `${hostname()}:${process.pid}`, '', ''],
]

/** kazoo's semaphore encodes a waiter's name twice, which gives `b'waiter'`. */
const nameOf = (data = ''): string => data.replace(/^b'(.*)'$/, '$1')

export function lockCases(shared: () => Shared): void {
  test(
    "the holders of Curator's and kazoo's locks are told from their waiters",
    withClient(shared, stockLocks),
  )
}

async function stockLocks({ ui, standalone }: Shared, zk: ZooKeeper): Promise<void> {
  const start = (program: string): Promise<ChildProgram> =>
    ChildProgram.start(
      clientCommand(join(import.meta.dirname, 'programs', program), [standalone.connectString]),
    )
  await new Mutex(zk, '/stock/quorate').acquire()
  await using curator = await start('CuratorHolders.java')
  await using kazoo = await start('kazoo_holders.py')
  let found: string[][] = []
  const explain = (): string => [...found, curator.logTail(), kazoo.logTail()].join('\n')
  const isAsExpected = async (): Promise<boolean> => {
    const response = await fetch(`${standalone.url}v1/locks?path=/stock`)
    const { locks } = (await response.json()) as LockList
    found = locks.map(({ path, recipe, holders, undecided, waiters }) => [
      path,
      recipe,
      ...[holders, undecided, waiters].map((list) =>
        list.map(({ value }) => nameOf(value?.data)).join(),
      ),
    ])
    return isDeepStrictEqual(found, expected)
  }
  await until(isAsExpected, { what: 'the expected locks', explain })

  const page = await ui.open(`${standalone.url}#/locks?path=/stock`)
  for (const name of [
    /^Leader holder/,
    /^Undecided holder/,
    new RegExp(`^Holder .*:${process.pid} `),
  ])
    await page.getByRole('row', { name }).waitFor()
  await assertAccessible(page)
  await screenshot(page, 'lock-layouts')
  await assertFitsNarrowWindow(page, 'lock-layouts')
}
