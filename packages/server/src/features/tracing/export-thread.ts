/**
 * The thread that runs the OpenTelemetry SDK. It keeps the SDK's work off the event loop, and away from the variables and the global
 * state of an application that embeds the server. It starts with the first span.
 */
import { Worker } from 'node:worker_threads'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import type { LogSink } from '../../logging/server-log.ts'
import { buildVersion } from '../../monitoring/server-version.ts'
import type { TraceSettings } from './trace-settings.ts'
import type { TracePart } from './trace-spans.ts'

export interface ExportOptions extends TraceSettings {
  readonly serverId: number
  readonly log: LogSink
}

export interface WorkerOptions {
  readonly url: string
  readonly serverId: number
  readonly ensemble: string | undefined
  readonly version: string
}

const stopMsMax = 1_000
/** The least time between two warnings, and between two starts of the thread. */
const repeatMs = 300_000

export class ExportThread {
  readonly #options: ExportOptions
  #worker: Worker | undefined
  #isFailing = false
  #warnedAtMs = -Infinity
  #startedAtMs = -Infinity

  constructor(options: ExportOptions) {
    this.#options = options
    const message = `Exporting traces of slow requests, and of a fraction of ${options.ratio} of the others.`
    options.log.write({ level: 'info', code: 'TRACE_EXPORT_STARTED', message })
  }

  /** @param ensemble the name of the ensemble, which is read only when the thread starts */
  send(parts: readonly TracePart[], ensemble: string | undefined): void {
    try {
      if (performance.now() - this.#startedAtMs >= repeatMs) this.#worker ??= this.#start(ensemble)
      this.#worker?.postMessage(parts)
    } catch {
      this.#exported('the thread cannot start')
    }
  }

  /** Gives a working collector a moment to take the last spans. */
  async stop(): Promise<void> {
    const worker = this.#worker
    this.#startedAtMs = Infinity
    if (worker === undefined) return
    worker.postMessage(undefined)
    const timer = setTimeout(() => void worker.terminate(), this.#isFailing ? 0 : stopMsMax)
    await new Promise((resolve) => worker.once('exit', resolve))
    clearTimeout(timer)
  }

  #start(ensemble: string | undefined): Worker {
    const { url, serverId, variables } = this.#options
    this.#startedAtMs = performance.now()
    return new Worker(entryScript(import.meta, './trace-worker.ts'), {
      eval: true,
      // An option of the process may preload the application's instrumentation.
      execArgv: [],
      env: { ...variables, NODE_OPTIONS: '' },
      workerData: { url, serverId, ensemble, version: buildVersion } satisfies WorkerOptions,
      resourceLimits: { maxYoungGenerationSizeMb: 4 },
    })
      .on('message', (failure: string | undefined) => this.#exported(failure))
      .on('error', (error: NodeJS.ErrnoException) => this.#exported(error.code ?? error.name))
      .on('exit', () => (this.#worker = undefined))
  }

  #exported(failure: string | undefined): void {
    const { log } = this.#options
    if (failure === undefined) {
      const message = 'The collector accepts traces again.'
      if (this.#isFailing) log.write({ level: 'info', code: 'TRACE_EXPORT_STARTED', message })
      this.#isFailing = false
    } else if (!this.#isFailing && performance.now() - this.#warnedAtMs >= repeatMs) {
      this.#isFailing = true
      this.#warnedAtMs = performance.now()
      const message = `Cannot export traces (${failure}). Spans are dropped meanwhile. Check the collector, its OTLP/HTTP endpoint and the credentials.`
      log.write({ level: 'warn', code: 'TRACE_EXPORT_FAILED', message })
    }
  }
}
