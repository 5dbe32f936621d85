/** Tab completion: command names, or node paths for a word that starts with '/'. */
import { childPath } from '@quorate/client/nodes/subtree'
import { commandsByName } from './command-table.ts'

export interface Completion {
  /** The sorted words that can replace {@link word}. */
  readonly candidates: readonly string[]
  /** The last word of the line so far. */
  readonly word: string
}

/** @param children lists the names below a path; empty if the path cannot be read */
export async function complete(
  line: string,
  children: (path: string) => Promise<readonly string[]>,
): Promise<Completion> {
  const word = line.slice(line.lastIndexOf(' ') + 1)
  const all = word.startsWith('/') ? await nodes(word, children) : [...commandsByName.keys()]
  return { candidates: all.filter((candidate) => candidate.startsWith(word)).toSorted(), word }
}

async function nodes(
  word: string,
  children: (path: string) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const slash = word.lastIndexOf('/')
  const parent = slash === 0 ? '/' : word.slice(0, slash)
  return (await children(parent)).map((child) => childPath(parent, child))
}
