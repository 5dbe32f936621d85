/** Finds the members, also without a quorum, and collects their files. */
import { isDeepStrictEqual } from 'node:util'
import { ensembleSchema } from '@quorate/admin/v1/contract/ensemble'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { parseJson } from '@quorate/protocol/platform/json'
import { hostOf } from '../maintenance/member-addresses.ts'
import { addressesMax, type StatusArguments } from '../status/status-arguments.ts'
import { statusOf } from '../status/status-command.ts'
import type { Status } from '../status/status-report.ts'
import { type Access, type Answer, memberFiles } from './member-files.ts'

export interface Collection {
  readonly status: Status
  /** By the member's address, or by a description if it has none. */
  readonly filesByMember: ReadonlyMap<string, ReadonlyMap<string, Answer>>
}

export async function collect(options: StatusArguments, access: Access): Promise<Collection> {
  const filesByMember = new Map<string, ReadonlyMap<string, Answer>>()
  const miss = (member: string, problem: string): void =>
    void filesByMember.set(member, new Map([['all files', { problem }]]))
  const survey = async (addresses: readonly HostPort[]): Promise<Status> => {
    const status = await statusOf({ ...options, addresses }, access)
    const visits = status.members.map(async ({ id, address, probe, sharers }) => {
      if (address === undefined) return miss(`server ${id ?? '?'}`, unknownAddress)
      const isShared =
        sharers !== undefined ||
        status.members.filter((it) => isDeepStrictEqual(it.address, address)).length > 1
      const name = isShared && id !== undefined ? `server ${id}` : formatHostPort(address)
      if (filesByMember.has(name)) return
      if (probe?.state === 'unreachable') return miss(name, probe.reason)
      // This keeps the members in order.
      filesByMember.set(name, new Map())
      filesByMember.set(name, await memberFiles(address, access, { serverId: id, isShared }))
    })
    await Promise.all(visits)
    return status
  }
  const status = await survey(options.addresses)
  const isComplete = status.members.some(
    (it) => it.id !== undefined || it.serving?.engine === 'standalone',
  )
  if (isComplete || !options.discovers) return { status, filesByMember }

  const others = otherMembers(options.addresses, filesByMember)
  if (others === undefined)
    miss('any other members', 'No server has listed them. List every member in --server.')
  for (const [id, address] of others ?? []) if (!address) miss(`server ${id}`, unknownAddress)
  const found = [...(others?.values() ?? [])].filter((address) => address !== undefined)
  const isNew = found.some((address) => !filesByMember.has(formatHostPort(address)))
  return { status: isNew ? await survey([...options.addresses, ...found]) : status, filesByMember }
}

/** Only these fields are required, because a member of the previous release lacks newer ones. */
const memberListSchema = ensembleSchema.pick({ serverId: true, members: true })

const unknownAddress = 'Its own client address is not known. List every member in --server.'

/** Without a quorum, only the admin server lists the members. As in `status`, members on separate hosts are assumed to use the same port. */
function otherMembers(
  given: readonly HostPort[],
  filesByMember: Collection['filesByMember'],
): ReadonlyMap<number, HostPort | undefined> | undefined {
  const views = given.flatMap((address) => {
    const text = filesByMember.get(formatHostPort(address))?.get('ensemble.json')?.text ?? ''
    const view = memberListSchema.safeParse(parseJson(text)).data
    return view ? { ...view, port: address.port } : []
  })
  if (views[0] === undefined) return undefined
  const { serverId, port, members } = views[0]
  const lines = members.slice(0, addressesMax).map(({ id, address, clientAddress }) => {
    const text = address ?? clientAddress ?? ''
    return { id, host: hostOf(text), port: Number(/^(?:[^:]+|\[.*\]):(\d+)$/.exec(text)?.[1]) }
  })
  // The server lines may name plaintext ports while the command uses TLS.
  const usesLinePorts = lines.some((line) => line.id === serverId && line.port === port)
  const addressOf = ({ id, host, port: own }: (typeof lines)[number]): HostPort | undefined => {
    if (usesLinePorts && own > 0) return { host, port: own }
    return !host || lines.some((it) => it.host === host && it.id !== id)
      ? undefined
      : { host, port }
  }
  const unseen = lines.filter(({ id }) => !views.some((view) => view.serverId === id))
  return new Map(unseen.map((line) => [line.id, addressOf(line)]))
}
