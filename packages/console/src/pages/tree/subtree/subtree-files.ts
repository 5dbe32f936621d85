/** Transfers the files of `quorate export`. */
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { ExportQuery, Import, ImportQuery } from '@quorate/admin/v1/contract/subtree'
import { request, requestStream } from '../../../api/request.ts'

export interface ExportedFile {
  readonly file: Blob
  readonly nodeCount: number
  readonly warnings: readonly string[]
}

/** The server's limit. A larger file is refused before its upload. */
const bytesMax = 32 * 1_048_576
const timeoutMs = 3_600_000
/** The head of a file names its root. */
const headBytes = 65_536

export async function exportFile(query: ExportQuery, signal: AbortSignal): Promise<ExportedFile> {
  const response = await requestStream('GET /v1/export', { query, signal })
  const file = await response.blob().catch(() => {
    signal.throwIfAborted()
    throw new ApiError(0, 'SERVER_UNREACHABLE', 'The download was interrupted.')
  })
  const { headers } = response
  const warnings = JSON.parse(headers.get('quorate-warnings') ?? '[]') as string[]
  return { file, nodeCount: Number(headers.get('quorate-node-count')), warnings }
}

export async function importFile(
  file: Blob,
  query: ImportQuery,
  signal?: AbortSignal,
): Promise<Import> {
  if (file.size > bytesMax)
    throw new ApiError(413, 'TOO_LARGE', 'The file has more than 32 MiB. Use "quorate import".')
  return await request('POST /v1/import', { query, body: file, timeoutMs, signal })
}

/** The path from which the file was exported, if its start shows that. */
export async function rootOf(file: Blob): Promise<string | undefined> {
  try {
    const quoted = /"root"\s*:\s*("(?:[^"\\]|\\.)*")/.exec(await file.slice(0, headBytes).text())
    return quoted === null ? undefined : (JSON.parse(quoted[1]!) as string)
  } catch {
    // The server explains what is wrong with the file.
    return undefined
  }
}

export function download(file: Blob, name: string): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(file)
  link.download = name
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000)
}
