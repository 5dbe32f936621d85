/** A Fastify application with one route for each access rule, behind the real checks. */
import { resolveConfig } from '@quorate/config/server-config'
import type { Settings } from '@quorate/testkit'
import { fastify, type InjectOptions } from 'fastify'
import { checkRouteAccess, requireWordAccess, requireWritable } from '../../src/access/access.ts'
import { Authenticator } from '../../src/access/authenticator.ts'
import type { AdminContext } from '../../src/admin-context.ts'
import type { HttpError } from '../../src/http-error.ts'
import { administratorSettings } from '../admin-fixture.ts'

/** @returns a function that makes a request, and returns `ok` or the status and code of the refusal */
export function guardedServer(settings: Settings = {}) {
  const flags = Object.entries({ ...administratorSettings, ...settings }).map(([name, value]) => ({
    name,
    value: String(value),
    origin: '--set',
  }))
  const { config } = resolveConfig({ file: undefined, flags })
  const context = {
    config,
    admin: config.admin,
    superDigest: () => config.superDigest,
    parts: () => undefined,
    log: { write() {} },
  } as unknown as AdminContext
  const app = fastify()
  app.decorate('authenticator', new Authenticator(context))
  app.addHook('onRequest', async (request) => checkRouteAccess(request))
  app.setErrorHandler(({ status, code }: HttpError) => `${status} ${code}`)
  app.get('/public', { config: { access: 'public' } }, () => 'ok')
  app.get('/user', () => 'ok')
  app.get('/administrator', { config: { access: 'administrator' } }, () => 'ok')
  app.get('/paths', (request) => requireWordAccess(request, 'dump') && 'ok')
  app.get('/reset', (request) => requireWritable(request) && 'ok')
  app.get('/address', (request) => app.authenticator.authenticate(request.raw).address)
  app.post('/write', () => 'ok')
  app.post('/watch', { config: { changesNothing: true } }, () => 'ok')
  return async (line: string, headers: InjectOptions['headers'] = {}): Promise<string> => {
    const [method, url] = line.split(' ') as ['GET' | 'POST', string]
    return (await app.inject({ method, url, headers })).body
  }
}
