/** `/v1/leader/transfer` and `/v1/drain`. Any member accepts a transfer, and a drain concerns the server that answers. */
import type { Maintenance } from '@quorate/server/features/maintenance/maintenance'
import {
  MaintenanceError,
  type MaintenanceErrorCode,
} from '@quorate/server/features/maintenance/maintenance-error'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import type { FastifyRequest } from 'fastify'
import { authenticate } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { Drain, DrainQuery } from '../contract/maintenance.ts'
import { serve } from '../serve-route.ts'

const statusesByCode: Readonly<Record<MaintenanceErrorCode, number>> = {
  TRANSFER_UNSUPPORTED: 409,
  TRANSFER_REFUSED: 409,
  DRAIN_UNSAFE: 409,
  SERVER_STOPPING: 409,
  NO_LEADER: 503,
  TRANSFER_FAILED: 503,
}

const config = { access: 'administrator' } as const

/** Logs who has asked for a change. @param description completes "has asked to" */
export function logRequest(
  { log }: AdminContext,
  request: FastifyRequest,
  description: string,
): void {
  const { address, isAdministrator } = authenticate(request)
  const message = `${isAdministrator ? 'An administrator' : 'A user'} at ${address} has asked to ${description}.`
  log.write({ level: 'info', code: 'MAINTENANCE_REQUESTED', message })
}

export function registerMaintenance(app: AdminApp, context: AdminContext): void {
  /** Logs who asked for a change, and makes it. The server logs what follows. */
  async function change<Result>(
    request: FastifyRequest,
    description: string,
    make: (maintenance: Maintenance) => Result | Promise<Result>,
  ): Promise<Result> {
    const { core, views } = context.requireParts()
    const { maintenance } = views
    const { inspection } = core
    const { serverId = inspection.serverId } = request.query as DrainQuery
    if (serverId !== inspection.serverId) {
      const message = `This is server ${inspection.serverId}, not ${serverId}. Use that server's own address.`
      throw new HttpError(421, 'INVALID_REQUEST', message)
    }
    logRequest(context, request, description)
    try {
      return await make(maintenance)
    } catch (cause) {
      if (!(cause instanceof MaintenanceError)) throw cause
      const { code, message } = cause
      const remedy = code === 'DRAIN_UNSAFE' ? ' To drain it anyway, use --force.' : ''
      throw new HttpError(statusesByCode[code], code, message + remedy, {
        cause,
        consoleMessage: message,
      })
    }
  }

  function status(): Drain {
    const { core, views } = context.requireParts()
    const { inspection } = core
    const { maintenance } = views
    const { serverId, membership } = inspection
    const address = shownAddressOf(membership?.memberById.get(serverId))
    return { serverId, address, ...maintenance.status }
  }

  serve(app, 'POST /v1/leader/transfer', { config }, (request) => {
    const to = request.body?.to
    const description = `transfer the leadership${to === undefined ? '' : ` to server ${to}`}`
    return change(request, description, (maintenance) => maintenance.transferLeadership({ to }))
  })
  serve(app, 'GET /v1/drain', status)
  serve(app, 'POST /v1/drain', { config }, async (request) => {
    const force = request.body?.force
    const description = `drain this server${force === true ? ' by force' : ''}`
    await change(request, description, (maintenance) => maintenance.drain({ force }))
    return status()
  })
  serve(app, 'DELETE /v1/drain', { config }, async (request) => {
    await change(request, 'undo the drain', (maintenance) => maintenance.undoDrain())
    return status()
  })
}
