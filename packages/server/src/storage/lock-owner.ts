/**
 * The content of a lock file, which names its owner:
 *
 *     <process or thread id> <start time in clock ticks> <boot id> [v2 <host name>]
 *
 * `v2` means that the owner holds a kernel lock on the file, so the record is only informative. A record without it was written by
 * version 0.1.0, or on a file system without locks, and counts while its process runs. Version 0.1.0 reads the first three fields.
 */
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

const kernelLockMarker = 'v2'
/** A thread that hosts a server can end before its process. Linux gives it an id like that of a process. */
const ownId = isMainThread ? process.pid : idOfThread()

/** The record that names this process. */
export function ownRecord(lock: { readonly isEnforced: boolean }): string {
  const identity = `${ownId} ${startTimeOf(ownId) ?? '-'} ${bootId() ?? '-'}`
  return lock.isEnforced ? `${identity} ${kernelLockMarker} ${hostname()}` : identity
}

/** The owner, for an error message. */
export function describeOwner(record: string): string {
  const [, id, host] = /^(\d+) \S+ \S+(?: v2 ([\w.-]+))?/.exec(record) ?? []
  if (id === undefined) return 'another process'
  return host === undefined ? `process ${id}` : `process ${id} on host ${host}`
}

/** Whether the record names a running process that holds the directory without a kernel lock. */
export function isHeldByRecord(record: string): boolean {
  const [id = '', startTime, boot = '-', marker] = record.split(' ')
  const processId = Number(id)
  if (marker === kernelLockMarker || !Number.isInteger(processId) || processId <= 0) return false
  if ((boot !== '-' && boot !== bootId()) || isZombie(processId)) return false
  const current = startTimeOf(processId)
  if (current !== undefined && startTime !== '-') return current === startTime
  return answersSignals(processId)
}

/** Falls back to the process id where there is no /proc. */
function idOfThread(): number {
  return ifReadable(() => Number(basename(readlinkSync('/proc/thread-self')))) ?? process.pid
}

/** The 22nd field of /proc/<pid>/stat, in clock ticks since the machine started; undefined where there is no /proc. */
function startTimeOf(processId: number): string | undefined {
  return statOf(processId)?.[19]
}

/** Whether the process has ended but was not reaped. The first process of many containers never reaps its children. */
function isZombie(processId: number): boolean {
  const stat = statOf(processId)
  // Check the thread count too: other threads may still be writing after the main thread has ended.
  return stat?.[0] === 'Z' && Number(stat[17]) <= 1
}

/** The fields of /proc/<pid>/stat from the third one on. */
function statOf(processId: number): readonly string[] | undefined {
  const stat = ifReadable(() => readFileSync(`/proc/${processId}/stat`, 'utf8'))
  // The second field is the program's name in parentheses and may hold anything, so count from its end.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ')
}

/** Changes with each boot; undefined where there is no /proc. */
function bootId(): string | undefined {
  return ifReadable(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())
}

/** For systems without /proc: signal 0 is not delivered, but fails when there is no such process. */
function answersSignals(processId: number): boolean {
  try {
    process.kill(processId, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
