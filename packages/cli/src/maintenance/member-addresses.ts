/** Translates between the IDs of members and their hosts. */
import { isIPv6 } from 'node:net'
import { serverLabel } from '@quorate/consensus/quorum/server-label'
import { UsageError } from '../arguments/usage-error.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { askForMaintenance } from './maintenance-request.ts'

export type AddressById = ReadonlyMap<number, string | null>

export async function memberAddresses(server: AdminServer): Promise<AddressById> {
  const { members } = await askForMaintenance(server, 'GET /v1/ensemble')
  // A standalone server has no server line, and so only a client address.
  return new Map(members.map(({ id, address, clientAddress }) => [id, address ?? clientAddress]))
}

/** @param address `HOST` or `HOST:PORT` */
export function hostOf(address: string): string {
  return (isIPv6(address) ? address : address.replaceAll(/:\d+$|[[\]]/g, '')).toLowerCase()
}

/**
 * @param name the value of `--to`: a host, or a host and its client port
 * @throws UsageError unless exactly one member has that address
 */
export function memberAt(name: string, addressById: AddressById): number {
  const members = [...addressById]
  const found = members.filter(
    ([, address]) =>
      address && [address.toLowerCase(), hostOf(address)].includes(name.toLowerCase()),
  )
  if (found.length === 1) return found[0]![0]
  const labels = members.map(([id, address]) => serverLabel(id, address)).join(', ')
  throw new UsageError(
    `Invalid --to "${name}": expected the ID or address of exactly one of the servers ${labels}.`,
  )
}
