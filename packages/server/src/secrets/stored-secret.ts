/** The file `session-secret.json` in `dataDir`, which holds a {@link StoredSecret} and `"format":1`. */
import type { SessionProtection, SessionSecret } from '@quorate/cluster/join/session-secret'
import { parseJson } from '@quorate/protocol/platform/json'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { SecretDisk } from './secret-file.ts'

export const secretFileName = 'session-secret.json'
const storedFormat = 1

/** The optional fields are absent from the files of 0.9.0, which ignores them. */
export interface StoredSecret extends SessionSecret {
  /** Keys that members have used before they agreed on `key`. They are still accepted. */
  readonly otherKeys?: readonly string[] | undefined
  /** When a server generated `key` for itself. Absent if the key came from `--bootstrap`, a join or a configured file. */
  readonly generatedAtMs?: number | undefined
  /** The server has yet to compare its key with those of the other members. */
  readonly isProposal?: boolean | undefined
  /** Absent until the first start of a release that signs cursors. */
  readonly signsCursors?: boolean | undefined
}

export function isKey(value: unknown): value is string {
  return typeof value === 'string' && /^[\da-f]{64}$/.test(value)
}

export function isProtection(value: unknown): value is SessionProtection {
  return value === 'off' || value === 'accept' || value === 'issue' || value === 'require'
}

export function formatStoredSecret(secret: StoredSecret): string {
  return `${JSON.stringify({ format: storedFormat, ...secret })}\n`
}

/**
 * @returns undefined if the file does not exist
 * @throws ServerError SECURITY_UNUSABLE if a later release has written it
 */
export function readStoredSecret(
  disk: SecretDisk,
  path: string,
): StoredSecret | 'damaged' | undefined {
  const text = disk.read(path)
  if (text === undefined) return undefined
  // The message of a SyntaxError would quote the file.
  const { format, ...secret } = { ...(parseJson(text) as object) } as Stored
  const { protection, key, otherKeys = [], generatedAtMs = 0 } = secret
  const hasKeys = isKey(key) && Array.isArray(otherKeys) && otherKeys.every(isKey)
  const isValid = isProtection(protection) && Number.isSafeInteger(generatedAtMs)
  if (format === storedFormat && hasKeys && isValid) return secret
  if (typeof format !== 'number' || format <= storedFormat) return 'damaged'
  throw new ServerError(
    'SECURITY_UNUSABLE',
    ExitCode.invalidInvocation,
    `${path} was written by a later release. Run that release, or delete the file. A standalone server then issues ZooKeeper's session passwords until you set quorate.sessionProtection=require.`,
  )
}

type Stored = StoredSecret & { readonly format?: unknown }
