import { constants } from 'node:os'

const quotaText = 'disk quota exceeded'

/** Whether an error, or one of its causes, reports a full disk or an exceeded disk quota. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const { code } = error as NodeJS.ErrnoException
  return code === 'ENOSPC' || isQuotaExceeded(error) || isDiskFull(error.cause)
}

/** The message of a disk error. Node describes an exceeded quota only as an unknown error, so this names it. */
export function describeDiskError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error.message.includes(quotaText)) return error.message
  for (let cause: unknown = error; cause instanceof Error; cause = cause.cause)
    if (isQuotaExceeded(cause)) return `${quotaText} (${error.message})`
  return error.message
}

/** libuv has no name for EDQUOT, so Node reports only its number. */
function isQuotaExceeded({ code, errno }: NodeJS.ErrnoException): boolean {
  return code === 'EDQUOT' || errno === -constants.errno.EDQUOT
}

/** The unit of the counts of `statfs`. `bsize` is the preferred size of a write, but older versions of Node report nothing else. */
export function blockBytesOf(stats: { readonly bsize: number; readonly frsize?: number }): number {
  return stats.frsize || stats.bsize
}
