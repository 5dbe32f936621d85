/** Collects one member's files. No source in this file returns node values, ACLs, users or a list of sessions. See docs/adr/0090. */
import { errorIn } from '@quorate/admin/v1/client/api-client'
import { reasonOf } from '@quorate/data-tools/reporting'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { parseJson } from '@quorate/protocol/platform/json'
import { askWord } from '@quorate/server/four-letter-words/probe-member'
import { parseAdminListing } from '@quorate/server/four-letter-words/admin-word'
import { type AdminAddress, adminAddressOf } from '../connection/admin-discovery.ts'
import { readText, send } from '../connection/admin-request.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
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

/** Takes at most six timeouts. @returns the redacted text of each file, or why it is missing */
export async function memberFiles(
  address: HostPort,
  access: Access,
): Promise<ReadonlyMap<string, Answer>> {
  const srvr = await readWord(address, 'srvr', access)
  const admin = await findAdmin(address, srvr, access)
  const files = sources.map(async ([file, path, word]): Promise<[string, Answer][]> => {
    const answer =
      typeof admin === 'string' ? { problem: admin } : await readRoute(admin, path, access)
    const entries: [string, Answer][] = [[file, answer]]
    if (answer.text === undefined && word)
      entries.push([`${word}.txt`, await readWord(address, word, access)])
    return entries
  })
  return new Map([['srvr.txt', srvr], ...(await Promise.all(files)).flat()])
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

/** Never guesses a port, because Apache ZooKeeper's admin server shows settings with their passwords. @returns the address or the problem */
async function findAdmin(
  address: HostPort,
  srvr: Answer,
  access: Access,
): Promise<AdminAddress | string> {
  if (/^Zookeeper version: (?!.*quorate)/m.test(srvr.text ?? ''))
    return 'The server is Apache ZooKeeper.'
  const { text = '', problem = 'unknown answer' } = await readWord(address, 'admn', access)
  const listing = parseAdminListing(text)
  if (listing === undefined) return `The server does not report its admin port (${problem}).`
  const admin = await adminAddressOf(address, listing, access.tls !== undefined)
  if (typeof admin !== 'string') return admin
  // The usual remedy is a URL in --server, which this command does not take.
  return `The server ${listing.admin ? admin.replace(/\. .*/, '. Run the command on that server too.') : admin}`
}

async function readRoute(
  { url, servername }: AdminAddress,
  path: string,
  access: Access,
): Promise<Answer> {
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
