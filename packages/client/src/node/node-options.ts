/** The rules for the options that only the client for Node.js has. */
import { clientRules } from '../arguments/client-options.ts'
import { checkedOnUse, ofType, OptionTable, type Rule } from '../arguments/option-check.ts'
import { nodeWorld } from './node-world.ts'
import type { TlsOptions } from './tls-transport.ts'

const tls: Rule = {
  expected: 'an object, such as { ca } or {}, or be left out for a connection without TLS',
  accepts: (value) => value === true || (typeof value === 'object' && value !== null),
}

const nodeOptions = new OptionTable<{ readonly tls?: TlsOptions }>({ tls, ...clientRules })

const tlsOptions = new OptionTable<TlsOptions>({
  ca: checkedOnUse,
  cert: checkedOnUse,
  key: checkedOnUse,
  pfx: checkedOnUse,
  passphrase: ofType('string'),
  servername: ofType('string'),
  verifyHostname: ofType('boolean'),
  minVersion: ofType('string'),
  maxVersion: ofType('string'),
  ciphers: ofType('string'),
  allowPartialTrustChain: ofType('boolean'),
})

/** @throws ZooKeeperError BadArguments */
export function checkNodeOptions(options: { readonly tls?: TlsOptions }): void {
  nodeOptions.check(options, 'ZooKeeper', nodeWorld)
  // `tls: true` has the effect of `{}`.
  if (typeof options.tls === 'object') tlsOptions.check(options.tls, 'tls', nodeWorld)
}
