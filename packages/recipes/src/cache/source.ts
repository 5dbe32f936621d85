/** What keeps a cache current: the server's change stream, or a persistent watch and reads. A cache has one source at a time. */
import type { BytesClient } from '../foundation/bytes-client.ts'
import type { LocalCopy } from './local-copy.ts'

export interface Source {
  /** Returns a condition that holds once the copy includes everything that the client has seen before this call. */
  catchUp(): () => boolean
  /** The source touches neither the copy nor its owner after this call. */
  close(): Promise<void>
}

/** What a source gets from its cache. */
export interface SourceOwner {
  readonly zk: BytesClient
  readonly path: string
  readonly scope: 'node' | 'children' | 'tree'
  readonly copy: LocalCopy<unknown>
  /** Makes waiting callers evaluate their conditions again. */
  progressed(): void
  /** Replaces the source. The new one loads all nodes. */
  replace(next: 'stream' | 'watch'): void
  /** @param error undefined if the client was closed */
  ended(error: unknown): void
}

/** Whether the cache covers the children of one of its nodes. */
export function coversChildren({ scope, path }: SourceOwner, of: string): boolean {
  return scope === 'tree' || (scope === 'children' && of === path)
}
