/** A subtree whose past two processes read: its owner, who may read everything, and a guest, whose ACLs and grants change. */
import type { ZooKeeper } from '@quorate/client/core'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import type { Prng } from '../prng.ts'
import { addresses } from './guarded.ts'

export const pastRoot = '/past'
const folder = `${pastRoot}/d`
const leaves = [`${folder}/n`, `${folder}/nn`]
export const pastFolders: readonly string[] = [pastRoot, folder]
export const pastPaths: readonly string[] = [...pastFolders, ...leaves]

const withoutGuest: readonly Acl[] = [
  { perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } },
  ...[addresses.other, addresses.reader].map((id) => ({
    perms: Perms.read,
    id: { scheme: 'ip', id },
  })),
]

/** Sends a few writes at once. Some fail, because a node may exist or be missing. */
export async function changePast(zk: ZooKeeper, random: Prng): Promise<void> {
  const acl = (): readonly Acl[] => (random.chance(0.3) ? withoutGuest : openAcl)
  const value = (): string => `secret ${random.below(1_000)}`
  const create = (path: string) => zk.create(path, value(), { acl: acl() })
  const leaf = random.pick(leaves)
  const path = random.pick([folder, ...leaves])
  const bursts = [
    () => [zk.set(path, value()), zk.set(leaf, value())],
    () => [zk.setAcl(path, acl()), zk.set(path, value())],
    () => [zk.delete(leaf), create(leaf)],
    () => [zk.set(leaf, value()), zk.delete(leaf), create(leaf)],
    () => [...leaves, folder].slice(0, random.between(1, 3)).map((it) => zk.delete(it)),
  ]
  const isMissing = (await zk.exists(leaf)) === null
  await Promise.all<unknown>(
    isMissing ? [zk.create(pastRoot), create(folder), create(leaf)] : random.pick(bursts)(),
  )
}
