/** Formats a log event as one line of text, for a person who reads the log. */
import { styleText } from 'node:util'
import { printableText } from '@quorate/log/tools/printable-text'

type Style = Parameters<typeof styleText>[0]

/** By pino's level numbers. */
const levels: Readonly<Record<number, { readonly name: string; readonly style: Style }>> = {
  10: { name: 'TRACE', style: 'gray' },
  20: { name: 'DEBUG', style: 'gray' },
  30: { name: 'INFO', style: 'green' },
  40: { name: 'WARN', style: 'yellow' },
  50: { name: 'ERROR', style: 'red' },
  60: { name: 'FATAL', style: ['bold', 'red'] },
}

interface TextOptions {
  readonly hasColors: boolean
  readonly timeText?: (timeMs: number) => string
}

interface LogEvent {
  readonly level: number
  readonly time: number
  readonly code: string
  readonly msg: string
  readonly [field: string]: unknown
}

/**
 * `12:00:00.000 INFO  The message. CODE field=value`. Control characters are escaped, because clients choose some of the text.
 *
 * @param json a line as pino writes it
 */
export function logText(json: string, { hasColors, timeText = clockTime }: TextOptions): string {
  const {
    level,
    time,
    code,
    msg,
    pid: _pid,
    hostname: _host,
    ...fields
  } = JSON.parse(json) as LogEvent
  const paint = (style: Style, text: string): string =>
    hasColors ? styleText(style, text, { validateStream: false }) : text
  const { name, style } = levels[level] ?? levels[30]!
  const details = Object.entries(fields)
    .filter(([, value]) => !isStatedIn(msg, value))
    .map(([field, value]) => `${field}=${valueText(value)}`)
  const end = paint('dim', printableText([code, ...details].join(' ')))
  return `${paint('dim', timeText(time))} ${paint(style, name.padEnd(5))} ${printableText(msg)}  ${end}\n`.trimStart()
}

/** The prefix from which the journal takes a line's syslog priority. */
export function journalPriority(json: string): string {
  const { level } = JSON.parse(json) as LogEvent
  return `<${{ 30: 6, 40: 4, 50: 3, 60: 2 }[level] ?? 7}>`
}

/** A short value could appear in the message by coincidence, so it is always shown. */
function isStatedIn(message: string, value: unknown): boolean {
  if (typeof value !== 'string' && typeof value !== 'number') return false
  return String(value).length > 3 && message.includes(String(value))
}

function valueText(value: unknown): string {
  if (typeof value !== 'string') return JSON.stringify(value)
  return /^[^\s"]+$/.test(value) ? value : `"${value.replaceAll('"', '\\"')}"`
}

function clockTime(timeMs: number): string {
  const date = new Date(timeMs)
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, '0')}`
}
