/** Measures one server: its CPU time, memory and disk space, and how long it keeps a bystander's small read waiting. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import type { ServerProcess } from '../../harness/server-process.ts'
import { sum } from '../runner/medians.ts'
import { LightClient } from './light-client.ts'
import { exists } from './requests.ts'

/** `peakMb` is the peak since the process started, and `residentMb` the current value. The others cover the time since the last reading. */
export type Reading = Readonly<
  Record<'cpuMs' | 'peakMb' | 'residentMb' | 'diskMb' | 'blockMs' | 'blockCpuMs', number>
>

const probeIntervalMs = 20

export class ServerMeter implements Disposable {
  readonly bystander: LightClient
  readonly #server: ServerProcess
  readonly #timer = setInterval(() => this.#sampleSizes(), 2_000)
  #cpuMs = 0
  #reportedCpuMs: number
  #peakMb = 0
  #largest = { diskMb: 0, blockMs: 0, blockCpuMs: 0 }
  #waitStart: { readonly atMs: number; readonly cpuMs: number } | undefined

  constructor(server: ServerProcess) {
    this.#server = server
    this.#reportedCpuMs = this.#sampleCpuMs()
    // It cannot move to another server during a pause, so it has the longest timeout allowed.
    this.bystander = new LightClient([server.port], 40_000)
    void this.#probe()
  }

  read(): Reading {
    this.#sampleWait()
    this.#sampleSizes()
    const cpuMs = this.#sampleCpuMs() - this.#reportedCpuMs
    const largest = this.#largest
    this.#reportedCpuMs += cpuMs
    this.#largest = { diskMb: 0, blockMs: 0, blockCpuMs: 0 }
    return { cpuMs, peakMb: this.#peakMb, residentMb: this.#memoryMb('VmRSS'), ...largest }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.bystander.abandon()
  }

  async #probe(): Promise<void> {
    const request = exists('/')
    while (this.bystander.isAlive) {
      this.#waitStart = { cpuMs: this.#sampleCpuMs(), atMs: performance.now() }
      await this.bystander.call(request)
      this.#sampleWait()
      this.#waitStart = undefined
      await elapsed(probeIntervalMs)
    }
  }

  #sampleWait(): void {
    if (this.#waitStart === undefined || !this.#server.isRunning) return
    const largest = this.#largest
    const { atMs, cpuMs } = this.#waitStart
    largest.blockMs = Math.max(largest.blockMs, performance.now() - atMs)
    largest.blockCpuMs = Math.max(largest.blockCpuMs, this.#sampleCpuMs() - cpuMs)
  }

  /** The 14th and 15th fields are the user and the system time of all threads, in ticks of 10 ms. */
  #sampleCpuMs(): number {
    const ticks = /\) (?:\S+ ){11}(\d+) (\d+)/.exec(this.#procFile('stat'))
    if (ticks !== null) this.#cpuMs = 10 * (Number(ticks[1]) + Number(ticks[2]))
    return this.#cpuMs
  }

  #sampleSizes(): void {
    const { dataDirectory } = this.#server
    this.#peakMb = Math.max(this.#peakMb, this.#memoryMb('VmHWM'))
    try {
      const names = readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' })
      const blocks = sum(names.map((name) => statSync(join(dataDirectory, name)).blocks))
      this.#largest.diskMb = Math.max(this.#largest.diskMb, blocks / 2_048)
    } catch (error) {
      // The server has just removed a file.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }

  #memoryMb(field: string): number {
    return (
      Number(new RegExp(`${field}:\\s+(\\d+)`).exec(this.#procFile('status'))?.[1] ?? 0) / 1_024
    )
  }

  #procFile(name: string): string {
    return this.#server.isRunning ? readFileSync(`/proc/${this.#server.pid}/${name}`, 'latin1') : ''
  }
}
