/** Reads and writes the files of secrets that the members of an ensemble share. */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { readTextFile } from '@quorate/config/sources/config-text'
import { rethrow } from '@quorate/log/disk/steps'
import { syncDirectory, syncNames } from '../disk/durable-directory.ts'
import { inPoolShare } from '../disk/pool-shares.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { LogSink } from '../logging/server-log.ts'

/** Holds the secrets that a server generates. */
export interface SecretDisk {
  /** @returns undefined if the file does not exist */
  read(path: string): string | undefined
  /** Like {@link replaceSecretFile}, for a running server. */
  save(path: string, text: string): Promise<void>
}

export const realSecretDisk: SecretDisk = {
  // If the directory cannot be entered, the check of the data directory names the cause.
  read: (path) => (existsSync(`${dirname(path)}/.`) ? readTextFile(path) : undefined),
  save: saveSecretFile,
}

export function reportDamagedSecret(log: LogSink, path: string): void {
  const message = `${path} is damaged. The server takes its content from the other members, or generates a new one if none has it.`
  log.write({ level: 'warn', code: 'SECRET_DAMAGED', message, fields: { file: path } })
}

const secretBytesMin = 16
const fileBytesMax = 4_096

/**
 * A byte order mark and white space around the secret are not part of it. In a secret of several lines, CRLF counts as LF.
 * @param name what messages call the secret
 * @param bytes the file's content, if the caller has read it
 * @throws ServerError SECURITY_UNUSABLE
 */
export function readSecretFile(path: string, name: string, bytes?: Uint8Array): Uint8Array {
  const unusable = (reason: string, options?: ErrorOptions): ServerError =>
    new ServerError(
      'SECURITY_UNUSABLE',
      ExitCode.invalidInvocation,
      `Cannot use the ${name} in ${path}: ${reason}. Create one with: head -c 32 /dev/urandom | base64`,
      options,
    )
  let text: string | undefined
  try {
    const stats = bytes === undefined ? statSync(path) : { size: bytes.length, isFile: () => true }
    if (stats.isFile() && stats.size <= fileBytesMax)
      text = Buffer.from(bytes ?? readFileSync(path)).toString('latin1')
  } catch (error) {
    throw unusable((error as Error).message, { cause: error })
  }
  if (text === undefined)
    throw unusable(`it is not a regular file of at most ${fileBytesMax} bytes`)
  const secret = text
    .replace(/^(\xef\xbb\xbf)?[ \t\r\n]*/, '')
    .replace(/[ \t\r\n]+$/, '')
    .replaceAll('\r\n', '\n')
  if (secret.length < secretBytesMin) throw unusable(`it is shorter than ${secretBytesMin} bytes`)
  return Buffer.from(secret, 'latin1')
}

/** Replaces a file that only its owner can read, atomically and durably. Without a text, it removes the file. */
export function replaceSecretFile(path: string, text: string | undefined): void {
  const temporary = `${path}.tmp`
  rmSync(temporary, { force: true })
  if (text === undefined) rmSync(path, { force: true })
  else {
    writeFileSync(temporary, text, { mode: 0o600, flush: true })
    renameSync(temporary, path)
  }
  syncNames(dirname(path), 'blocking', rethrow)
}

async function saveSecretFile(path: string, text: string): Promise<void> {
  const temporary = `${path}.tmp`
  await inPoolShare(async () => {
    await rm(temporary, { force: true })
    await writeFile(temporary, text, { mode: 0o600, flush: true })
    await rename(temporary, path)
  })
  await syncDirectory(dirname(path))
}
