/** Answers the words of ClickHouse Keeper, in Keeper's format. A zxid stands for a log index, and its epoch for the term. */
import type { KeeperWord } from '@quorate/config/admin/words'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { keeperApiVersion } from '@quorate/replica/keeper/keeper-flags'
import type { ReplicaDriver } from '../replica-driver.ts'
import { notServing, notWhitelisted } from './answer.ts'
import { KeeperControl, type KeeperControlParts } from './keeper-control.ts'

export interface KeeperWordParts extends KeeperControlParts {
  readonly driver: ReplicaDriver
}

export class KeeperWords {
  readonly #parts: KeeperWordParts
  readonly #control: KeeperControl

  constructor(parts: KeeperWordParts) {
    this.#parts = parts
    this.#control = new KeeperControl(parts)
  }

  answer(word: KeeperWord, remoteAddress: string): string | Promise<string> {
    const { config, inspection, driver } = this.#parts
    const whitelist = config.fourLetterWords
    if (whitelist !== 'all' && !whitelist.has(word)) return notWhitelisted(word)
    if (word === 'apiv' || word === 'ftfl' || word === 'lgif') {
      if (!inspection.isServing) return `${notServing}\n`
      if (word === 'lgif') return this.#logInfo()
      const flags = driver.replica.inspection.keeperFlags!
      return word === 'ftfl' ? lines(flags) : keeperApiVersion(flags)
    }
    if (whitelist === 'all' && !config.keeperControlWords.includes(word))
      return `${notWhitelisted(word)}It changes the server's state without authentication, so * does not enable it. Add ${word} to 4lw.commands.whitelist.\n`
    return this.#control.answer(word, remoteAddress)
  }

  async #logInfo(): Promise<string> {
    const { inspection, driver } = this.#parts
    if (inspection.mode === 'read-only' && inspection.ensemble !== undefined)
      return 'This server has no leader, so it does not know which transactions are committed. Ask a member that is part of the quorum.\n'
    const committed = driver.replica.lastZxid
    // The tree can be ahead of the log, such as after a snapshot has been installed.
    const last = Math.max(committed, driver.replica.inspection.lastLoggedZxid)
    try {
      const { firstLogZxid: first = 0, lastSnapshotZxid = 0 } = await inspection.fileRange()
      return lines({
        first_log_idx: first,
        first_log_term: epochOf(first),
        last_log_idx: last,
        last_log_term: epochOf(last),
        last_committed_log_idx: committed,
        leader_committed_log_idx: committed,
        target_committed_log_idx: committed,
        // With RocksDB, a requested snapshot is not among the files that recovery uses.
        last_snapshot_idx: Math.max(lastSnapshotZxid, this.#control.snapshotZxid),
      })
    } catch (error) {
      // An exception would stop the server.
      return `Cannot list the logs and snapshots (${(error as Error).message}). Check the data directories.\n`
    }
  }
}

function lines(valuesByName: Readonly<Record<string, number | boolean>>): string {
  return Object.entries(valuesByName)
    .map(([name, value]) => `${name}\t${Number(value)}\n`)
    .join('')
}
