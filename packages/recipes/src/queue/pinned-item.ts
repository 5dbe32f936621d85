/**
 * Takes a queue item whose name a server may use again (see `creation-order.ts`).
 *
 * Reading and then deleting by name is not safe for such an item:
 *
 * 1. Consumer A reads the item.
 * 2. Consumer B reads and deletes it.
 * 3. A producer puts a new item, which gets the same name and version.
 * 4. A deletes the new item. One item is delivered twice and the other is lost.
 *
 * So a consumer first creates an ephemeral child of the item, its pin, and deletes the pin and the item in one
 * transaction. While the pin exists, the item cannot have been replaced. The winner deletes the other consumers' pins.
 */
import { ZooKeeperError, type Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { unless } from '../foundation/outcome.ts'
import { removeNode } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'

export class PinnedItem {
  readonly #zk: BytesClient
  readonly #path: string
  readonly #czxid: Zxid
  readonly #pin: string
  #isPinned = false

  /** @param czxid identifies the item that was listed */
  constructor(zk: BytesClient, path: string, czxid: Zxid) {
    this.#zk = zk
    this.#path = path
    this.#czxid = czxid
    this.#pin = `pin-${randomUuid(zk.world.random)}`
  }

  /** @throws ZooKeeperError NoNode if the listed item is gone */
  async read(): Promise<Uint8Array | null> {
    const pinPath = childPath(this.#path, this.#pin)
    if (!this.#isPinned) {
      await this.#zk.createIfAbsent(pinPath, null, { ephemeral: true })
      this.#isPinned = true
    }
    const { value, stat } = await this.#zk.getWithStat(this.#path)
    if (stat.czxid === this.#czxid) return value
    await removeNode(this.#zk, pinPath)
    throw new ZooKeeperError('NoNode', { path: this.#path })
  }

  /** Call after {@link read}. @throws ZooKeeperError NoNode if the item or this consumer's pin is gone */
  async delete(): Promise<void> {
    for (;;) {
      const pins = await this.#zk.children(this.#path)
      if (!pins.includes(this.#pin)) throw new ZooKeeperError('NoNode', { path: this.#path })
      const transaction = this.#zk.transaction()
      for (const pin of pins) transaction.delete(childPath(this.#path, pin))
      // It fails if another consumer added or removed a pin after the listing.
      const results = await unless(transaction.delete(this.#path).commit(), 'NotEmpty', 'NoNode')
      if (results !== undefined) return
    }
  }
}
