/** The Kerberos settings that are not in the JAAS file. */
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'

export interface KerberosConfig {
  /** `java.security.krb5.conf`. Undefined: `KRB5_CONFIG`, or else `/etc/krb5.conf`. */
  readonly configFile?: string | undefined
  /** `java.security.krb5.realm` and `java.security.krb5.kdc`. They apply only together. */
  readonly realm?: string | undefined
  readonly kdc?: string | undefined
  /** `security.auth_to_local`. Undefined: the rule `DEFAULT`. */
  readonly rules?: string | undefined
  readonly removesHost: boolean
  readonly removesRealm: boolean
  /** Whether the principals of servers contain the canonical names of the hosts in the `server.N` lines. */
  readonly canonicalizesHostNames: boolean
  /** Whether the server refuses to start without a default realm. */
  readonly requiresDefaultRealm: boolean
}

export function kerberosConfigOf(settings: Settings): KerberosConfig {
  return {
    configFile: settings.optional('java.security.krb5.conf') as string | undefined,
    ...realmOf(settings),
    rules: settings.optional('security.auth_to_local') as string | undefined,
    removesHost: isExactlyTrue(settings, 'kerberos.removeHostFromPrincipal'),
    removesRealm: isExactlyTrue(settings, 'kerberos.removeRealmFromPrincipal'),
    canonicalizesHostNames: settings.switch('kerberos.canonicalizeHostNames'),
    requiresDefaultRealm: settings.switch('requireKerberosConfig'),
  }
}

/** Compatibility: if only one of the two is set, Java rejects its whole Kerberos configuration. Here `krb5.conf` still applies. */
function realmOf(settings: Settings): Pick<KerberosConfig, 'realm' | 'kdc'> {
  const names = ['java.security.krb5.realm', 'java.security.krb5.kdc']
  const [realm, kdc] = names.map((name) => settings.optional(name) as string | undefined)
  if (realm !== undefined && kdc !== undefined) return { realm, kdc }
  const [given, missing] = realm === undefined ? names.toReversed() : names
  for (const setting of settings.raw(given!)) {
    settings.markUnused(setting.key)
    settings.warn(
      'CONFIG_KEY_INERT',
      `${describeSetting(setting)} has no effect without ${missing}. Set both, or set default_realm in krb5.conf.`,
    )
  }
  return {}
}

/** Only the exact value `true` counts, as in Apache ZooKeeper. Accepting others would change the identities that existing ACLs name. */
function isExactlyTrue(settings: Settings, name: string): boolean {
  const [setting] = settings.raw(name)
  if (setting === undefined) return false
  if (setting.value === 'true' || setting.value === 'false') return settings.switch(name)
  settings.warn(
    'CONFIG_KEY_INERT',
    `${describeSetting(setting)} has no effect, as in Apache ZooKeeper. To turn it on, write exactly ${name}=true.`,
  )
  return false
}
