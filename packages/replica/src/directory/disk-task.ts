/** Lets a sequence of callback calls be written as a generator. Unlike a promise, it continues within the callback's own event. */
import type { Reply } from '@quorate/log/disk/disk'
import { asError } from '@quorate/log/log-error'

export type Task<T> = Generator<(done: Reply<unknown>) => void, T, unknown>

/** Returns the result of the call, or throws its error. */
export function* called<T = void>(call: (done: Reply<T>) => void): Task<T> {
  return (yield call) as T
}

export function runTask<T>(task: Task<T>, done: Reply<T>): void {
  const replies: Parameters<Reply<unknown>>[] = []
  // A call that completes at once must not deepen the stack.
  const resume: Reply<unknown> = (...reply) => {
    if (replies.push(reply) > 1) return
    for (; replies.length > 0; replies.shift()) {
      const [error, result] = replies[0]!
      let next: ReturnType<Task<T>['next']>
      try {
        next = error === undefined ? task.next(result) : task.throw(error)
      } catch (thrown) {
        return done(asError(thrown))
      }
      if (next.done === true) return done(undefined, next.value)
      next.value(resume)
    }
  }
  resume()
}
