/**
 * What a reload does with the files of secrets. It applies the administrator's password and the JAAS passwords, and reports other changes.
 *
 * 1. The connections that have logged in with a password are closed in the event in which it ends. Their sessions stay.
 * 2. A change is described by its key and its file, never by its content.
 */
import { ConfigError } from '@quorate/config/problems/config-problem'
import type { ServerConfig } from '@quorate/config/server-config'
import type { SecretContents } from '@quorate/config/reload/config-reader'
import type { ConfigChanges, SettingChange } from '@quorate/config/reload/reload-plan'
import { secretBytesEqual } from '@quorate/protocol/platform/secrets-equal'
import { type Identity, identityName, isSuper, userScheme } from '@quorate/tree/acl/identity'
import type { ServerSecurity } from '../lifecycle/server-security.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ClientPort, ServedConnection } from '../network/client-port/client-port.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { Administrator } from './administrator.ts'
import { readSecretFile } from './secret-file.ts'

const passwordKey = 'quorate.adminPasswordFile'
const jaasKey = 'java.security.auth.login.config'

export class LiveSecrets {
  readonly administrator: Administrator
  /** The files that a reload must read. */
  readonly paths: readonly string[]
  readonly #jaas: ServerSecurity['jaas']
  readonly #log: LogSink
  /** The secrets that only a start applies. */
  readonly #fixed: readonly { key: string; name: string; path: string; secret: Uint8Array }[]
  #server:
    | { readonly driver: ReplicaDriver; readonly port: ClientPort<ServedConnection> }
    | undefined

  /** @throws ServerError SECURITY_UNUSABLE */
  constructor(config: ServerConfig, security: ServerSecurity, log: LogSink) {
    this.administrator = security.administrator!
    this.#jaas = security.jaas
    this.#log = log
    this.#fixed = [
      { key: 'quorate.sessionSecretFile', name: 'session secret', path: config.sessionSecretFile },
      { key: 'quorate.joinSecretFile', name: 'join secret', path: config.join?.secretFile },
    ].flatMap(({ key, name, path }) =>
      path === undefined ? [] : [{ key, name, path, secret: readSecretFile(path, name) }],
    )
    this.paths = [this.administrator, this.#jaas?.file, ...this.#fixed].flatMap(
      (it) => it?.path ?? [],
    )
  }

  /** A server calls it when it has been built, before it opens a port. */
  attach(driver: ReplicaDriver, port: ClientPort<ServedConnection>): void {
    this.#server = { driver, port }
    driver.replica.replaceSuperDigest(this.administrator.superDigest)
  }

  /** Adds to the changes of the settings. Nothing changes before `apply`. @throws ConfigError; ServerError */
  plan(
    read: SecretContents,
    settings: ConfigChanges,
  ): ConfigChanges & { readonly apply: () => void } {
    const applied = [...settings.applied]
    const needsRestart = [...settings.needsRestart]
    const bytesOf = (
      key: string,
      path: string | undefined,
      isInUse = true,
    ): Uint8Array | undefined => {
      if (path === undefined) return undefined
      const bytes = read.bytesByPath.get(path)
      // A file may be gone if its key no longer names it.
      if (bytes !== undefined || !isInUse || needsRestart.some((it) => it.key === key)) return bytes
      throw new ConfigError(
        'CONFIG_UNREADABLE',
        `The file ${path} (${key}) does not exist. Restore it, and reload again.`,
      )
    }
    const { administrator } = this
    const passwordBytes = bytesOf(
      passwordKey,
      administrator.path,
      administrator.superDigest !== undefined,
    )
    const password = passwordBytes && administrator.plan(passwordBytes)
    if (password?.apply) applied.push(changeOf(passwordKey, 'password', administrator.path!))
    const jaasBytes = bytesOf(jaasKey, this.#jaas?.file.path)
    const jaas = jaasBytes && this.#jaas!.plan(jaasBytes, read.jaasProperties)
    for (const { name, apply } of jaas?.changes ?? [])
      (apply ? applied : needsRestart).push(changeOf(jaasKey, `section ${name}`, jaas!.path))
    for (const { key, name, path, secret } of this.#fixed) {
      const bytes = bytesOf(key, path)
      if (bytes !== undefined && !secretBytesEqual(readSecretFile(path, name, bytes), secret))
        needsRestart.push(changeOf(key, name, path))
    }
    const apply = (): void => {
      const endedDigest = password?.apply && administrator.superDigest
      password?.apply?.()
      this.#endLogins(endedDigest, new Set(jaas?.changes.flatMap((it) => it.apply?.() ?? [])))
    }
    const warnings = [settings, password, jaas].flatMap((it) => it?.warnings ?? [])
    return { applied, needsRestart, warnings, apply }
  }

  #endLogins(digest: string | undefined, saslIds: ReadonlySet<string>): void {
    if (this.#server === undefined) return
    const { driver, port } = this.#server
    driver.replica.replaceSuperDigest(this.administrator.superDigest)
    const hasEnded = (identities: readonly Identity[] = []): boolean =>
      identities.some(({ scheme, id }) =>
        scheme === 'sasl'
          ? saslIds.has(id) && !isStoredUser(identities, id)
          : scheme === 'digest' && id === digest,
      )
    const links = [...port.links()].filter((link) => hasEnded(link.connection?.identities))
    driver.enter(() => {
      for (const link of links) link.connection!.close()
      // A gateway learns of a login later than its root group.
      for (const connection of driver.replica.inspection.connections())
        if (hasEnded(connection.identities)) connection.close()
    })
    if (links.length === 0) return
    const message = `Closed the connections whose password the reload has replaced or removed: ${links.length}.`
    this.#log.write({ level: 'warn', code: 'ACCESS_REVOKED', message })
  }
}

/** A stored user replaces the JAAS user of the same name, unless that is a superuser. */
function isStoredUser(identities: readonly Identity[], name: string): boolean {
  return (
    !isSuper(identities) &&
    identities.some((it) => it.scheme === userScheme && identityName(it) === name)
  )
}

function changeOf(key: string, what: string, path: string): SettingChange {
  return { key, from: `previous ${what}`, to: `new ${what} in ${path}` }
}
