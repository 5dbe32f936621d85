/** Applies the principal mapping to the SASL exchanges of the client port. */
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { type DefaultRealm, defaultRealmOf } from './kerberos-login.ts'
import { principalMapping } from './principal-mapping.ts'

/**
 * @param warn receives a sentence if principals will not get the identities that the configuration asks for
 * @param identityByName receives the names that have logged in
 * @throws ConfigError if a rule is invalid
 */
export function withMappedNames(
  newExchange: () => SaslServer,
  config: KerberosConfig,
  warn: (message: string) => void,
  identityByName?: Map<string, string>,
): () => SaslServer {
  const found = defaultRealmOf(config)
  const identityOf = principalMapping(config, found.realm)
  const warning = dependsOnDefaultRealm(config) ? realmWarning(found) : undefined
  if (warning !== undefined) warn(warning)
  return () => {
    const exchange = newExchange()
    return {
      evaluate(token, keysOf) {
        const step = exchange.evaluate(token, keysOf)
        if (!step.isComplete) return step
        const authorizationId = identityOf(step.authorizationId)
        identityByName?.set(step.authorizationId, authorizationId)
        return { ...step, authorizationId }
      },
      dispose: () => exchange.dispose?.(),
    }
  }
}

/** Whether the default realm affects identities. With no further rule and no host or realm removal, `DEFAULT` changes no principal. */
function dependsOnDefaultRealm({
  rules = 'DEFAULT',
  removesHost,
  removesRealm,
}: KerberosConfig): boolean {
  if (!rules.includes('DEFAULT')) return false
  return removesHost || removesRealm || /DEFAULT\s*RULE/.test(rules)
}

function realmWarning({ realm, problem }: DefaultRealm): string | undefined {
  const effect =
    'The rule DEFAULT therefore shortens no principal, and ACLs with short names do not match.'
  if (problem !== undefined)
    return `There is no default realm for Kerberos: ${problem}. ${effect} Set default_realm in krb5.conf, or java.security.krb5.realm and java.security.krb5.kdc.`
  if (/[\s#;"'\p{Cf}‘’“”]/u.test(realm))
    return `The default realm for Kerberos is ${JSON.stringify(realm)}, because comments, stray quotes and invisible characters count as part of the value. ${effect} Remove them.`
  return undefined
}
