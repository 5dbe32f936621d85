/** Real servers with stored users, whose passwords a test can change. */
import { digestId } from '@quorate/protocol/client/digest-auth'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
} from '@quorate/replica/access/access-rules'
import { startEnsemble, startServer } from '@quorate/testkit'
import { grant, password, user } from '../../../replica/test/access/rules-fixture.ts'

/** Each user has the password `first`, and may write `/t`. */
export async function startWithUsers(
  names: readonly string[],
  mode: AccessRules['mode'],
  isPartitioned = false,
) {
  const settings = {
    'DigestAuthenticationProvider.superDigest': digestId('root:secret'),
    maxSessionTimeout: 30_000,
    ...(isPartitioned && { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 1 }),
  }
  const servers = await (isPartitioned ? startEnsemble(3, { settings }) : startServer({ settings }))
  const root = await servers.client()
  await root.addAuth('digest', 'root:secret')
  const users = names.map((name) => user(name))
  const grants = names.map((name) => grant(`user:${name}`, '/t'))
  const rules = (): string => formatAccess({ mode, users, grants, revocations: [] })
  await root.createIfAbsent('/zookeeper/cluster', '')
  await root.create(accessPath, rules(), { acl: accessAcl })
  await root.create('/t/a', '', { createParents: true })
  return {
    connectString: servers.connectString,
    root,
    /** The previous password ends a moment later. */
    async rotate(name: string, text: string): Promise<void> {
      const at = names.indexOf(name)
      const old = { ...users[at].passwords[0], untilMs: Date.now() + 100 }
      users[at] = user(name, { passwords: [password(name, text), old] })
      await root.set(accessPath, rules())
    },
    [Symbol.asyncDispose]: () => servers.close(),
  }
}
