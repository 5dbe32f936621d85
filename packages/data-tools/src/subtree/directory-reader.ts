/**
 * Reads a directory of files as a subtree, in the format of `directory-format.ts`.
 *
 * 1. Each file that is a node arrives byte for byte, or the whole directory is refused with the file's name.
 * 2. A symbolic link is followed only to a file that is inside the directory and is not ignored. Whoever can commit a link to a repository
 *    therefore cannot publish the files of the machine that applies it, or the credentials in `.git/config`.
 * 3. The limits are checked before a file is read.
 */
import { type Dirent, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { isAbsolute, relative, sep } from 'node:path'
import { childPath } from '@quorate/client/nodes/subtree'
import { printableJson } from '@quorate/log/tools/printable-text'
import { pathProblem } from '@quorate/protocol/client/path'
import { reasonOf } from '../reporting.ts'
import {
  DirectorySize,
  formatFileName,
  formatLine,
  keepFileName,
  lookAlikesAmong,
  nodeNameOf,
  stagingName,
  valueFileName,
} from './directory-format.ts'
import { SubtreeError } from './subtree-error.ts'

export interface DirectoryNode {
  /** The directory itself is `/`. */
  readonly path: string
  /** Undefined for a directory that states no value. */
  readonly data: Uint8Array | undefined
  /** The source, for messages. */
  readonly file: string
  /** Set for a directory without any node, value or `.gitkeep`. Git leaves one for a submodule that is not checked out. */
  readonly isBare?: true
}

export interface DirectoryOptions {
  readonly valueBytesMax: number
  /** Reports each ignored file that its author may have meant as a node, such as `.env`. */
  readonly warn?: ((text: string) => void) | undefined
}

/** A file or directory, by the name that the user knows and by its path without links. */
interface Place {
  readonly file: string
  readonly real: string
}

const ownFileNames = [valueFileName, formatFileName]
/** The files of git, macOS and Kubernetes, which nobody expects in the tree. */
const toolFilePattern = /^\.(git|DS_Store$|_|\.)/

/**
 * @returns the nodes depth first and sorted by name, starting with `/`
 * @throws SubtreeError
 */
export async function readDirectory(
  directory: string,
  options: DirectoryOptions,
): Promise<readonly DirectoryNode[]> {
  if (!reading(directory, () => statSync(directory)).isDirectory())
    throw unreadable(directory, 'it is not a directory')
  const root = { file: directory, real: reading(directory, () => realpathSync.native(directory)) }
  const reader = new DirectoryReader(root, options)
  await reader.addDirectory('/', root, [])
  if (reader.hasFiles) return reader.nodes
  throw new SubtreeError(
    'DIRECTORY_EMPTY',
    `${printableJson(directory)} has no files, apart from any whose names start with a dot. Check the path and the checkout. To delete a subtree, use "quorate delete --recursive".`,
  )
}

class DirectoryReader {
  readonly nodes: DirectoryNode[] = []
  /** Whether any file states a node. Directories alone may be the remains of a failed checkout. */
  hasFiles = false
  readonly #root: Place
  readonly #options: DirectoryOptions
  readonly #size: DirectorySize

  constructor(root: Place, options: DirectoryOptions) {
    this.#root = root
    this.#options = options
    this.#size = new DirectorySize(root.file)
  }

  /** @param ancestors the real paths of the directories that lead to this one */
  async addDirectory(path: string, directory: Place, ancestors: readonly string[]): Promise<void> {
    const { file, real } = directory
    if (ancestors.includes(real))
      throw refused(file, 'it leads to a directory that contains it', 'Remove the link')
    const entries = await readdir(real, { withFileTypes: true }).catch((cause: unknown) => {
      throw unreadable(file, reasonOf(cause), cause)
    })
    const value = entries.find(({ name }) => name === valueFileName)
    const children = this.#childrenOf(directory, entries)
    if (value === undefined) {
      const isKept = entries.some(({ name }) => name === keepFileName)
      const isBare = !isKept && children.length === 0
      this.#size.addNode(path, 0)
      this.nodes.push({ path, data: undefined, file, ...(isBare && { isBare }) })
      this.hasFiles ||= path !== '/' && isKept
    } else {
      const place = this.#placeOf(directory, value)
      this.#addFile(path, place, statOf(place))
    }
    for (const [name, entry] of children) {
      const place = this.#placeOf(directory, entry)
      const stats = statOf(place)
      if (stats.isDirectory())
        await this.addDirectory(childPath(path, name), place, [...ancestors, real])
      else this.#addFile(childPath(path, name), place, stats)
    }
  }

  /** The entries that are nodes, with the nodes' names. */
  #childrenOf(directory: Place, entries: readonly Dirent[]): readonly [string, Dirent][] {
    const children: [string, Dirent][] = []
    for (const entry of entries) {
      const name = nodeNameOf(entry.name)
      const file = within(directory.file, entry.name)
      if (entry.name === stagingName)
        throw refused(file, 'it belongs to an unfinished export', 'Export to a new directory')
      if (name !== undefined) children.push([checkedName(name, file), entry])
      else if (entry.name === formatFileName) checkFormat(this.#placeOf(directory, entry))
      else if (entry.name !== valueFileName && !toolFilePattern.test(entry.name))
        this.#options.warn?.(
          `Ignored ${printableJson(file)}, because its name starts with a dot. To apply it, name it ${printableJson(`%${entry.name}`)}.`,
        )
    }
    const alike = lookAlikesAmong(children.map(([, entry]) => entry.name))
    if (alike !== undefined)
      throw refused(
        within(directory.file, alike[0]),
        'the name of another file differs from its name only in Unicode normalization',
        'Rename or remove one of them',
      )
    return children.toSorted(([a], [b]) => (a < b ? -1 : 1))
  }

  #placeOf(directory: Place, entry: Dirent): Place {
    const file = within(directory.file, entry.name)
    const own = within(directory.real, entry.name)
    if (!entry.isSymbolicLink()) return { file, real: own }
    let real: string
    try {
      real = realpathSync.native(own)
    } catch (cause) {
      const reason = `the link cannot be followed (${reasonOf(cause)})`
      throw refused(file, reason, 'Correct or remove the link', cause)
    }
    const route = relative(this.#root.real, real)
    const names = route.split(sep)
    const remedy = 'Replace the link with a copy'
    if (names[0] === '..' || isAbsolute(route))
      throw refused(
        file,
        `it is a link that leads out of ${printableJson(this.#root.file)}`,
        remedy,
      )
    // The files of a Kubernetes volume are links into a directory whose name starts with two dots.
    if (names.some((name) => /^\.[^.]/.test(name) && !ownFileNames.includes(name)))
      throw refused(file, `it is a link to ${printableJson(route)}, which is ignored`, remedy)
    return { file, real }
  }

  #addFile(path: string, { file, real }: Place, stats: Stats): void {
    const { valueBytesMax } = this.#options
    if (!stats.isFile()) throw refused(file, 'it is not a regular file', 'Remove it')
    if (stats.size > valueBytesMax)
      throw refused(
        file,
        `it has ${stats.size} bytes, and a value can have at most ${valueBytesMax}`,
        'Split or remove it',
      )
    this.#size.addNode(path, stats.size)
    // For small files, the thread pool takes several times as long as the read.
    this.nodes.push({ path, data: reading(file, () => readFileSync(real)), file })
    this.hasFiles = true
  }
}

/** Unlike `join`, this does not normalize the path, which would take as long as reading a small file. */
function within(directory: string, name: string): string {
  return directory.endsWith(sep) ? directory + name : directory + sep + name
}

function checkFormat(place: Place): void {
  const { file, real } = place
  const stats = statOf(place)
  const mayMatch = stats.isFile() && stats.size <= 2 * formatLine.length
  // Git or an editor may have added a carriage return or a byte order mark.
  if (mayMatch && reading(file, () => readFileSync(real, 'utf8')).trim() === formatLine) return
  throw refused(
    file,
    `it does not hold the line "${formatLine}", so it is damaged or from a later release`,
    'Restore the file, or upgrade this command',
  )
}

function checkedName(name: string, file: string): string {
  // Node decodes invalid UTF-8 to U+FFFD, which a path must not contain either.
  if (name.includes('\uFFFD')) throw refused(file, 'its name is not valid UTF-8', 'Rename it')
  const problem = pathProblem(`/${name}`)
  if (problem === undefined) return name
  const reason = `ZooKeeper does not allow the path ${printableJson(`/${name}`)}, because ${problem}`
  throw refused(file, reason, 'Rename it')
}

function statOf({ file, real }: Place): Stats {
  return reading(file, () => statSync(real))
}

function reading<T>(file: string, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    throw unreadable(file, reasonOf(cause), cause)
  }
}

function unreadable(file: string, reason: string, cause?: unknown): SubtreeError {
  const message = `Cannot read ${printableJson(file)}: ${reason}. Check the path and its permissions.`
  return new SubtreeError('DIRECTORY_UNREADABLE', message, cause)
}

function refused(file: string, reason: string, remedy: string, cause?: unknown): SubtreeError {
  const message = `Cannot apply ${printableJson(file)}: ${reason}. ${remedy}.`
  return new SubtreeError('DIRECTORY_FILE_REFUSED', message, cause)
}
