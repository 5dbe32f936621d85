/** Reads an option whose value is a zxid. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** Hexadecimal with a 0x prefix, otherwise decimal, as in Apache ZooKeeper's tool. */
export function readZxid(text: string, option: string): Zxid {
  const zxid = /^(0x[0-9a-f]+|\d+)$/i.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(zxid)) return zxid
  throw new Error(
    `${option} ${text} is not a valid zxid. Use a form such as 0x1a or 26, with an epoch below 2^21`,
  )
}
