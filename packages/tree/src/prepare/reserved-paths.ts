/** Paths that ordinary clients may not change, whatever the ACLs say. */
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { isWithin } from '../partition/subtree-order.ts'

export const configPath: Uint8Array = bytesOf('/zookeeper/config')
export const controlPath: Uint8Array = bytesOf('/zookeeper/partitions')
/** Where ClickHouse Keeper has its built-in nodes. */
export const keeperPath: Uint8Array = bytesOf('/keeper')
const undeletablePaths = [...['/', '/zookeeper', '/zookeeper/quota'].map(bytesOf), configPath]
const registryPath = bytesOf('/zookeeper/cluster')

/** Whether no client may delete the node. */
export function isUndeletable(bytes: Uint8Array, start: number, end: number): boolean {
  return end - start <= 17 && undeletablePaths.some((path) => spanEquals(path, bytes, start, end))
}

/** Whether the path is the registry of members or lies below it. Only a superuser may write there. */
export function isInRegistry(bytes: Uint8Array, start: number, end: number): boolean {
  return isWithin(registryPath, bytes, start, end)
}

function bytesOf(path: string): Uint8Array {
  return Uint8Array.from(path, (letter) => letter.charCodeAt(0))
}
