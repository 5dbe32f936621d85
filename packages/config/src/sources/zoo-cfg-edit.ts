/**
 * Rewrites zoo.cfg when the membership moves into a file of its own.
 *
 * Compatibility: when a reconfiguration rewrites zoo.cfg, Quorate keeps its comments, blank lines, line order and
 * clientPortListenBacklog, all of which ZooKeeper loses. Quorate also restores a clientPort that was moved into the dynamic
 * configuration if a later one omits it, so the server still has a client port after a restart.
 */
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { findKey } from '../keys/config-keys.ts'
import { parseZooCfg } from './zoo-cfg.ts'

export interface ZooCfgEdit {
  /** The absolute path of the file that holds the membership from now on. */
  readonly dynamicFile: string
  readonly client: ClientPortEdit
  readonly secureClient: ClientPortEdit
}

export interface ClientPortEdit {
  /** Whether the membership contains the client address, so that clientPort must be removed. */
  readonly isErased: boolean
  /** The client address of the previous membership. It is written back if zoo.cfg has no clientPort. */
  readonly restored: HostPort | undefined
}

const families = [
  { port: 'clientPort', address: 'clientPortAddress', edit: 'client' },
  { port: 'secureClientPort', address: 'secureClientPortAddress', edit: 'secureClient' },
] as const

/** The UTF-8 byte order mark, decoded as ISO 8859-1. */
const byteOrderMark = '\u00ef\u00bb\u00bf'

/**
 * @param text one character per byte, which preserves text in any encoding
 * @throws ConfigError CONFIG_UNREADABLE
 */
export function editZooCfg(text: string, edit: ZooCfgEdit): string {
  return replaceLines(
    text,
    (key) => isErased(key, edit),
    (keys) => [...restoredLines(keys, edit), `dynamicConfigFile=${escaped(edit.dynamicFile)}`],
  )
}

/**
 * Sets one key, or removes it if `value` is undefined. Returns the same text if nothing has to change.
 * @param text as for {@link editZooCfg}
 */
export function setZooCfgKey(
  text: string,
  { name, value }: { readonly name: string; readonly value: string | undefined },
): string {
  if (zooCfgValue(text, name) === value) return text
  return replaceLines(
    text,
    (key) => findKey(key)?.name === name,
    () => (value === undefined ? [] : [`${name}=${value}`]),
  )
}

/** The value of the last line that sets a key. */
export function zooCfgValue(text: string, name: string): string | undefined {
  const content = text.startsWith(byteOrderMark) ? text.slice(byteOrderMark.length) : text
  return parseZooCfg(content, 'zoo.cfg').findLast(({ key }) => findKey(key)?.name === name)?.value
}

function replaceLines(
  text: string,
  isRemoved: (key: string) => boolean,
  linesToAdd: (keys: ReadonlySet<string>) => readonly string[],
): string {
  const mark = text.startsWith(byteOrderMark) ? byteOrderMark : ''
  const content = text.slice(mark.length)
  const lines = content.split(/(?<=\r\n|\n|\r(?!\n))/)
  const keys = new Set<string>()
  for (const { key, line, lastLine } of parseZooCfg(content, 'zoo.cfg')) {
    keys.add(key)
    if (isRemoved(key)) lines.fill('', line - 1, lastLine)
  }
  let kept = lines.join('')
  if (kept !== '' && !/[\r\n]$/.test(kept)) kept += '\n'
  // If the last line ends with a continuation backslash, add a blank line so that it does not continue into the new line.
  if (isContinuedAtEnd(kept)) kept += kept.endsWith('\r') ? '\r' : '\n'
  return [mark, kept, ...linesToAdd(keys).map((line) => `${line}\n`)].join('')
}

function isErased(key: string, edit: ZooCfgEdit): boolean {
  if (/^(server|group|weight)\./.test(key)) return true
  if (key === 'dynamicConfigFile' || key === 'peerType') return true
  return families.some(
    (family) => edit[family.edit].isErased && (key === family.port || key === family.address),
  )
}

function restoredLines(keys: ReadonlySet<string>, edit: ZooCfgEdit): readonly string[] {
  return families.flatMap((family) => {
    const { isErased: isInMembership, restored } = edit[family.edit]
    if (isInMembership || restored === undefined || keys.has(family.port)) return []
    const { host, port } = restored
    const line = `${family.port}=${port}`
    return host === '0.0.0.0' ? [line] : [line, `${family.address}=${escaped(host)}`]
  })
}

function isContinuedAtEnd(text: string): boolean {
  const next = parseZooCfg(`${text}dynamicConfigFile`, 'zoo.cfg').at(-1)!
  return next.line !== next.lastLine
}

/** Escapes to ASCII, so that Quorate and Apache ZooKeeper read the same text in any encoding. */
function escaped(path: string): string {
  return path.replaceAll(/[^\x21-\x7e]|\\/g, (char) =>
    char === '\\' ? '\\\\' : `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
