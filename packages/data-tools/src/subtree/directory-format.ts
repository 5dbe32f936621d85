/**
 * How a directory of files stands for a subtree. A file is a node with the file's bytes, and a directory is a node with children.
 *
 * 1. A file or directory whose name starts with a dot is not a node. That keeps `.git`, a pipeline's `.env`, editors' swap files and the
 *    `..data` of a Kubernetes volume out of the tree.
 * 2. The value of a directory's node is in its file `.value`.
 * 3. A node whose name starts with a dot, after any number of `%`, has one more `%` in front of its file's name. Other names are the same
 *    in both places, so each node name has exactly one file name.
 * 4. An export states the version of these rules in `.quorate-format`. A directory without that file has version 1.
 */
import { printableJson } from '@quorate/log/tools/printable-text'
import { SubtreeError } from './subtree-error.ts'

export const formatFileName = '.quorate-format'
export const formatLine = 'quorate/1 directory'
export const valueFileName = '.value'
/** Marks a node without a value or children, because git keeps no empty directory. */
export const keepFileName = '.gitkeep'
/** The directory in which an export writes its files. While it exists, the export is incomplete. */
export const stagingName = '.quorate-export.partial'

/** A directory is read into memory, and so is the subtree that it is compared with. */
const nodeCountMax = 100_000
const sizeMibMax = 256

export function fileNameOf(nodeName: string): string {
  return /^%*\./.test(nodeName) ? `%${nodeName}` : nodeName
}

/** @returns undefined if the file is not a node */
export function nodeNameOf(fileName: string): string | undefined {
  if (fileName.startsWith('.')) return undefined
  return /^%+\./.test(fileName) ? fileName.slice(1) : fileName
}

/** Two names that differ only in Unicode normalization. They look the same, and macOS takes them for one file. */
export function lookAlikesAmong(names: readonly string[]): readonly [string, string] | undefined {
  const nameByForm = new Map<string, string>()
  for (const name of names) {
    const form = name.normalize()
    const other = nameByForm.get(form)
    if (other !== undefined) return [other, name]
    nameByForm.set(form, name)
  }
  return undefined
}

/** Enforces the limits of a directory. The size covers paths and values. */
export class DirectorySize {
  readonly #subject: string
  #nodeCount = 0
  #bytes = 0

  /** @param subject the directory or the subtree, for the message */
  constructor(subject: string) {
    this.#subject = subject
  }

  /** @throws SubtreeError */
  addNode(path: string, valueBytes: number): void {
    this.#bytes += path.length + valueBytes
    if (++this.#nodeCount <= nodeCountMax && this.#bytes <= sizeMibMax * 1_048_576) return
    throw new SubtreeError(
      'DIRECTORY_TOO_LARGE',
      `${printableJson(this.#subject)} exceeds the limit of a directory, which is ${nodeCountMax} nodes and ${sizeMibMax} MiB. Check the path, or use one command for each part.`,
    )
  }
}
