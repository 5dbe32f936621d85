/** Downloads a snapshot from an admin server. */
import { type Answer, errorIn } from '@quorate/admin/v1/client/api-client'
import { reasonOf } from '@quorate/data-tools/reporting'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { askCommand } from '../connection/admin-api.ts'
import { startProgress } from '../terminal/progress.ts'
import {
  addressAdvice,
  type AdminRequest,
  denialAdvice,
  loginAdviceAfter,
  readAnswer,
  send,
} from '../connection/admin-request.ts'
import { DataToolError } from './data-tool-error.ts'
import type { PrivateFile } from './private-file.ts'

const adviceByStatus: Readonly<Record<number, string>> = {
  403: denialAdvice,
  429: 'The server allows one snapshot per admin.rateLimiterIntervalInMS. Wait, or use another server.',
}

/**
 * @returns the zxid that the server states, and the size of the snapshot
 * @throws DataToolError
 */
export async function downloadSnapshot(
  download: AdminRequest,
  file: PrivateFile,
): Promise<{ readonly zxid: Zxid; readonly bytes: number }> {
  const progress = startProgress('Downloading')
  try {
    const response = await send(download)
    const zxid = Number(response.headers['last_zxid'])
    if (response.statusCode !== 200 || !Number.isSafeInteger(zxid))
      throw refusal(download.url, await readAnswer(response), 'sent no snapshot')
    const total = Number(response.headers['snapshot_size']) || undefined
    let bytes = 0
    for await (const chunk of response as AsyncIterable<Buffer>) {
      file.write(chunk)
      bytes += chunk.length
      progress.update({ done: bytes, total, unit: 'bytes' })
    }
    // A snapshot that is cut off between two of its sections still has valid checksums.
    if (total !== undefined && bytes !== total)
      throw new Error(`received ${bytes} of ${total} bytes`)
    return { zxid, bytes }
  } catch (cause) {
    if (cause instanceof DataToolError) throw cause
    throw new DataToolError(
      'SERVER_UNREACHABLE',
      `Cannot download ${download.url.href}: ${reasonOf(cause)}. ${addressAdvice}`,
      cause,
    )
  } finally {
    progress.end()
  }
}

/**
 * Runs a command that sends no snapshot.
 * @throws DataToolError
 */
export async function postCommand(request: AdminRequest): Promise<void> {
  const answer = await askCommand({ ...request, method: 'POST' })
  if (answer.status !== 200) throw refusal(request.url, answer, 'refused the command')
}

function refusal(url: URL, answer: Answer, what: string): DataToolError {
  const { status } = answer
  const reason = errorIn(answer)
  const advice = status === 401 ? loginAdviceAfter(reason) : adviceByStatus[status]
  const parts = [`${url.href} ${what} (HTTP ${status}).`, reason, advice]
  return new DataToolError('SNAPSHOT_DENIED', parts.filter(Boolean).join(' '), { status })
}
