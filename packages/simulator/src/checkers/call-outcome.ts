/** Checks that the outcome of a client library call matches the reply on the wire. */
import { isEphemeral } from '@quorate/protocol/client/create-mode'
import { ErrorCode, errorName } from '@quorate/protocol/client/error-code'
import type { MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Answer, Operation, Outcome as WriteOutcome } from '../client/operation.ts'
import { textOf } from '../client/operation-codec.ts'
import type { Replied, Returned } from '../history/observation.ts'

interface Outcome {
  readonly code: string
  readonly value: unknown
}

export function outcomeProblem(reply: Replied, { code, value }: Returned): string | undefined {
  const expected = outcomeOf(reply, value)
  if (expected.code !== code) return `the reply to ${reply.xid} says ${expected.code}`
  if (code !== 'Ok') return undefined
  if (isSame(expected.value, value)) return undefined
  const wanted = textOfValue(expected.value)
  const got = textOfValue(value)
  return wanted === got
    ? undefined
    : `the reply to ${reply.xid} contains ${wanted}, but the call returned ${got}`
}

/** Methods with and without a Stat send the same request, so the shape of the returned value shows which one was called. */
function outcomeOf({ operation, err, answer }: Replied, value: unknown): Outcome {
  if (operation?.type === 'exists' && err === ErrorCode.NoNode) return { code: 'Ok', value: null }
  if (err !== ErrorCode.Ok) return { code: nameOf(err), value: undefined }
  switch (operation?.type) {
    case 'create':
      return ok(typeof value === 'string' ? answer.path : { path: answer.path, stat: answer.stat })
    case 'setData':
    case 'exists':
      return ok(answer.stat)
    case 'getData':
      return ok(typeof value === 'string' ? answer.data : dataAndStat('value', answer))
    case 'reconfig':
      // The client also parses the servers out of the text. Those fields are not on the wire, so they are not checked.
      return ok({ ...(value as object | undefined), ...dataAndStat('config', answer) })
    case 'getChildren':
      return ok(
        Array.isArray(value) ? answer.children : { children: answer.children, stat: answer.stat },
      )
    case 'multi':
      return multiOutcome(answer.results ?? [])
    case 'multiRead':
      return ok((answer.results ?? []).map(readOf))
    default:
      return ok(undefined)
  }
}

function ok(value: unknown): Outcome {
  return { code: 'Ok', value }
}

function dataAndStat(name: string, { data, stat }: Answer): object {
  return { [name]: data, stat }
}

function multiOutcome(results: readonly MultiResult[]): Outcome {
  const culprit = results.find(
    (result) =>
      result.type === -1 &&
      result.err !== ErrorCode.Ok &&
      result.err !== ErrorCode.RuntimeInconsistency,
  )
  if (culprit?.type === -1) return { code: nameOf(culprit.err), value: undefined }
  return ok(
    results.map((result) => {
      if ('path' in result) return result.path
      return result.type === OpCode.setData ? result.stat : undefined
    }),
  )
}

function readOf(result: MultiResult): unknown {
  if (result.type === OpCode.getData) return { value: textOf(result.data), stat: result.stat }
  return { error: { code: result.type === -1 ? nameOf(result.err) : 'MarshallingError' } }
}

function nameOf(err: number): string {
  return errorName(err) ?? 'SystemError'
}

/** Deep equality. Values that differ here may still be equal when converted to text. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (a instanceof Error || b instanceof Error) return false
  const names = Object.keys(a)
  if (names.length !== Object.keys(b).length) return false
  for (const name of names)
    if (!isSame(a[name as keyof typeof a], b[name as keyof typeof b])) return false
  return true
}

/** Converts a value to text for comparison. An error is represented by its code only. */
function textOfValue(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => {
    if (typeof part === 'bigint') return String(part)
    return part instanceof Error
      ? { code: (part as Error & { readonly code?: string }).code }
      : part
  })
}

/** How much of a write's effect was ephemeral, and so disappeared with its session. */
export function ephemeralsMade(
  operation: Operation,
  { err, answer }: Extract<WriteOutcome, { readonly state: 'applied' }>,
): 'none' | 'some' | 'all' {
  if (err !== ErrorCode.Ok) return 'none'
  if (operation.type === 'create') return isEphemeral(operation.mode) ? 'all' : 'none'
  if (operation.type !== 'multi' || answer.results?.some(({ type }) => type === -1)) return 'none'
  const isAny = operation.operations.some((one) => one.type === 'create' && isEphemeral(one.mode))
  return isAny ? 'some' : 'none'
}
