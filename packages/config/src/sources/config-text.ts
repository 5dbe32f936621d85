/**
 * Decodes configuration files: zoo.cfg, the dynamic configuration file, environment files and myid. Editors save them as UTF-8,
 * Latin-1 or UTF-16, with or without a byte order mark.
 */
import { isUtf8 } from 'node:buffer'
import { readFileSync, statSync } from 'node:fs'
import { ConfigError } from '../problems/config-problem.ts'
import { decodeText, encodingOf } from './text-encoding.ts'

export interface ConfigFile {
  readonly path: string
  readonly text: string
  /** The undecoded content, from which Java's reading of a non-ASCII path is derived. Default: `text` as UTF-8. */
  readonly bytes?: Uint8Array
}

/** Returns the content of a file, or undefined if the file does not exist. */
export type ReadFile = (path: string) => string | undefined

/** The zoo.cfg that is being resolved, and access to the files that it names. */
export interface ConfigReading {
  /** The path of zoo.cfg, if there is one. */
  readonly configFile: string | undefined
  /** The file's name for messages. */
  readonly fileName: string
  readonly bytes: Uint8Array
  readonly readFile: ReadFile
}

/** @throws ConfigError CONFIG_UNREADABLE */
export function readConfigFile(path: string): ConfigFile {
  try {
    const bytes = readFileSync(path)
    return { path, text: decodeConfigText(bytes), bytes }
  } catch (error) {
    throw unreadable(path, error)
  }
}

/** @throws ConfigError CONFIG_UNREADABLE if the file exists but cannot be read */
export function readTextFile(path: string): string | undefined {
  const bytes = readFileBytes(path)
  return bytes && decodeConfigText(bytes)
}

/** Like {@link readTextFile}. */
export function readFileBytes(path: string): Uint8Array | undefined {
  try {
    const stats = statSync(path)
    // An environment file may include a device or a pipe, which would block the start.
    if (!stats.isFile() && !stats.isDirectory()) throw new Error('it is not a regular file')
    return readFileSync(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(path, error)
  }
}

function unreadable(path: string, cause: unknown): ConfigError {
  return new ConfigError(
    'CONFIG_UNREADABLE',
    `The file ${path} cannot be read: ${(cause as Error).message}. Check its path and permissions.`,
    { cause },
  )
}

/**
 * Returns the text without its byte order mark. A line that is not valid UTF-8 is Latin-1, as in Java. The rule applies to each line, so
 * that a comment in a legacy encoding cannot change a path or a password in another line.
 */
export function decodeConfigText(bytes: Uint8Array): string {
  if (encodingOf(bytes) !== 'utf-8') return decodeText(bytes)
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/^\u00ef\u00bb\u00bf/, '')
    .replaceAll(/[^\r\n]+/g, (line) => {
      const lineBytes = Buffer.from(line, 'latin1')
      return isUtf8(lineBytes) ? lineBytes.toString() : line
    })
}

/**
 * Edits a file and preserves its encoding, its byte order mark and the bytes of unchanged lines.
 * @param edit receives one character per byte (per code unit for UTF-16) and must add only ASCII
 */
export function editConfigBytes(bytes: Uint8Array, edit: (text: string) => string): Uint8Array {
  const encoding = encodingOf(bytes)
  if (encoding === 'utf-8')
    return Buffer.from(edit(Buffer.from(bytes).toString('latin1')), 'latin1')
  const text = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes)
  const mark = text.startsWith('\ufeff') ? '\ufeff' : ''
  const edited = Buffer.from(mark + edit(text.slice(mark.length)), 'utf16le')
  return encoding === 'utf-16be' ? edited.swap16() : edited
}
