/** What the tests of `quorate undo` share. */
import assert from 'node:assert/strict'
import type { Acl, ZooKeeper } from '@quorate/client'
import { unless } from '@quorate/client/zookeeper-error'
import { inParallel } from '@quorate/data-tools/undo/node-states'
import type { UndoReport } from '@quorate/data-tools/undo/undo-report'
import { until } from '../../../../harness/wait.ts'

export interface UndoResult extends UndoReport {
  readonly applied: boolean
  readonly undoCommand: string | null
}

/** A time after all writes so far, and before all later ones. */
export async function mark(): Promise<string> {
  const timeMs = Date.now() + 1
  await until(() => Date.now() > timeMs + 1)
  return new Date(timeMs).toISOString()
}

/** The arguments that carry out the preview that a message offers. None of them may need quotes. */
export function advisedUndo(message: string, dataDirectory: string): string[] {
  const [, words] = /: quorate undo (.*--from DATADIR.*) \(VALUE_NOT_RETAINED\)/.exec(message) ?? []
  assert.ok(words !== undefined, message)
  return [...words.replace('DATADIR', dataDirectory).split(' '), '--yes']
}

export interface StoredNode {
  readonly value: string | null
  readonly acl: readonly Acl[]
  readonly version: number
  /** Undefined if the server cannot report node types. */
  readonly type: unknown
}

/** The nodes of a subtree by path. The map is empty if the root does not exist. */
export async function nodesOf(zk: ZooKeeper, root: string): Promise<Map<string, StoredNode>> {
  const nodeByPath = new Map<string, StoredNode>()
  await zk.sync()
  await inParallel((await unless(zk.subtree(root), 'NoNode')) ?? [], async (path) => {
    const [bytes, { acl, stat }, type] = await Promise.all([
      zk.get(path, { codec: 'bytes' }),
      zk.getAcl(path),
      unless(zk.nodeType(path), 'Unimplemented'),
    ])
    const value = bytes && Buffer.from(bytes).toString()
    nodeByPath.set(path, { value, acl, version: stat.version, type })
  })
  return nodeByPath
}

/** The value, ACL and type of each node. */
export async function stateOf(zk: ZooKeeper, root: string): Promise<Map<string, string>> {
  const state = new Map<string, string>()
  for (const [path, { value, acl, type }] of await nodesOf(zk, root))
    state.set(path, JSON.stringify([value, acl, type]))
  return state
}

export async function assertState(
  zk: ZooKeeper,
  root: string,
  expected: ReadonlyMap<string, string>,
): Promise<void> {
  const state = await stateOf(zk, root)
  for (const path of [...expected.keys(), ...state.keys()])
    assert.equal(`${path} ${state.get(path)}`, `${path} ${expected.get(path)}`)
}
