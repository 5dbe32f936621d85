/** Prints the changes that a change stream reports. */
import type { ChangeStream, StreamedChange } from '@quorate/client'
import { changeFields, hex } from '@quorate/client/node/json-fields'
import { printableJson } from '@quorate/log/tools/printable-text'
import { requireReadable, warnOfDisconnects } from '../follow.ts'
import { textLine, type WatchArguments, type Watching } from './watching.ts'

type Streamed = StreamedChange<Uint8Array | null>

const progressAfterMs = 5000

/** The output is written synchronously, so a slow reader stops this process, and the stream later continues where it was. */
export async function printStream(watching: Watching): Promise<void> {
  const { zk, options, messages, output } = watching
  const { path, isRecursive: recursive, from, listsInitial: initial, printsProgress } = options
  using stream = zk.changes(path, {
    recursive,
    children: true,
    from,
    initial,
    progress: printsProgress,
  })
  await stream.opened()
  await requireReadable(zk, path)
  using _ = warnOfDisconnects(zk, messages)
  const listsNode = initial && !recursive && from === undefined
  const firstLines = listsNode ? await initialLines(stream, options) : []
  messages.warn(`Watching ${path}.`)
  watching.hasStarted = true
  for (const line of firstLines) output.line(line)
  output.flush()
  let printedAtMs = performance.now()
  for (let batch; (batch = await stream.nextBatch()) !== undefined;) {
    const shown = batch.filter((change) => isShown(change, options))
    for (const [at, change] of shown.entries()) {
      const endsTransaction = change.endsTransaction || shown[at + 1]?.zxid !== change.zxid
      output.line(streamLine(change, endsTransaction, options))
      if (!uncountedTypes.has(change.type) && --watching.countLeft === 0) return
    }
    // Changes to the values of children are not shown, but they keep the stream from being idle.
    if (shown.length === 0) {
      if (!printsProgress || performance.now() - printedAtMs < progressAfterMs) continue
      output.line(markLine('progress', stream.cursor!, options))
    }
    output.flush()
    printedAtMs = performance.now()
  }
}

/**
 * Waits for the end of the listing, and gives the node's state there. A listing does not report changes to the children that it has yet
 * to reach, so a script that lists them after an earlier line would miss a "children" line.
 */
async function initialLines(
  stream: ChangeStream<Uint8Array | null>,
  options: WatchArguments,
): Promise<readonly string[]> {
  const { path, isJson } = options
  let node: Streamed | undefined
  let item = (await stream.next()).value!
  for (; item.type !== 'ready'; item = (await stream.next()).value!)
    if (item.path === path && item.type !== 'progress') node = item
  const { cursor } = item
  const ready = isShown(item, options) ? [markLine('ready', cursor, options)] : []
  if (node === undefined || node.type === 'deleted') return ready
  const fields = { ...changeFields(node), type: 'initial', cursor, endsTransaction: true }
  return [isJson ? printableJson(fields) : textLine('initial', path, node.value), ...ready]
}

const uncountedTypes: ReadonlySet<Streamed['type']> = new Set(['existing', 'ready', 'progress'])

function isShown({ type, path }: Streamed, options: WatchArguments): boolean {
  if (type === 'ready') return options.isJson || options.printsProgress
  return options.isRecursive || path === options.path || type === 'created' || type === 'deleted'
}

function streamLine(change: Streamed, endsTransaction: boolean, options: WatchArguments): string {
  const { type, path } = change
  if (type === 'ready' || type === 'progress') return markLine(type, change.cursor, options)
  if (!options.isRecursive && path !== options.path) {
    if (!options.isJson) return textLine('children', options.path)
    const { cursor, zxid } = change
    const fields = { cursor, zxid: hex(zxid), endsTransaction }
    return printableJson({ type: 'children', path: options.path, ...fields })
  }
  return options.isJson
    ? printableJson({ ...changeFields(change), endsTransaction })
    : textLine(type === 'existing' ? 'initial' : type, path, change.value)
}

function markLine(type: string, cursor: string, { path, isJson }: WatchArguments): string {
  return isJson ? printableJson({ type, path, cursor }) : `${textLine(type, path)}\t${cursor}`
}
