/** Counts, in bounded memory, what grants have refused on one server, or would have refused in the mode `report`. */
import { slash } from '@quorate/protocol/client/path'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Frame } from '../front/request-view.ts'
import { type AccessPolicy, checkedSchemes, type Principal, subjectOf } from './access-policy.ts'
import { isGrantable } from './access-rules.ts'
import { Right } from './grant-tree.ts'

export interface Refusal {
  /** The client's most specific verified identity, or else the unchecked `digest:NAME`, or else `ip:ADDRESS`. */
  readonly subject: string
  /** The node, or a node above it if the path was long or the subject has used many. */
  readonly path: string
  readonly need: keyof typeof Right
  readonly count: number
  /** In milliseconds since 1970. */
  readonly lastAtMs: number
}

export interface RefusalReport {
  /** Without those that the present grants allow. */
  readonly refusals: readonly Refusal[]
  /** The refusals that did not fit, so the list is incomplete. */
  readonly omittedCount: number
}

export const noRefusals: RefusalReport = { refusals: [], omittedCount: 0 }

interface Entry {
  readonly path: string
  readonly need: Refusal['need']
  count: number
  lastAtMs: number
  /** Of the last client. */
  identities: readonly Identity[]
}

interface Subject {
  /** Its paths are cut to this many levels. It falls when they become too many. */
  depth: number
  entries: Map<string, Entry>
}

const depthMax = 5
const pathBytesMax = 256
const entriesPerSubjectMax = 64
const subjectCountMax = 1_024
const entryCountMax = 4_096
const needByRight = { 1: 'probe', 2: 'parent', 4: 'read', 8: 'write' } as const

export class Refusals {
  readonly #subjects = new Map<string, Subject>()
  #entryCount = 0
  #omittedCount = 0

  add({ identities }: Principal, right: Right, { bytes, start, end }: Frame, wallMs: number): void {
    const name = mainSubjectOf(identities)
    if (!this.#subjects.has(name) && this.#subjects.size < subjectCountMax)
      this.#subjects.set(name, { depth: depthMax, entries: new Map() })
    const subject = this.#subjects.get(name)
    const cut = cutAt({ bytes, start, end }, subject?.depth ?? 1)
    const path = utf8Decode(bytes, start, cut) || '/'
    const need = cut < end ? needBelow(needByRight[right]) : needByRight[right]
    if (subject === undefined || (cut === start && cut < end)) this.#omittedCount++
    else this.#insert(subject, { path, need, count: 1, lastAtMs: wallMs, identities })
  }

  clear(): void {
    this.#subjects.clear()
    this.#entryCount = this.#omittedCount = 0
  }

  *entries(): Iterable<Omit<Refusal, 'subject'>> {
    for (const { entries } of this.#subjects.values()) yield* entries.values()
  }

  /** Also forgets the refusals that the policy would no longer make. */
  report(policy: AccessPolicy, wallMs: number): RefusalReport {
    const refusals: Refusal[] = []
    for (const [subject, { entries }] of this.#subjects) {
      const isSuperseded =
        subject.startsWith('digest:') && policy.passwordsOf(subject.slice(7), wallMs) !== undefined
      for (const [key, { identities, ...entry }] of entries) {
        // A user that was added later inherits what its name has done. A rotation does not make a grant look missing.
        const user = isSuperseded ? `user:${subject.slice(7)}` : subject
        const all = isSuperseded
          ? [...identities, { scheme: 'user', id: user.slice(5) }]
          : identities
        if (!policy.allows(all, Right[entry.need], entry.path))
          refusals.push({ subject: user, ...entry })
        else if (entries.delete(key)) this.#entryCount--
      }
      if (entries.size === 0) this.#subjects.delete(subject)
    }
    assertInvariant(refusals.length === this.#entryCount, 'every kept refusal is counted')
    return { refusals, omittedCount: this.#omittedCount }
  }

  #insert(subject: Subject, entry: Entry): void {
    const key = `${entry.need} ${entry.path}`
    const known = subject.entries.get(key)
    if (known !== undefined) {
      known.count += entry.count
      known.lastAtMs = Math.max(known.lastAtMs, entry.lastAtMs)
      known.identities = entry.identities
    } else if (subject.entries.size >= entriesPerSubjectMax && subject.depth > 1) {
      const entries = [...subject.entries.values(), entry]
      this.#entryCount -= subject.entries.size
      subject.entries = new Map()
      subject.depth--
      for (const it of entries) {
        const path = it.path.split('/', subject.depth + 1).join('/')
        this.#insert(subject, path === it.path ? it : { ...it, path, need: needBelow(it.need) })
      }
    } else if (subject.entries.size >= entriesPerSubjectMax || this.#entryCount >= entryCountMax)
      this.#omittedCount += entry.count
    else if (isGrantable(entry.path)) {
      subject.entries.set(key, entry)
      this.#entryCount++
      assertInvariant(this.#entryCount <= entryCountMax, 'the kept refusals are bounded')
    }
  }
}

/** What a node needs so that one below it has this. */
function needBelow(need: Refusal['need']): Refusal['need'] {
  return need === 'probe' || need === 'read' ? 'read' : 'write'
}

/** Where the path ends after `depth` levels, or after fewer if it is long. */
function cutAt({ bytes, start, end }: Frame, depth: number): number {
  let cut = start
  let count = 0
  for (let at = start + 1; at <= Math.min(end, start + pathBytesMax) && count < depth; at++)
    if (at === end || bytes[at] === slash) {
      cut = at
      count++
    }
  return cut
}

const schemesByPreference = [...checkedSchemes, 'digest', 'ip']

/** The first is the subject of the client's refusals. */
export function subjectsByPreference(identities: readonly Identity[]): string[] {
  const sorted = schemesByPreference.flatMap((scheme) =>
    identities.filter((it) => it.scheme === scheme),
  )
  return [...new Set([mainSubjectOf(identities), ...sorted.map(subjectOf)])]
}

function mainSubjectOf(identities: readonly Identity[]): string {
  for (const scheme of schemesByPreference) {
    const identity = identities.find((it) => it.scheme === scheme)
    if (identity !== undefined) return subjectOf(identity).slice(0, 1_024)
  }
  return 'everyone'
}
