/** The grants by path, so that a lookup costs one step per level of the path, whatever their number. */
import { slash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Grant } from './access-rules.ts'

/** What grants allow on one node, as bits. */
export const Right = {
  /** To learn whether it exists, and its Stat. A grant gives this on the nodes above it too. */
  probe: 1,
  /** To create it empty. A write grant gives this on the nodes above it too. */
  parent: 2,
  read: 4,
  write: 8,
} as const
export type Right = (typeof Right)[keyof typeof Right]

const readRights = Right.probe | Right.read
const allRights = readRights | Right.parent | Right.write

const noPath = new Uint8Array(0)

class GrantNode {
  readonly name: Uint8Array
  /** Set if a grant names this node. */
  path: Uint8Array = noPath
  /** What the grants at this node allow in its whole subtree, and what those below it allow on this node alone. */
  readonly subtreeRights = new Map<string, number>()
  readonly ownRights = new Map<string, number>()
  readonly #childrenByHash = new Map<number, GrantNode[]>()

  constructor(name: Uint8Array) {
    this.name = name
  }

  child(bytes: Uint8Array, start: number, end: number): GrantNode | undefined {
    const children = this.#childrenByHash.get(hashOf(bytes, start, end))
    if (children === undefined) return undefined
    for (const it of children) if (spanEquals(it.name, bytes, start, end)) return it
    return undefined
  }

  ensureChild(name: Uint8Array): GrantNode {
    let child = this.child(name, 0, name.length)
    if (child !== undefined) return child
    const hash = hashOf(name, 0, name.length)
    child = new GrantNode(name)
    this.#childrenByHash.set(hash, [...(this.#childrenByHash.get(hash) ?? []), child])
    return child
  }
}

export class GrantTree {
  readonly #root = new GrantNode(new Uint8Array(0))
  readonly #system = this.#root.ensureChild(utf8Encode('zookeeper'))

  /** Equal strings that are one object are compared at once. */
  readonly #subjects = new Map<string, string>()

  /** Those of the subjects that have any grant, in the form that {@link find} looks up fastest. */
  known(subjects: readonly string[]): readonly string[] {
    return subjects.flatMap((it) => this.#subjects.get(it) ?? [])
  }

  add({ subject: named, path, allow }: Grant): void {
    const subject = this.#subjects.get(named) ?? named
    this.#subjects.set(subject, subject)
    const rights = allow === 'write' ? allRights : readRights
    let node = this.#root
    for (const name of path.split('/').filter(Boolean)) {
      addRights(node.ownRights, subject, rights & (Right.probe | Right.parent))
      node = node.ensureChild(utf8Encode(name))
    }
    node.path = utf8Encode(path)
    addRights(node.subtreeRights, subject, rights)
  }

  /**
   * Whether one of the subjects has the right on the path `bytes[start, end)`, which may be invalid. The empty path is the root.
   * @returns undefined if not; otherwise the root of a subtree in all of which it has the right, which is empty if none is known
   */
  find(
    subjects: readonly string[],
    right: Right,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): Uint8Array | undefined {
    let node: GrantNode | undefined = this.#root
    let rights = rightsIn(node.subtreeRights, subjects)
    if (end > start && bytes[start] !== slash) return (rights & right) === 0 ? undefined : noPath
    for (let at = end - start === 1 ? end : start; at < end;) {
      const nameStart = ++at
      while (at < end && bytes[at] !== slash) at++
      node = node.child(bytes, nameStart, at)
      // A grant on the root does not let an application change its quota or the ensemble.
      if (node === this.#system) rights &= readRights
      if (node !== undefined) rights |= rightsIn(node.subtreeRights, subjects)
      if ((rights & right) !== 0) return node?.path ?? noPath
      if (node === undefined) return undefined
    }
    return ((rights | rightsIn(node.ownRights, subjects)) & right) === 0 ? undefined : noPath
  }
}

function addRights(rightsBySubject: Map<string, number>, subject: string, rights: number): void {
  rightsBySubject.set(subject, (rightsBySubject.get(subject) ?? 0) | rights)
}

function rightsIn(
  rightsBySubject: ReadonlyMap<string, number>,
  subjects: readonly string[],
): number {
  let rights = 0
  if (rightsBySubject.size > 0) for (const it of subjects) rights |= rightsBySubject.get(it) ?? 0
  return rights
}

export function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0
  for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + bytes[at]!) & 0x3fff_ffff
  return hash
}
