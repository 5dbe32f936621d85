/** The thread of one export, import or preview. */
import { gunzipSync } from 'node:zlib'
import { ZooKeeperError } from '@quorate/client'
import type { ZooKeeper } from '@quorate/client/core'
import { noProgress, type Reporter } from '@quorate/data-tools/reporting'
import { ExportContent, invalidFile } from '@quorate/data-tools/subtree/export-content'
import { exportSubtree } from '@quorate/data-tools/subtree/export-subtree'
import { previewImport } from '@quorate/data-tools/subtree/import-preview'
import { SubtreeError } from '@quorate/data-tools/subtree/subtree-error'
import { SubtreeImport } from '@quorate/data-tools/subtree/subtree-import'
import { nodeExists } from '@quorate/data-tools/undo/node-states'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { ExportQuery, Import, ImportQuery } from '../contract/subtree.ts'
import { type JobSession, serveJob } from '../jobs/job-session.ts'
import { listOf } from '../jobs/node-list.ts'

interface Limited {
  readonly writes: boolean
  readonly bytesMax: number
  readonly nodeCountMax: number
}

export type ExportJob = ExportQuery & Limited
export type ImportJob = ImportQuery &
  Limited & { readonly file: Uint8Array; readonly isAuthenticated: boolean }

export interface Exported {
  readonly file: Uint8Array
  readonly nodeCount: number
  readonly warnings: readonly string[]
}

type Client = ZooKeeper<'bytes'>

const chunkBytes = 262_144
/** As in `quorate import`. */
const sequenceStepsMax = 1_000_000

const warnings: string[] = []
const reporter: Reporter = {
  say() {},
  warn: (text) => void warnings.push(text),
  startProgress: noProgress,
}

/** The route words this error. */
function tooLarge(): SubtreeError {
  return new SubtreeError('EXPORT_TOO_LARGE', 'The subtree is too large.')
}

async function exportOf(zk: Client, { path, acls = true, bytesMax }: ExportJob): Promise<Exported> {
  const lines: string[] = []
  let bytes = 0
  const options = { root: path, chroot: '', readsAcls: acls, skipsUnreadable: false }
  const nodeCount = await exportSubtree(zk, options, reporter, (line) => {
    bytes += Buffer.byteLength(line) + 1
    if (bytes > bytesMax) throw tooLarge()
    lines.push(line)
  })
  return { file: new TextEncoder().encode(`${lines.join('\n')}\n`), nodeCount, warnings }
}

async function importOf(zk: Client, job: ImportJob & JobSession): Promise<Import> {
  const { path: to, existing = 'fail', requestBytesMax } = job
  const limits = { chroot: '', requestBytesMax, sequenceStepsMax }
  const remedy = 'Fix the cause, and repeat the import.'
  const options = { to, existing, writesAcls: true, isDryRun: !job.writes, remedy, ...limits }
  const subtree = new SubtreeImport(contentOf(job), options, reporter)
  if (subtree.nodeCount > job.nodeCountMax) throw tooLarge()
  // The command would create the parent with an open ACL.
  const parent = parentOf(to)
  if (!(await nodeExists(zk, parent))) throw new ZooKeeperError('NoNode', { path: parent })
  const { created, different, ...counts } = await previewImport(zk, subtree)
  await subtree.run(zk, job.isAuthenticated)
  return {
    ...counts,
    nodeCount: subtree.nodeCount,
    created: listOf(created.map((path) => ({ path }))),
    different: listOf(different),
    warnings,
  }
}

function unzipped(bytes: Buffer, bytesMax: number): Buffer {
  if (bytes.toString('hex', 0, 2) !== '1f8b') return bytes
  try {
    return gunzipSync(bytes, { maxOutputLength: bytesMax })
  } catch (cause) {
    throw cause instanceof RangeError ? tooLarge() : invalidFile('the file', cause)
  }
}

function contentOf({ file, bytesMax }: ImportJob): ExportContent {
  const bytes = unzipped(Buffer.from(file.buffer, file.byteOffset, file.length), bytesMax)
  return new ExportContent('the file', function* chunks() {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
    yield Buffer.alloc(0)
  })
}

await serveJob((zk, job: (ExportJob | ImportJob) & JobSession) =>
  'file' in job ? importOf(zk, job) : exportOf(zk, job),
)
