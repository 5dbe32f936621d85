/** Reads and changes the znode of the limits. Every change is a compare-and-set. */
import { readAcl } from '@quorate/client'
import {
  formatLimits,
  type Limit,
  LimitsError,
  limitsPath,
  parseLimits,
} from '@quorate/replica/internal'
import { HttpError } from '../../http-error.ts'
import { hasCode } from '../tree/tree-error.ts'
import type { UserClient } from '../users/user-client.ts'

const parentPath = limitsPath.slice(0, limitsPath.lastIndexOf('/'))
const asText = { codec: 'utf8' } as const

/** @throws HttpError LIMITS_UNREADABLE; ZooKeeperError */
export async function readLimits(zk: UserClient): Promise<Limit[]> {
  try {
    return parseLimits(await zk.get(limitsPath, asText))
  } catch (error) {
    if (hasCode(error, 'NoNode')) return []
    throw translated(error)
  }
}

/**
 * Applies `change`, again after each concurrent write.
 * @throws HttpError LIMIT_INVALID, LIMITS_UNREADABLE or what `change` throws; ZooKeeperError
 */
export async function changeLimits(
  zk: UserClient,
  change: (limits: readonly Limit[]) => readonly Limit[],
): Promise<void> {
  try {
    await zk.sync('/zookeeper')
    if ((await zk.exists(limitsPath)) === null) {
      // A change that is refused creates nothing.
      formatLimits(change([]))
      await ensure(zk, parentPath, '')
      await ensure(zk, limitsPath, formatLimits([]))
    }
    await zk.update(limitsPath, (text) => formatLimits(change(parseLimits(text))), asText)
  } catch (error) {
    throw translated(error)
  }
}

async function ensure(zk: UserClient, path: string, text: string): Promise<void> {
  try {
    await zk.create(path, text, { ...asText, acl: readAcl })
  } catch (error) {
    if (!hasCode(error, 'NodeExists')) throw error
  }
}

function translated(cause: unknown): unknown {
  if (!(cause instanceof LimitsError)) return cause
  const status = cause.code === 'LIMIT_INVALID' ? 400 : 409
  return new HttpError(status, cause.code, cause.message, { cause })
}
