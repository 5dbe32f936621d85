/** Validates all of an export, and then yields its nodes, for which a large one is read again. It is UTF-8 or, with a byte order mark, UTF-16. */
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { type Progress, reasonOf } from '../reporting.ts'
import {
  type ExportedNode,
  fieldsOf,
  formatName,
  formatVersion,
  nodeCountMax,
  nodeFromJson,
} from './export-format.ts'
import { type JsonPiece, JsonSplitter } from './json-splitter.ts'
import { SubtreeError } from './subtree-error.ts'

export interface Outline {
  readonly root: string
  readonly version: number
  /** Every path, with the number of its children. */
  readonly childCountByPath: ReadonlyMap<string, number>
}

/** Reads the uncompressed content from its start. The last chunk is empty, and each is valid only until the next. */
export type ReadChunks = (progress: Progress | undefined) => Iterable<Buffer>

/** The nodes of an export up to this size stay in memory. */
const keptBytesMax = 64 * 1_048_576
/** An estimate of the memory for a node without its text. */
const nodeBytes = 256

/** @param name what messages call the file */
export function invalidFile(name: string, cause: unknown): SubtreeError {
  const message = `Cannot import ${name}: ${reasonOf(cause)}. Nothing was written.`
  return new SubtreeError('IMPORT_FILE_INVALID', message, cause)
}

export class ExportContent {
  readonly #name: string
  readonly #chunks: ReadChunks
  #kept: readonly ExportedNode[] | undefined

  /** @param name what messages call the file */
  constructor(name: string, chunks: ReadChunks) {
    this.#name = name
    this.#chunks = chunks
  }

  /**
   * @param check throws if a node cannot be imported
   * @throws SubtreeError IMPORT_FILE_INVALID
   */
  validate(check: (node: ExportedNode, root: string) => void, progress: Progress): Outline {
    try {
      return this.#validate(check, progress)
    } catch (cause) {
      throw invalidFile(this.#name, cause)
    } finally {
      progress.end()
    }
  }

  *nodes(): Generator<ExportedNode> {
    if (this.#kept !== undefined) yield* this.#kept
    else
      for (const { text } of this.#pieces(new JsonSplitter())) yield nodeFromJson(JSON.parse(text))
  }

  #validate(check: (node: ExportedNode, root: string) => void, progress: Progress): Outline {
    const splitter = new JsonSplitter()
    const childCountByPath = new Map<string, number>()
    let first: string | undefined
    let kept: ExportedNode[] | undefined = []
    let keptBytes = 0
    // The version may follow the nodes, and an unknown version explains any problem with them.
    let problem: Error | undefined
    for (const { text, line } of this.#pieces(splitter, progress)) {
      if (problem !== undefined) continue
      if (childCountByPath.size === nodeCountMax)
        throw new Error(`it has more than ${nodeCountMax} nodes`)
      try {
        const node = nodeFromJson(parseJson(text))
        addPath(childCountByPath, node.path)
        check(node, (first ??= node.path))
        if ((keptBytes += nodeBytes + text.length) > keptBytesMax) kept = undefined
        kept?.push(node)
      } catch (error) {
        problem = new Error(`in the node on line ${line}, ${reasonOf(error)}`)
      }
    }
    const { root, version } = headOf(parseJson(splitter.end()), splitter.runCount)
    if (problem !== undefined) throw problem
    if (first !== root) throw new Error(`the first node is ${first}, but the root is ${root}`)
    this.#kept = kept
    return { root, version, childCountByPath }
  }

  *#pieces(splitter: JsonSplitter, progress?: Progress): Generator<JsonPiece> {
    let decoder: InstanceType<typeof TextDecoder> | undefined
    for (const chunk of this.#chunks(progress)) {
      const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[chunk.toString('hex', 0, 2)]
      decoder ??= new TextDecoder(encoding ?? 'utf-8', { fatal: true })
      yield* splitter.push(decoder.decode(chunk, { stream: chunk.length > 0 }))
    }
  }
}

/** The messages of `JSON.parse` quote the input, which may be a secret value. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new Error('the text is not valid JSON', { cause })
  }
}

function addPath(childCountByPath: Map<string, number>, path: string): void {
  if (childCountByPath.has(path)) throw new Error(`${path} appears twice`)
  if (childCountByPath.size > 0) {
    const parent = parentOf(path)
    if (!childCountByPath.has(parent)) throw new Error(`${path} does not follow its parent`)
    childCountByPath.set(parent, childCountByPath.get(parent)! + 1)
  }
  childCountByPath.set(path, 0)
}

function headOf(frame: unknown, runCount: number): Pick<Outline, 'root' | 'version'> {
  const { format, version } = (frame ?? {}) as Record<string, unknown>
  if (format !== formatName)
    throw new Error(`it lacks "format": "${formatName}", so it is not an export`)
  if (version !== 1 && version !== 2 && version !== formatVersion)
    throw new Error(
      `its version is ${JSON.stringify(version)?.slice(0, 20)}, and this Quorate reads versions 1 to ${formatVersion}`,
    )
  const { root, nodes } = fieldsOf(frame, ['format', 'version', 'root', 'nodes'])
  if (runCount !== 1 || JSON.stringify(nodes) !== '[{}]')
    throw new Error('"nodes" must be one list of objects, starting with the root')
  return { root: checkedPath('root', root), version }
}
