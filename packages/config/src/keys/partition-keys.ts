/** Keys for partitioning the tree over several consensus groups. */
import { groupCountMax, partitionDefaults } from '@quorate/partition/model/settings'
import { type ConfigKey, integer, keysOf, list, milliseconds, onOff, text } from './config-key.ts'

export const partitionKeys: readonly ConfigKey[] = keysOf('quorum', [
  {
    name: 'quorate.partitions',
    kind: list('comma-separated path patterns, such as /tenants/*'),
    doc: 'Turns on [partitioning](../operations/partitioning.md). Each znode that matches a pattern is the root of a *unit*: a subtree that can move to a *data group*, which has its own leader and log. Use the same `quorate.partitions*` values on all members. The patterns cannot be changed while the tree is partitioned.',
  },
  {
    name: 'quorate.partitions.groups',
    kind: text(`auto, or a number from 0 to ${groupCountMax}`),
    default: String(partitionDefaults.groups),
    doc: 'The number of data groups. With `auto`, the [balancer](partitioning.md#the-balancer) adds and removes groups as the load changes.',
  },
  {
    name: 'quorate.partitions.groupsMax',
    kind: integer(1, groupCountMax),
    default: String(partitionDefaults.groupsMax),
    doc: 'The most data groups that the balancer creates.',
  },
  {
    name: 'quorate.partitions.replicas',
    kind: integer(1, 9),
    default: String(partitionDefaults.replicas),
    doc: 'The number of voters in each data group, if the ensemble is large enough.',
  },
  {
    name: 'quorate.partitions.threads',
    kind: text('auto, true or false'),
    default: 'auto',
    doc: 'Whether each data group runs on a [thread of its own](partitioning.md#threads). With `auto`, it does if the server may use more than two cores. Members may use different values.',
  },
  {
    name: 'quorate.partitions.groupWritesPerSecond',
    kind: integer(1),
    default: String(partitionDefaults.groupWritesPerSecond),
    doc: 'Mean writes per second per data group above which the balancer adds a group.',
  },
  {
    name: 'quorate.partitions.groupNodeCount',
    kind: integer(1),
    default: String(partitionDefaults.groupNodeCount),
    doc: 'Mean number of znodes per data group above which the balancer adds a group.',
  },
  {
    name: 'quorate.partitions.balanceIntervalMs',
    kind: milliseconds(100),
    default: String(partitionDefaults.balanceIntervalMs),
    doc: 'The time between two decisions of the balancer.',
  },
  {
    name: 'quorate.partitions.checkpointIntervalMs',
    kind: milliseconds(50),
    default: String(partitionDefaults.checkpointIntervalMs),
    doc: 'How often the [root group](glossary.md#partitioning) records the log position of every group. A client that reconnects may receive extra watch events for changes made since the last record, and one that takes a session over waits for the next record.',
  },
  {
    name: 'quorate.partitions.requireAdministrator',
    kind: onOff,
    default: 'true',
    doc: 'Whether only an administrator may move a unit, or set a quota in one, which also moves it. With `false`, ACLs decide, and the default ACLs let any client do so. `quorate ensemble` and the test kit set `false`.',
  },
])
