/** SASL DIGEST-MD5 for stored users, which needs no JAAS file. */
import type { SaslOptions } from '@quorate/replica/replica-options'
import { DigestMd5Server, md5, type SaslService } from './digest-md5.ts'

export const clientService: SaslService = { protocol: 'zookeeper', serverName: 'zk-sasl-md5' }

export const userSasl: Pick<SaslOptions, 'newExchange' | 'refusalDelayMs'> = {
  newExchange: () => new DigestMd5Server(new Map(), clientService),
  // If the refusal arrives before kazoo's `start` has seen the connection, kazoo reports a timeout instead of the wrong password.
  refusalDelayMs: 100,
}

/** What a server stores to check this password, in hexadecimal digits. The name is ASCII. */
export function saslKeyOf(name: string, password: string): string {
  const encoding =
    Buffer.from(password, 'latin1').toString('latin1') === password ? 'latin1' : 'utf8'
  const text = Buffer.from(`${name}:${clientService.serverName}:${password}`, encoding)
  return Buffer.from(md5(text)).toString('hex')
}
