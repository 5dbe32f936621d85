/** Finds the versions and settings in which members differ. */
import type { ServerDifference, ServerEntry } from '../contract/servers.ts'

/** Paths, addresses and roles, which differ between healthy members. */
const ownSettings = [
  /(?:Dir|Port|Address|Hosts?|File|Path|\.file|\.location)$/,
  /^(?:server\.\d+|myid|peerType|quorate\.(?:advertise|bootstrap|join|zone))$/,
]

/** Each member may have its own path, but all or none should have one. */
const ownPaths: ReadonlySet<string> = new Set(['quorate.backup.dir'])

interface MemberValue {
  readonly id: number
  readonly value: string | null
}

export function differencesOf(servers: readonly ServerEntry[]): ServerDifference[] {
  const versions = servers.flatMap(({ id, version }) => (version ? [{ id, value: version }] : []))
  const members = servers.flatMap(({ id, profile }) =>
    profile?.settings ? [{ id, byName: new Map(profile.settings.map((it) => [it.name, it])) }] : [],
  )
  const names = new Set(members.flatMap(({ byName }) => [...byName.keys()]))
  const settings = [...names]
    .filter((name) => !ownSettings.some((pattern) => pattern.test(name)))
    .map((name) => {
      const values = members.map(({ id, byName }) => ({
        id,
        value: byName.get(name)?.value ?? null,
      }))
      const isConfigured = members.some(({ byName }) => byName.get(name)?.origin)
      // A default that has no effect on a member follows from another setting, which is listed.
      return grouped(name, isConfigured ? values : values.filter(({ value }) => value !== null))
    })
    .filter(({ name, values }) => !ownPaths.has(name) || values.some(({ value }) => value === null))
  return [grouped('version', versions), ...settings].filter(({ values }) => values.length > 1)
}

function grouped(name: string, entries: readonly MemberValue[]): ServerDifference {
  const groups = Map.groupBy(entries, ({ value }) => value)
  const values = Array.from(groups, ([value, all]) => ({
    value,
    serverIds: all.map(({ id }) => id),
  }))
  return { name, values }
}
