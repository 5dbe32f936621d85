/** Stores users and grants directly. A user's password is `pw`. */
import { digestId, type ZooKeeper } from '@quorate/client'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
  noRules,
} from '@quorate/replica/access/access-rules'

/** Part of every stored password. No answer may contain it. */
export const verifier = 'feed'.repeat(8)

/** @param zk a superuser's client */
export async function storeRules(
  zk: ZooKeeper,
  names: readonly string[],
  rules: Partial<AccessRules>,
): Promise<void> {
  const users = names.map((name) => ({
    name,
    roles: [],
    passwords: [{ tag: verifier, digest: digestId(`${name}:pw`), saslKey: verifier }],
    digests: [],
  }))
  const text = formatAccess({ ...noRules, mode: 'enforce', users, ...rules })
  await zk.createIfAbsent('/zookeeper/cluster', '')
  if (!(await zk.createIfAbsent(accessPath, text, { acl: accessAcl })))
    await zk.set(accessPath, text)
}
