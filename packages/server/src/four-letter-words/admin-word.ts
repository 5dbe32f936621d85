/** The word `admn`, which tells the `quorate` command which server answers, where its admin port is, and how far back an undo reaches. Its answer is one line of JSON. */
import type { AdminConfig } from '@quorate/config/admin/admin-config'
import type { MemberReach } from '../monitoring/undo-reach.ts'
import { srvrAnswer } from './answer.ts'
import type { InspectedServer } from './inspected-server.ts'

export interface AdminListing {
  /** The ports on which the server listens for clients. A caller that has dialled another one is behind a port mapping. */
  readonly clientPorts: readonly number[]
  /** Null if no admin server is running. */
  readonly admin: {
    readonly address: string
    readonly port: number
    readonly acceptsHttp: boolean
    readonly acceptsHttps: boolean
    readonly commandUrl: string
  } | null
  readonly undoFromMsByGroup?: MemberReach
  readonly serverId?: number | undefined
  /** The answer to `srvr`, which on a connection of its own might come from another server. */
  readonly srvr?: string | undefined
}

export function admn(
  config: AdminConfig | undefined,
  ports: readonly (number | undefined)[],
  server?: InspectedServer,
): string {
  const listing: AdminListing = {
    clientPorts: ports.filter((port) => port !== undefined),
    admin:
      config?.boundPort === undefined
        ? null
        : {
            address: config.address,
            port: config.boundPort,
            acceptsHttp: config.https?.acceptsPlaintext ?? true,
            acceptsHttps: config.https !== undefined,
            commandUrl: config.commandUrl,
          },
    undoFromMsByGroup: server?.undoReach,
    serverId: server?.configuration.serverId,
    srvr: server && srvrAnswer(server),
  }
  return `${JSON.stringify(listing)}\n`
}

/** @returns undefined unless the text is an answer to `admn` */
export function parseAdminListing(text: string): AdminListing | undefined {
  try {
    const listing = JSON.parse(text) as AdminListing
    const { clientPorts, admin, undoFromMsByGroup, serverId = 0, srvr = '' } = listing
    if (!Number.isInteger(serverId) || typeof srvr !== 'string') return undefined
    const times = Object.values(undoFromMsByGroup ?? {})
    if (times.some((it) => new Date(it).getTime() !== Math.trunc(it))) return undefined
    const isValid =
      admin === null ||
      (/^[\w.:-]+$/.test(admin.address) &&
        /^(?:\/[\w.~-]+)+$/.test(admin.commandUrl) &&
        Number.isInteger(admin.port) &&
        admin.port > 0 &&
        admin.port < 65_536)
    return isValid && Array.isArray(clientPorts) ? listing : undefined
  } catch {
    return undefined
  }
}
