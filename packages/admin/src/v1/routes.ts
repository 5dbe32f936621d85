/** The JSON API. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { shownIdentities } from '@quorate/tree/acl/identity'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { registerAccess } from './access/routes.ts'
import { registerChanges } from './changes/routes.ts'
import { registerSchemaCompilers } from './compiled-schemas.ts'
import { registerEnsemble } from './ensemble/routes.ts'
import { registerServers } from './ensemble/server-routes.ts'
import { JobQueue } from './jobs/job-queue.ts'
import { registerJsonBodies } from './json-bodies.ts'
import { registerOpenApi } from './open-api.ts'
import { registerBackups } from './maintenance/backup-routes.ts'
import { registerReload } from './maintenance/reload-routes.ts'
import { registerMaintenance } from './maintenance/routes.ts'
import { registerSettings } from './maintenance/settings-routes.ts'
import { registerPartitions } from './partitions/routes.ts'
import { serve } from './serve-route.ts'
import { registerTree } from './tree/routes.ts'
import { registerSessions } from './sessions/routes.ts'
import { registerSubtrees } from './subtree/routes.ts'
import { registerTraffic } from './traffic/routes.ts'
import { registerUndo } from './undo/routes.ts'
import { Users } from './users/users.ts'
import { requireUser } from '../access/access.ts'
import { grantsOf, needsGrants } from '../access/grants.ts'

export async function registerV1(app: AdminApp, context: AdminContext): Promise<void> {
  registerSchemaCompilers(app)
  registerJsonBodies(app, context)
  registerOpenApi(app)
  registerIdentity(app, context)
  const users = new Users(context)
  const jobs = new JobQueue()
  registerTree(app, context, users)
  // Fastify runs these hooks in reverse order, so the sessions end before the tree's caches are cleared.
  app.addHook('onClose', () => users.close())
  for (const register of [
    registerChanges,
    registerUndo,
    registerSubtrees,
    registerPartitions,
    registerEnsemble,
    registerServers,
    registerMaintenance,
    registerBackups,
    registerReload,
    registerSettings,
    registerSessions,
    registerTraffic,
    registerAccess,
  ]) {
    // Otherwise Fastify would finish setting up all routes in one iteration.
    await app.after()
    await nextIteration()
    register(app, context, users, jobs)
  }
}

/** Reports who the user is. It opens no session, so logging in works without a quorum. */
function registerIdentity(app: AdminApp, context: AdminContext): void {
  serve(app, 'GET /v1/whoami', (request) => {
    const user = requireUser(request)
    const { identities, isAdministrator } = user
    const superDigest = context.superDigest()
    // The administrator is not a stored user, so a wrong password yields an ordinary digest identity.
    const isPasswordWrong =
      !isAdministrator &&
      identities.some(
        ({ scheme, id }) =>
          scheme === 'digest' && userOf(id) === (superDigest && userOf(superDigest)),
      )
    return {
      identities: shownIdentities(identities),
      isAdministrator,
      ...(isPasswordWrong && { isPasswordWrong }),
      isReadOnly: context.admin.isReadOnly,
      ...(needsGrants(context, user) && { grants: grantsOf(context, user) }),
    }
  })
}

function userOf(digestId: string): string {
  return digestId.split(':', 1)[0]!
}
