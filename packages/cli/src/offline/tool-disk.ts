/** The disk for the offline file tools. They serve no clients, so their fsyncs may block. */
import { LogError } from '@quorate/log'
import { NodeDisk } from '@quorate/server'

export const toolDisk: NodeDisk = new NodeDisk({ chooseSyncMode: () => 'blocking' })

/** An error message that includes the file's path. */
export function problemText(path: string, error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  return error instanceof LogError && error.file !== undefined ? message : `${path}: ${message}`
}
