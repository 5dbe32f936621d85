/** Turns the text of a search into a test of sessions. It finds only what the user may see. */
import { pathProblem } from '@quorate/protocol/client/path'
import {
  matchesSearch,
  type SessionSearch,
} from '@quorate/server/features/diagnosis/session-reports'
import type { FastifyRequest } from 'fastify'
import { requireGrants, requireUser } from '../../access/access.ts'
import type { Session } from '../contract/sessions.ts'
import { limited } from '../limited.ts'
import { SubtreeScan } from '../tree/subtree-scan.ts'
import { treeError } from '../tree/tree-error.ts'
import type { UserClient } from '../users/user-client.ts'
import type { Users } from '../users/users.ts'

export interface SessionFilter {
  readonly matches: (session: Session) => boolean
  /** Undefined in a search for a path. */
  readonly search?: SessionSearch
  /** Whether some nodes below the path were not read. */
  readonly isPartial: boolean
}

const scansMax = 4
/** Enough for a parent with 100,000 children and its surroundings. */
const scanLimits = { nodesMax: 200_000, durationMs: 15_000 }

export function sessionFilter(
  users: Users,
): (request: FastifyRequest, text: string) => Promise<SessionFilter> {
  const scan = limited(scansMax, 'searches')
  return async (request, text) => {
    if (!text.startsWith('/'))
      return textFilter({ text, seesUsers: requireUser(request).isAdministrator })
    const path = text.replace(/(?<=.)\/$/, '')
    const problem = pathProblem(path)
    if (problem !== undefined)
      throw treeError('BAD_ARGUMENTS', `The path is invalid because ${problem}.`)
    requireGrants(request, path)
    return await users.use(request, (zk) => scan(() => ownerFilter(zk, path)))
  }
}

function textFilter(search: SessionSearch): SessionFilter {
  return {
    search,
    isPartial: false,
    matches: ({ id, clientAddress, user, identities }) =>
      matchesSearch(search, id, { address: clientAddress ?? '', user, identities }),
  }
}

async function ownerFilter(zk: UserClient, path: string): Promise<SessionFilter> {
  const owners = new Set<bigint>()
  const { stoppedBy, deniedCount } = await new SubtreeScan(
    zk,
    {
      isFull: () => false,
      children: () => Promise.resolve(),
      nodes(nodes) {
        for (const { stat } of nodes) owners.add(stat.ephemeralOwner)
        return Promise.resolve()
      },
    },
    scanLimits,
  ).run(path)
  return {
    isPartial: stoppedBy !== null || deniedCount > 0,
    matches: ({ id }) => owners.has(BigInt(id)),
  }
}
