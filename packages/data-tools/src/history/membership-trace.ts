/** Finds the membership in a ledger: the data of `/zookeeper/config` in a snapshot, and what later reconfigurations wrote there. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { txn as txnCodec, txnType } from '@quorate/protocol/txn/txn-records'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'

const systemPrefix = Buffer.from('/zookeeper/')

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
    const nameStart = pathStart + systemPrefix.length
    if (nameStart >= pathEnd || dataStart < 0) return
    if (systemPrefix.compare(bytes, pathStart, nameStart) !== 0) return
    const name = utf8Decode(bytes, nameStart, pathEnd)
    this.addSystemNode(name, utf8Decode(bytes, dataStart, dataEnd))
  }

  /** @param name the path below `/zookeeper` */
  protected addSystemNode(name: string, text: string): void {
    if (name === 'config') this.#text = text || undefined
  }

  finish(): void {
    // `addNode` has already seen the node, if it exists.
  }

  transaction(bytes: Uint8Array): void {
    if (txnType(bytes) !== OpCode.reconfig) return
    const { body } = decode(txnCodec, bytes)
    if ('data' in body && body.data !== null)
      this.#text = utf8Decode(body.data, 0, body.data.length)
  }
}
