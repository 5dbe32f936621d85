/**
 * Decides what a reload changes. It does no I/O.
 *
 * 1. A key that needs a restart keeps its assignment, so it is reported again, and does not affect the keys that are applied.
 * 2. A key has changed if both its text and its effective value differ. Derived defaults and other spellings are therefore not reported.
 * 3. What the server itself writes to its files in a reconfiguration is not a change.
 */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { findKey } from '../keys/config-keys.ts'
import { ConfigError, type ConfigNotice } from '../problems/config-problem.ts'
import { hidden } from '../problems/secrets.ts'
import type { ConfigState } from '../server-config.ts'
import { Settings } from '../settings/settings.ts'
import { liveConfigOf } from './live-config.ts'

/** The values are printable, with secrets hidden. Null means that the key has no value. */
export interface SettingChange {
  readonly key: string
  readonly from: string | null
  readonly to: string | null
}

export interface ConfigChanges {
  readonly applied: readonly SettingChange[]
  readonly needsRestart: readonly SettingChange[]
  /** Those that the server did not log at its start. */
  readonly warnings: readonly string[]
}

const warningsMax = 20

/**
 * @param active the active configuration of a running member
 * @returns the changes, and the state once they are applied
 * @throws ConfigError
 */
export function planReload(
  { running, read }: { readonly running: ConfigState; readonly read: ConfigState },
  active: Membership | undefined,
): ConfigChanges & { readonly state: ConfigState } {
  const warnings = newWarnings(running, read)
  // A replica creates its change journal, or does not, when it starts.
  const togglesHistory = !running.live.history.bytesMax !== !read.live.history.bytesMax
  const applies = (name: string): boolean =>
    findKey(name)?.isReloadable === true && !(togglesHistory && name.startsWith('quorate.history.'))
  const assignmentByName = new Map([
    ...[...running.assignmentByName].filter(([name]) => !applies(name)),
    ...[...read.assignmentByName].filter(([name]) => applies(name)),
  ])
  const merged = Settings.of(assignmentByName.values())
  const live = liveConfigOf(merged)
  if (live.backup?.problem !== undefined && running.live.backup?.problem === undefined)
    throw new ConfigError('CONFIG_VALUE_INVALID', live.backup.problem)
  const settings = [
    ...running.settings.filter(({ name }) => !applies(name)),
    ...merged.effective(running.membership !== undefined).filter(({ name }) => applies(name)),
  ]
  const state = { ...running, live, settings, assignmentByName }
  const needsRestart = [...changedKeys(state, read), ...changedMembers(running, read, active)]
  return { state, applied: changedKeys(running, state), needsRestart, warnings }
}

/** @throws ConfigError for a new malformed value. A start tolerates some, but a typing mistake must not lift a limit that is in effect. */
function newWarnings(running: ConfigState, read: ConfigState): readonly string[] {
  const known = new Set(running.notices.map(({ message }) => withoutLines(message)))
  const added = read.notices.filter(
    ({ level, message }) => level === 'warn' && !known.has(withoutLines(message)),
  )
  checkRemovals({ running, read }, added)
  const invalid = added.find(({ code }) => code === 'CONFIG_VALUE_IGNORED')
  if (invalid === undefined)
    return added.slice(0, warningsMax).map(({ message, code }) => `${message} (${code})`)
  const withoutFallback = invalid.message.replace(/\. (?:Using .*?|It is ignored)\. /, '. ')
  throw new ConfigError('CONFIG_VALUE_INVALID', withoutFallback)
}

/** @throws ConfigError if a key may have vanished by mistake. Its default could lower a retention, which removes files at once. */
function checkRemovals(
  { running, read }: { readonly running: ConfigState; readonly read: ConfigState },
  warnings: readonly ConfigNotice[],
): void {
  const ignored = warnings.find(({ code }) => code === 'CONFIG_KEY_UNKNOWN')
  const removed = [...running.assignmentByName.keys()].find(
    (name) => findKey(name)?.isReloadable === true && !read.assignmentByName.has(name),
  )
  if (ignored === undefined || removed === undefined) return
  throw new ConfigError(
    'CONFIG_KEY_MISSING',
    `${removed} is no longer set, and may be misspelt. ${ignored.message} Correct or remove that line.`,
  )
}

function withoutLines(message: string): string {
  return message.replaceAll(/ line \d+/g, '')
}

function changedKeys(before: ConfigState, after: ConfigState): readonly SettingChange[] {
  const keys = new Set([...before.assignmentByName.keys(), ...after.assignmentByName.keys()])
  return [...keys].toSorted().flatMap((key) => {
    if (before.assignmentByName.get(key)?.value === after.assignmentByName.get(key)?.value)
      return []
    const rows = [before, after].map(({ settings }) => settings.find(({ name }) => name === key))
    if (!rows.some((row) => row?.isInEffect)) return []
    if (before.membership !== undefined && isInMembership(key, after)) return []
    const [from = null, to = null] = rows.map((row) => row?.value ?? findKey(key)?.default)
    return from === to && to !== hidden ? [] : [{ key, from, to }]
  })
}

/** Whether {@link changedMembers} covers the key. A reconfiguration moves a client port into the server's own line. */
function isInMembership(key: string, { assignmentByName, settings }: ConfigState): boolean {
  const port = /^(clientPort|secureClientPort)(?:Address)?$/.exec(key)?.[1]
  if (port === undefined)
    return /^(?:server\.|group\.|weight\.|dynamicConfigFile|peerType)/.test(key)
  return !assignmentByName.has(port) && settings.some(({ name }) => name === port)
}

function changedMembers(
  { membership: started }: ConfigState,
  { membership: read }: ConfigState,
  active: Membership | undefined,
): readonly SettingChange[] {
  const running = started?.isKept === true ? active : started
  // The files of another version belong to a reconfiguration that is in flight.
  if (
    running === undefined ||
    (started!.isKept && read?.version && read.version !== running.version)
  )
    return []
  const before = linesOf(running.text)
  const after = linesOf(read?.text ?? '')
  return [...new Set([...before.keys(), ...after.keys()])]
    .map((key) => ({ key, from: before.get(key) ?? null, to: after.get(key) ?? null }))
    .filter(({ from, to }) => from !== to)
}

function linesOf(text: string): ReadonlyMap<string, string> {
  return new Map(Array.from(text.matchAll(/^(\w+\.\d+)=(.*)/gm), ([, key, line]) => [key!, line!]))
}
