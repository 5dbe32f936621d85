/** The settings of a server that gets its ID and membership by joining, and of a member that admits others. */
import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import type { Member } from '@quorate/consensus/quorum/member'
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { MembershipError } from '@quorate/consensus/quorum/membership-error'
import { formatServerLine, parseServerLine } from '@quorate/consensus/quorum/server-line'
import {
  delimitedHost,
  type HostPort,
  isWildcardHost,
  parseHostPort,
} from '@quorate/protocol/peer/host-port'
import { parseNextFile } from '../membership/dynamic-file.ts'
import { identityFileName, membershipFileName } from '../membership/membership-files.ts'
import { type PortKey, staticClientAddressOf } from '../ensemble/client-address.ts'
import { ConfigError } from '../problems/config-problem.ts'
import { directoriesOf } from '../storage/directories.ts'
import type { JoinConfig } from './join-settings.ts'
import type { FoundMembership } from '../membership/membership.ts'
import { parseMyId } from '../ensemble/my-id.ts'
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import type { ConfigReading, ReadFile } from '../sources/config-text.ts'

const lineKeys = ['server.*', 'group.*', 'weight.*', 'dynamicConfigFile']
const seedsMax = 254

/**
 * The membership of a server that joins, bootstraps or has done either. Undefined for any other server.
 * @throws ConfigError
 */
export function findEnrolment(
  settings: Settings,
  { bytes, readFile }: ConfigReading,
): FoundMembership | undefined {
  const request = requestOf(settings)
  const [line] = lineKeys.flatMap((name) => settings.raw(name))
  if (line !== undefined && request !== undefined) {
    throw new ConfigError(
      'CONFIG_CONTRADICTION',
      `${describeSetting(request)} cannot be combined with ${line.name}. A server that joins gets its membership from the ensemble. Remove one of the two.`,
    )
  }
  if (line !== undefined) return undefined
  const { dataDir } = directoriesOf(settings, bytes)
  // A server that has joined stays a member even without its join flags. It must not run standalone on the ensemble's data.
  if (request === undefined && (dataDir === '' || !existsSync(join(dataDir, identityFileName))))
    return undefined
  const membershipFile = resolve(dataDir, membershipFileName)
  const stored = storedMemberOf(dataDir, membershipFile, readFile)
  const own = ownMemberOf(settings, stored?.membership.memberById.get(stored.serverId))
  settings.imply('initLimit', '10')
  settings.imply('syncLimit', '5')
  const config = {
    seeds: seedsOf(settings),
    mayBootstrap: settings.switch('quorate.bootstrap'),
    mayRejoin: settings.switch('quorate.rejoin'),
    line: formatServerLine(own),
  }
  return {
    membership:
      stored?.membership ?? membershipOf({ members: [{ ...own, isVoter: true }], version: 0 }),
    isEnsemble: true,
    origin: membershipFile,
    enrolment: { config, serverId: stored?.serverId ?? 0, membershipFile },
  }
}

/**
 * Undefined if the server neither joins nor admits others.
 * @throws ConfigError CONFIG_KEY_MISSING
 */
export function joinOf(settings: Settings, found: FoundMembership): JoinConfig | undefined {
  if (!found.isEnsemble) return undefined
  const path = settings.optional('quorate.joinSecretFile') as string | undefined
  const secretFile = path === undefined ? undefined : resolve(path)
  const hasCertificate = settings.switch('sslQuorum')
  const request = requestOf(settings)
  if (request !== undefined && secretFile === undefined && !hasCertificate) {
    throw new ConfigError(
      'CONFIG_KEY_MISSING',
      `${describeSetting(request)} needs a credential. Set quorate.joinSecretFile to a file with a secret that all members share, or use peer certificates (sslQuorum=true).`,
    )
  }
  const enrolment = found.enrolment?.config
  const admitsCertificates = hasCertificate && settings.switch('quorate.autopilot')
  if (enrolment === undefined && secretFile === undefined && !admitsCertificates) return undefined
  return { secretFile, enrolment }
}

function requestOf(settings: Settings) {
  const [seeds] = settings.raw('quorate.join')
  const [bootstrap] = settings.raw('quorate.bootstrap')
  return seeds ?? (bootstrap && settings.switch('quorate.bootstrap') ? bootstrap : undefined)
}

function storedMemberOf(
  dataDir: string,
  path: string,
  readFile: ReadFile,
): { readonly serverId: number; readonly membership: Membership } | undefined {
  const myIdPath = join(dataDir, 'myid')
  const text = readFile(path)
  const myId = readFile(myIdPath)
  if (text === undefined || myId === undefined) return undefined
  const membership = parseNextFile({ path, text, isMultiAddressEnabled: true })
  return { serverId: parseMyId(myIdPath, myId), membership }
}

function seedsOf(settings: Settings): readonly HostPort[] {
  const list = settings.optionalBare('quorate.join')
  if (list === undefined) return []
  const texts = list.split(/[\s,]+/).filter((text) => text !== '')
  const seeds = texts
    .map((text) => parseHostPort(text) ?? parseHostPort(`${text}:2181`))
    .filter((seed) => seed !== undefined)
    .filter(({ host, port }) => port > 0 && /^[\w.:%-]{1,255}$/.test(host))
  if (seeds.length === texts.length && seeds.length > 0 && seeds.length <= seedsMax) return seeds
  throw settings.invalid(
    'quorate.join',
    `1 to ${seedsMax} addresses of the form host:clientPort, separated by commas.`,
  )
}

/** @param stored this server's entry in the stored membership; its peer addresses are used unless `quorate.advertise` is set */
function ownMemberOf(settings: Settings, stored: Member | undefined): Member {
  const isStored = stored !== undefined && !settings.has('quorate.advertise')
  const peer = isStored ? stored : advertisedOf(settings)
  const { host } = peer.quorumAddresses[0]!
  // The built-in configuration binds the client port to loopback, where members on other hosts could not reach it.
  if (!/^(localhost$|127\.)/.test(host)) settings.dropBuiltIn('clientPortAddress')
  if (!settings.has('secureClientPort')) settings.imply('clientPort', '2181')
  const line = formatServerLine({
    ...peer,
    isVoter: false,
    clientAddress: clientPortOf(settings, 'clientPort'),
    secureClientAddress: clientPortOf(settings, 'secureClientPort'),
  })
  settings.throwProblems()
  return checked('clientPortAddress is not valid', () => parseServerLine(0, line))
}

function advertisedOf(settings: Settings): Member {
  const [setting] = settings.raw('quorate.advertise')
  const text = setting === undefined ? hostname() : settings.bare(setting)
  const hasPorts = /^(\[.*\]|[^:]*):\d+:\d+$/.test(text) && !text.startsWith('::')
  const line = hasPorts ? text : `${delimitedHost(text.replace(/^\[(.*)\]$/, '$1'))}:2888:3888`
  settings.settle('quorate.advertise', line)
  const found = setting === undefined ? `The host name ${text}` : describeSetting(setting)
  const problem = `${found} is not a valid address. Set quorate.advertise to the host, or host:quorumPort:electionPort, at which other servers reach this one`
  const member = checked(problem, () => parseServerLine(0, line))
  const addresses = [...member.quorumAddresses, ...member.electionAddresses]
  if (addresses.some(({ host, port }) => port === 0 || isWildcardHost(host)) || /[;|]/.test(text))
    throw new ConfigError('CONFIG_VALUE_INVALID', `${problem}.`)
  return member
}

function clientPortOf(settings: Settings, key: PortKey): HostPort | undefined {
  const address = staticClientAddressOf(settings, key)
  if (address === undefined) return undefined
  if (address.port !== 0) return { host: address.host ?? '0.0.0.0', port: address.port }
  throw new ConfigError(
    'CONFIG_CONTRADICTION',
    `${describeSetting(address.setting)} selects another port at each start, but a server that joins publishes its port in the membership. Choose a fixed port.`,
  )
}

function checked(problem: string, parse: () => Member): Member {
  try {
    return parse()
  } catch (cause) {
    if (!(cause instanceof MembershipError)) throw cause
    throw new ConfigError('CONFIG_VALUE_INVALID', `${problem}.`, { cause })
  }
}
