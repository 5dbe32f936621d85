/** A command's SASL login, from its `--sasl` and `--kerberos` options or from the JAAS section that zkCli would use. */
import { digestCredentialsOf } from '@quorate/security/sasl/digest-users'
import {
  type JaasModule,
  jaasSection,
  type JaasSection,
  kerberosModuleOf,
  readJaasFile,
} from '@quorate/security/sasl/jaas'
import { applyKerberosSettings } from '@quorate/security/kerberos/client-settings'
import { invalidOptions } from './connection-error.ts'
import { hasFlag } from './connection-flags.ts'
import type { SaslLogin } from './security-options.ts'
import type { SecuritySources } from './security-sources.ts'

/** @returns undefined if the command does not log in */
export async function saslOf(sources: SecuritySources): Promise<SaslLogin | undefined> {
  const { flags } = sources
  if (hasFlag(flags, 'sasl')) return digestLogin(sources)
  if (hasFlag(flags, 'kerberos'))
    return kerberosLogin(sources, {
      principal: flags['kerberos-principal'],
      keytab: flags['kerberos-keytab'],
    })
  const section = clientSection(sources)
  if (section === undefined) return undefined
  const module = kerberosModuleOf(section)
  return module ? kerberosLogin(sources, identityOf(module)) : digestCredentialsOf(section)
}

function digestLogin(sources: SecuritySources): SaslLogin {
  if (hasFlag(sources.flags, 'kerberos'))
    throw invalidOptions('Use either the --sasl options or the --kerberos options, not both.')
  const username = sources.flags['sasl-user']
  if (username === undefined) throw invalidOptions('--sasl-password-file needs --sasl-user.')
  const password = sources.password('sasl-password-file')
  if (password !== undefined) return { username, password }
  throw invalidOptions(
    '--sasl-user needs a password. Pass --sasl-password-file, or set QUORATE_SASL_PASSWORD.',
  )
}

/** JVMFLAGS often names a server's JAAS file. As in zkCli, that file need not have the default section. */
function clientSection(sources: SecuritySources): JaasSection | undefined {
  const location = sources.property('java.security.auth.login.config')
  if (location === undefined || !sources.switch('zookeeper.sasl.client', true)) return undefined
  const file = readJaasFile(location, sources.properties)
  for (const warning of file.warnings) sources.warn(warning)
  const name = sources.property('zookeeper.sasl.clientconfig')
  if (name !== undefined || file.sections.has('Client')) return jaasSection(file, name ?? 'Client')
  sources.warn(`The JAAS file ${file.path} has no section "Client", so SASL is not used.`)
  return undefined
}

type Identity = Partial<Record<'principal' | 'keytab' | 'ticketCache', string | undefined>>

function identityOf({ options }: JaasModule): Identity {
  const principal = options.get('principal')
  const keytab =
    options.get('useKeyTab')?.toLowerCase() === 'true' ? options.get('keyTab') : undefined
  return keytab ? { principal, keytab } : { principal, ticketCache: options.get('ticketCache') }
}

async function kerberosLogin(sources: SecuritySources, identity: Identity): Promise<SaslLogin> {
  const [configFile, realm, kdc] = ['conf', 'realm', 'kdc'].map((name) =>
    sources.property(`java.security.krb5.${name}`),
  )
  if ((realm === undefined) !== (kdc === undefined))
    sources.warn(
      'java.security.krb5.realm and java.security.krb5.kdc apply only together. Set both.',
    )
  await applyKerberosSettings({ configFile, realm, kdc }, sources.environment)
  const service = sources.flags['kerberos-service']
  const options = {
    ...identity,
    ...(service === undefined
      ? {
          serviceName: sources.property('zookeeper.sasl.client.username'),
          servicePrincipal: sources.property('zookeeper.server.principal'),
        }
      : { [/[/@]/.test(service) ? 'servicePrincipal' : 'serviceName']: service }),
    canonicalizeHostName: sources.switch('zookeeper.sasl.client.canonicalize.hostname', true),
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  return { kerberos: Object.fromEntries(given) }
}
