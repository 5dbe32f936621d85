/**
 * The description of one key in the table of configuration keys. Parsing, error messages and the reference page are all derived from the
 * table, so they cannot disagree.
 *
 * The table does not use a schema library: loading one takes longer than the rest of the server's start, and its messages do not name files
 * and lines.
 */
export type ValueKind =
  | { readonly type: 'integer'; readonly min: number; readonly max: number; readonly unit: string }
  | { readonly type: 'decimal'; readonly min: number; readonly max: number }
  | { readonly type: 'switch' }
  | { readonly type: 'text'; readonly form: string }
  /** Text that may be empty. */
  | { readonly type: 'list'; readonly form: string }
  | { readonly type: 'choice'; readonly choices: readonly string[] }
  /** A duration in milliseconds. A bare number is in units of `bareUnitMs`, and a suffix (ms, s, m, h, d) selects another unit. */
  | { readonly type: 'interval'; readonly bareUnitMs: number }

export type ConfigArea = 'basic' | 'storage' | 'requests' | 'quorum' | 'security' | 'operation'

export interface ConfigKey {
  /** The name in zoo.cfg. A name that ends in `.*` stands for all keys with that prefix. */
  readonly name: string
  readonly area: ConfigArea
  readonly kind: ValueKind
  /** The default as it would be written in zoo.cfg, or undefined if there is none. */
  readonly default: string | undefined
  /** The Java system property that also sets the key, or undefined if there is none. */
  readonly property: string | undefined
  readonly doc: string
  /** Whether the key has any effect in this version. */
  readonly acts: boolean
  /** Why the key has no effect, if it has none. */
  readonly reason: string | undefined
  /** Whether the key applies only to ensemble members. A standalone server logs that it has no effect. */
  readonly isOfEnsembles: boolean
  /** Whether `quorate reload` applies a change. `liveConfigOf` must read such a key. */
  readonly isReloadable: boolean
  /** What happens if a key without effect has a non-default value. `note` logs at info level, and `warn` logs a warning. */
  readonly whenInert: 'note' | 'warn'
}

/** One row of the table. Omitted fields get their defaults from `keysOf`. */
export interface KeyRow {
  readonly name: string
  readonly kind: ValueKind
  readonly default?: string
  /** `none` means that the key has no system property. Default: the name, after `zookeeper.` unless it starts with `quorate.`. */
  readonly property?: string
  readonly doc: string
  /** If set, the key has no effect, and this is the reason. A value other than the default causes a warning. */
  readonly inert?: string
  /** Like `inert`, for a key that Quorate has no need of. A value is only noted. */
  readonly unneeded?: string
  readonly isOfEnsembles?: boolean
  readonly isReloadable?: boolean
}

/** @param shared the fields of the rows that do not set them */
export function keysOf(
  area: ConfigArea,
  rows: readonly KeyRow[],
  shared: Partial<KeyRow> = {},
): readonly ConfigKey[] {
  return rows.map((own) => {
    const { name, ...row } = { ...shared, ...own }
    const property = row.property ?? (name.startsWith('quorate.') ? name : `zookeeper.${name}`)
    const reason = row.inert ?? row.unneeded
    return {
      name,
      area,
      kind: row.kind,
      default: row.default,
      property: property === 'none' ? undefined : property,
      doc: row.doc,
      acts: reason === undefined,
      reason,
      isOfEnsembles: row.isOfEnsembles ?? false,
      isReloadable: row.isReloadable ?? false,
      whenInert: row.unneeded === undefined ? 'warn' : 'note',
    }
  })
}

const int32Max = 2_147_483_647

export function integer(min: number, max: number = int32Max, unit = ''): ValueKind {
  return { type: 'integer', min, max, unit }
}

/** A count for which Apache ZooKeeper treats −1 (or any negative number) as "not set". */
export function optionalInteger(unit = ''): ValueKind {
  return integer(-1, int32Max, unit)
}

export function milliseconds(min: number, max: number = int32Max): ValueKind {
  return integer(min, max, 'ms')
}

export const port: ValueKind = { type: 'integer', min: 0, max: 65_535, unit: '' }
export const onOff: ValueKind = { type: 'switch' }

export function decimal(min: number, max: number): ValueKind {
  return { type: 'decimal', min, max }
}

export function text(form: string): ValueKind {
  return { type: 'text', form }
}

export function list(form: string): ValueKind {
  return { type: 'list', form }
}

export function choice(...choices: readonly string[]): ValueKind {
  return { type: 'choice', choices }
}

/** Reasons that many rows share. */
export const inertReason = {
  threads: 'Quorate handles requests on one event loop and has no such threads',
  java: 'the key selects or tunes a Java class',
} as const
