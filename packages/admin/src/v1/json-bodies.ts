/** Parses the JSON bodies of the API. Their size alone does not bound the memory, which also depends on their number and their shape. */
import { memoryBudgetOf } from '@quorate/server/memory/memory-budget'
import type { FastifyRequest } from 'fastify'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { readBody } from '../app/request-body.ts'
import { HttpError } from '../http-error.ts'
import { treeError } from './tree/tree-error.ts'

/** Enough for an ACL of 2,000 entries. Parsing and checking take memory and time for each value, however short it is. */
const valueCountMax = 20_000
/** A buffer of this size is always granted, so that large uploads cannot keep out an operator's request. */
const smallBytesMax = 65_536

const quote = 0x22
const backslash = 0x5c
const comma = 0x2c
const openBracket = 0x5b
const openBrace = 0x7b

export function registerJsonBodies(app: AdminApp, context: AdminContext): void {
  const parse = app.getDefaultJsonParser('error', 'error')
  const sharedBytesMax = memoryBudgetOf(context.config).httpBytes / 8
  let sharedBytes = 0

  async function read(request: FastifyRequest): Promise<Buffer> {
    const bytesMax = request.routeOptions.bodyLimit
    let ownBytes = 0
    const reserve = (bytes: number): void => {
      if (bytes <= smallBytesMax) return
      const otherBytes = sharedBytes - ownBytes
      if (otherBytes > 0 && otherBytes + bytes > sharedBytesMax)
        throw treeError('BUSY', 'This server is receiving too many large requests. Retry later.')
      ownBytes = bytes
      sharedBytes = otherBytes + bytes
    }
    try {
      const tooLarge = (): HttpError => exceeds(`${bytesMax} bytes`)
      return await readBody(request.raw, { bytesMax, tooLarge, reserve })
    } finally {
      sharedBytes -= ownBytes
    }
  }

  app.removeContentTypeParser('application/json')
  app.addContentTypeParser('application/json', async (request: FastifyRequest) => {
    const body = await read(request)
    if (hasTooManyValues(body)) throw exceeds(`${valueCountMax} JSON values`)
    return await new Promise((resolve, reject) => {
      void parse(request, body.toString(), (error, value) =>
        error ? reject(error) : resolve(value),
      )
    })
  })
}

/** Counts the lists, objects and commas outside of strings. */
export function hasTooManyValues(json: Uint8Array, countMax: number = valueCountMax): boolean {
  let count = 0
  let isInString = false
  for (let at = 0; at < json.length && count <= countMax; at++) {
    const byte = json[at]
    if (byte === quote) isInString = !isInString
    else if (isInString) at += Number(byte === backslash)
    else if (byte === comma || byte === openBracket || byte === openBrace) count++
  }
  return count > countMax
}

function exceeds(limit: string): HttpError {
  return new HttpError(413, 'BODY_TOO_LARGE', `The request body exceeds ${limit}.`)
}
