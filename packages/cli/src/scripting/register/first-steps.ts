/** What a registration does once in each client, before it creates its node. */
import { type CallOptions, type ValueCodec } from '@quorate/client'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { ServiceInstance } from '@quorate/recipes'
import { instanceCodec } from '@quorate/recipes/discovery/service-instance'
import type { Client } from '../../connection/tool-session.ts'

export type Instance = ServiceInstance<unknown>

export const codec: ValueCodec<Instance> = instanceCodec({ parse: (payload) => payload })

/**
 * Finds out whether the node may be created, or else its highest missing parent. The transaction always fails, so no reader sees it.
 * @throws ZooKeeperError the refusal
 */
export async function checkCreatable(zk: Client, path: string, call: CallOptions): Promise<void> {
  try {
    await zk.transaction().create(path, null).check(path, 1).commit(call)
  } catch (error) {
    if (hasCode(error, 'NoNode') && parentOf(path) !== '/')
      await checkCreatable(zk, parentOf(path), call)
    else if (!hasCode(error, 'BadVersion') && !hasCode(error, 'NodeExists')) throw error
  }
}

/**
 * Removes the node that a crashed predecessor has left. The same ID, address and port are the evidence: such a node describes the program
 * of this process. If its owner is alive after all, it waits for this process to leave, so the two do not take turns.
 * @param isHealthy whether to move the node to this session in one transaction, so that no reader finds it missing
 * @returns `taken` if another instance has the ID
 */
export async function replacePredecessor(
  zk: Client,
  path: string,
  { instance, isHealthy }: { readonly instance: Instance; readonly isHealthy: boolean },
  call: CallOptions,
): Promise<'absent' | 'moved' | 'taken'> {
  const found = await unless(zk.getWithStat(path, call), 'NoNode')
  if (found === undefined) return 'absent'
  const { value, stat } = found
  const other = ifReadable(() => codec.decode(value))
  const isSame = other?.address === instance.address && other.port === instance.port
  if (!isSame || stat.ephemeralOwner === 0n) return 'taken'
  const removal = zk.transaction().delete(path, { version: stat.version })
  try {
    await (isHealthy ? removal.create(path, value, { ephemeral: true }) : removal).commit(call)
    return isHealthy ? 'moved' : 'absent'
  } catch (error) {
    if (hasCode(error, 'NoNode')) return 'absent'
    throw error
  }
}
