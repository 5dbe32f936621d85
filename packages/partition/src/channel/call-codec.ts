/**
 * The bytes of calls and their outcomes. A command keeps this form on its way from a channel to the group's leader.
 *
 *     call    = string JSON {name, args} · buffer payload
 *     outcome = string JSON Outcome · [buffer payload]
 */
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { CallName, Outcome, Refusal } from '../model/commands.ts'

export interface DecodedCall {
  readonly name: string
  readonly args: Readonly<Record<string, unknown>>
  /** A view of the encoded call. */
  readonly payload: Uint8Array | undefined
}

export function refused(refusal: Refusal, message: string): Outcome<never> {
  return { ok: false, refusal, message }
}

export function encodeCall({
  name,
  args,
  payload,
}: {
  name: CallName
  args: object
  payload?: Uint8Array | undefined
}): Uint8Array {
  const writer = new JuteWriter(128 + (payload?.length ?? 0))
  writer.writeString(JSON.stringify({ name, args }))
  writer.writeBuffer(payload ?? null)
  return writer.written()
}

/** @throws JuteError */
export function decodeCall(body: Uint8Array): DecodedCall {
  const reader = readerOf(body)
  const { name, args } = readObject(reader)
  if (typeof name !== 'string' || !isObject(args))
    throw malformed('a call lacks its name or arguments')
  return { name, args, payload: reader.readBuffer() ?? undefined }
}

export function encodeOutcome(outcome: Outcome<CallName>): Uint8Array {
  const payload = outcome.ok ? outcome.payload : undefined
  const writer = new JuteWriter(128 + (payload?.length ?? 0))
  writer.writeString(JSON.stringify({ ...outcome, payload: undefined }))
  if (payload !== undefined) writer.writeBuffer(payload)
  return writer.written()
}

/**
 * The payload is a copy.
 * @throws JuteError
 */
export function decodeOutcome(body: Uint8Array): Outcome<CallName> {
  const reader = readerOf(body)
  const outcome = readObject(reader)
  const isValid =
    outcome['ok'] === true
      ? isObject(outcome['value'])
      : outcome['ok'] === false && typeof outcome['refusal'] === 'string'
  if (!isValid) throw malformed('an outcome has neither a value nor a refusal')
  const payload = reader.remaining > 0 ? reader.readBuffer() : null
  if (payload !== null) outcome['payload'] = new Uint8Array(payload)
  return outcome as Outcome<CallName>
}

export function malformed(problem: string): JuteError {
  return new JuteError('JUTE_UNKNOWN_TYPE', problem)
}

function readerOf(body: Uint8Array): JuteReader {
  return new JuteReader(body, 0, body.length, { lengthMax: body.length })
}

function readObject(reader: JuteReader): Record<string, unknown> {
  const text = reader.readString() ?? ''
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw malformed('a call or an outcome is not valid JSON')
  }
  if (!isObject(value)) throw malformed('a call or an outcome is not a JSON object')
  return value
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}
