/** Explains a NoNode error. The server does not name the missing node, which for a create is the parent. */
import { OpCode } from '@quorate/protocol/client/op-code'

export interface AskedNode {
  readonly type: number
  /** The path as the caller wrote it. */
  readonly path: string | undefined
  /** The path including the chroot. */
  readonly serverPath: string | undefined
}

const creates: ReadonlySet<number> = new Set<number>([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
])

/** Returns an error message, or undefined if the missing node is the requested one. */
export function missingNode({ type, path, serverPath }: AskedNode): string | undefined {
  if (path === undefined || serverPath === undefined) return undefined
  const isCreate = creates.has(type)
  const chroot = serverPath.endsWith(path) ? serverPath.slice(0, -path.length) : serverPath
  const isBelowRoot = isCreate && path.lastIndexOf('/') === 0
  if (chroot !== '' && chroot !== '/' && (path === '/' || isBelowRoot))
    return `The chroot ${chroot} does not exist. Create it first, or call create with createParents.`
  return isCreate
    ? `The parent of ${path} does not exist. Create it first, or use createParents.`
    : undefined
}
