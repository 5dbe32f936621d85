/** Compares the transaction and the reply of a request that has ClickHouse Keeper's writes with the model's prediction. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { type Answer, describe, type Operation, writesIn } from '../client/operation.ts'
import type { Prediction } from '../history/write-prediction.ts'
import { isDone } from './write-transaction.ts'

/** @param bodies the operations of the transaction that took effect */
export function effectsProblem(
  { err, effects }: Prediction,
  bodies: readonly TxnBody[],
): string | undefined {
  if (err !== ErrorCode.Ok) return bodies.length === 0 ? undefined : `it should fail with ${err}`
  const paths = bodies.map((body) => ('path' in body ? body.path : ''))
  let end = 0
  const isRight = effects.every((ofWrite) => {
    const start = end
    end += ofWrite.length
    // The deletes of a recursive remove may have any order in which children precede their parent.
    const own = paths.slice(start, end)
    return ofWrite.every((effect) => {
      const at = own.indexOf(effect.path)
      const isEarly = own.slice(at + 1).some((path) => path.startsWith(`${effect.path}/`))
      return at >= 0 && !isEarly && isDone(effect, bodies[start + at]!, effect.path)
    })
  })
  if (isRight && end === bodies.length) return undefined
  const expected = describe({ type: 'multi', operations: effects.flat() })
  return `its transaction has [${bodies.map(({ type }, at) => `${type} ${paths[at]}`).join(', ')}], and should be ${expected}`
}

/** @param reply a reply or a reported outcome. The outcome of a single write has the form of a multi. */
export function resultsProblem(
  { err, effects }: Prediction,
  reply: { readonly operation: Operation; readonly err: number; readonly answer: Answer },
): string | undefined {
  const { operation, answer } = reply
  if (operation.type !== 'multi' && (err !== ErrorCode.Ok || reply.err !== ErrorCode.Ok))
    return reply.err === err ? undefined : `its result should be ${err}`
  const expected = writesIn(operation).map(({ type, path }, at) => {
    if (err !== ErrorCode.Ok) {
      if (at === effects.length) return `error ${err}`
      return `error ${at < effects.length ? ErrorCode.Ok : ErrorCode.RuntimeInconsistency}`
    }
    if (type === 'create') return `${OpCode.create2} ${path}`
    return `${OpCode[type]} ${type === 'createIfNotExists' ? path : ''}`
  })
  const { results = [{ type: OpCode[operation.type as 'multi'], path: answer.path ?? '' }] } =
    answer
  const shown = results.map((it) =>
    'err' in it ? `error ${it.err}` : `${it.type} ${'path' in it ? it.path : ''}`,
  )
  return shown.join() === expected.join()
    ? undefined
    : `its results are [${shown.join(', ')}], and should be [${expected.join(', ')}]`
}
