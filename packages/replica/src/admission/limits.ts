/**
 * The limits that an administrator has set, as they are stored in one znode:
 *
 *     { "version": 1, "limits": [{ "kind": "path", "subject": "/jobs", "requestsPerSecond": 100, "isReportOnly": false }] }
 *
 * Each server enforces them on its own clients. Unknown fields are ignored, so that a later release can add measures.
 */
import { pathProblem } from '@quorate/protocol/client/path'
import { CodedError } from '@quorate/protocol/platform/coded-error'
import { parseIpNetwork } from '@quorate/tree/acl/ip-match'

/** Only a superuser may write below `/zookeeper/cluster`. */
export const limitsPath = '/zookeeper/cluster/limits'
const limitCountMax = 256
export const subjectLengthMax = 1_024

export const limitKinds = ['identity', 'address', 'path'] as const
export type LimitKind = (typeof limitKinds)[number]

export const limitMeasures = [
  'requestsPerSecond',
  'bytesPerSecond',
  'sessions',
  'watches',
  'valueBytes',
] as const
export type LimitMeasure = (typeof limitMeasures)[number]

/** No two limits have the same kind and subject. A limit has at least one measure. */
export interface Limit {
  readonly kind: LimitKind
  /** `scheme:id` with a digest's user name alone, an address or CIDR range, or the root of a subtree. */
  readonly subject: string
  /** For all matching requests together. At least 1. */
  readonly requestsPerSecond?: number | undefined
  /** Their requests and replies together. At least 1. */
  readonly bytesPerSecond?: number | undefined
  /** The connected sessions that may send matching requests. */
  readonly sessions?: number | undefined
  /** For each session. */
  readonly watches?: number | undefined
  /** For each value that is written. */
  readonly valueBytes?: number | undefined
  /** Whether excess is only counted and logged. */
  readonly isReportOnly: boolean
}

export type LimitsErrorCode =
  /** A limit has an invalid subject or value, or there are too many limits. */
  | 'LIMIT_INVALID'
  /** The stored limits are damaged, or a later release wrote them. Upgrade, or delete `/zookeeper/cluster/limits` as a superuser. */
  | 'LIMITS_UNREADABLE'

export class LimitsError extends CodedError<LimitsErrorCode> {
  override readonly name = 'LimitsError'
}

/** @throws LimitsError LIMIT_INVALID */
export function formatLimits(limits: readonly Limit[]): string {
  return JSON.stringify({ version: 1, limits: checkedLimits(limits) })
}

/** @throws LimitsError LIMITS_UNREADABLE */
export function parseLimits(text: string): Limit[] {
  try {
    const { version, limits } = fieldsOf(JSON.parse(text))
    if (version !== 1) throw invalid(`The format version is ${shown(version)}; expected 1.`)
    if (!Array.isArray(limits)) throw invalid('The list of limits is missing.')
    return checkedLimits(limits)
  } catch (cause) {
    const reason = cause instanceof LimitsError ? cause.message : 'It is not valid JSON.'
    const message = `Cannot read ${limitsPath}. ${reason} Upgrade this server, or delete the node as a superuser.`
    throw new LimitsError('LIMITS_UNREADABLE', message, { cause })
  }
}

/** Names a limit in messages, and identifies it. */
export function limitName({ kind, subject }: Pick<Limit, 'kind' | 'subject'>): string {
  return `${kind} ${subject}`
}

function checkedLimits(values: readonly unknown[]): Limit[] {
  if (values.length > limitCountMax)
    throw invalid(`There are ${values.length} limits; at most ${limitCountMax} are allowed.`)
  const limits = values.map(checkedLimit)
  if (new Set(limits.map(limitName)).size < limits.length)
    throw invalid('Two limits have the same subject.')
  return limits
}

function checkedLimit(value: unknown): Limit {
  const fields = fieldsOf(value)
  const kind = limitKinds.find((it) => it === fields['kind'])
  const { subject, isReportOnly } = fields
  if (kind === undefined)
    throw invalid(`Unknown kind ${shown(fields['kind'])}; expected ${limitKinds.join(', ')}.`)
  const { isValid, expected } = subjectRules[kind]
  if (typeof subject !== 'string' || subject.length > subjectLengthMax || !isValid(subject))
    throw invalid(`Invalid ${kind} ${shown(subject)}; expected ${expected}.`)
  const amounts: { [Measure in LimitMeasure]?: number } = {}
  for (const measure of limitMeasures) {
    const amount = fields[measure]
    if (amount === undefined) continue
    const least = measure.endsWith('PerSecond') ? 1 : 0
    if (typeof amount !== 'number' || !Number.isSafeInteger(amount) || amount < least)
      throw invalid(`Invalid ${measure} ${shown(amount)}; expected a whole number from ${least}.`)
    amounts[measure] = amount
  }
  return { kind, subject, ...amounts, isReportOnly: isReportOnly === true }
}

const subjectRules: Record<LimitKind, { isValid: (subject: string) => boolean; expected: string }> =
  {
    identity: {
      isValid: (subject) => /^(?:(?:user|digest):[^:]+|(?:sasl|x509):.+)$/.test(subject),
      expected: 'user:NAME, digest:USER (without a password), sasl:PRINCIPAL or x509:SUBJECT',
    },
    address: {
      isValid: (subject) => parseIpNetwork(subject) !== undefined,
      expected: 'an IP address or a range such as 10.1.0.0/16',
    },
    path: {
      isValid: (subject) => pathProblem(subject) === undefined,
      expected: 'an absolute path such as /jobs',
    },
  }

export function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? { ...value } : {}
}

export function shown(value: unknown): string {
  // What follows the user name of a digest may be a password.
  const safe = typeof value === 'string' ? value.replace(/^([^:]*:[^:]*:).*$/s, '$1…') : value
  const isAddress = typeof value === 'string' && /^[\da-f:./]*$/i.test(value)
  return JSON.stringify((isAddress ? value : safe) ?? null).slice(0, 100)
}

function invalid(message: string): LimitsError {
  return new LimitsError('LIMIT_INVALID', message)
}
