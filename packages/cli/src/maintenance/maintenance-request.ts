/** The requests of `quorate transfer-leader`, `quorate drain` and `quorate reload`. */
import type { MaintenanceErrorCode } from '@quorate/server/features/maintenance/maintenance-error'
import {
  addressAdvice,
  type AdminRequest,
  ask,
  denialAdvice,
  errorIn,
  loginAdviceAfter,
} from '../connection/admin-request.ts'
import { DataToolError } from '../backup/data-tool-error.ts'

const maintenanceCodes: readonly MaintenanceErrorCode[] = [
  'NO_LEADER',
  'TRANSFER_UNSUPPORTED',
  'TRANSFER_REFUSED',
  'TRANSFER_FAILED',
  'DRAIN_UNSAFE',
  'SERVER_STOPPING',
]

const adviceByStatus: Readonly<Record<number, string>> = {
  200: addressAdvice,
  400: addressAdvice,
  403: denialAdvice,
  404: 'Apache ZooKeeper and earlier Quorate releases do not have this command.',
}

const rotationAdvice =
  'If you have changed the password file, the servers expect the previous password until they reload. Pass that one, or run "quorate reload --pid PID" on one member, and then repeat this command with only that member in --server.'

/**
 * @param field a number that every valid answer has, and that another HTTP service is unlikely to send
 * @throws DataToolError
 */
export async function askForMaintenance<Result>(
  request: AdminRequest,
  field: keyof Result & string,
  lengthMax?: number,
): Promise<Result> {
  const answer = await ask(request, lengthMax)
  const { status, json } = answer
  if (status === 200 && typeof json[field] === 'number') return json as Result
  const reason = errorIn(answer)
  const code = maintenanceCodes.find((each) => each === json['code'])
  if (code !== undefined && reason !== undefined) throw new DataToolError(code, reason)
  const isWrongLogin = ['ADMINISTRATOR_REQUIRED', 'AUTHENTICATION_FAILED'].includes(
    json['code'] as string,
  )
  const parts = [
    `${request.url.href} did not accept the request (HTTP ${status}).`,
    reason,
    status === 401 ? loginAdviceAfter(reason) : adviceByStatus[status],
    isWrongLogin && request.url.pathname === '/v1/reload' && rotationAdvice,
  ]
  throw new DataToolError('MAINTENANCE_DENIED', parts.filter(Boolean).join(' '), { status })
}
