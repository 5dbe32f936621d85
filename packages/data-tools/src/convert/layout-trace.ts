/** Finds, besides the membership, the layout and the data groups in a root group's ledger. No tree is built. */
import type { GroupRecord, Layout } from '@quorate/partition/model/records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { txn as txnCodec, txnType } from '@quorate/protocol/txn/txn-records'
import { MembershipTrace } from '../history/membership-trace.ts'

/** Each entry of the control table is a child of this node. Its name is the key, with `%2F` for a slash. */
const tablePrefix = 'partitions/'

export class LayoutTrace extends MembershipTrace {
  readonly #jsonByKey = new Map<string, string>()

  /** Null until the first leader has partitioned the tree. */
  get layoutId(): number | null {
    const json = this.#jsonByKey.get('layout')
    return json === undefined ? null : ((JSON.parse(json) as Layout).id ?? 0)
  }

  /** The data groups that have had a leader, and may therefore hold units. */
  get foundedGroups(): readonly number[] {
    return [...this.#jsonByKey]
      .filter(([key]) => key !== 'layout')
      .map(([, json]) => JSON.parse(json) as GroupRecord)
      .filter(({ founders }) => founders.length === 0)
      .map(({ id }) => id)
      .toSorted((a, b) => a - b)
  }

  override forget(): void {
    super.forget()
    this.#jsonByKey.clear()
  }

  protected override addSystemNode(name: string, text: string): void {
    super.addSystemNode(name, text)
    if (name.startsWith(tablePrefix))
      this.#set(name.slice(tablePrefix.length).replace('%2F', '/'), text)
  }

  override transaction(bytes: Uint8Array): void {
    super.transaction(bytes)
    if (txnType(bytes) !== OpCode.partition) return
    const { body } = decode(txnCodec, bytes)
    if (body.type === OpCode.partition)
      for (const { key, json } of body.changes) this.#set(key, json)
  }

  #set(key: string, json: string | null): void {
    if (json === null) this.#jsonByKey.delete(key)
    else if (key === 'layout' || key.startsWith('group/')) this.#jsonByKey.set(key, json)
  }
}
