/** The `deleteall` command. */
import { type DeleteProgress, ZooKeeperError } from '@quorate/client'
import type { Progress } from '@quorate/data-tools/reporting'
import { startProgress } from '../../terminal/progress.ts'
import type { Client, Command } from '../command.ts'
import { CommandError } from '../command-error.ts'
import { errorText } from '../error-text.ts'
import { checkPath } from '../path-check.ts'

/** Compatibility: zkCli's deleteall succeeds silently when a permission is missing. This command reports the error and fails. */
export const deleteAll: Command = {
  name: 'deleteall',
  usage: 'path [-b batch size]',
  options: { values: ['b'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const path = checkPath(invocation.arguments[0]!)
    const batchSize = Math.max(1, invocation.integer('b', { kind: 'int' }) ?? 1000)
    const client = context.client()
    const progress = startProgress(`Deleting ${path}`)
    // Watch events and connection notices are printed while the command runs.
    const listening = [
      client.on('change', () => progress.clear()),
      client.on('state', () => progress.clear()),
    ]
    try {
      await deleteTree(client, path, { batchSize }, progress)
    } catch (error) {
      if (error instanceof ZooKeeperError && error.op !== 'multi') throw error
      throw new CommandError(`Failed to delete some node(s) in the subtree!\n${errorText(error)}`)
    } finally {
      progress.end()
      for (const stop of listening) stop()
    }
  },
}

/** A server closes the connection when a transaction exceeds its `jute.maxbuffer`, so a lost batch is retried with smaller ones. */
export async function deleteTree(
  client: Client,
  path: string,
  {
    batchSize: firstBatchSize,
    version = -1,
  }: { readonly batchSize: number; readonly version?: number },
  progress: Progress,
): Promise<void> {
  const onProgress = ({ found, deleted }: DeleteProgress): void =>
    progress.update(
      deleted === 0
        ? { done: found, unit: 'nodes found' }
        : { done: deleted, total: found, unit: 'nodes' },
    )
  for (let batchSize = firstBatchSize; ; batchSize = Math.ceil(batchSize / 10)) {
    try {
      return await client.delete(path, { recursive: true, version, batchSize, onProgress })
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      // The batch whose reply was lost may have been the last one.
      if (batchSize < firstBatchSize && error.code === 'NoNode' && error.path === path) return
      if (batchSize === 1 || error.code !== 'ConnectionLoss' || error.op !== 'multi') throw error
    }
  }
}
