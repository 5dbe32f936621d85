/**
 * Every route of the JSON API, with its schemas. The server checks requests and answers against this table, and the OpenAPI document and
 * the types of the client are derived from it.
 */
import * as z from 'zod'
import * as access from './access.ts'
import { autopilotSchema } from './autopilot.ts'
import { backupListSchema, backupsSchema } from './backups.ts'
import * as changes from './changes.ts'
import { ensembleSchema } from './ensemble.ts'
import { whoAmISchema } from './identity.ts'
import { jobListSchema } from './jobs.ts'
import { lockListSchema, locksQuerySchema } from './locks.ts'
import * as maintenance from './maintenance.ts'
import * as nodes from './nodes.ts'
import * as partitions from './partitions.ts'
import { queryBoolean } from './scalars.ts'
import { searchQuerySchema, searchResultSchema } from './search.ts'
import { seriesQuerySchema, seriesSchema } from './series.ts'
import { serversSchema } from './servers.ts'
import * as sessions from './sessions.ts'
import { serverSettingsSchema } from './settings.ts'
import { exportQuerySchema, importQuerySchema, importSchema } from './subtree.ts'
import { timelineSchema } from './timeline.ts'
import * as traffic from './traffic.ts'
import { treeUsageQuerySchema, treeUsageSchema } from './tree-usage.ts'
import { undoQuerySchema, undoSchema } from './undo.ts'
import { watchBodySchema, watchEventSchema } from './watch.ts'

const dryRunMeaning = 'Only report the effect'
const dryRunInBody = { dryRun: z.boolean().default(false).describe(dryRunMeaning) }
const dryRunInQuery = { dryRun: queryBoolean.default(false).describe(dryRunMeaning) }

/** Describes a stream of events in the OpenAPI document. */
function eventResponse(schema: z.ZodType): object {
  const description = 'Server-sent events. The data of each event has this schema.'
  return { 200: { description, content: { 'text/event-stream': { schema } } } }
}

export const routeTable = {
  'GET /v1/whoami': {
    summary: 'Check the credentials, and list their identities',
    response: { 200: whoAmISchema },
  },

  'GET /v1/node': {
    summary: "Read a node's value, Stat and ACL",
    querystring: nodes.nodeQuerySchema,
    response: { 200: nodes.treeNodeSchema },
  },
  'POST /v1/node': {
    summary: 'Create a node',
    querystring: nodes.createNodeQuerySchema,
    body: nodes.createNodeBodySchema,
    response: { 201: nodes.writtenNodeSchema },
  },
  'PUT /v1/node': {
    summary: "Replace a node's value",
    querystring: nodes.nodeQuerySchema,
    body: nodes.setValueBodySchema,
    response: { 200: nodes.writtenNodeSchema },
  },
  'DELETE /v1/node': {
    summary: 'Delete a node or a subtree',
    querystring: nodes.deleteNodeQuerySchema,
    response: { 200: nodes.deletedNodesSchema },
  },
  'GET /v1/acl': {
    summary: "Read a node's ACL",
    querystring: nodes.nodeQuerySchema,
    response: { 200: nodes.nodeAclSchema },
  },
  'PUT /v1/acl': {
    summary: "Replace a node's ACL",
    querystring: nodes.nodeQuerySchema,
    body: nodes.setAclBodySchema,
    response: { 200: nodes.writtenNodeSchema },
  },
  'GET /v1/children': {
    summary: "List a page of a node's children",
    querystring: nodes.childrenQuerySchema,
    response: { 200: nodes.childrenPageSchema },
  },
  'GET /v1/child-names': {
    summary: "List a page of the names of a node's children, without reading the whole list",
    querystring: nodes.childNamesQuerySchema,
    response: { 200: nodes.childNamesSchema },
  },
  'GET /v1/search': {
    summary: 'Find text in the names or values of a subtree',
    querystring: searchQuerySchema,
    response: { 200: searchResultSchema },
  },
  'GET /v1/locks': {
    summary: 'List the locks of a subtree, with their holders and waiters',
    querystring: locksQuerySchema,
    response: { 200: lockListSchema },
  },
  'GET /v1/jobs': {
    summary: 'List the recent firings of a scheduled job, or the jobs among the children of a node',
    querystring: nodes.nodeQuerySchema,
    response: { 200: jobListSchema },
  },
  'GET /v1/usage': {
    summary: 'Sum up the nodes, bytes, ephemeral nodes and watches of the subtrees of a path',
    querystring: treeUsageQuerySchema,
    response: { 200: treeUsageSchema },
  },
  'POST /v1/watch': {
    summary: 'Stream the latest states of some nodes',
    body: watchBodySchema,
    response: eventResponse(watchEventSchema),
  },

  'GET /v1/changes': {
    summary: 'Stream every change of a node or a subtree, from a cursor',
    querystring: changes.changesQuerySchema,
    headers: changes.changesHeadersSchema,
    response: eventResponse(changes.changeEventSchema),
  },
  'GET /v1/history': {
    summary: "List a page of a node's retained changes, newest first",
    querystring: changes.historyQuerySchema,
    response: { 200: changes.nodeHistorySchema },
  },
  'GET /v1/undo': {
    summary: 'Preview the undo of a delete',
    querystring: undoQuerySchema,
    response: { 200: undoSchema },
  },
  'POST /v1/undo': {
    summary: 'Undo a delete',
    querystring: undoQuerySchema,
    response: { 200: undoSchema },
  },
  'GET /v1/export': {
    summary: 'Download a subtree, as `quorate export` writes it',
    querystring: exportQuerySchema,
  },
  'POST /v1/import': {
    summary: 'Preview or run the import of an export, which is sent as application/octet-stream',
    querystring: importQuerySchema,
    response: { 200: importSchema },
  },

  'GET /v1/partitions': {
    summary:
      "The groups of a partitioned ensemble, the moves in flight and the balancer's decisions",
    response: { 200: partitions.partitionsSchema },
  },
  'GET /v1/partitions/units': {
    summary: 'List a page of the units, with their groups and load',
    querystring: partitions.partitionUnitsQuerySchema,
    response: { 200: partitions.partitionUnitPageSchema },
  },
  'POST /v1/partitions/moves': {
    summary: 'Begin to move a unit to another group',
    body: partitions.partitionMoveBodySchema,
    response: { 200: partitions.partitionPlaceSchema },
  },

  'GET /v1/ensemble': {
    summary: 'The members, with role and lag',
    response: { 200: ensembleSchema },
  },
  'GET /v1/timeline': {
    summary: 'Roles, elections, stalls, deletes and forgotten values',
    response: { 200: timelineSchema },
  },
  'GET /v1/series': {
    summary: 'The load of this server or of the ensemble over the last five minutes',
    querystring: seriesQuerySchema,
    response: { 200: seriesSchema },
  },
  'GET /v1/autopilot': {
    summary: "Autopilot's state and decisions",
    response: { 200: autopilotSchema },
  },
  'GET /v1/servers': {
    summary: 'The version, settings, resources and warnings of each member, and their differences',
    response: { 200: serversSchema },
  },

  'POST /v1/leader/transfer': {
    summary: 'Make another voter the leader, and wait until it serves',
    body: maintenance.transferBodySchema,
    response: { 200: maintenance.transferSchema },
  },
  'GET /v1/drain': {
    summary: "The state of this server's drain",
    response: { 200: maintenance.drainSchema },
  },
  'POST /v1/drain': {
    summary: "Begin to hand over this server's leaderships and move its clients away",
    querystring: maintenance.drainQuerySchema,
    body: maintenance.drainBodySchema,
    response: { 200: maintenance.drainSchema },
  },
  'DELETE /v1/drain': {
    summary: 'End the drain, and accept clients again',
    querystring: maintenance.drainQuerySchema,
    response: { 200: maintenance.drainSchema },
  },
  'GET /v1/backups': {
    summary: 'The backup schedule and the last good backup',
    response: { 200: backupsSchema },
  },
  'GET /v1/backups/list': {
    summary: 'The times that can be restored',
    response: { 200: backupListSchema },
  },
  'POST /v1/backups': {
    summary: 'Take a backup now, and wait until it is verified',
    response: { 200: backupsSchema },
  },
  'POST /v1/reload': {
    summary: 'Make every member read its configuration again',
    response: { 200: maintenance.reloadSchema },
  },
  'GET /v1/settings': {
    summary: "This server's settings, with secrets hidden",
    response: { 200: serverSettingsSchema },
  },

  'GET /v1/sessions': {
    summary: 'Live or recently ended sessions',
    querystring: sessions.sessionsQuerySchema,
    response: { 200: sessions.sessionPageSchema },
  },
  'GET /v1/sessions/:id': {
    summary: 'One session, with its ephemeral nodes and watches, or the cause of its end',
    params: sessions.sessionParamsSchema,
    response: { 200: sessions.sessionDetailSchema },
  },
  'DELETE /v1/sessions/:id': {
    summary: 'End a session as an expiry does, and wait until its ephemeral nodes are deleted',
    params: sessions.sessionParamsSchema,
  },

  'GET /v1/traffic': {
    summary: "The ensemble's busiest clients and paths in the last few seconds",
    querystring: traffic.trafficQuerySchema,
    response: { 200: traffic.trafficSchema },
  },
  'GET /v1/limits': {
    summary: 'The limits, with their current use',
    response: { 200: traffic.limitListSchema },
  },
  'PUT /v1/limits': {
    summary: 'Set or replace the limit of an identity, an address range or a subtree',
    body: traffic.limitChangeSchema,
    response: { 200: traffic.storedLimitSchema },
  },
  'DELETE /v1/limits': {
    summary: 'Remove a limit',
    querystring: traffic.limitSubjectSchema,
    response: { 200: traffic.limitSubjectSchema },
  },

  'GET /v1/access': {
    summary: 'The mode, users, grants and revocations',
    response: { 200: access.accessSchema },
  },
  'GET /v1/access/report': {
    summary: 'What grants refuse, and grants that would allow it',
    response: { 200: access.accessReportSchema },
  },
  'PUT /v1/access/mode': {
    summary: 'Ignore, report or enforce grants',
    body: access.modeSettingSchema.extend(dryRunInBody),
    response: { 200: access.accessChangeSchema },
  },
  'PUT /v1/access/grants': {
    summary: 'Add or replace a grant',
    body: access.grantSettingSchema.extend(dryRunInBody),
    response: { 200: access.accessChangeSchema },
  },
  'DELETE /v1/access/grants': {
    summary: 'Remove a grant',
    querystring: access.grantKeySchema.extend(dryRunInQuery),
    response: { 200: access.accessChangeSchema },
  },
  'POST /v1/access/users': {
    summary: 'Add a user',
    body: access.newUserSchema.extend(dryRunInBody),
    response: { 200: access.accessChangeSchema },
  },
  'PATCH /v1/access/users': {
    summary: "Change a user's password or roles",
    body: access.userChangeSchema.extend(dryRunInBody),
    response: { 200: access.accessChangeSchema },
  },
  'DELETE /v1/access/users': {
    summary: 'Remove and revoke a user',
    querystring: access.userRemovalSchema.extend(dryRunInQuery),
    response: { 200: access.accessChangeSchema },
  },
  'PUT /v1/access/revocations': {
    summary: 'Revoke an identity',
    body: access.revocationSchema.extend(dryRunInBody),
    response: { 200: access.accessChangeSchema },
  },
  'DELETE /v1/access/revocations': {
    summary: 'Lift a revocation',
    querystring: access.revocationKeySchema.extend(dryRunInQuery),
    response: { 200: access.accessChangeSchema },
  },
}
