/** The names that a build offers to programs and scripts. A release's file lists only those that it added. */
import { readFileSync } from 'node:fs'
import { recordedFile, type Version, versions } from '../release-table.ts'

export type NamesByGroup = Record<string, readonly string[]>

export interface Surface {
  /** By entry point: `NAME: KIND` and `NAME.MEMBER`. The prefixes `installed:` and `packed:` select the root package and the client's tarball. */
  readonly exports: NamesByGroup
  /** By entry point: the names that exist only as types. */
  readonly types: NamesByGroup
  /** By call: the members of the object that it returns. */
  readonly returned: NamesByGroup
  /** By command: its flags. */
  readonly commands: NamesByGroup
  /** By command: those of its flags that take no value. */
  readonly switches: NamesByGroup
  /** By command: its modes. */
  readonly modes: NamesByGroup
  /** By command of the shell: its flags. */
  readonly shell: NamesByGroup
  /** By configuration key: `acts` if it has an effect, and `property NAME`. */
  readonly keys: NamesByGroup
  /** By method and path: the parameters, and the fields of the request and the response. */
  readonly routes: NamesByGroup
  /** By metric: its type and labels. */
  readonly metrics: NamesByGroup
  /** The groups are the metrics that a standalone server reports. */
  readonly scraped: NamesByGroup
}

export type Part = keyof Surface

function partsOf(surface: Surface): readonly Part[] {
  return Object.keys(surface) as Part[]
}

function mapParts(surface: Surface, groupsOf: (part: Part) => NamesByGroup): Surface {
  return Object.fromEntries(partsOf(surface).map((part) => [part, groupsOf(part)])) as Record<
    Part,
    NamesByGroup
  >
}

export function addedBy(version: Version): Surface {
  return JSON.parse(readFileSync(recordedFile(version, 'surface.json'), 'utf8')) as Surface
}

/** Everything that any release has offered. */
export function releasedSurface(): Surface {
  const surfaces = versions.map(addedBy)
  return mapParts(surfaces[0]!, (part) => {
    const united: NamesByGroup = {}
    for (const [group, names] of surfaces.flatMap((surface) => Object.entries(surface[part])))
      united[group] = [...(united[group] ?? []), ...names]
    return united
  })
}

/** The groups and names of `surface` that `other` lacks, sorted. */
export function subtract(surface: Surface, other: Surface): Surface {
  return mapParts(surface, (part) => {
    const rest: NamesByGroup = {}
    for (const group of Object.keys(surface[part]).toSorted()) {
      const known = other[part][group]
      const names = surface[part][group]!.filter((name) => known?.includes(name) !== true)
      if (known === undefined || names.length > 0) rest[group] = [...new Set(names)].toSorted()
    }
    return rest
  })
}

/** One line for each name, and for each group without names. */
export function linesOf(surface: Surface): readonly string[] {
  return partsOf(surface).flatMap((part) =>
    Object.entries(surface[part]).flatMap(([group, names]) =>
      names.length === 0 ? [`${part} ${group}`] : names.map((name) => `${part} ${group} ${name}`),
    ),
  )
}
