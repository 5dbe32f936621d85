/** `quorate locks`. */
import type { Lock, LockContender, LockList } from '@quorate/admin/v1/contract/locks'
import { counted, formatTime } from '@quorate/protocol/platform/message-parts'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { callApi } from '../connection/admin-api.ts'
import { adminOptions, adminTargetOf, adminServerOf } from '../connection/admin-target.ts'
import { ChrootPaths } from '../connection/chroot-paths.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import { printLines } from '../terminal/text-output.ts'

const locksPerPage = 200
/** Leaves room for a host name of 63 characters and a process ID. */
const identifierLengthMax = 80

const syntax = defineSyntax({
  name: 'locks',
  usage: ['[PATH] [options]'],
  description: `Lists the locks, semaphores and elections at or below PATH, by default /, with their
holders and waiters. It knows the layouts of Quorate, Curator and kazoo.

A lock is released when its holder's session ends. "quorate delete NODE" takes it
away at once, although the holder may keep working until it notices.`,
  operandsMax: 1,
  options: {
    json: { help: 'print one JSON object' },
    ...adminOptions,
    timeout: { ...adminOptions.timeout, default: '1m' },
  },
  examples: ['--server zk1:2181', '/locks/report --json'],
  exitCodes: { 0: 'success', 1: 'it failed' },
  parse: (values, [path = '/'], { given }) => ({
    target: adminTargetOf(values, given),
    // People type this after other tools' "lock".
    path: ['list', 'ls'].includes(path) ? '/' : checkedPath('path', path),
    isJson: values.json,
  }),
})

export const run: Command = defineCommand(
  syntax,
  async ({ target, path, isJson }, messages, output) => {
    const server = await adminServerOf(target, messages)
    const paths = new ChrootPaths(server)
    const list = await allLocks((after) =>
      callApi(server, 'GET /v1/locks', {
        query: { path: paths.toServer(path), limit: locksPerPage, after },
      }),
    )
    for (const lock of list.locks)
      for (const each of [lock, ...lock.holders, ...lock.waiters, ...lock.undecided])
        each.path = paths.toClient(each.path)
    if (isJson) output.line(printableJson(list))
    else if (list.locks.length === 0) messages.warn('No held lock was found.')
    else printLines(output, list.locks.flatMap(linesOf))
    const found =
      list.stoppedBy === 'results'
        ? counted(list.locks.length, 'lock')
        : counted(list.visitedCount, 'node')
    if (list.stoppedBy !== null)
      messages.warn(`Stopped after ${found}, so there may be more. Name a smaller subtree.`)
    if (list.deniedCount > 0)
      messages.warn(`Skipped ${counted(list.deniedCount, 'subtree')} that you may not read.`)
  },
)

/** A server of release 0.9.0 or earlier has no `next`, and says in `stoppedBy` that its only page is incomplete. */
async function allLocks(readPage: (after?: string) => Promise<LockList>): Promise<LockList> {
  const list = await readPage()
  // The queue and the leases of a semaphore can lead to it on two pages.
  const listed = new Set(list.locks.map(keyOf))
  while (typeof list.next === 'string') {
    const { locks, deniedCount, stoppedBy, next } = await readPage(list.next)
    list.locks.push(...locks.filter((lock) => !listed.has(keyOf(lock))))
    for (const lock of locks) listed.add(keyOf(lock))
    if (list.stoppedBy === 'results') list.stoppedBy = stoppedBy
    list.deniedCount += deniedCount
    list.next = next
  }
  return list
}

function keyOf({ recipe, path }: Lock): string {
  return `${recipe} ${path}`
}

function linesOf(lock: Lock, index: number): string[] {
  const { path, recipe, holderCount, waiterCount, undecidedCount } = lock
  const rows = [
    ...lock.holders.map((it) => cellsOf('holder', it)),
    ...lock.waiters.map((it) => cellsOf('waiter', it)),
    ...lock.undecided.map((it) => cellsOf('unknown', it)),
  ]
  const restCount = holderCount + waiterCount + undecidedCount - rows.length
  return [
    ...(index > 0 ? [''] : []),
    `${printableText(path)} (${recipe}): ${counted(holderCount, 'holder')}, ${counted(waiterCount, 'waiter')}`,
    ...alignedLines([['', 'STATUS', 'MODE', 'CLIENT', 'SESSION', 'REQUESTED', 'NODE'], ...rows]),
    ...(restCount > 0 ? [`  and ${restCount} more`] : []),
  ]
}

function cellsOf(status: string, contender: LockContender): Cell[] {
  const { mode, value, sessionId, createdAtMs, path } = contender
  const client = value?.encoding === 'utf8' ? value.data.slice(0, identifierLengthMax) : ''
  return ['', status, mode, client || null, sessionId, createdAtMs && formatTime(createdAtMs), path]
}
