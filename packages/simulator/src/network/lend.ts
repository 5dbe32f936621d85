/** Undefined while it is lent. */
let spare: Uint8Array | undefined
const spareBytes = 65_536

/** A real server reads all sockets into one buffer. Overwriting the bytes after `read` exposes code that keeps a view of them. */
export function lend(bytes: Uint8Array, read: (lent: Uint8Array) => void): void {
  const buffer = spare ?? new Uint8Array(spareBytes)
  const { length } = bytes
  const lent = length > spareBytes ? new Uint8Array(length) : buffer.subarray(0, length)
  spare = undefined
  lent.set(bytes)
  read(lent)
  lent.fill(0xa5)
  spare = buffer
}
