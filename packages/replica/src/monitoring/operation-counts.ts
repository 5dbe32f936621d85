/**
 * The answered requests of each operation, as Apache ZooKeeper counts them after 3.9. `srst` does not reset them.
 *
 * Compatibility: a write that fails or is refused counts too. Apache ZooKeeper counts a failed read, but not a failed write.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { counter, type Metric, type MetricSet, metricSet } from './metric-set.ts'

const allTypes: readonly number[] = Object.values(OpCode)
const typeMin = Math.min(...allTypes)
const typeCount = Math.max(...allTypes) - typeMin + 1
const requestTypes = allTypes.filter((type) => type !== OpCode.auth && type !== OpCode.sasl)

export class OperationCounts {
  readonly #counts = new Float64Array(typeCount)

  /** @param type comes from a client, and may be any number */
  record(type: number): void {
    const index = type - typeMin
    if (index >= 0 && index < typeCount) this.#counts[index]!++
  }

  sumOf(types: readonly number[]): number {
    return types.reduce((sum, type) => sum + this.#counts[type - typeMin]!, 0)
  }
}

function requests(name: string, what: string, ...types: number[]): Metric<OperationCounts> {
  return counter(`op_count_${name}`, `Requests ${what}.`, (counts) => counts.sumOf(types))
}

// prettier-ignore
export const operationMetrics: MetricSet<OperationCounts> = metricSet([
  requests('total', "of this server's clients, including failed ones and extensions, but not logins", ...requestTypes),
  requests('add_watch', 'to add a persistent watch', OpCode.addWatch),
  requests('check', 'to check a version outside a multi', OpCode.check),
  requests('check_watches', 'to check for a watch', OpCode.checkWatches),
  requests('close_session', 'to close a session', OpCode.closeSession),
  requests('create', 'to create a node', OpCode.create, OpCode.create2, OpCode.createContainer, OpCode.createTTL),
  requests('create_session', 'to open a new session', OpCode.createSession),
  requests('delete', 'to delete a node', OpCode.delete, OpCode.deleteContainer),
  requests('exists', "for a node's stat", OpCode.exists),
  requests('get_acl', "for a node's ACL", OpCode.getACL),
  requests('get_all_children_number', 'to count the descendants of a node', OpCode.getAllChildrenNumber),
  requests('get_children', "for a node's children", OpCode.getChildren, OpCode.getChildren2),
  requests('get_data', "for a node's value", OpCode.getData),
  requests('get_ephemerals', "for a session's ephemeral nodes", OpCode.getEphemerals),
  requests('multi', 'with several writes, which are not counted separately', OpCode.multi),
  requests('multi_read', 'with several reads, which are not counted separately', OpCode.multiRead),
  requests('ping', 'that keep a session alive', OpCode.ping),
  requests('reconfig', 'to change the membership', OpCode.reconfig),
  requests('remove_watches', 'to remove a watch', OpCode.removeWatches),
  requests('set_acl', "to set a node's ACL", OpCode.setACL),
  requests('set_data', "to set a node's value", OpCode.setData),
  requests('set_watches', 'to restore watches after a reconnection', OpCode.setWatches, OpCode.setWatches2),
  requests('sync', 'to catch up with the leader', OpCode.sync),
  requests('who_am_i', "for a client's identities", OpCode.whoAmI),
])
