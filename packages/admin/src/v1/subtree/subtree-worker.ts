/** The thread of one export, import or preview. */
import { gunzipSync } from 'node:zlib'
import { ZooKeeperError } from '@quorate/client'
import type { ZooKeeper } from '@quorate/client/core'
import { noProgress, type Reporter } from '@quorate/data-tools/reporting'
import { ExportContent, invalidFile } from '@quorate/data-tools/subtree/export-content'
import { type ExportAdvice, exportSubtree } from '@quorate/data-tools/subtree/export-subtree'
import { plainAdvice } from '@quorate/data-tools/subtree/import-advice'
import { SubtreeError } from '@quorate/data-tools/subtree/subtree-error'
import { checkObstacles, SubtreeImport } from '@quorate/data-tools/subtree/subtree-import'
import { noteOf, type SubtreePlan } from '@quorate/data-tools/subtree/subtree-plan'
import { deniedSteps, splitReasonOf } from '@quorate/data-tools/subtree/write-probes'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { ExportQuery, Import, ImportQuery } from '../contract/subtree.ts'
import type { NodeList } from '../contract/undo.ts'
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

/** The console shows these messages, so they name no flag or parameter. */
const advice: ExportAdvice = {
  skip: 'You can leave out the nodes that you may not read',
  masked: 'Sign in as a user who has it, or leave out the ACLs',
}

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

async function exportOf(zk: Client, job: ExportJob): Promise<Exported> {
  const { path, acls = true, skipUnreadable = false, bytesMax } = job
  const lines: string[] = []
  let bytes = 0
  const options = {
    root: path,
    chroot: '',
    readsAcls: acls,
    skipsUnreadable: skipUnreadable,
    advice,
  }
  const nodeCount = await exportSubtree(zk, options, reporter, (line) => {
    bytes += Buffer.byteLength(line) + 1
    if (bytes > bytesMax) throw tooLarge()
    lines.push(line)
  })
  return { file: new TextEncoder().encode(`${lines.join('\n')}\n`), nodeCount, warnings }
}

async function importOf(zk: Client, job: ImportJob & JobSession): Promise<Import> {
  const { path: to, existing = 'fail', requestBytesMax, isAuthenticated } = job
  const limits = { chroot: '', requestBytesMax, sequenceStepsMax }
  const options = { to, existing, writesAcls: true, advice: plainAdvice, ...limits }
  const subtree = new SubtreeImport(contentOf(job), options, reporter)
  if (subtree.nodeCount > job.nodeCountMax) throw tooLarge()
  const plan = await subtree.plan(zk)
  // The command would create the parent with an open ACL.
  const parent = parentOf(to)
  if (plan.live.get(parent) === undefined) throw new ZooKeeperError('NoNode', { path: parent })
  const token = plan.token(job.file)
  if (job.plan !== undefined && job.plan !== token)
    throw new SubtreeError(
      'SUBTREE_CHANGED',
      `Somebody has changed ${to} or a node below it since the preview. Nothing was written. ${plainAdvice.changed}`,
    )
  const ephemerals = plan.ephemeralObstacles()
  const denied = ephemerals.length > 0 ? [] : await deniedSteps(zk, plan)
  const report = { ...reportOf(plan), refused: listOf([...ephemerals, ...denied]) }
  if (job.writes) {
    checkObstacles(denied, new ZooKeeperError('NoAuth'))
    await subtree.run(zk, plan, { isAuthenticated, isApproved: job.plan !== undefined })
  } else {
    const reason = await splitReasonOf(zk, plan, limits)
    if (reason !== undefined)
      warnings.push(`This is not one transaction, because ${reason}. Readers can see a part of it.`)
  }
  return { ...report, nodeCount: subtree.nodeCount, warnings, plan: token }
}

function reportOf(plan: SubtreePlan): Omit<Import, 'nodeCount' | 'refused' | 'warnings' | 'plan'> {
  const created: NodeList['first'] = []
  const different: NodeList['first'] = []
  const counts = { unchangedCount: 0, openCount: 0, valueBytes: 0 }
  for (const step of plan.steps()) {
    if (step.action === 'delete' || step.node.isAncestor) continue
    const { path, node } = step
    counts.valueBytes += node.data?.length ?? 0
    if (step.action === 'create') {
      created.push({ path })
      if (node.acl === undefined) counts.openCount++
    } else if (step.changes.length > 0) different.push({ path, note: noteOf(step) })
    else counts.unchangedCount++
  }
  return { ...counts, created: listOf(created), different: listOf(different) }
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
