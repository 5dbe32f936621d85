/** `quorate register --list`, `--disable` and `--enable`: the operator's view of a service. */
import { setTimeout as delay } from 'node:timers/promises'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import { printableJson } from '@quorate/log/tools/printable-text'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { disabledIdsCodec } from '@quorate/recipes/discovery/disabled-mark'
import { timeoutText } from '../../arguments/duration.ts'
import type { Client } from '../../connection/tool-session.ts'
import { alignedLines } from '../../status/columns.ts'
import type { ScriptArguments } from '../script-command.ts'
import { ScriptError } from '../script-error.ts'
import { codec, type Instance } from './first-steps.ts'

interface RotationChange {
  readonly id: string
  readonly isEnabled: boolean
  /** Whether to disable an ID that is not listed. */
  readonly isForced: boolean
}

export interface InstanceRow {
  readonly id: string
  readonly state: 'listed' | 'disabled' | 'unlisted' | 'invalid'
  readonly address: string | null
  readonly port: number | null
}

/** Instances with random IDs never return for their marks. Beyond this number of marks without an instance, the oldest are dropped. */
const absentMarksMax = 1_000
const pollMs = 50

export function rowOf(id: string, state: InstanceRow['state'], instance?: Instance): InstanceRow {
  return { id, state, address: instance?.address ?? null, port: instance?.port ?? null }
}

/** The instances in the order of their IDs, and then the disabled IDs that have no node. */
export async function listLines(
  zk: Client,
  { path, isJson }: ScriptArguments,
): Promise<readonly string[]> {
  await zk.sync(path)
  const [marks, children] = await Promise.all([zk.get(path), zk.childrenWithValues(path)])
  const absent = new Set(ifReadable(() => disabledIdsCodec.decode(marks)))
  const rows = children.map(({ name, value }) => {
    absent.delete(name)
    return rowOfNode(name, value)
  })
  for (const id of absent) rows.push(rowOf(id, 'disabled'))
  if (isJson) return rows.map((row) => printableJson({ path, ...row }))
  const cells = rows.map(({ id, state, address, port }) => [id, state, address, port])
  return alignedLines([['ID', 'STATE', 'ADDRESS', 'PORT'], ...cells])
}

function rowOfNode(id: string, value: Uint8Array | null): InstanceRow {
  const instance = ifReadable(() => codec.decode(value))
  if (instance === undefined) return rowOf(id, 'invalid')
  return rowOf(id, instance.enabled ? 'listed' : 'disabled', instance)
}

/** Sets or removes the mark, and waits until the instance's owner has followed it. @throws ScriptError; ZooKeeperError */
export async function changeRotation(
  zk: Client,
  { path, timeoutMs }: ScriptArguments,
  { id, isEnabled, isForced }: RotationChange,
): Promise<InstanceRow> {
  await zk.sync(path)
  const listed = new Set(await zk.children(path))
  const change = (ids: readonly string[]): readonly string[] => {
    if (!listed.has(id) && !ids.includes(id) && !isForced)
      throw new ScriptError(
        'NoNode',
        `${path} has no instance "${id}". See --list.${isEnabled ? '' : ' To disable an instance that is not listed at the moment, add --force.'}`,
      )
    const others = ids.filter((other) => other !== id)
    if (isEnabled) return others
    const dropped = new Set(others.filter((other) => !listed.has(other)).slice(0, -absentMarksMax))
    return [...others.filter((other) => !dropped.has(other)), id]
  }
  await zk.update(path, change, { codec: disabledIdsCodec })
  const endMs = performance.now() + timeoutMs
  for (;;) {
    const value = await unless(zk.get(childPath(path, id)), 'NoNode')
    if (value === undefined) return rowOf(id, isEnabled ? 'unlisted' : 'disabled')
    const row = rowOfNode(id, value)
    if (row.state === (isEnabled ? 'listed' : 'disabled')) return row
    if (performance.now() >= endMs) {
      const reason = isEnabled
        ? 'Its program may have disabled it.'
        : 'Curator and Quorate before 0.10 ignore the request.'
      const message = `The request is stored, but "${id}" is still ${row.state} after ${timeoutText(timeoutMs)}. ${reason} Otherwise, its process has crashed or is disconnected.`
      throw new ScriptError('INSTANCE_UNCHANGED', message)
    }
    await delay(pollMs)
  }
}
