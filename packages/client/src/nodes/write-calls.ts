/** The calls of one view that change or delete an existing node. `zookeeper.ts` documents them. */
import type { Acl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import type { DeleteOptions, SetOptions } from '../options.ts'
import { removeSubtree } from './subtree-calls.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export class WriteCalls {
  readonly #caller: Caller
  readonly #codecs: PathCodecs

  constructor(caller: Caller, codecs: PathCodecs) {
    this.#caller = caller
    this.#codecs = codecs
  }

  set(path: string, value: unknown, options: SetOptions & CodecOption<ClientCodec>): Promise<Stat> {
    try {
      const node = this.#caller.chroot.resolve(path)
      const data = this.#codecs.encode(path, value, options.codec)
      return this.#caller.set(node, data, operations.versionOf(options), options)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  delete(path: string, options: DeleteOptions): Promise<void> {
    if (options.recursive) return removeSubtree(this.#caller, path, options)
    const version = operations.versionOf(options)
    const server = this.#caller.chroot.toServer(path)
    const { plain } = this.#caller.shared
    const answered = (err: number): void => {
      if (err === 0 || err === ErrorCode.NoNode) plain.deleted(server)
    }
    const deleted = this.#caller.call(options, () => {
      const removal = operations.remove(this.#caller.chroot.resolve(path), version)
      return plain.isEmpty ? removal : { ...removal, answered }
    })
    return this.#caller.shared.kept.following(deleted, () => [
      { type: OpCode.delete, path: server, version },
    ])
  }

  async deleteIfExists(path: string, options: DeleteOptions): Promise<boolean> {
    try {
      await this.delete(path, options)
      return true
    } catch (error) {
      // A recursive delete that gives up can report NoNode for a descendant.
      if (error instanceof ZooKeeperError && error.code === 'NoNode' && error.path === path)
        return false
      throw error
    }
  }

  setAcl(path: string, acl: readonly Acl[], options: SetOptions): Promise<Stat> {
    return this.#caller.call(options, () =>
      operations.setAcl(this.#caller.chroot.resolve(path), acl, operations.versionOf(options)),
    )
  }
}
