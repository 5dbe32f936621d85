/** `authProvider.N`: which authentication schemes the server offers. Only the built-in providers of Apache ZooKeeper exist. */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import { ConfigError } from '../problems/config-problem.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import { warnIgnoredByBoth } from '../settings/source-notices.ts'

const javaPackage = 'org.apache.zookeeper.server.auth.'

const schemesByClass: ReadonlyMap<string, string> = new Map([
  [`${javaPackage}DigestAuthenticationProvider`, 'digest'],
  [`${javaPackage}EnsembleAuthenticationProvider`, 'ensemble'],
  [`${javaPackage}IPAuthenticationProvider`, 'ip'],
  [`${javaPackage}SASLAuthenticationProvider`, 'sasl'],
  [`${javaPackage}X509AuthenticationProvider`, 'x509'],
])

/**
 * Compatibility: a JAAS file enables the `sasl` scheme by itself. Apache ZooKeeper also needs the provider for `sasl` ACLs.
 * @throws ConfigError CONFIG_UNSUPPORTED for a class that is not built in
 */
export function offeredSchemesOf(settings: Settings, hasClientTls: boolean): ReadonlySet<string> {
  const schemes = new Set(['ip'])
  if (settings.switch('DigestAuthenticationProvider.enabled')) schemes.add('digest')
  if (hasClientTls) schemes.add(certificateSchemeOf(settings))
  if (settings.has('java.security.auth.login.config')) schemes.add('sasl')
  for (const setting of settings.raw('authProvider.*')) {
    const className = settings.bare(setting)
    const scheme = schemesByClass.get(className)
    if (scheme !== undefined) schemes.add(scheme)
    else if (className !== '') reportUnknownClass(settings, setting, className)
  }
  return schemes
}

function certificateSchemeOf(settings: Settings): string {
  const [setting] = settings.raw('ssl.authProvider')
  if (setting === undefined || settings.bare(setting) === 'x509') return 'x509'
  throw new ConfigError(
    'CONFIG_UNSUPPORTED',
    `${describeSetting(setting)} selects a custom Java provider, which Quorate cannot load. Remove the setting to identify clients by their certificate subject, with the x509 scheme.`,
  )
}

function reportUnknownClass(settings: Settings, setting: RawSetting, className: string): void {
  const found = describeSetting(setting)
  if (setting.apacheIgnores !== undefined) return warnIgnoredByBoth(settings, setting)
  const classes = [...schemesByClass.keys()]
  const meant =
    nearestWord(className, classes, 2) ?? classes.find((name) => name === javaPackage + className)
  const reason =
    className === `${javaPackage}KeyAuthenticationProvider`
      ? 'names an example provider that accepts any multiple of a number and protects nothing'
      : 'names a Java class, which Quorate cannot load'
  const advice =
    meant === undefined
      ? 'Move its clients and ACLs to the digest, sasl or x509 scheme, and then remove the setting.'
      : `Did you mean ${meant}?`
  throw new ConfigError('CONFIG_UNSUPPORTED', `${found} ${reason}. ${advice}`)
}
