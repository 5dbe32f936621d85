/** The requests of `quorate transfer-leader`, `quorate drain` and `quorate reload`. */
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import type { InputArgument, Result } from '@quorate/admin/v1/client/route-types'
import type { MaintenanceErrorCode } from '@quorate/server/features/maintenance/maintenance-error'
import { callApi, type CommandRoute } from '../connection/admin-api.ts'
import { type AdminServer, denialAdvice } from '../connection/admin-request.ts'
import { DataToolError } from '../backup/data-tool-error.ts'

const maintenanceCodes: readonly MaintenanceErrorCode[] = [
  'NO_LEADER',
  'TRANSFER_UNSUPPORTED',
  'TRANSFER_REFUSED',
  'TRANSFER_FAILED',
  'DRAIN_UNSAFE',
  'SERVER_STOPPING',
]

const rotationAdvice =
  'If you have changed the password file, the servers expect the previous password until they reload. Pass that one, or run "quorate reload --pid PID" on one member, and then repeat this command with only that member in --server.'

/** @throws ApiError if no answer arrives or the maintenance itself fails; DataToolError MAINTENANCE_DENIED for any other refusal */
export function askForMaintenance<R extends CommandRoute>(
  server: AdminServer,
  route: R,
  ...input: InputArgument<R>
): Promise<Result<R>> {
  return callApi(server, route, ...input).catch((error: ApiError) => {
    const { status, code, message } = error
    if (status === 0 || maintenanceCodes.some((each) => each === code)) throw error
    const isWrongLogin = code === 'ADMINISTRATOR_REQUIRED' || code === 'AUTHENTICATION_FAILED'
    const parts = [
      code !== 'ADMIN_REQUEST_UNSUPPORTED' &&
        `${server.url.origin} did not accept the request (HTTP ${status}).`,
      message,
      status === 403 && denialAdvice,
      isWrongLogin && route === 'POST /v1/reload' && rotationAdvice,
    ]
    throw new DataToolError('MAINTENANCE_DENIED', parts.filter(Boolean).join(' '), error)
  })
}
