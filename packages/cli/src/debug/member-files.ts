/** Collects one member's files. No source in this file returns node values, ACLs, users or a list of sessions. See docs/adr/0090. */
import { errorIn } from '@quorate/admin/v1/client/api-client'
import { reasonOf } from '@quorate/data-tools/reporting'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { parseJson } from '@quorate/protocol/platform/json'
import { askWord } from '@quorate/server/four-letter-words/probe-member'
import { type AdminListing, parseAdminListing } from '@quorate/server/four-letter-words/admin-word'
import { type AdminAddress, adminAddressOf } from '../connection/admin-discovery.ts'
import { readText, send } from '../connection/admin-request.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { connectionsMax } from '../connection/sightings.ts'
import { tlsConnectOptions } from '../connection/tls-diagnosis.ts'
import { redactedJson, redactedText } from './redaction.ts'

export type Access = ConnectionSecurity & { readonly timeoutMs: number }
export type Answer = Awaited<ReturnType<typeof askWord>>
type Word = Parameters<typeof askWord>[1]

/** A relative path is an admin command. The four-letter word is sent if the admin server does not deliver. */
const sources: readonly (readonly [file: string, path: string, fallback?: Word])[] = [
  ['metrics.txt', '/metrics', 'mntr'],
  ['environment.json', 'environment', 'envi'],
  ['configuration.json', 'configuration', 'conf'],
  ['zoo-cfg.json', 'initial_configuration'],
  ['settings.json', 'system_properties'],
  ['effective-settings.json', '/v1/settings'],
  ['ensemble.json', '/v1/ensemble'],
  ['timeline.json', '/v1/timeline'],
  ['load.json', '/v1/series'],
  ['backups.json', '/v1/backups'],
  ['partitions.json', '/v1/partitions'],
]

const answerLengthMax = 8 * 2 ** 20

/** The member whose files are wanted. Behind a load balancer, each connection may reach another one. */
export interface Wanted {
  /** Default: the first member that names itself. */
  readonly serverId: number | undefined
  /** Whether several members are known to answer at the address. */
  readonly isShared: boolean
}

/** Undefined if the answer has come from another member. */
type Attempt<T> = () => Promise<T | undefined>

/** A balancer that chooses at random hides the second of two members from this many connections once in 256 times. */
const sampleCount = 8

const otherMember =
  'Other members answer at this address too, and no answer has named this one. Give its own address in --server.'

/** Takes at most seven timeouts, and four more behind a load balancer. @returns the redacted text of each file, or why it is missing */
export async function memberFiles(
  address: HostPort,
  access: Access,
  wanted: Wanted,
): Promise<ReadonlyMap<string, Answer>> {
  let { serverId, isShared } = wanted
  const isWanted = (id: number | undefined): boolean => {
    // Release 0.9.0 does not name itself over HTTP, and neither does a server that is starting.
    if (id === undefined) return !isShared
    isShared ||= id !== (serverId ??= id)
    return id === serverId
  }
  const srvr = await readWord(address, 'srvr', access)
  const { listing, problem } = await findListing(address, srvr, access, isWanted)
  const admin = listing ? await findAdmin(address, listing, access) : problem
  const readSource = async (path: string): Promise<Answer> => {
    if (typeof admin === 'string') return { problem: admin }
    const answer = await repeat(
      () => readRoute(admin, path, access, isWanted),
      3 * access.timeoutMs,
    )
    return answer ?? { problem: otherMember }
  }
  const answers = await Promise.all(sources.map(([, path]) => readSource(path)))
  // Without a quorum or discovery, nothing else may have shown whether the address is shared.
  if (typeof admin === 'string' && listing && wanted.serverId === undefined) {
    const samples = Array.from({ length: sampleCount }, () => readWord(address, 'admn', access))
    for (const { text = '' } of await Promise.all(samples))
      isWanted(parseAdminListing(text)?.serverId)
  }
  // A four-letter word's answer does not name its member. Only the listing ties one to an ID.
  const own = listing?.srvr === undefined ? undefined : { text: redactedText(listing.srvr) }
  const files = sources.map(async ([file, , word], at): Promise<[string, Answer][]> => {
    const entries: [string, Answer][] = [[file, answers[at]!]]
    if (answers[at]!.text === undefined && word && !isShared)
      entries.push([`${word}.txt`, await readWord(address, word, access)])
    return entries
  })
  const state = own ?? (isShared ? { problem: otherMember } : srvr)
  return new Map([['srvr.txt', state], ...(await Promise.all(files)).flat()])
}

async function repeat<T>(attempt: Attempt<T>, timeoutMs: number): Promise<T | undefined> {
  const endMs = performance.now() + timeoutMs
  for (let count = 0; count < connectionsMax && performance.now() < endMs; count++) {
    const result = await attempt()
    if (result !== undefined) return result
  }
  return undefined
}

async function readWord(
  address: HostPort,
  word: Word,
  { tls, timeoutMs }: Access,
): Promise<Answer> {
  const { text, problem } = await askWord(
    address,
    word,
    tls && tlsConnectOptions(address, tls),
    timeoutMs,
  )
  if (text === undefined) return { problem }
  if (text.startsWith(`${word} is not executed`))
    return { problem: 'Not in 4lw.commands.whitelist.' }
  const isRefused = word !== 'srvr' && text.startsWith('This ZooKeeper instance')
  return isRefused ? { problem: `${text.trim()}.` } : { text: redactedText(text) }
}

type Finding =
  | { readonly listing: AdminListing; readonly problem?: undefined }
  | { readonly listing?: undefined; readonly problem: string }

/** Never guesses a port, because Apache ZooKeeper's admin server shows settings with their passwords. */
async function findListing(
  address: HostPort,
  srvr: Answer,
  access: Access,
  isWanted: (id: number | undefined) => boolean,
): Promise<Finding> {
  if (/^Zookeeper version: (?!.*quorate)/m.test(srvr.text ?? ''))
    return { problem: 'The server is Apache ZooKeeper.' }
  const finding = await repeat(async (): Promise<Finding | undefined> => {
    const { text = '', problem = 'unknown answer' } = await readWord(address, 'admn', access)
    const listing = parseAdminListing(text)
    if (!isWanted(listing?.serverId)) return undefined
    if (listing !== undefined) return { listing }
    return { problem: `The server does not report its admin port (${problem}).` }
  }, access.timeoutMs)
  return finding ?? { problem: otherMember }
}

/** @returns the address or the problem */
async function findAdmin(
  address: HostPort,
  listing: AdminListing,
  access: Access,
): Promise<AdminAddress | string> {
  const admin = await adminAddressOf(address, listing, access.tls !== undefined)
  if (typeof admin !== 'string') return admin
  // The usual remedy is a URL in --server, which this command does not take.
  return `The server ${listing.admin ? admin.replace(/\. .*/, '. Run the command on that server too.') : admin}`
}

async function readRoute(
  { url, servername }: AdminAddress,
  path: string,
  access: Access,
  isWanted: (id: number | undefined) => boolean,
): Promise<Answer | undefined> {
  const { tls, ...login } = access
  // The first request makes a server load its HTTP API, which is slow on a busy machine.
  const timeoutMs = 3 * access.timeoutMs
  const signal = AbortSignal.timeout(timeoutMs)
  // Over plain HTTP, a server refuses a request that claims to have a certificate.
  const secure = tls &&
    url.protocol === 'https:' && { tls: { ...(servername && { servername }), ...tls } }
  const credentials = { ...login, ...secure }
  try {
    const response = await send({
      url: new URL(path, `${url.href}/`),
      credentials,
      timeoutMs,
      signal,
    })
    const named = response.headers['quorate-server-id']
    if (!isWanted(named === undefined ? undefined : Number(named))) return void response.destroy()
    const status = response.statusCode!
    const text = await readText(response, answerLengthMax)
    // An aborted answer without a Content-Length looks complete.
    signal.throwIfAborted()
    if (text.length > answerLengthMax) return { problem: 'The answer is longer than 8 MiB.' }
    if (status === 200 && path === '/metrics') return { text: redactedText(text) }
    const json = parseJson(text) as Record<string, unknown> | undefined
    const error = json ? errorIn({ status, json }) : 'The answer is not JSON.'
    if (status !== 200) return { problem: `HTTP ${status}. ${error ?? ''}` }
    return error === undefined ? { text: redactedJson(json) } : { problem: error }
  } catch (error) {
    return {
      problem: `${url.origin}: ${signal.aborted ? `no answer within ${timeoutMs} ms` : reasonOf(error)}`,
    }
  }
}
