/** How a replica answers queries. Each kind of query provides a table, and a call that is in none is a command. */
import { type DecodedCall, refused } from '../../channel/call-codec.ts'
import type { CallName, Calls, Outcome } from '../../model/commands.ts'

export interface Query<Name extends CallName> {
  /** The types of the required arguments, which are checked before `run`. */
  readonly takes: {
    readonly [Arg in keyof Calls[Name]['args']]: 'string' | 'number' | 'boolean' | 'object'
  }
  /** Returns the outcome, or returns undefined and calls `answer` later. An answer after the end of the term is ignored. */
  run(
    args: Calls[Name]['args'],
    answer: (outcome: Outcome<Name>) => void,
  ): Outcome<Name> | undefined
}

export type QueryTable<Names extends CallName> = { readonly [Name in Names]: Query<Name> }
export type AnyQueries = Partial<QueryTable<CallName>>

export function succeeded<Value>(value: Value): { readonly ok: true; readonly value: Value } {
  return { ok: true, value }
}

export function hasQuery(table: AnyQueries, name: string): boolean {
  return Object.hasOwn(table, name)
}

export function runQuery(
  table: AnyQueries,
  { name, args }: DecodedCall,
  answer: (outcome: Outcome<CallName>) => void,
): void {
  const query = table[name as CallName] as Query<CallName>
  for (const [arg, type] of Object.entries<string>(query.takes))
    if (typeof args[arg] !== type)
      return answer(refused('invalid', `The argument ${arg} of ${name} must be a ${type}.`))
  const outcome = query.run(args, answer)
  if (outcome !== undefined) answer(outcome)
}
