/** Lists children in pages. A server without the extension sends the whole list, which is sorted and divided here. */
import { Capability } from '@quorate/protocol/client/connect-records'
import { childrenPageNamesMax } from '@quorate/protocol/client/large-tree-records'
import type { Stat } from '@quorate/protocol/client/stat'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import type { ReadOptions } from '../options.ts'
import { isUnimplemented, ZooKeeperError } from '../zookeeper-error.ts'

/** The options of `childrenPage` and `childrenPages`. */
export interface ChildrenPageOptions extends ReadOptions {
  /** Lists only the names that sort after this one, which need not exist. */
  readonly after?: string | undefined
  /** The most names in a page. A page can be shorter: it has at most 10,000 names and about 512 KiB. Default: 1,000. */
  readonly limit?: number
}

/** Some of a node's children. */
export interface ChildrenPage {
  /** In ascending order. */
  readonly children: readonly string[]
  /** The value of `after` for the next page; undefined if this is the last one. */
  readonly next: string | undefined
  /** The parent's Stat when the page was read. */
  readonly stat: Stat
}

const limitDefault = 1000

export function readChildrenPage(
  caller: Caller,
  path: string,
  options: ChildrenPageOptions,
): Promise<ChildrenPage> {
  return caller.inSteps(async (steps) => {
    const { value } = await readChildrenPages(steps, path, options).next()
    return value!
  })
}

/** Yields at least one page. */
export async function* readChildrenPages(
  caller: Caller,
  path: string,
  options: ChildrenPageOptions,
): AsyncGenerator<ChildrenPage, undefined> {
  const { start, limit } = checkedRange(path, options)
  let after = start
  const node = caller.chroot.resolve(path)
  try {
    while (!caller.shared.session.lacks(Capability.childPages)) {
      const { children, hasMore, stat } = await caller.read(options, () =>
        operations.getChildrenPage(node, after, limit),
      )
      const next = hasMore ? children.at(-1) : undefined
      yield { children, next, stat }
      if (next === undefined) return
      after = next
    }
  } catch (error) {
    if (!isUnimplemented(error)) throw error
  }
  const list = await caller.read(options, () => operations.getChildrenWithStat(node, false))
  const names = list.children.filter((name) => name > after).toSorted()
  for (let at = 0; at === 0 || at < names.length; at += limit) {
    const children = names.slice(at, at + limit)
    const next = at + limit < names.length ? children.at(-1) : undefined
    yield { children, next, stat: list.stat }
  }
}

function checkedRange(
  path: string,
  { after = '', limit = limitDefault }: ChildrenPageOptions,
): { readonly start: string; readonly limit: number } {
  if (!Number.isInteger(limit) || limit < 1) {
    const message = `The limit for a page of ${path} must be a positive integer, but is ${limit}.`
    throw new ZooKeeperError('BadArguments', { path, message })
  }
  if (typeof after !== 'string') {
    const message = `The option "after" for a page of ${path} must be a string. Pass the "next" of the previous page.`
    throw new ZooKeeperError('BadArguments', { path, message })
  }
  // UTF-8 and UTF-16 order differ only for surrogates, which no name contains.
  return {
    start: after.replaceAll(/[\ud800-\udfff]/g, '\uffff'),
    limit: Math.min(limit, childrenPageNamesMax),
  }
}
