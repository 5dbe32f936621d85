/**
 * Nodes and their ACLs. A path is always the query parameter `path`, so that no character in it has a meaning in the URL.
 *
 *     GET    /v1/node      NodeQuery                   -> TreeNode
 *     POST   /v1/node      NodeQuery, CreateNodeBody   -> WrittenNode (201)
 *     PUT    /v1/node      NodeQuery, SetValueBody     -> WrittenNode
 *     DELETE /v1/node      DeleteNodeQuery             -> DeletedNodes
 *     GET    /v1/acl       NodeQuery                   -> NodeAcl
 *     PUT    /v1/acl       NodeQuery, SetAclBody       -> WrittenNode
 *     GET    /v1/children  ChildrenQuery               -> ChildrenPage
 *     GET    /v1/child-names  ChildNamesQuery          -> ChildNames
 */
import * as z from 'zod'
import { pathSchema, queryBoolean, queryInteger, sessionIdSchema, zxidSchema } from './scalars.ts'

const childrenPerPageMax = 1000
export const childNamesPerPageMax = 10_000
export const deletedDescendantsMax = 10_000
const versionMin = -(2 ** 31)
const versionMax = 2 ** 31 - 1

export const valueSchema = z
  .discriminatedUnion('encoding', [
    z.strictObject({
      encoding: z.literal('utf8'),
      data: z.string().refine((text) => text.isWellFormed(), 'the text has an unpaired surrogate'),
    }),
    z.strictObject({ encoding: z.literal('base64'), data: z.base64() }),
  ])
  .nullable()
  .describe('Text, binary data, or null for a node without data. Null differs from empty text.')
export type NodeValue = z.infer<typeof valueSchema>

export const statSchema = z.object({
  czxid: zxidSchema,
  mzxid: zxidSchema,
  pzxid: zxidSchema,
  ctime: z.number().describe('Milliseconds since 1970'),
  mtime: z.number().describe('Milliseconds since 1970'),
  version: z.int(),
  cversion: z.int(),
  aversion: z.int(),
  ephemeralOwner: sessionIdSchema.nullable().describe('Null unless the node is ephemeral'),
  dataLength: z.int(),
  numChildren: z.int(),
})
export type NodeStat = z.infer<typeof statSchema>

export const permissionSchema = z.enum(['read', 'write', 'create', 'delete', 'admin'])
export type Permission = z.infer<typeof permissionSchema>

export const aclEntrySchema = z.strictObject({
  scheme: z.string(),
  id: z.string(),
  permissions: z.array(permissionSchema),
})
export type AclEntry = z.infer<typeof aclEntrySchema>

/** What the user can see of a node. `stat` is null unless the node is readable. */
export const nodeStateSchema = z.object({
  state: z.enum(['readable', 'denied', 'missing']),
  stat: statSchema.nullable(),
})
export type NodeState = z.infer<typeof nodeStateSchema>

export const nodeQuerySchema = z.strictObject({ path: pathSchema })

export const treeNodeSchema = z.object({
  path: z.string(),
  value: valueSchema,
  stat: statSchema,
  acl: z.array(aclEntrySchema),
  descendantCount: z.int(),
})
export type TreeNode = z.infer<typeof treeNodeSchema>

export const nodeAclSchema = z.object({
  path: z.string(),
  acl: z.array(aclEntrySchema),
  stat: statSchema,
})
export type NodeAcl = z.infer<typeof nodeAclSchema>

export const writtenNodeSchema = z.object({ path: z.string(), stat: statSchema })
export type WrittenNode = z.infer<typeof writtenNodeSchema>

/** The path of a sequential node may end with a slash, so the client validates it. */
export const createNodeQuerySchema = z.strictObject({
  path: z.string().describe('The path of the new node, or the prefix of a sequential node'),
})

export const createNodeBodySchema = z.strictObject({
  value: valueSchema.default(null),
  acl: z.array(aclEntrySchema).min(1).optional().describe('Default: all permissions for anyone'),
  sequential: z.boolean().default(false),
  container: z.boolean().default(false),
  ttlMs: z.int().min(1).optional(),
  createParents: z.boolean().default(false),
  version: z.int32().optional().describe('The stat.version of a restored node. Default: 0'),
})
export type CreateNodeBody = z.input<typeof createNodeBodySchema>

const expectedVersion = z.int().min(versionMin).max(versionMax)
const expectedCzxid = zxidSchema
  .optional()
  .describe('The expected stat.czxid. It detects a node that was deleted and created again.')

export const setValueBodySchema = z.strictObject({
  value: valueSchema,
  version: expectedVersion.describe('The expected stat.version, or -1 for any'),
  czxid: expectedCzxid,
})
export type SetValueBody = z.input<typeof setValueBodySchema>

export const setAclBodySchema = z.strictObject({
  acl: z.array(aclEntrySchema).min(1),
  aversion: expectedVersion.describe('The expected stat.aversion, or -1 for any'),
  czxid: expectedCzxid,
})
export type SetAclBody = z.input<typeof setAclBodySchema>

export const deleteNodeQuerySchema = z.strictObject({
  path: pathSchema,
  version: queryInteger(versionMin, versionMax).describe(
    'The expected stat.version, or -1 for any',
  ),
  czxid: expectedCzxid,
  recursive: queryBoolean.optional(),
  descendantsMax: queryInteger(0, deletedDescendantsMax)
    .optional()
    .describe('A recursive delete is refused if the node has more descendants. Default: 10000'),
})
export type DeleteNodeQuery = z.infer<typeof deleteNodeQuerySchema>

export const deletedNodesSchema = z.object({ path: z.string(), deletedCount: z.int() })
export type DeletedNodes = z.infer<typeof deletedNodesSchema>

export const childrenQuerySchema = z.strictObject({
  path: pathSchema,
  filter: z.string().max(256).optional().describe('Text that a name must contain, in any case'),
  order: z.enum(['asc', 'desc']).optional().describe('By name. Default: asc'),
  after: z.string().optional().describe('Starts after this name, which need not exist'),
  offset: queryInteger(0, versionMax).optional().describe('Children to skip. Default: 0'),
  limit: queryInteger(1, childrenPerPageMax).optional().describe('Default: 200'),
})
export type ChildrenQuery = z.infer<typeof childrenQuerySchema>

export const childSchema = nodeStateSchema.extend({ name: z.string() })
export type Child = z.infer<typeof childSchema>

export const childrenPageSchema = z.object({
  path: z.string(),
  stat: statSchema.describe('The current Stat of the parent'),
  total: z.int().describe('The number of children that match the filter'),
  offset: z.int().describe('The position of the first child of this page among them'),
  children: z.array(childSchema),
  next: z.string().nullable().describe('The value of `after` for the next page, if there is one'),
  isStale: z.boolean().describe('Whether a long list has changed since it was read, up to 5 s ago'),
})
export type ChildrenPage = z.infer<typeof childrenPageSchema>

export const childNamesQuerySchema = z.strictObject({
  path: pathSchema,
  after: z.string().optional().describe('Starts after this name, which need not exist'),
  limit: queryInteger(1, childNamesPerPageMax).optional().describe('Default: 1000'),
})
export type ChildNamesQuery = z.infer<typeof childNamesQuerySchema>

export const childNamesSchema = z.object({
  path: z.string(),
  stat: statSchema.describe('The current Stat of the parent'),
  names: z.array(z.string()).describe('In ascending order'),
  next: z.string().nullable().describe('The value of `after` for the next page, if there is one'),
})
export type ChildNames = z.infer<typeof childNamesSchema>
