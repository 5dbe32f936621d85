/** Lets several parts of a server observe its replica's terms. */
import type { TermObserver } from '@quorate/replica/composition/server-driver'

export function termObservers(...observers: readonly (TermObserver | undefined)[]): TermObserver {
  return {
    termStarted: (...term) => observers.forEach((it) => it?.termStarted(...term)),
    termEnded: () => observers.forEach((it) => it?.termEnded()),
  }
}
