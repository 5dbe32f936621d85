/** `/v1/traffic` and `/v1/limits`. */
import {
  formatLimits,
  type Limit,
  limitMeasures,
  limitName,
  limitsPath,
  parseLimits,
} from '@quorate/replica/admission/limits'
import { mayUseWord, requireUser } from '../../access/access.ts'
import { isGranted } from '../../access/grants.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { withStraysNamed } from '../client/stray-characters.ts'
import { logRequest } from '../maintenance/routes.ts'
import { type EntryKind, replaceEntry } from '../replacement.ts'
import { serve } from '../serve-route.ts'
import { browsablePrefixes } from '../sessions/partitioned-session.ts'
import { changeSetting, readSetting, type StoredSetting } from '../stored-setting.ts'
import type { Users } from '../users/users.ts'
import { enforcementWarnings, limitsInUse, mergedTraffic, TrafficPoll } from './ensemble-traffic.ts'
import { checkSubject, refuseStrayPath } from './subject-check.ts'

const stored: StoredSetting<readonly Limit[]> = {
  path: limitsPath,
  empty: [],
  parse: parseLimits,
  format: formatLimits,
}

const limitKind: EntryKind<Limit> = {
  keyOf: limitName,
  nameOf: ({ kind }) => `the limit of this ${kind}`,
  isSame: (limit, other) =>
    [...limitMeasures, 'isReportOnly' as const].every((key) => limit[key] === other[key]),
  obstacleOf: ({ kind, subject }) =>
    `The ${kind} ${withStraysNamed(subject)} already has a limit. Change that one instead.`,
}

export function registerTraffic(app: AdminApp, context: AdminContext, users: Users): void {
  const poll = new TrafficPoll()
  serve(app, 'GET /v1/traffic', async (request) => {
    const reports = await poll.read(context.requireParts())
    const user = requireUser(request)
    const traffic = mayUseWord(request, 'wchp')
      ? await mergedTraffic(reports, request.query, (path) => path)
      : await users.use(request, (zk) => {
          const prefixOf = browsablePrefixes(zk)
          return mergedTraffic(reports, request.query, (path) =>
            isGranted(context, user, path) ? prefixOf(path) : '/',
          )
        })
    if (user.isAdministrator) return { ...traffic, isRedacted: false }
    // The name of a limit would reveal the client's identity, or a path that it uses.
    const clients = traffic.clients.map((client) => ({
      ...client,
      identities: [],
      limit: client.limit && client.limit.split(' ', 1)[0]!,
    }))
    return { ...traffic, clients, isRedacted: true }
  })

  const config = { access: 'administrator' } as const
  serve(app, 'GET /v1/limits', { config }, async (request) => {
    const limits = await users.useAsSuperuser(request, (zk) => readSetting(zk, stored))
    return limitsInUse(limits, await poll.read(context.requireParts()))
  })

  serve(app, 'PUT /v1/limits', { config }, async (request) => {
    const { replaces, ...limit } = request.body
    if (limitMeasures.every((measure) => limit[measure] === undefined)) {
      const message = `A limit needs at least one of ${limitMeasures.join(', ')}.`
      throw new HttpError(400, 'LIMIT_INVALID', message)
    }
    let replaced: Limit | undefined
    const subjectWarning = await users.useAsSuperuser(request, async (zk) => {
      if (limit.kind === 'path' && limit.subject !== replaces?.subject)
        await refuseStrayPath(limit.subject, zk, 'LIMIT_INVALID')
      const doubt = await checkSubject(limit, zk, context)
      await changeSetting(zk, stored, (limits) => {
        const result = replaceEntry(limits, limitKind, { entry: limit, replaces })
        replaced = result.replaced
        return result.entries
      })
      return doubt
    })
    // Only a valid subject is logged, because an invalid one may contain a password.
    const earlier = replaced ? ` in place of ${JSON.stringify(replaced)}` : ''
    logRequest(context, request, `set the limit ${JSON.stringify(limit)}${earlier}`)
    const warnings = [
      subjectWarning ?? [],
      await enforcementWarnings(context.requireParts()),
    ].flat()
    return { ...limit, replaced, warning: warnings.join(' ') || undefined }
  })

  serve(app, 'DELETE /v1/limits', { config }, async (request) => {
    const name = limitName(request.query)
    await users.useAsSuperuser(request, (zk) =>
      changeSetting(zk, stored, (limits) => {
        const rest = limits.filter((it) => limitName(it) !== name)
        if (rest.length < limits.length) return rest
        const message = `This ${request.query.kind} has no limit. Name it exactly as the list of limits does.`
        throw new HttpError(404, 'NO_LIMIT', message)
      }),
    )
    logRequest(context, request, `remove the limit ${JSON.stringify(request.query)}`)
    return request.query
  })
}
