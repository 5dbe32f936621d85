/** Reads a subtree depth first, in sorted order, with a bounded number of requests in flight. It is not an atomic view. */
import { type NodeType, ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import { reasonOf } from '../reporting.ts'
import { sequenceOf } from '../undo/node-states.ts'
import type { Client, ExportedNode } from './export-format.ts'
import { SubtreeError } from './subtree-error.ts'

export interface ReaderOptions {
  readonly readsAcls: boolean
  readonly isExcluded: (path: string) => boolean
  /** Called for a node that is left out with its descendants. It may throw to end the export. */
  readonly unreadable: (path: string, reason: string, cause: unknown) => void
}

type Reading =
  | { readonly type: 'node'; readonly node: ExportedNode; readonly children: readonly string[] }
  | { readonly type: 'ephemeral' | 'missing' }
  | { readonly type: 'unreadable'; readonly reason: string; readonly cause?: unknown }
  | { readonly type: 'failed'; readonly cause: unknown }

const readAheadCount = 32

export class SubtreeReader {
  ephemeralCount = 0
  /** False once a server has turned out not to report container and TTL nodes. */
  knowsTypes = true
  readonly #zk: Client
  readonly #options: ReaderOptions

  constructor(zk: Client, options: ReaderOptions) {
    this.#zk = zk
    this.#options = options
  }

  /** @throws SubtreeError */
  async *nodes(root: string): AsyncGenerator<ExportedNode> {
    const stack: { readonly path: string; reading?: Promise<Reading> }[] = [{ path: root }]
    while (stack.length > 0) {
      for (const entry of stack.slice(-readAheadCount).toReversed())
        entry.reading ??= this.#read(entry.path)
      const { path, reading: pending } = stack.pop()!
      const reading = await pending!
      if (reading.type === 'failed')
        throw new SubtreeError(
          'SERVER_UNREACHABLE',
          `Cannot read ${path}: ${reasonOf(reading.cause)}.`,
          reading.cause,
        )
      if (reading.type === 'node') {
        yield reading.node
        for (const name of reading.children.toSorted().toReversed())
          if (!this.#options.isExcluded(childPath(path, name)))
            stack.push({ path: childPath(path, name) })
      } else if (path === root) {
        const other = reading.type === 'missing' ? 'it does not exist' : 'it is an ephemeral node'
        throw new SubtreeError(
          'EXPORT_UNREADABLE',
          `Cannot export ${path}: ${reading.type === 'unreadable' ? reading.reason : other}.`,
          reading.type === 'unreadable' ? reading.cause : undefined,
        )
      } else if (reading.type === 'unreadable')
        this.#options.unreadable(path, reading.reason, reading.cause)
      else if (reading.type === 'ephemeral') this.ephemeralCount++
    }
  }

  async #read(path: string): Promise<Reading> {
    const zk = this.#zk
    try {
      // The Stat is read after the children, so that its counter covers them all.
      const [children, { value: data, stat }, secured, kind] = await Promise.all([
        zk.children(path),
        zk.getWithStat(path),
        this.#options.readsAcls ? zk.getAcl(path) : undefined,
        this.#typeOf(path),
      ])
      const isEphemeral = kind === undefined && stat.ephemeralOwner !== 0n
      if (isEphemeral || kind?.type === 'ephemeral') return { type: 'ephemeral' }
      if (secured?.acl.some(({ id }) => id.scheme === 'digest' && id.id.endsWith(':x')) === true)
        return {
          type: 'unreadable',
          reason:
            'the server shows the hashes in its ACL only with the admin permission. Authenticate, or pass --without-acls',
        }
      const acl = secured?.acl.length === 0 ? undefined : secured?.acl
      const ttl = kind?.type === 'ttl' ? kind.ttl : undefined
      return {
        type: 'node',
        node: {
          path,
          data,
          acl,
          type: kind?.type ?? 'persistent',
          ttl,
          version: stat.version,
          sequence: sequenceOf(stat),
        },
        children,
      }
    } catch (cause) {
      const code = cause instanceof ZooKeeperError ? cause.code : undefined
      if (code === 'NoNode') return { type: 'missing' }
      if (code === 'NoAuth')
        return {
          type: 'unreadable',
          reason: 'its ACL does not grant the read permission, or no grant covers it',
          cause,
        }
      return { type: 'failed', cause }
    }
  }

  async #typeOf(path: string): Promise<NodeType | undefined> {
    const type = await unless(this.#zk.nodeType(path), 'Unimplemented')
    if (type === undefined) this.knowsTypes = false
    return type
  }
}
