/** Prints the changes that a persistent watch reports, on a server without change streams. */
import type { ChangeType, ValueWithStat } from '@quorate/client'
import { dataFields } from '@quorate/client/node/json-fields'
import { unless } from '@quorate/client/zookeeper-error'
import { printableJson } from '@quorate/log/tools/printable-text'
import type { Client } from '../../connection/tool-session.ts'
import { visitSubtree } from '../../shell/commands/reading.ts'
import { answered, follow } from '../follow.ts'
import { textLine, type WatchArguments, type Watching } from './watching.ts'

type LineType = 'initial' | 'created' | 'changed' | 'deleted' | 'children' | 'gap'
type Reading = ValueWithStat<Uint8Array | null>

const lineTypes: Partial<Record<ChangeType | 'gap', LineType>> = {
  nodeCreated: 'created',
  nodeDataChanged: 'changed',
  nodeDeleted: 'deleted',
  nodeChildrenChanged: 'children',
  gap: 'gap',
}

export async function printWatch(watching: Watching): Promise<void> {
  const { zk, options, messages, output } = watching
  const print = (type: LineType, path: string, node?: Reading): void => {
    output.line(options.isJson ? jsonLine(type, path, node) : textLine(type, path, node?.value))
    output.flush()
  }
  const printInitial = async (): Promise<void> => {
    if (!options.listsInitial) return
    for (const path of await answered(() => currentPaths(zk, options))) {
      const node = await read(zk, path)
      if (node !== undefined) print('initial', path, node)
    }
  }
  for await (const change of follow(zk, options, messages)) {
    if (change.type === 'watching' && !watching.hasStarted) {
      messages.warn(`Watching ${options.path}.`)
      await printInitial()
      continue
    }
    // A watch that replaces a stream, after a downgrade of the servers, starts with a gap.
    const { type: reported, path } =
      change.type === 'watching' ? ({ type: 'gap', path: options.path } as const) : change
    const type = lineTypes[reported]
    if (type === undefined) continue
    const hasValue = type === 'created' || type === 'changed'
    print(type, path, hasValue ? await read(zk, path) : undefined)
    if (type === 'gap') await printInitial()
    if (--watching.countLeft === 0) return
  }
}

async function currentPaths(zk: Client, { path, isRecursive }: WatchArguments): Promise<string[]> {
  if (!isRecursive) return [path]
  const paths: string[] = []
  const visit = visitSubtree(zk, path, false, (found) => void paths.push(found))
  await unless(visit, 'NoNode')
  return paths
}

function read(zk: Client, path: string): Promise<Reading | undefined> {
  return unless(
    answered(() => zk.getWithStat(path)),
    'NoNode',
    'NoAuth',
  )
}

function jsonLine(type: LineType, path: string, node?: Reading): string {
  const fields = node && { ...dataFields(node.value, 'value'), version: node.stat.version }
  return printableJson({ type, path, ...fields })
}
