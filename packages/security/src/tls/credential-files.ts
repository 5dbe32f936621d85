/** Reads the files that a TLS configuration names. Each read follows symbolic links again, so it sees a swapped Kubernetes volume. */
import { readFile, stat } from 'node:fs/promises'
import { Asn1Error } from '@quorate/client/node/certificates/asn1'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { decodeText } from '@quorate/config/sources/text-encoding'
import type { StoreConfig, TlsConfig } from '@quorate/config/security/tls-config'
import { describeStrayCharacters } from '@quorate/config/values/stray-characters'
import { damagedStore, PasswordError, StoreError } from '../key-stores/store-contents.ts'

const fileBytesMax = 16 * 1024 * 1024

export interface CredentialFile {
  /** The key and the path, for messages. */
  readonly label: string
  readonly bytes: Buffer
}

export interface StoreFile extends CredentialFile {
  readonly password: string
  /** A hint about stray characters in the password, to show if the password is wrong. */
  readonly passwordNote?: string | undefined
}

export interface CredentialFiles {
  readonly keyStore: StoreFile
  readonly trustStore: StoreFile | undefined
  readonly crl: CredentialFile | undefined
}

/** @throws ConfigError */
export async function readCredentialFiles(config: TlsConfig): Promise<CredentialFiles> {
  const { prefix, keyStore, trustStore, crlFile } = config
  return {
    keyStore: await readStoreFile(`${prefix}keyStore`, keyStore),
    trustStore: trustStore && (await readStoreFile(`${prefix}trustStore`, trustStore)),
    crl: crlFile === undefined ? undefined : await read(`quorate.${prefix}crlFile`, crlFile),
  }
}

/** Runs `use`, and names the file in any StoreError, which becomes the cause of a ConfigError. */
export async function withFile<Result>(
  { label, passwordNote }: Pick<StoreFile, 'label' | 'passwordNote'>,
  use: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await use()
  } catch (error) {
    const cause = error instanceof Asn1Error ? damagedStore() : error
    if (!(cause instanceof StoreError)) throw cause
    const note = cause instanceof PasswordError && passwordNote ? ` ${passwordNote}` : ''
    throw new ConfigError('CONFIG_VALUE_INVALID', `Cannot use ${label}: ${cause.message}${note}`, {
      cause,
    })
  }
}

/** @param name the start of the keys of this store, such as `ssl.keyStore` */
export async function readStoreFile(name: string, store: StoreConfig): Promise<StoreFile> {
  const file = await read(`${name}.location`, store.location)
  if (store.passwordPath === undefined) {
    const { password = '' } = store
    const passwordNote = password && describeStrayCharacters('The password', password)
    return { ...file, password, passwordNote }
  }
  const { label, bytes } = await read(`${name}.passwordPath`, store.passwordPath)
  // As in Apache ZooKeeper, only the final line break is removed: a password may end with a space.
  const password = decodeText(bytes).replace(/\r?\n$/, '')
  const passwordNote = describeStrayCharacters(`The password in ${label}`, password)
  return { ...file, password, passwordNote }
}

function read(key: string, path: string): Promise<CredentialFile> {
  const label = `${path} (${key})`
  return withFile({ label }, async () => {
    const stats = await stat(path).catch(unreadable)
    // Reading a pipe or a device could block for ever.
    if (!stats.isFile()) throw new StoreError('it is not a regular file. Check the path.')
    if (stats.size > fileBytesMax) throw new StoreError('it is larger than 16 MiB. Check the path.')
    return { label, bytes: await readFile(path).catch(unreadable) }
  })
}

function unreadable(cause: NodeJS.ErrnoException): never {
  if (cause.code === 'ENOENT') throw new StoreError('the file does not exist. Check the path.')
  const message = `the file cannot be read (${cause.message}). Check the path and its permissions.`
  throw Object.assign(new StoreError(message), { cause })
}
