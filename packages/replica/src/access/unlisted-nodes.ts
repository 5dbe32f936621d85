/**
 * Keeps Quorate's private system nodes, such as the users, the forgotten paths and the partition map, out of the listings of a client that
 * may not read them.
 *
 * Compatibility: Apache ZooKeeper lists every child, but has no such nodes, so programs that walk the tree would stop at their NoAuth.
 * Answering with an empty value instead would let a copy that is written back erase the node.
 */
import { lastSlash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { hasVerifiedLogin, type Identity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import { controlPath } from '@quorate/tree/prepare/reserved-paths'

const systemPath = utf8Encode('/zookeeper')
const clusterPath = utf8Encode('/zookeeper/cluster')
/** It lists the members, as `/zookeeper/config` does for everyone. */
const registryPath = '/zookeeper/cluster/registry'
const registryPathBytes = utf8Encode(registryPath)
const privatePrefix = utf8Encode('/zookeeper/cluster/')

/** Whether the node is listed only for the clients that may read its value. */
export function mayBeUnlisted(bytes: Uint8Array, start: number, end: number): boolean {
  return (
    spanEquals(controlPath, bytes, start, end) ||
    spanEquals(clusterPath, bytes, start, lastSlash(bytes, start, end))
  )
}

/**
 * Whether the node's value and changes need a verified login, whatever its ACL says. These nodes name users, paths and decisions, and
 * earlier releases have stored some of them with an open ACL.
 */
export function isPrivatePath(bytes: Uint8Array, start: number, end: number): boolean {
  const prefixEnd = start + privatePrefix.length
  const isBelow = prefixEnd < end && spanEquals(privatePrefix, bytes, start, prefixEnd)
  return isBelow && !spanEquals(registryPathBytes, bytes, start, end)
}

/** See {@link isPrivatePath}. */
export function isPrivateNode({ znodes }: Tree, node: number): boolean {
  return znodes.pathStartsWith(node, privatePrefix) && znodes.pathText(node) !== registryPath
}

export function lacksLoginFor(
  identities: readonly Identity[],
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return isPrivatePath(bytes, start, end) && !hasVerifiedLogin(identities)
}

export function mayHaveUnlisted(bytes: Uint8Array, start: number, end: number): boolean {
  return spanEquals(systemPath, bytes, start, end) || spanEquals(clusterPath, bytes, start, end)
}

/** @returns undefined if all children are listed */
export function listedNames(
  { znodes }: Tree,
  node: number,
  mayRead: (child: number) => boolean,
): readonly string[] | undefined {
  const names: string[] = []
  for (const child of znodes.children(node)) {
    const path = znodes.pathCopy(child)
    if (!mayBeUnlisted(path, 0, path.length) || mayRead(child))
      names.push(znodes.pathText(child).slice(znodes.pathLength(node) + 1))
  }
  return names.length < znodes.childCount(node) ? names : undefined
}

export function writeNames(names: readonly string[], out: JuteWriter): void {
  out.writeInt(names.length)
  for (const name of names) out.writeString(name)
}
