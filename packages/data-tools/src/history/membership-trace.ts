/** Finds the membership in a history: the data of `/zookeeper/config` in a snapshot, and what later reconfigurations wrote there. */
import { decode, OpCode, txn as txnCodec, txnType } from '@quorate/protocol'
import { nativePlatform } from '@quorate/server'
import type { TreeLoader } from '@quorate/tree'

const configPath = Buffer.from('/zookeeper/config')

export class MembershipTrace implements TreeLoader {
  #text: string | undefined

  /** The last membership seen, if any. */
  get text(): string | undefined {
    return this.#text
  }

  /** Resets the state before another snapshot is loaded. */
  forget(): void {
    this.#text = undefined
  }

  addSession(): void {
    // Sessions do not affect the membership.
  }

  addAcl(): void {
    // ACLs do not affect the membership.
  }

  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
  ): void {
    if (pathEnd - pathStart !== configPath.length || dataStart < 0) return
    if (configPath.compare(bytes, pathStart, pathEnd) !== 0) return
    this.#text = nativePlatform.utf8Decode(bytes, dataStart, dataEnd) || undefined
  }

  finish(): void {
    // `addNode` has already seen the node, if it exists.
  }

  transaction(bytes: Uint8Array): void {
    if (txnType(bytes) !== OpCode.reconfig) return
    const { body } = decode(txnCodec, bytes)
    if ('data' in body && body.data !== null)
      this.#text = nativePlatform.utf8Decode(body.data, 0, body.data.length)
  }
}
