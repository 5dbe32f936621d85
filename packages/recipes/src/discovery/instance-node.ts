/** The node of a registered instance. It is enabled only if its owner has enabled it and no operator has disabled it. */
import type { CallOptions, ValueCodec } from '@quorate/client/core'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { PersistentNode } from '../node/persistent-node.ts'
import type { DisabledMark } from './disabled-mark.ts'
import type { ServiceInstance } from './service-instance.ts'

interface InstanceSettings<P> {
  readonly codec: ValueCodec<ServiceInstance<P>>
  readonly mark: DisabledMark
}

export class InstanceNode<P> extends PersistentNode<ServiceInstance<P>> {
  readonly #mark: DisabledMark
  /** The owner's latest request that has not failed. */
  #instance: ServiceInstance<P>

  constructor(
    zk: BytesClient,
    path: string,
    instance: ServiceInstance<P>,
    { codec, mark }: InstanceSettings<P>,
  ) {
    super(zk, path, marked(instance, mark), { codec, mode: { ephemeral: true } })
    this.#mark = mark
    this.#instance = instance
    void this.ended.then(mark.onChange(() => this.#rewrite()))
  }

  override async set(instance: ServiceInstance<P>, options: CallOptions = {}): Promise<void> {
    const before = this.#instance
    const wasMarked = this.#mark.isSet
    this.#instance = instance
    try {
      await super.set(marked(instance, this.#mark), options)
    } catch (error) {
      if (this.#instance === instance) this.#instance = before
      // The write for the mark contained the refused value too.
      if (this.#mark.isSet !== wasMarked) this.#rewrite()
      throw error
    }
  }

  #rewrite(): void {
    // The node outlasts the errors that can pass, and reports the others itself.
    super.set(marked(this.#instance, this.#mark)).catch(() => {})
  }
}

function marked<P>(instance: ServiceInstance<P>, mark: DisabledMark): ServiceInstance<P> {
  return mark.isSet ? { ...instance, enabled: false } : instance
}
