/**
 * Node's own timers and clocks, even if a test runner has installed fake ones. The build of the libraries redirects the globals to these
 * (ADR 89).
 */
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import promises from 'node:timers/promises'

/** The fakes of Vitest, Jest and Sinon refer to their clock, which keeps what they replaced. */
interface Fake {
  readonly name: string
  readonly clock?: {
    readonly [replaced: `_${string}`]: unknown
    readonly timersPromisesModuleMethods?: readonly { methodName: string; original: unknown }[]
  }
}

/** The mocks of node:test are bound functions, and hide what they replaced. */
function isOpaque(timer: Fake): boolean {
  return timer.name.startsWith('bound ')
}

function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const found = owner[name] as Fake
  // Look the function up at each call, so that it works again once the mock has been reset.
  const current = (...args: unknown[]): unknown => (owner[name] as typeof current)(...args)
  return (isOpaque(found) ? current : (found.clock?.[`_${name}`] ?? found)) as Owner[Name]
}

function originalPromise<Name extends 'setTimeout' | 'setImmediate'>(
  name: Name,
): (typeof promises)[Name] {
  const replaced = (timers[name] as Fake).clock?.timersPromisesModuleMethods
  const found = replaced?.find(({ methodName }) => methodName === name)
  return (found?.original ?? original(promises, name)) as (typeof promises)[Name]
}

/** Sinon overrides `now` on the object itself, and leaves the method of its prototype. */
const performancePrototype: Partial<typeof performance> | null = Object.getPrototypeOf(performance)

const realPerformance: RealTime['performance'] = {
  now: performancePrototype?.now?.bind(performance) ?? performance.now.bind(performance),
  eventLoopUtilization: (...args) => performance.eventLoopUtilization(...args),
  nodeTiming: performance.nodeTiming,
  timeOrigin: performance.timeOrigin,
}

/** A stub of `Date` may hide the original, so the monotonic clock stands in for it. */
function wallClock(): () => number {
  const { now } = original(globalThis, 'Date')
  const isNative = /^function now\(\) \{\s*\[native code]/.test(String(now))
  return isNative ? now : () => Math.floor(realPerformance.timeOrigin + realPerformance.now())
}

type TimerName = `${'set' | 'clear'}${'Timeout' | 'Interval' | 'Immediate'}` | 'queueMicrotask'

export interface RealTime extends Pick<typeof globalThis, TimerName> {
  readonly nextTick: typeof process.nextTick
  readonly performance: Pick<
    typeof performance,
    'now' | 'eventLoopUtilization' | 'nodeTiming' | 'timeOrigin'
  >
  readonly wallMs: () => number
  readonly promises: Pick<typeof promises, 'setTimeout' | 'setImmediate'>
}

export const realTime: RealTime = {
  setTimeout: original(timers, 'setTimeout'),
  clearTimeout: original(timers, 'clearTimeout'),
  setInterval: original(timers, 'setInterval'),
  clearInterval: original(timers, 'clearInterval'),
  setImmediate: original(timers, 'setImmediate'),
  clearImmediate: original(timers, 'clearImmediate'),
  queueMicrotask: original(globalThis, 'queueMicrotask').bind(globalThis),
  nextTick: original(process, 'nextTick'),
  performance: realPerformance,
  wallMs: wallClock(),
  promises: {
    setTimeout: originalPromise('setTimeout'),
    setImmediate: originalPromise('setImmediate'),
  },
}

const wasMockedAtLoad = isOpaque(timers.setImmediate)

/** Whether even {@link realTime} is mocked now, so that no request would be answered. */
export function isRealTimeMocked(): boolean {
  return wasMockedAtLoad && isOpaque(timers.setImmediate)
}
