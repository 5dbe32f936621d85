/**
 * Writes a subtree as a directory of files, in the format of `directory-format.ts`.
 *
 * 1. No existing file is replaced, deleted or mixed with the export, except an earlier export's version marker. The directory may hold only
 *    files that are not nodes, such as `.git`.
 * 2. The files are written in a staging directory and then moved up. A failure removes them all. After a kill, the staging directory
 *    remains, and the reader refuses the directory because of it.
 * 3. Only the owner can read the files, because values may be secrets.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join, sep } from 'node:path'
import { printableJson } from '@quorate/log/tools/printable-text'
import { nameOf } from '@quorate/protocol/client/path-relations'
import { reasonOf } from '../reporting.ts'
import {
  fileNameOf,
  formatFileName,
  formatLine,
  keepFileName,
  lookAlikesAmong,
  nodeNameOf,
  stagingName,
  valueFileName,
} from './directory-format.ts'
import { SubtreeError } from './subtree-error.ts'

export interface NodeTree {
  readonly path: string
  readonly data: Uint8Array | null
  readonly children: readonly NodeTree[]
}

const directoryOptions = { mode: 0o700 }
const fileOptions = { mode: 0o600, flag: 'wx' }

const reasonByCode: ReadonlyMap<string | undefined, string> = new Map([
  ['ENAMETOOLONG', 'its name or path is too long for the file system'],
  ['EEXIST', "the file system does not tell its name from another node's, for example by case"],
  ['EINVAL', 'the file system does not allow its name'],
  ['EILSEQ', 'the file system does not allow its name'],
])

/** Checks that an export may be written to the directory. @throws SubtreeError */
export function checkVacant(directory: string): void {
  writing(directory, () => {
    if (existsSync(directory)) refuseAmong(directory, readdirSync(directory))
  })
}

/** Creates the directory if it is missing, but not its parent. @throws SubtreeError */
export function writeDirectory(directory: string, root: NodeTree): void {
  checkVacant(directory)
  writing(directory, () => {
    const isNew = !existsSync(directory)
    if (isNew) mkdirSync(directory, directoryOptions)
    try {
      writeStaged(directory, root)
    } catch (error) {
      if (isNew && readdirSync(directory).length === 0) rmdirSync(directory)
      throw error
    }
  })
}

function writeStaged(directory: string, root: NodeTree): void {
  const staging = join(directory, stagingName)
  const moved: string[] = []
  // This also excludes a second export to the same directory.
  mkdirSync(staging, directoryOptions)
  try {
    writeFileSync(join(staging, formatFileName), `${formatLine}\n`, fileOptions)
    writeContent(staging, root)
    // A rename would replace a file that has appeared meanwhile.
    refuseAmong(
      directory,
      readdirSync(directory).filter((name) => name !== stagingName),
    )
    for (const name of readdirSync(staging)) {
      renameSync(join(staging, name), join(directory, name))
      moved.push(name)
    }
  } catch (error) {
    for (const name of moved) rmSync(join(directory, name), { recursive: true })
    throw error
  } finally {
    rmSync(staging, { recursive: true })
  }
}

function writeContent(directory: string, { data, children }: NodeTree): void {
  if (data !== null) writeFileSync(join(directory, valueFileName), data, fileOptions)
  const alike = lookAlikesAmong(children.map(({ path }) => path))
  if (alike !== undefined)
    throw refused(alike[0], "its name differs from another node's only in Unicode normalization")
  for (const child of children) {
    try {
      writeNode(directory, child)
    } catch (cause) {
      const reason = reasonByCode.get((cause as NodeJS.ErrnoException).code)
      throw reason === undefined ? cause : refused(child.path, reason, cause)
    }
  }
}

function writeNode(parent: string, node: NodeTree): void {
  const name = fileNameOf(nameOf(node.path))
  // On Windows, a backslash in a name could lead out of the directory.
  if (name.includes(sep)) throw refused(node.path, `its name contains ${sep}`)
  const file = join(parent, name)
  const isLeaf = node.children.length === 0
  if (isLeaf && node.data !== null) return writeFileSync(file, node.data, fileOptions)
  mkdirSync(file, directoryOptions)
  if (isLeaf) writeFileSync(join(file, keepFileName), '', fileOptions)
  else writeContent(file, node)
}

function refuseAmong(directory: string, names: readonly string[]): void {
  const found = names.find(
    (name) => name === valueFileName || name === stagingName || nodeNameOf(name) !== undefined,
  )
  if (found === undefined) return
  throw new SubtreeError(
    'EXPORT_DIRECTORY_IN_USE',
    `${printableJson(directory)} already contains ${printableJson(found)}. Choose a new or empty directory, or remove its files first.`,
  )
}

function writing(directory: string, work: () => void): void {
  try {
    work()
  } catch (cause) {
    if (cause instanceof SubtreeError) throw cause
    throw new SubtreeError(
      'EXPORT_DIRECTORY_UNWRITABLE',
      `Cannot write to ${printableJson(directory)}: ${reasonOf(cause)}. Check the path, its permissions and the free disk space.`,
      cause,
    )
  }
}

function refused(path: string, reason: string, cause?: unknown): SubtreeError {
  const message = `Cannot export ${path} to a directory: ${reason}. Rename the node, or export to a file with --output.`
  return new SubtreeError('EXPORT_NAME_REFUSED', message, cause)
}
