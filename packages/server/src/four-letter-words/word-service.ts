/** Passes each four-letter word of a running server to the code that answers it. */
import { type FourLetterWord, isKeeperWord } from '@quorate/config/admin/words'
import type { FeatureList } from '../core/feature-list.ts'
import type { ServerInspection } from '../monitoring/server-inspection.ts'
import { admn } from './admin-word.ts'
import { answerWord, type WordAnswer } from './answer.ts'
import { type KeeperWordParts, KeeperWords } from './keeper-words.ts'

export interface WordServiceParts extends Omit<KeeperWordParts, 'transferLeadership'> {
  readonly inspection: ServerInspection
  readonly features: FeatureList
  readonly bound: { readonly port: number }
  readonly clientPort: { readonly securePort: number | undefined }
}

export class WordService {
  readonly #parts: WordServiceParts
  readonly #keeperWords: KeeperWords

  constructor(parts: WordServiceParts) {
    const { config, inspection, snapshots, driver, log, features } = parts
    this.#parts = parts
    this.#keeperWords = new KeeperWords({
      config,
      inspection,
      snapshots,
      driver,
      log,
      transferLeadership: (to) => features.required('transferLeadership')(to),
    })
  }

  answer(word: FourLetterWord, argument: Uint8Array, remoteAddress: string): WordAnswer {
    const { config, inspection, features, bound, clientPort } = this.#parts
    if (word === 'admn') return admn(config.admin, [bound.port, clientPort.securePort], inspection)
    if (isKeeperWord(word)) return this.#keeperWords.answer(word, remoteAddress)
    const { autopilot, autoscaling: load } = features.services
    return answerWord(word, argument, inspection, config.fourLetterWords, { autopilot, load })
  }
}
