/** What a server tells systemd, and how it recognises the journal. */
import { fstatSync } from 'node:fs'
import { printableText } from '@quorate/log/tools/printable-text'
import type { LogSink } from '@quorate/server/logging/server-log'
import { loadLibc } from '@quorate/server/platform/libc'

const afUnix = 1
const sockDgram = 2
const msgDontWait = 0x40
const ready = 'READY=1'

/** A process inherits the variable even if its output has been redirected. */
export function writesToJournal(): boolean {
  const stream = process.env['JOURNAL_STREAM']
  if (stream === undefined) return false
  const { dev, ino } = fstatSync(1, { bigint: true })
  return stream === `${dev}:${ino}`
}

/** While a unit waits for its restart, `systemctl status` shows this text, but no longer the log. */
export function notifyFailure(message: string): void {
  notify(`STATUS=${printableText(message).slice(0, 1_000)}`)
}

/** Lets `systemctl start` return. Never rejects. */
export async function notifyReady(log: LogSink): Promise<void> {
  if (notify(ready)) return
  // This is the second choice, because systemd before 246 can miss the message of a process that has ended.
  const { execFile } = await import('node:child_process')
  execFile('systemd-notify', [ready], (error) => {
    if (error === null) return
    const message = `systemd could not be told that the server has started: ${error.message.trim()}. Put systemd-notify on the unit's PATH, or set Type=exec.`
    log.write({ level: 'warn', code: 'SERVICE_NOT_NOTIFIED', message })
  })
}

/** Node.js has no datagram sockets in the Unix domain. @returns false if it fails, as it does without the optional package `koffi` */
function notify(text: string): boolean {
  const address = process.env['NOTIFY_SOCKET']
  if (!address) return true
  try {
    const libc = loadLibc()
    const call = (prototype: string, ...args: unknown[]): number =>
      (libc.func(prototype) as (...args: unknown[]) => number)(...args)
    const family = new Uint8Array(Uint16Array.of(afUnix).buffer)
    const to = Buffer.concat([family, Buffer.from(address.replace(/^@/, '\0'))])
    const fd = call('int socket(int, int, int)', afUnix, sockDgram, 0)
    const sendto = 'intptr_t sendto(int, const char *, size_t, int, const void *, uint32_t)'
    const sentBytes = call(sendto, fd, text, Buffer.byteLength(text), msgDontWait, to, to.length)
    call('int close(int)', fd)
    return sentBytes > 0
  } catch {
    return false
  }
}
