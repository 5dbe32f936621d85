/** A client that never learns the outcome of a write, as if it kept losing connections to servers that do not record outcomes. */
import { type ZooKeeper, ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client/core'

/**
 * All of the client's writes are applied. Retry pauses have their maximum length.
 * @param code the error that replaces each reply
 */
export function unsureClient(
  zk: ZooKeeper,
  code: ZooKeeperErrorCode = 'ConnectionLoss',
): Pick<ZooKeeper, 'chroot'> {
  const client = zk.chroot('/', { codec: 'bytes' })
  const unsure = new Proxy(client, {
    get(_, name) {
      if (name === 'world') return { ...client.world, random: { next: () => 1 } }
      if (name === 'set') return losingAnswers(client.set.bind(client), code)
      if (name === 'transaction')
        return () => {
          const transaction = client.transaction()
          const commit = losingAnswers(transaction.commit.bind(transaction), code)
          return Object.assign(transaction, { commit })
        }
      const member: unknown = Reflect.get(client, name, client)
      return typeof member === 'function' ? member.bind(client) : member
    },
  })
  return { chroot: () => unsure } as Pick<ZooKeeper, 'chroot'>
}

function losingAnswers<A extends unknown[]>(
  write: (...args: A) => Promise<unknown>,
  code: ZooKeeperErrorCode,
) {
  return async (...args: A): Promise<never> => {
    await write(...args)
    throw new ZooKeeperError(code, { applied: 'unknown' })
  }
}
