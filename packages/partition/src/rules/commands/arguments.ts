/** Checks the arguments of a command, which arrive as JSON, before any of them reaches the control table. */
import { isValidPath } from '@quorate/protocol/client/path'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { isJsonObject } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import type { CommandName, Commands } from '../../model/commands.ts'
import type { UnitPatterns } from '../../model/unit-patterns.ts'

/** The most sessions in one `attachOwners`. */
export const ownersPerCommandMax = 1_000
const textLengthMax = 4_096
const listLengthMax = 1_024
const pauseMsMax = 600_000

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const positive = v.pipe(count, v.minValue(1))
const durationMs = v.pipe(v.number(), v.finite(), v.minValue(0))
const flag = v.boolean()
const text = v.pipe(v.string(), v.maxLength(textLengthMax))
const session = v.pipe(v.string(), v.regex(/^0x[1-9a-f][\da-f]{0,15}$/))
/** It must also match one of the patterns, which differ between ensembles. {@link argumentProblem} checks that. */
const unit = v.pipe(
  v.string(),
  v.check((path) => {
    const bytes = utf8Encode(path)
    return isValidPath(bytes, 0, bytes.length)
  }),
)
const servers = v.pipe(
  v.array(count),
  v.maxLength(listLengthMax),
  v.check((ids) => new Set(ids).size === ids.length),
)
const someServers = v.pipe(servers, v.nonEmpty())
/** Unlike `v.object`, this refuses an array. */
const jsonObject = v.custom<Record<string, unknown>>(isJsonObject)
const positionEntries = v.array(
  v.tuple([v.pipe(v.string(), v.regex(/^(?:0|[1-9]\d{0,14})$/)), count]),
)
/** `v.record` would not check a key such as `constructor`, which would then reach the control table. */
const positions = v.pipe(jsonObject, v.transform(Object.entries), positionEntries)
const groupRecord = v.object({
  id: positive,
  founders: servers,
  hosts: someServers,
  isRetiring: v.optional(flag),
  change: v.optional(
    v.pipe(jsonObject, v.object({ add: v.optional(count), remove: v.optional(count) })),
  ),
})
const attempt = { unit, attempt: positive }

const shapes: {
  readonly [Name in CommandName]: Record<keyof Commands[Name]['args'], v.GenericSchema>
} = {
  initialise: { patterns: v.pipe(v.array(text), v.maxLength(listLengthMax)) },
  addGroup: { id: positive, founders: someServers },
  updateGroup: { record: groupRecord, previous: v.optional(groupRecord) },
  markFounded: { id: positive },
  retireGroup: { id: positive },
  removeGroup: { id: positive },
  recordDecision: {
    decision: v.object({ atMs: durationMs, action: text, group: count, reason: text }),
  },
  checkpoint: {
    mapZxid: count,
    positions,
    zxids: v.optional(positions),
    removedGroupCount: v.optional(count),
  },
  resumeSession: { session },
  recordAttachment: { session, generation: count, group: positive },
  beginClose: { session, generation: count },
  finishClose: { session },
  beginMove: { unit, to: count, reason: text, restMs: durationMs, ifChangedAt: v.optional(count) },
  renewMove: attempt,
  attachOwners: { ...attempt, sessions: v.pipe(v.array(session), v.maxLength(listLengthMax)) },
  commitMove: attempt,
  abortMove: attempt,
  finishMove: attempt,
  forgetUnit: { unit, changedAt: count },
  attach: { session, generation: count, ticket: positive },
  block: { session, closingAt: positive },
  cleanUp: { session, closingAt: positive },
  pauseWrites: {
    id: text,
    durationMs: v.pipe(durationMs, v.maxValue(pauseMsMax)),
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
  activate: { ...attempt, from: count, releasedAt: count, changedAt: v.optional(count) },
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
  for (const [field, schema] of Object.entries<v.GenericSchema>(shapes[name])) {
    const argument = args[field]
    const isValid = v.is(schema, argument)
    if (isValid && (schema !== unit || patterns.unitOf(argument as string) === argument)) continue
    const value = JSON.stringify(argument ?? null).slice(0, 200)
    return schema === unit
      ? `${value} is not the top node of a unit. Give a path that matches one of ${JSON.stringify(patterns.texts)}.`
      : `The argument ${field} of ${name} is invalid: ${value}.`
  }
  return undefined
}
