/**
 * Decodes configuration files: zoo.cfg, the dynamic configuration file, environment files and myid. Editors save them as UTF-8,
 * Latin-1 or UTF-16, with or without a byte order mark.
 */
import { isUtf8 } from 'node:buffer'
import { readFileSync, statSync } from 'node:fs'
import { ConfigError } from '../problems/config-problem.ts'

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

type ByteOrder = 'little' | 'big'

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
  const reason = (cause as Error).message.replace(/, \w+(?: '[^]*')?$/, '')
  return new ConfigError(
    'CONFIG_UNREADABLE',
    `The file ${path} cannot be read: ${reason}. Check its path and permissions.`,
    { cause },
  )
}

/** Returns the text without its byte order mark. Outside UTF-16, a line that is not valid UTF-8 is Latin-1, as in Java. */
export function decodeConfigText(bytes: Uint8Array): string {
  const order = utf16OrderOf(bytes)
  if (order !== undefined) return decodeUtf16(bytes, order).replace(/^\ufeff/, '')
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
  const order = utf16OrderOf(bytes)
  if (order === undefined) return Buffer.from(edit(Buffer.from(bytes).toString('latin1')), 'latin1')
  const text = decodeUtf16(bytes, order)
  const mark = text.startsWith('\ufeff') ? '\ufeff' : ''
  const edited = Buffer.from(mark + edit(text.slice(mark.length)), 'utf16le')
  return order === 'big' ? edited.swap16() : edited
}

export function isUtf16(bytes: Uint8Array): boolean {
  return utf16OrderOf(bytes) !== undefined
}

/** Without a byte order mark, UTF-16 is recognised by the zero byte in each ASCII character. */
function utf16OrderOf(bytes: Uint8Array): ByteOrder | undefined {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'little'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'big'
  let little = 0
  let big = 0
  for (let at = 0; at + 1 < bytes.length; at += 2) {
    if (bytes[at] !== 0 && bytes[at + 1] === 0) little++
    else if (bytes[at] === 0 && bytes[at + 1] !== 0) big++
  }
  if (Math.max(little, big) * 4 <= bytes.length) return undefined
  return little > big ? 'little' : 'big'
}

function decodeUtf16(bytes: Uint8Array, order: ByteOrder): string {
  const units = Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2)))
  return (order === 'big' ? units.swap16() : units).toString('utf16le')
}
