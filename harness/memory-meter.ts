/** Samples the memory that a container could not reclaim from a server: the anonymous pages of its process and of its children. Linux only. */
import { readFileSync } from 'node:fs'
import type { ServerProcess } from './server-process.ts'

const sampleMs = 5

/** The highest sample of each server during `work`, in MiB. The servers may restart meanwhile. */
export async function peakMebibytes(
  servers: readonly ServerProcess[],
  work: () => Promise<unknown>,
): Promise<number[]> {
  let peaks = servers.map(() => 0)
  const sample = (): void => {
    peaks = servers.map((it, i) => Math.max(peaks[i]!, it.isRunning ? kibibytesOf(it.pid) : 0))
  }
  const timer = setInterval(sample, sampleMs)
  await work().finally(() => clearInterval(timer))
  sample()
  return peaks.map((kibibytes) => Math.ceil(kibibytes / 1_024))
}

function kibibytesOf(pid: number): number {
  const children = (read(pid, `task/${pid}/children`).match(/\d+/g) ?? []).map(Number)
  const own = Number(/^RssAnon:\s+(\d+)/m.exec(read(pid, 'status'))?.[1] ?? 0)
  // Between fork and exec, a child reports the pages that it shares with its parent.
  const started = children.filter((it) => ![read(pid, 'cmdline'), ''].includes(read(it, 'cmdline')))
  return started.reduce((sum, child) => sum + kibibytesOf(child), own)
}

/** Empty if the process has ended. */
function read(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1')
  } catch {
    return ''
  }
}
