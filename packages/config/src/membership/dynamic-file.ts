/**
 * The membership files beside zoo.cfg, with Apache ZooKeeper's names and format:
 *
 * - `zoo.cfg.dynamic.<hex version>` is the active configuration. The version is in the name and must not be in the file.
 * - `zoo.cfg.dynamic.next` is the last proposed configuration. The version is in the file.
 *
 * Lines are sorted and joined with LF, without a final one. `dynamicConfigFile` may give another name. The part after its last dot is the
 * version if it is a hexadecimal number. Otherwise the version is 0.
 */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { ConfigError } from '../problems/config-problem.ts'
import { shownName, withoutJoinedSecret } from '../problems/secrets.ts'
import { bareValue } from '../values/value-decoration.ts'
import { parseZooCfg } from '../sources/zoo-cfg.ts'
import { membershipOfLines } from './membership-lines.ts'

export interface MembershipText {
  readonly path: string
  readonly text: string
  /** Whether a server may have several addresses. */
  readonly isMultiAddressEnabled: boolean
}

export function dynamicFilePath(configFile: string, version: Zxid): string {
  return `${configFile}.dynamic.${formatZxid(version)}`
}

export function nextFilePath(configFile: string): string {
  return `${configFile}.dynamic.next`
}

/** @throws ConfigError */
export function parseDynamicFile(file: MembershipText): Membership {
  return parseFile(file, versionOfPath(file.path))
}

/** @throws ConfigError */
export function parseNextFile(file: MembershipText): Membership {
  return parseFile(file, undefined)
}

export function formatDynamicFile({ text }: Membership): string {
  const lines = text.split('\n').filter((line) => !line.startsWith('version='))
  return sorted(lines)
}

export function formatNextFile({ text }: Membership): string {
  return sorted(text.split('\n'))
}

/** Sorts lines by UTF-16 code unit, as Java does, and escapes backslashes for the parser. */
function sorted(lines: readonly string[]): string {
  return lines.toSorted().join('\n').replaceAll('\\', '\\\\')
}

/** @param version undefined if the file itself contains the version */
function parseFile(file: MembershipText, version: Zxid | undefined): Membership {
  const { path, isMultiAddressEnabled } = file
  const entries = parseZooCfg(file.text, path)
  // If a key is repeated, its last value wins.
  const byName = new Map(entries.map((entry) => [entry.key, entry]))
  const versionEntry = byName.get('version')
  if (versionEntry !== undefined && version !== undefined) {
    throw new ConfigError(
      'CONFIG_MEMBERSHIP_INVALID',
      `${path} line ${versionEntry.line}: version=${versionEntry.value} is not allowed here. The version of a dynamic configuration file is part of its name (zoo.cfg.dynamic.<hex>). Remove the line.`,
    )
  }
  byName.delete('version')
  for (const { key, line } of byName.values()) {
    if (/^(server|group|weight)\./.test(key)) continue
    throw new ConfigError(
      'CONFIG_MEMBERSHIP_INVALID',
      `${path} line ${line}: the key ${shownName(key)} is not allowed here. A dynamic configuration file contains only server.N, group.N and weight.N. Move other keys to zoo.cfg.`,
    )
  }
  const lines = [...byName.values()].map(({ key, value, line }) => ({
    name: key,
    // Hide a password that was joined to this line. Such a line is invalid anyway, and the error message quotes it.
    value: withoutJoinedSecret(bareValue(value).value),
    source: { origin: path, line },
  }))
  return membershipOfLines(lines, {
    version: version ?? versionOf(versionEntry?.value ?? '0', path),
    isMultiAddressEnabled,
    origin: path,
  })
}

function versionOfPath(path: string): Zxid {
  const suffix = path.slice(path.lastIndexOf('.') + 1)
  return path.includes('.') && /^[0-9a-f]{1,16}$/i.test(suffix) ? versionOf(suffix, path) : 0
}

function versionOf(hex: string, path: string): Zxid {
  const version = /^[0-9a-f]{1,16}$/i.test(hex) ? Number.parseInt(hex, 16) : Number.NaN
  if (Number.isSafeInteger(version)) return version
  throw new ConfigError(
    'CONFIG_MEMBERSHIP_INVALID',
    `${path}: the version ${hex} is not valid. Expected a hexadecimal zxid with an epoch below 2^21.`,
  )
}
