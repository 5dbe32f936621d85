/** The client's environment on Node.js: TCP, the monotonic clock, timers and native UTF-8 conversion. */
import { connect } from 'node:net'
import { hostname, uptime } from 'node:os'
import { byAnyAddress } from './any-address.ts'
import { bindContext } from './async-context.ts'
import { bootClock } from './boot-clock.ts'
import { type RealTime, realTime } from './real-time.ts'
import { socketLink } from './socket-link.ts'
import { lookupSrv } from './srv-lookup.ts'
import { diagnosticsTracer } from './diagnostics-tracer.ts'
import type { Clock, Link, LinkListener, ServerAddress, Transport, World } from '../world.ts'

/** Resolves the host at each dial and tries its addresses one after the other. */
const tcpTransport: Transport = {
  dial(address: ServerAddress, listener: LinkListener): Link {
    const socket = connect({
      host: address.host,
      port: address.port,
      ...byAnyAddress,
      noDelay: true,
    })
    return socketLink(socket, 'connect', listener)
  },
}

/** The longest delay that `setTimeout` supports. A timer with a longer delay would fire at once. */
const timerMsMax = 0x7fff_ffff

function clockOf(
  time: Pick<RealTime, 'setTimeout' | 'clearTimeout' | 'performance'>,
  wallMs: () => number,
): Clock {
  return {
    nowMs: bootClock({
      monotonicMs: () => time.performance.now(),
      wallMs,
      uptimeMs: () => uptime() * 1000,
    }),
    wakeAfter(delayMs, wake) {
      const timer = time.setTimeout(wake, Math.min(Math.ceil(delayMs), timerMsMax))
      return { cancel: () => time.clearTimeout(timer) }
    },
    // Immediates run after the sockets have been read in this event-loop iteration.
    afterTurn: (run) => void realTime.setImmediate(run),
    afterContinuations: (run) => realTime.queueMicrotask(() => realTime.nextTick(run)),
  }
}

/** An application's test can drive this clock with fake timers. Requests are sent even if the test never advances them. */
export const nodeClock: Clock = {
  ...clockOf(globalThis, () => Date.now()),
  afterTurn(run) {
    // The fakes of Vitest and Jest have a clock. The mock of node:test loops forever if a timer's callback calls it.
    if (!('clock' in setImmediate)) {
      realTime.setImmediate(run)
      return
    }
    let hasRun = false
    const runOnce = (): void => {
      if (hasRun) return
      hasRun = true
      run()
    }
    setImmediate(runOnce)
    realTime.setImmediate(runOnce)
  },
}

/** The client's environment on Node.js: TCP, DNS, the monotonic clock, timers, diagnostics channels and process warnings. */
export const nodeWorld: World = {
  transport: tcpTransport,
  clock: nodeClock,
  random: { next: () => Math.random() },
  lookupSrv,
  tracer: diagnosticsTracer,
  warn: (error) => process.emitWarning(error.message, 'ZooKeeperWarning'),
  bindContext,
  processName: `${hostname()}:${process.pid}`,
} satisfies Required<World>

/** For the clients of the test kit and those inside a server, which fake timers must not affect. */
export const realTimeWorld: World = { ...nodeWorld, clock: clockOf(realTime, realTime.wallMs) }
