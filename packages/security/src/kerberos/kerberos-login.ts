/** Opens the Kerberos logins of JAAS sections. The server starts only if their keys are readable; it does not need the KDC to start. */
import { accessSync, constants, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { ConfigError } from '@quorate/config/problems/config-problem'
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import { checkKeytab, GssapiAcceptor } from '@quorate/gssapi/acceptor'
import { checkTicketCache, GssapiInitiator, type InitiatorLogin } from '@quorate/gssapi/initiator'
import { KerberosError } from '@quorate/gssapi/kerberos-error'
import { defaultRealm } from '@quorate/gssapi/native/krb5-settings'
import { loadGssapi } from '@quorate/gssapi/native/library'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SaslClient, SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { applyJavaSettings, configuredRealm } from '@quorate/gssapi/java-settings'
import { type JaasSection, kerberosModuleOf } from '../sasl/jaas.ts'

/**
 * @returns a function that starts one exchange, whose authorization ID is the client's whole principal
 * @throws ConfigError
 */
export function openKerberosServer(
  section: JaasSection,
  config: KerberosConfig,
): Promise<() => SaslServer> {
  return inSection(section, () => {
    const { principal, usesKeytab, keytab } = loginOptionsOf(section)
    if (!usesKeytab)
      throw new KerberosError('a server needs a keytab. Set useKeyTab=true and keyTab')
    if (principal === undefined) throw missingPrincipal()
    configure(config)
    const login = { keytab, principal: principal === '*' ? undefined : principal }
    checkKeytab(login)
    return () => serverOf(new GssapiAcceptor(login))
  })
}

/**
 * @returns a function that starts one exchange with the service `name/host` or `name/host@REALM`
 * @throws ConfigError
 */
export function openKerberosClient(
  section: JaasSection,
  config: KerberosConfig,
): Promise<(servicePrincipal: string) => SaslClient> {
  return inSection(section, async () => {
    const login = await checkedClientLogin(section, config)
    return (servicePrincipal) => clientOf(new GssapiInitiator(login, servicePrincipal))
  })
}

export interface DefaultRealm {
  /** Empty if there is none. */
  readonly realm: string
  /** A clause that says why there is none. */
  readonly problem?: string
}

/**
 * The realm of the rule `DEFAULT`. DIGEST-MD5 user names are mapped too, so it is found without the Kerberos library if need be.
 * @throws ConfigError if there is none and the configuration requires one
 */
export function defaultRealmOf(config: KerberosConfig): DefaultRealm {
  const { realm, files, problems } = configuredRealm(config)
  let problem =
    problems.slice(0, 3).join(', and ') || `${files} sets no default_realm in [libdefaults]`
  try {
    const found = configure(config)
    if (found !== undefined) return { realm: found }
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error
    const isUnavailable = error.code === 'KERBEROS_UNAVAILABLE'
    if (realm !== undefined && (isUnavailable || realm === config.realm)) return { realm }
    if (!isUnavailable) problem = error.message
  }
  if (!config.requiresDefaultRealm) return { realm: '', problem }
  throw new ConfigError('CONFIG_VALUE_INVALID', `Cannot use Kerberos: ${problem}.`)
}

async function checkedClientLogin(
  section: JaasSection,
  config: KerberosConfig,
): Promise<InitiatorLogin> {
  const { principal, usesKeytab, keytab, usesTicketCache, ticketCache } = loginOptionsOf(section)
  if (usesKeytab ? keytab === undefined : !usesTicketCache)
    throw new KerberosError('set useKeyTab=true and keyTab, or useTicketCache=true')
  if (usesKeytab && principal === undefined) throw missingPrincipal()
  configure(config)
  if (usesKeytab) {
    checkKeytab({ principal, keytab })
    return { principal, keytab }
  }
  await checkTicketCache({ principal, ticketCache })
  return { principal, ticketCache }
}

/** Points the library to its configuration. @returns the default realm */
function configure(config: KerberosConfig): string | undefined {
  loadGssapi()
  const configFile = config.configFile === undefined ? undefined : resolve(config.configFile)
  // With a realm and a KDC from properties, Java needs no file.
  if (configFile !== undefined && config.realm === undefined) checkReadable(configFile)
  applyJavaSettings({ ...config, configFile }, process.env)
  const realm = defaultRealm()
  if (realm === undefined && config.requiresDefaultRealm)
    throw new KerberosError('requireKerberosConfig=true, but krb5.conf sets no default_realm')
  return realm
}

/** Rejects an unreadable krb5.conf, because the Kerberos library would silently fall back to its defaults. */
function checkReadable(path: string): void {
  try {
    if (path.includes(':')) throw new Error('the Kerberos library cannot open a path with a colon')
    if (!statSync(path).isFile()) throw new Error('it is not a regular file')
    accessSync(path, constants.R_OK)
  } catch (error) {
    throw new KerberosError(
      `cannot read java.security.krb5.conf=${path}: ${(error as Error).message}`,
    )
  }
}

async function inSection<R>(section: JaasSection, open: () => R | Promise<R>): Promise<R> {
  try {
    return await open()
  } catch (cause) {
    if (!(cause instanceof KerberosError)) throw cause
    throw new ConfigError(
      cause.code === 'KERBEROS_UNAVAILABLE' ? 'CONFIG_UNSUPPORTED' : 'CONFIG_VALUE_INVALID',
      `JAAS file ${section.path} line ${section.line}, section "${section.name}": ${cause.message}.`,
      { cause },
    )
  }
}

function missingPrincipal(): KerberosError {
  return new KerberosError('the option principal is missing. Add principal="name/host@REALM"')
}

function serverOf(acceptor: GssapiAcceptor): SaslServer {
  return {
    evaluate(token) {
      const step = acceptor.evaluate(token)
      return 'challenge' in step
        ? { isComplete: false, token: step.challenge }
        : { isComplete: true, token: null, authorizationId: step.principal }
    },
    dispose: () => acceptor.close(),
  }
}

function clientOf(initiator: GssapiInitiator): SaslClient {
  let hasStarted = false
  return {
    get isComplete() {
      return initiator.isComplete
    },
    evaluate(challenge) {
      if (hasStarted) return initiator.isComplete ? null : initiator.evaluate(challenge)
      hasStarted = true
      return initiator.start()
    },
    dispose: () => initiator.close(),
  }
}

export interface KerberosLoginOptions {
  readonly principal: string | undefined
  readonly usesKeytab: boolean
  /** An absolute path. Undefined: the system's keytab. */
  readonly keytab: string | undefined
  readonly usesTicketCache: boolean
  readonly ticketCache: string | undefined
}

/** Reads the options of a JAAS section's `Krb5LoginModule`. */
function loginOptionsOf(section: JaasSection): KerberosLoginOptions {
  const options = kerberosModuleOf(section)?.options
  assertInvariant(options !== undefined, 'the JAAS section has a Krb5LoginModule')
  const isOn = (name: string): boolean => options.get(name)?.toLowerCase() === 'true'
  const keytab = options.get('keyTab')?.replace(/^(?:file|wrfile):/i, '')
  return {
    principal: options.get('principal'),
    usesKeytab: isOn('useKeyTab'),
    keytab: keytab === undefined ? undefined : resolve(keytab),
    usesTicketCache: isOn('useTicketCache'),
    ticketCache: options.get('ticketCache'),
  }
}
