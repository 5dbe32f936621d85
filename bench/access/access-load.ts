/** A thousand users with a grant each, and the clients that log in as them. */
import { digestId } from '@quorate/protocol'
import { accessAcl, accessPath, type AccessRules, formatAccess } from '@quorate/replica/internal'
import { saslKeyOf } from '@quorate/server/internal'
import { adminLogin } from '../../harness/admin-api.ts'
import { type Crowd, times } from '../large/crowd.ts'
import type { LightClient } from '../large/light-client.ts'
import { addAuth, create, multi, setData, watchData } from '../large/requests.ts'

const names = times(1_000, (i) => `app-${i}`)
const password = 'secret'
export const rootOf = (index: number): string => `/apps/${names[index % names.length]}`

const passwordOf = (name: string) => ({
  tag: 'a',
  digest: digestId(`${name}:${password}`),
  saslKey: saslKeyOf(name, password),
})

/** @param openPaths are granted to the loopback addresses, for clients that do not log in */
export function enforcedRules(openPaths: readonly string[]): AccessRules {
  const grants = [
    ...names.map((name, i) => ({ subject: `user:${name}`, path: rootOf(i) })),
    ...openPaths.map((path) => ({ subject: 'ip:127.0.0.0/8', path })),
  ]
  return {
    mode: 'enforce',
    users: names.map((name) => ({ name, roles: [], passwords: [passwordOf(name)], digests: [] })),
    grants: grants.map((it) => ({ ...it, allow: 'write' })),
    revocations: [],
  }
}

async function send(client: LightClient, ...requests: readonly Buffer[]): Promise<void> {
  for (const request of requests)
    if (!(await client.call(request))) throw new Error('The server has refused a request.')
}

/** Creates the users' subtrees, and stores the rules in one write. */
export async function prepare(crowd: Crowd, rules?: AccessRules): Promise<void> {
  await send(crowd.writer, addAuth(adminLogin), multi(create('/apps')))
  await crowd.write(names.length, (i) => create(rootOf(i)))
  if (rules === undefined) return
  const node = create(accessPath, { data: Buffer.from(formatAccess(rules)), acl: accessAcl })
  await send(crowd.writer, multi(create('/zookeeper/cluster'), node))
}

export async function* logInAndRevoke(
  crowd: Crowd,
): AsyncGenerator<{ readonly name: string }, void> {
  // The trial's bystanders use the root.
  const rules = enforcedRules(['/'])
  await prepare(crowd, rules)
  const clients = await crowd.open(10_000, { isOnLeader: true })
  const revoked = formatAccess({ ...rules, revocations: names.map((name) => `user:${name}`) })
  yield { name: 'log in' }
  await Promise.all(
    clients.map((it, i) =>
      send(it, addAuth(`${names[i % names.length]}:${password}`), watchData(rootOf(i))),
    ),
  )
  yield { name: 'revoke' }
  // A client that is abandoned first neither counts an error nor reconnects.
  const closings = clients.map(
    (it) =>
      new Promise((resolve) => it.socket.prependOnceListener('close', () => resolve(it.abandon()))),
  )
  await send(crowd.writer, setData(accessPath, Buffer.from(revoked)))
  await Promise.all(closings)
}
