/** The stored form of the registry: one JSON object with a `format` field. */
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { ClusterError } from '../cluster-error.ts'
import type { RegistryState } from './registry-state.ts'
import { count, label } from '../json-schemas.ts'

/** Servers let only a superuser write to this node and below it. */
export const clusterPath = '/zookeeper/cluster'
export const registryPath = '/zookeeper/cluster/registry'
const registryFormat = 1

const schemaByField: Record<keyof RegistryState, v.GenericSchema> = {
  clusterId: label,
  members: v.array(
    v.object({
      id: count,
      uuid: v.optional(label),
      zone: v.optional(label),
      isObserverOnly: v.optional(v.boolean()),
      hasAgent: v.optional(v.boolean()),
      isReplaced: v.optional(v.boolean()),
      state: v.picklist(['joining', 'active', 'leaving']),
    }),
  ),
  retired: v.array(v.object({ id: count, uuid: v.optional(label) })),
  founders: v.optional(v.array(v.string())),
  isGrowing: v.optional(v.boolean()),
  wantedObservers: v.optional(count),
  decisions: v.array(
    v.object({
      atMs: v.pipe(v.number(), v.finite()),
      action: v.string(),
      serverId: v.optional(count),
      reason: v.string(),
    }),
  ),
}

export function formatRegistry(state: RegistryState): string {
  return JSON.stringify({ format: registryFormat, ...state })
}

/**
 * Unknown fields are kept, so that a later release can add some without a new format.
 * @throws ClusterError REGISTRY_UNREADABLE
 */
export function parseRegistry(text: string): RegistryState {
  const value = parseJson(text)
  if (value === undefined) throw damaged('it is not JSON')
  if (!v.is(v.object({ format: count }), value)) throw damaged('it has no format version')
  const { format, ...state } = value as Record<string, unknown>
  if (format !== registryFormat) {
    throw new ClusterError(
      'REGISTRY_UNREADABLE',
      `${registryPath} has format ${format as number}, but this release reads only format ${registryFormat}. Upgrade this server.`,
    )
  }
  for (const [name, schema] of Object.entries(schemaByField)) {
    if (!v.is(schema, state[name])) throw damaged(`its field "${name}" is invalid`)
  }
  return state as unknown as RegistryState
}

function damaged(found: string): ClusterError {
  return new ClusterError(
    'REGISTRY_UNREADABLE',
    `Cannot read ${registryPath}: ${found}. As the superuser, correct the node, or delete it so that the leader creates a new one.`,
  )
}
