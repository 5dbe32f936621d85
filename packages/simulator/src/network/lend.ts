/** A real server reads all sockets into one buffer. Overwriting the bytes after `read` exposes code that keeps a view of them. */
export function lend(bytes: Uint8Array, read: (lent: Uint8Array) => void): void {
  const lent = new Uint8Array(bytes)
  read(lent)
  lent.fill(0xa5)
}
