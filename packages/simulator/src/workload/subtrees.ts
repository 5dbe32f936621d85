/** Grows a small subtree, counts its nodes and deletes it in steps. Clients add and remove watches on it. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import type { Operation } from '../client/operation.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from './workload.ts'

const root = '/pruned'
/** One name is a prefix of another. */
export const subtreePaths: readonly string[] = ['', '/a', '/ab', '/a/a', '/a/b'].map(
  (name) => root + name,
)

export class Subtrees implements Workload {
  readonly #random: Prng
  readonly #isMinimalClient: (client: string) => boolean

  constructor(random: Prng, isMinimalClient: (client: string) => boolean = () => true) {
    this.#random = random
    this.#isMinimalClient = isMinimalClient
  }

  next(client: string): Operation {
    const random = this.#random
    const path = random.pick(subtreePaths)
    const kind = random.next()
    if (kind < 0.2) return { type: 'addWatch', path: root, isRecursive: true }
    if (kind < 0.4) return { type: 'setData', path, data: client, version: -1 }
    if (kind < 0.75 || !this.#isMinimalClient(client)) {
      const mode = path.endsWith('b') ? CreateMode.ephemeral : CreateMode.persistent
      return { type: 'create', path, data: client, mode }
    }
    if (kind < 0.85)
      return { type: 'deleteSubtree', path, version: -1, limit: random.between(1, 4) }
    if (kind < 0.9) return { type: 'getAllChildrenNumber', path }
    if (kind < 0.97) return { type: 'getEphemerals', path: root }
    return { type: 'removeWatches', path: root, kind: WatcherType.any }
  }

  answered(): void {}
}
