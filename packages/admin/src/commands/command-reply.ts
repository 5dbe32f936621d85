/** Sends the answer of an admin command. */
import { Readable } from 'node:stream'
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { FastifyReply } from 'fastify'
import type { HttpError } from '../http-error.ts'
import {
  type CommandFields,
  commandJson,
  commandJsonLengthMax,
  jsonPieces,
} from './command-json.ts'

export { notServing as notServingError } from '@quorate/server/four-letter-words/answer'

/**
 * Every answer has `command` and `error`.
 * @param fields the result, or `{ error }`
 */
export function sendCommand(
  reply: FastifyReply,
  command: string,
  fields: CommandFields = {},
  status = 200,
): FastifyReply {
  const { error = null, ...result } = fields
  const text = commandJson({ ...result, command, error })
  if (text === undefined) return sendTooLarge(reply, command)
  // Fastify appends a charset to the type of a string.
  return reply.code(status).type('application/json').send(Buffer.from(text))
}

const partLength = 65_536
/** Long answers are written one after another, which bounds their memory. */
let lastLongAnswer: Promise<void> = Promise.resolve()

/** Like {@link sendCommand}, for a result that may be long. It writes one part per event-loop iteration. */
export async function sendResult(
  reply: FastifyReply,
  command: string,
  { error = null, ...result }: CommandFields,
): Promise<FastifyReply> {
  const written = Promise.withResolvers<void>()
  const parts: Buffer[] = []
  let part = ''
  let length = 0
  try {
    for (const piece of jsonPieces({ ...result, command, error })) {
      part += piece
      length += piece.length
      if (length > commandJsonLengthMax) return sendTooLarge(reply, command)
      if (part.length < partLength) continue
      if (parts.push(Buffer.from(part)) === 1) {
        const previous = lastLongAnswer
        lastLongAnswer = written.promise
        await previous
      }
      part = ''
      await nextIteration()
      if (reply.raw.destroyed) return reply.send()
    }
  } finally {
    written.resolve()
  }
  parts.push(Buffer.from(part))
  const bytes = parts.reduce((sum, it) => sum + it.length, 0)
  reply.raw.once('close', reply.server.unreadReplies.hold(reply.request.raw.socket, bytes))
  return reply
    .type('application/json')
    .header('content-length', bytes)
    .send(parts.length === 1 ? parts[0] : Readable.from(parts))
}

function sendTooLarge(reply: FastifyReply, command: string): FastifyReply {
  const message = `The answer exceeds ${commandJsonLengthMax / 1_048_576} MiB. Use watch_summary, or list single sessions under /v1/sessions.`
  return sendCommand(reply, command, { error: message, code: 'ANSWER_TOO_LARGE' }, 500)
}

/** Sends the error of a command that needs an administrator. */
export function sendRefusal(reply: FastifyReply, command: string, error: HttpError): FastifyReply {
  return sendCommand(reply.headers(error.headers), command, fieldsOf(error), error.status)
}

/** Apache ZooKeeper's texts for missing and insufficient credentials, which scripts may match. */
const apacheTextByCode: Readonly<Record<string, string>> = {
  AUTHENTICATION_REQUIRED: 'Auth info is missing for the command',
  AUTHENTICATION_FAILED: 'Not authenticated',
  ADMINISTRATOR_REQUIRED: 'Not authorized',
}

function fieldsOf({ code, message }: HttpError): Readonly<Record<string, string>> {
  const text = apacheTextByCode[code]
  return text === undefined ? { error: message, code } : { error: text, code, message }
}
