/** Answers a four-letter word. The connection is closed after the answer. */
import type { FourLetterWord, KeeperWord } from '@quorate/config/admin/words'
import { autopilotReport, type AutopilotSource } from './autopilot-word.ts'
import { cons, crst } from './connection-words.ts'
import { dump, type TextParts, watchReport } from './list-words.ts'
import type { DirectorySizes, EphemeralListing, InspectedServer } from './inspected-server.ts'
import { conf, damageLines, dirs, envi, hash, mntr, srvr, stat } from './server-words.ts'

export type WordAnswer = string | Promise<string> | TextParts

export type Whitelist = ReadonlySet<string> | 'all'

export const notServing = 'This ZooKeeper instance is not currently serving requests'

/** The words that list paths, or let a reader test guesses at values. A word has no login, so no grant can allow them. */
export const revealingWords: ReadonlySet<string> = new Set(['dump', 'hash', 'wchc', 'wchp'])

export function notWhitelisted(word: FourLetterWord): string {
  return `${word} is not executed because it is not in the whitelist.\n`
}

/**
 * @param argument the `argumentLength` bytes that followed the word
 * @returns a promise for the words that read the disk, and for `dump` on a partitioned server, which has to ask the groups
 */
export function answerWord(
  word: Exclude<FourLetterWord, KeeperWord | 'admn'>,
  argument: Uint8Array,
  server: InspectedServer,
  whitelist: Whitelist,
  autopilot?: AutopilotSource,
): WordAnswer {
  if (whitelist !== 'all' && !whitelist.has(word)) return notWhitelisted(word)
  if (revealingWords.has(word) && server.enforcesGrants)
    return `${word} is not executed because grants are enforced. Use the admin command ${word} as an administrator.\n`
  switch (word) {
    case 'ruok':
      return 'imok'
    case 'envi':
      return envi(server)
    case 'gtmk':
      return String(server.traceMask)
    case 'stmk':
      server.traceMask = argument.reduce(
        (mask, byte) => BigInt.asIntN(64, (mask << 8n) | BigInt(byte)),
        0n,
      )
      return String(server.traceMask)
    case 'isro':
      if (!server.isServing || !server.admitsClients) return 'null'
      return server.mode === 'read-only' || server.health?.notReady === 'WRITES_STOPPED'
        ? 'ro'
        : 'rw'
    case 'srvr':
      return srvrAnswer(server)
    case 'hash':
      // As in Apache ZooKeeper, only this word omits the newline after the not-serving message.
      return server.isServing ? hash(server) : notServing
    case 'auto':
      return `${server.isServing ? JSON.stringify(autopilotReport(autopilot)) : notServing}\n`
    case 'wchs':
    case 'wchc':
    case 'wchp':
      return server.isServing ? watchReport(word, server.watches()) : `${notServing}\n`
    case 'dump': {
      const answer = (listing?: EphemeralListing): string =>
        server.isServing ? dump(server, listing) : `${notServing}\n`
      return (server.isServing ? server.listEphemerals()?.then(answer) : undefined) ?? answer()
    }
    case 'conf':
    case 'dirs': {
      if (!server.isServing) return `${notServing}\n`
      const answer = (sizes: DirectorySizes): string =>
        word === 'conf' ? conf(server, sizes) : dirs(sizes)
      return server.measureDirectories().then(answer)
    }
    default:
      return server.isServing ? answers[word](server) : `${notServing}\n`
  }
}

type PlainWord = Exclude<
  FourLetterWord,
  | KeeperWord
  | 'admn'
  | 'ruok'
  | 'envi'
  | 'gtmk'
  | 'stmk'
  | 'isro'
  | 'srvr'
  | 'hash'
  | 'auto'
  | 'dump'
  | 'conf'
  | 'dirs'
  | 'wchs'
  | 'wchc'
  | 'wchp'
>

/** The words that need a serving server and nothing else. */
const answers: Readonly<Record<PlainWord, (server: InspectedServer) => string>> = {
  cons,
  crst,
  mntr,
  srst(server) {
    server.resetServerStats()
    return 'Server stats reset.\n'
  },
  stat,
}

/** Compatibility: a server that does not serve because of its disk or its data says so in further lines. */
export function srvrAnswer(server: InspectedServer): string {
  if (server.isServing) return srvr(server)
  const code = server.health?.notReady
  const reason = isStorageCode(code) ? `Not ready: ${code}\n` : ''
  return `${notServing}\n${reason}${damageLines(server)}`
}

/** Whether a readiness code explains why a server does not serve, beyond its lack of a leader. */
export function isStorageCode(code: string | null | undefined): boolean {
  return (
    code === 'DISK_STALLED' || code === 'DAMAGED' || code === 'DIVERGED' || code === 'VERIFYING'
  )
}
