/** Keys for scaling with load. */
import { type ConfigKey, integer, keysOf, milliseconds, onOff, text } from './config-key.ts'

export const autoscaleKeys: readonly ConfigKey[] = keysOf(
  'quorum',
  [
    {
      name: 'quorate.autoscale.observers',
      kind: text('a range such as 0..4'),
      doc: 'Turns on [autoscaling](../operations/membership.md#scale-with-load): the leader publishes the number of observers that the load needs, within this range. Use the same `quorate.autoscale.*` values on all members.',
    },
    {
      name: 'quorate.autoscale.targetUtilization',
      kind: integer(1, 100),
      default: '60',
      doc: "Percentage of a server's event-loop time that reads should use, on average.",
    },
    {
      name: 'quorate.autoscale.connectionsPerServer',
      kind: integer(1),
      default: '5000',
      doc: 'Average number of client connections per server above which observers are added.',
    },
    {
      name: 'quorate.autoscale.sustainMs',
      kind: milliseconds(600),
      default: '30000',
      doc: 'How long the load must stay high before observers are added.',
    },
    {
      name: 'quorate.autoscale.cooldownMs',
      kind: milliseconds(0),
      default: '300000',
      doc: 'How long the load must stay low before observers are removed.',
    },
    {
      name: 'quorate.autoscale.rebalance',
      kind: onOff,
      default: 'true',
      doc: 'Whether servers gradually close connections so that a new server gets its share of the clients.',
    },
  ],
  { isOfEnsembles: true },
)
