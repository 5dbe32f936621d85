/** Nodes whose ACLs change. The readers of streams have another address than all other clients, and only they lose access. */
import { type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import type { Prng } from '../prng.ts'

export const guardedRoot = '/guarded'
/** A node that is created only by the second change of a transaction. */
export const entryPath: string = `${guardedRoot}/entry`
/** The name of each reader's host begins with this. */
export const readerName = 'reader'
/** The host and the user of the restricted reader of `past.ts`. */
export const guestName = 'guest'

export const addresses = { tenant: '127.0.0.3', reader: '127.0.0.2', other: '127.0.0.1' } as const
const nodeCount = 2
const burstLengthMax = 4

const privateAcl: readonly Acl[] = [
  { perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } },
  { perms: Perms.read, id: { scheme: 'ip', id: addresses.other } },
]

/** Whether the client is one of those whose grants change. */
export function isTenant(hostName: string): boolean {
  return hostName.startsWith('tenant')
}

export function addressOf(hostName: string): string {
  if (isTenant(hostName) || hostName === guestName) return addresses.tenant
  return hostName.startsWith(readerName) ? addresses.reader : addresses.other
}

/** Sends a few writes to one node at once. They may fail, because the node may exist or be missing. */
export async function changeGuardedNode(zk: ZooKeeper, random: Prng): Promise<void> {
  const path = `${guardedRoot}/n${random.below(nodeCount)}`
  const acl = (): readonly Acl[] => (random.chance(0.4) ? privateAcl : openAcl)
  const value = (): string => `secret ${random.below(1_000)}`
  const writes = [
    () => zk.set(path, value()),
    () => zk.setAcl(path, acl()),
    () => zk.setAcl(path, acl()),
    () => zk.delete(path),
  ]
  try {
    const length = random.between(1, burstLengthMax)
    await Promise.all(Array.from({ length }, () => random.pick(writes)()))
  } catch (error) {
    if (!isMissing(error)) throw error
    await zk.create(path, value(), { acl: acl() }).catch((failure: unknown) => {
      if (!isMissing(failure)) throw failure
      return zk.create(guardedRoot, '')
    })
  }
}

/** Changes the parent and creates {@link entryPath} in one transaction, and then deletes the entry. */
export async function addAndRemoveEntry(zk: ZooKeeper): Promise<void> {
  await Promise.all([
    zk.transaction().set(guardedRoot, '').create(entryPath, '').commit(),
    zk.delete(entryPath),
  ])
}

function isMissing(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.code === 'NoNode'
}
