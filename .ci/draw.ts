/** The seeds and engines that vary between runs. They are derived from the contents of `packages/`, so the same code gets the same run. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

export class Draw {
  readonly key: string

  constructor(key: string) {
    this.key = key
  }

  /** Includes uncommitted changes, and leaves out the files that git ignores. */
  static ofCheckout(root: string): Draw {
    const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', 'packages']
    const files = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0')
    const hash = createHash('sha256')
    for (const file of files.toSorted())
      if (statSync(join(root, file), { throwIfNoEntry: false })?.isFile() === true)
        hash.update(`\0${file}\0`).update(readFileSync(join(root, file)))
    return new Draw(hash.digest('hex').slice(0, 12))
  }

  /** A number from 1 to 10^9. Different topics get independent numbers. */
  seed(topic: string): number {
    return 1 + (createHash('sha256').update(`${this.key} ${topic}`).digest().readUInt32BE() % 1e9)
  }

  pick<T>(topic: string, choices: readonly T[]): T {
    return choices[this.seed(topic) % choices.length]!
  }
}
