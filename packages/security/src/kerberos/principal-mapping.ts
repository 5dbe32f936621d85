/** Maps the name that a client has proved to its `sasl` identity, as Apache ZooKeeper does. */
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import { parseRules, type Rule } from './auth-to-local.ts'

/**
 * The first rule that applies gives the short name. The principal's host and realm are appended unless the configuration removes them.
 * If no rule applies, or its result contains `/` or `@`, the identity is the whole principal.
 * @returns a function that throws for a principal with more than two components
 * @throws ConfigError if a rule is invalid
 */
export function principalMapping(
  config: KerberosConfig,
  defaultRealm: string,
): (principal: string) => string {
  const rules = parseRules(config.rules ?? 'DEFAULT', defaultRealm)
  return (principal) => {
    if (!principal.includes('@')) return principal
    const [, first, host, realm] = /^([^/@]*)(?:\/([^/@]*))?@([^/@]*)$/.exec(principal) ?? []
    if (first === undefined || realm === undefined)
      throw new Error(
        `the principal ${JSON.stringify(principal)} is not of the form name[/host]@REALM`,
      )
    const name = shortName(rules, host === undefined ? [realm, first] : [realm, first, host])
    if (name === undefined || /[/@]/.test(name)) return principal
    const hostPart = host === undefined || config.removesHost ? '' : `/${host}`
    return `${name}${hostPart}${config.removesRealm ? '' : `@${realm}`}`
  }
}

function shortName(rules: readonly Rule[], parts: readonly string[]): string | undefined {
  for (const rule of rules) {
    const name = rule(parts)
    if (name !== undefined) return name
  }
  return undefined
}
