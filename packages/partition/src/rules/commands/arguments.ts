/** Checks the arguments of a command, which arrive as JSON, before any of them reaches the control table. */
import { isValidPath } from '@quorate/protocol/client/path'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { isJsonObject } from '@quorate/protocol/platform/json'
import type { CommandName, Commands } from '../../model/commands.ts'
import type { UnitPatterns } from '../../model/unit-patterns.ts'

type Check = (value: unknown, patterns: UnitPatterns) => boolean
type Shape = Readonly<Record<string, Check>>

/** The most sessions in one `attachOwners`. */
export const ownersPerCommandMax = 1_000
const textLengthMax = 4_096
const listLengthMax = 1_024
const pauseMsMax = 600_000

const count: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const positive: Check = (value, patterns) => count(value, patterns) && value !== 0
const durationMs: Check = (value) => Number.isFinite(value) && (value as number) >= 0
const flag: Check = (value) => typeof value === 'boolean'
const text: Check = (value) => typeof value === 'string' && value.length <= textLengthMax
const session: Check = (value) =>
  typeof value === 'string' && /^0x[1-9a-f][\da-f]{0,15}$/.test(value)
const unit: Check = (value, patterns) => {
  if (typeof value !== 'string' || patterns.unitOf(value) !== value) return false
  const bytes = utf8Encode(value)
  return isValidPath(bytes, 0, bytes.length)
}
const servers: Check = (value, patterns) =>
  listOf(count)(value, patterns) && new Set(value as unknown[]).size === (value as unknown[]).length
const someServers: Check = (value, patterns) =>
  servers(value, patterns) && (value as unknown[]).length > 0
const positions: Check = (value, patterns) =>
  isJsonObject(value) &&
  Object.entries(value).every(([id, at]) => /^(?:0|[1-9]\d{0,14})$/.test(id) && count(at, patterns))
const groupRecord = objectOf({
  id: positive,
  founders: servers,
  hosts: someServers,
  isRetiring: optional(flag),
  change: optional(objectOf({ add: optional(count), remove: optional(count) })),
})
const attempt = { unit, attempt: positive }

const shapes: { readonly [Name in CommandName]: Record<keyof Commands[Name]['args'], Check> } = {
  initialise: { patterns: listOf(text) },
  addGroup: { id: positive, founders: someServers },
  updateGroup: { record: groupRecord, previous: optional(groupRecord) },
  markFounded: { id: positive },
  retireGroup: { id: positive },
  removeGroup: { id: positive },
  recordDecision: {
    decision: objectOf({ atMs: durationMs, action: text, group: count, reason: text }),
  },
  checkpoint: {
    mapZxid: count,
    positions,
    zxids: optional(positions),
    removedGroupCount: optional(count),
  },
  resumeSession: { session },
  recordAttachment: { session, generation: count, group: positive },
  beginClose: { session, generation: count },
  finishClose: { session },
  beginMove: { unit, to: count, reason: text, restMs: durationMs, ifChangedAt: optional(count) },
  renewMove: attempt,
  attachOwners: { ...attempt, sessions: listOf(session) },
  commitMove: attempt,
  abortMove: attempt,
  finishMove: attempt,
  forgetUnit: { unit, changedAt: count },
  attach: { session, generation: count, ticket: positive },
  block: { session, closingAt: positive },
  cleanUp: { session, closingAt: positive },
  pauseWrites: {
    id: text,
    durationMs: (value, patterns) => durationMs(value, patterns) && (value as number) <= pauseMsMax,
  },
  resumeWrites: { id: text },
  stopWrites: { isStopped: flag },
  stage: attempt,
  importPage: { ...attempt, page: count },
  freeze: attempt,
  thaw: attempt,
  seal: { ...attempt, pageCount: count },
  unseal: { ...attempt, previous: positive },
  release: { ...attempt, to: count },
  activate: { ...attempt, from: count, releasedAt: count, changedAt: optional(count) },
  purge: attempt,
}

/** Whether the call is logged. The others are queries. */
export function isCommand(name: string): name is CommandName {
  return Object.hasOwn(shapes, name)
}

/** Describes the first invalid argument, if there is one. */
export function argumentProblem(
  name: CommandName,
  args: unknown,
  patterns: UnitPatterns,
): string | undefined {
  if (!isJsonObject(args)) return `The arguments of ${name} are not an object.`
  for (const [field, check] of Object.entries<Check>(shapes[name])) {
    if (check(args[field], patterns)) continue
    const value = JSON.stringify(args[field] ?? null).slice(0, 200)
    return check === unit
      ? `${value} is not the top node of a unit. Give a path that matches one of ${JSON.stringify(patterns.texts)}.`
      : `The argument ${field} of ${name} is invalid: ${value}.`
  }
  return undefined
}

function optional(check: Check): Check {
  return (value, patterns) => value === undefined || check(value, patterns)
}

function listOf(check: Check): Check {
  return (value, patterns) =>
    Array.isArray(value) &&
    value.length <= listLengthMax &&
    value.every((each) => check(each, patterns))
}

function objectOf(shape: Shape): Check {
  return (value, patterns) =>
    isJsonObject(value) &&
    Object.entries(shape).every(([key, check]) => check(value[key], patterns))
}
