/** Gives a node its version back, in the multi that writes its value (ADR 77). */
import { Perms, type Stat, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { unless } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { versionMark } from '@quorate/tree/prepare/write-request'
import { UserRights } from './interim-acl.ts'
import type { Client, NodeState } from './node-states.ts'
import { bytesOf, createOf, raising, type RequestLimits } from './undo-batches.ts'

export const apacheLeader = 'the leader is Apache ZooKeeper'
export const versionRisk = 'Restart the applications that remember versions, such as Kafka.'

const probedCountMax = 500
/** What a multi adds to the length of its only operation. */
const multiBytes = 18

/** The paths whose leader cannot raise a version. No node changes. Any other refusal is left for the writes to report. */
export async function withApacheLeader(
  zk: Client,
  paths: readonly string[],
  limits: RequestLimits,
): Promise<readonly string[]> {
  if (paths.length === 0) return []
  const checks = paths.map((path): MultiOp => ({
    type: OpCode.check,
    path,
    version: -2,
    mark: versionMark,
  }))
  const fits =
    paths.length <= probedCountMax && bytesOf(checks, limits.chroot) <= limits.requestBytesMax / 16
  if (fits || paths.length === 1) {
    const code = await commitMulti(zk, checks).then(
      () => 'Ok',
      (error: ZooKeeperError) => error.code,
    )
    if (code === 'NoNode' || code === 'BadVersion') return paths
    // BadArguments means that the paths span partition units.
    if ((code !== 'BadArguments' && code !== 'NoAuth') || paths.length === 1) return []
  }
  const first = withApacheLeader(zk, paths.slice(0, paths.length >> 1), limits)
  if (!fits) await first
  return (
    await Promise.all([first, withApacheLeader(zk, paths.slice(paths.length >> 1), limits)])
  ).flat()
}

/**
 * A value that fits in no multi follows in a second write. If the ACL forbids that, the node gets version 0.
 * @throws ZooKeeperError, which is BadVersion if the leader cannot raise a version
 */
export async function createAtVersion(
  zk: Client,
  node: NodeState & { readonly path: string; readonly version: number },
  limits: RequestLimits,
): Promise<Stat> {
  const { path, value, acl, kind, version } = node
  const create = createOf(path, node)
  const ops = raising(create, version, limits)
  if (version !== 0 && bytesOf(ops, limits.chroot) <= limits.requestBytesMax)
    return ((await commitMulti(zk, ops))[1] as { readonly stat: Stat }).stat
  const fitsAlone = (op: MultiOp): boolean =>
    bytesOf([op], limits.chroot) - multiBytes <= limits.requestBytesMax
  if (
    fitsAlone(create) &&
    (version === 0 || !new UserRights(await zk.whoAmI()).has(acl, Perms.write))
  ) {
    const type =
      kind?.ttl === undefined ? { container: kind?.type === 'container' } : { ttl: kind.ttl }
    return (await zk.createWithStat(path, value, { acl, ...type })).stat
  }
  if (!fitsAlone({ type: OpCode.setData, path, data: value, version }))
    throw new ZooKeeperError('RequestTooLarge', { path })
  const before = version && (version - 1) | 0
  await commitMulti(zk, raising({ ...create, data: null }, before, limits))
  return await zk.set(path, value, { version: before })
}

/** Writes a node that is at `set.version`, and raises it. @returns undefined, without a write, if that is not possible or permitted */
export async function setAtVersion(
  zk: Client,
  set: { readonly path: string; readonly data: Uint8Array | null; readonly version: number },
  version: number,
  limits: RequestLimits,
): Promise<Stat | undefined> {
  const ops = raising({ ...set, type: OpCode.setData }, version, limits)
  if (bytesOf(ops, limits.chroot) > limits.requestBytesMax) return undefined
  const results = await unless(commitMulti(zk, ops), 'NoAuth', 'BadVersion')
  return (results?.at(-1) as { readonly stat: Stat } | undefined)?.stat
}
