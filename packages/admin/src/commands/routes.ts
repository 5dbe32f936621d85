/** Apache ZooKeeper's admin commands. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import {
  bypassesGrants,
  requireAdministrator,
  requireUser,
  requireWordAccess,
  requireWritable,
} from '../access/access.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { notServingError, sendCommand, sendResult } from './command-reply.ts'
import { type Command, commands } from './command-table.ts'

type CommandRequest = FastifyRequest<{ Params: { '*'?: string } }>

const commandsByName: ReadonlyMap<string, Command> = new Map(
  commands.flatMap((command) => command.names.map((name) => [name, command] as const)),
)

export function registerCommands(app: AdminApp, context: AdminContext): void {
  const { commandUrl } = context.admin
  const index = [
    ...commands.map(({ names }) => names[0]),
    'restore',
    'shed_connections',
    'snapshot',
  ]
    .toSorted()
    .map((name) => `<a href="${commandUrl}/${name}">${name}</a>\n<br/>\n`)
    .join('')
  const handler = async (request: CommandRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const name = request.params['*'] ?? ''
    if (name !== '') return answer(name, request, reply, context)
    requireUser(request)
    return reply.type('text/html; charset=utf-8').send(index)
  }
  // No command reads a body.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', (_request, _body, done) => done(null))
  // The handler checks access itself, so that a refusal has the shape of a command's answer.
  const config = { access: 'public', changesNothing: true } as const
  for (const url of [commandUrl, `${commandUrl}/*`])
    app.route({ method: ['GET', 'POST'], url, config, handler })
}

async function answer(
  name: string,
  request: FastifyRequest,
  reply: FastifyReply,
  context: AdminContext,
): Promise<FastifyReply> {
  const command = commandsByName.get(name)
  try {
    if (!command?.isPublic) requireUser(request)
    if (command === undefined)
      return sendCommand(reply, name, { error: `Unknown command: ${name}` })
    if (request.method === 'POST') {
      void reply.header('allow', 'GET, HEAD')
      throw new HttpError(405, 'METHOD_NOT_ALLOWED', `The command ${name} requires GET.`)
    }
    const server = context.parts()?.core.inspection
    if (server === undefined || !(server.isServing || command.runsWithoutQuorum))
      return sendCommand(reply, name, { error: notServingError })
    if (command.changesState) requireWritable(request)
    if (command.names.some((word) => bypassesGrants(request, word))) requireAdministrator(request)
    if (command.restrictedLike !== undefined) requireWordAccess(request, command.restrictedLike)
    const query = new URLSearchParams(/\?.*/.exec(request.url)?.[0])
    return await sendResult(reply, command.names[0], await command.run(server, { context, query }))
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    const { headers, message, code, status } = error
    return sendCommand(reply.headers(headers), name, { code, error: message }, status)
  }
}
