/** The most memory that the kernel lets this process use: the machine's, or its control group's limit. All threads share the figure. */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { freemem, totalmem } from 'node:os'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { CgroupLimit, type FileReads, mountInfoPath } from './cgroup-limit.ts'
import { KernelFiles } from './kernel-files.ts'

const limitKey = 'quorate.memoryLimitBytes'
/** Holds 0 until the limit has been read. */
const limit =
  (getEnvironmentData(limitKey) as BigInt64Array | undefined) ??
  new BigInt64Array(new SharedArrayBuffer(8))
setEnvironmentData(limitKey, limit)

const unavailableCodes = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ERR_ACCESS_DENIED'])
const cgroup = new CgroupLimit()
const files = new KernelFiles()
let machineBytes: number | undefined
let refreshing: Promise<void> | undefined

/** Only the first call in a process reads files. A server makes it before it opens its ports. */
export function memoryLimitBytes(): number {
  if (Atomics.load(limit, 0) === 0n) readAtOnce(updateLimit())
  return Number(Atomics.load(limit, 0))
}

/** The part of the limit that no process uses. It blocks, so it is for commands. */
export function freeMemoryBytes(): number {
  // Other systems count cached files as used.
  if (process.platform !== 'linux') return memoryLimitBytes()
  return Math.min(freemem(), readAtOnce(cgroup.read('free')))
}

/** Reads the limit again, on one thread of the pool at a time. Never rejects. */
export function refreshMemoryLimit(): Promise<void> {
  return (refreshing ??= refresh().finally(() => (refreshing = undefined)))
}

async function refresh(): Promise<void> {
  try {
    const reads = updateLimit()
    for (let step = reads.next(); step.done !== true;)
      step = reads.next(await readInBackground(step.value).catch(emptyIfUnavailable))
  } catch {
    // A temporary failure, such as a lack of file descriptors, must not lift the limit.
  }
}

function readInBackground(path: string): Promise<string> {
  if (path !== mountInfoPath) return files.read(path)
  // The process has been moved, so the open files are those of its former groups. The mounts take several reads.
  return files.close().then(() => readFile(path, 'utf8'))
}

function* updateLimit(): FileReads<void> {
  let bytes = (machineBytes ??= totalmem() || Number.MAX_SAFE_INTEGER)
  if (process.platform === 'linux') {
    // A virtual machine or a system container can be resized too.
    const kibibytes = Number(/^MemTotal:\s+(\d+)/m.exec(yield '/proc/meminfo')?.[1])
    bytes = Math.min(1_024 * kibibytes || bytes, yield* cgroup.read())
  }
  Atomics.store(limit, 0, BigInt(Math.ceil(bytes)))
}

function readAtOnce<T>(reads: FileReads<T>): T {
  let step = reads.next()
  while (step.done !== true) step = reads.next(textOrEmpty(step.value))
  return step.value
}

function textOrEmpty(path: string): string {
  return ifReadable(() => readFileSync(path, 'utf8')) ?? ''
}

function emptyIfUnavailable(error: NodeJS.ErrnoException): string {
  if (unavailableCodes.has(error.code ?? '')) return ''
  throw error
}
