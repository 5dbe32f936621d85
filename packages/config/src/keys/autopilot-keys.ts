/** Keys of autopilot, which chooses the voters of an ensemble. */
import { type ConfigKey, integer, keysOf, milliseconds, onOff, text } from './config-key.ts'

export const autopilotKeys: readonly ConfigKey[] = keysOf(
  'quorum',
  [
    {
      name: 'quorate.autopilot',
      kind: onOff,
      default: 'false',
      doc: 'Turns on [autopilot](membership.md#autopilot): the leader promotes observers and replaces dead voters. Set it on every member.',
    },
    {
      name: 'quorate.autopilot.voters',
      kind: integer(1, 9),
      default: '3',
      doc: 'The number of voters that autopilot keeps. Other members become observers.',
    },
    {
      name: 'quorate.autopilot.stableAfterMs',
      kind: milliseconds(0),
      default: '10000',
      doc: 'How long an observer must stay caught up before autopilot promotes it.',
    },
    {
      name: 'quorate.autopilot.deadAfterMs',
      kind: milliseconds(1),
      default: '300000',
      doc: 'How long a voter must be unresponsive or lagging before autopilot replaces it with an observer.',
    },
    {
      name: 'quorate.autopilot.removeAfterMs',
      kind: milliseconds(1),
      doc: 'How long an observer must be silent before autopilot removes it. Default: twice `quorate.autopilot.deadAfterMs`.',
    },
    {
      name: 'quorate.zone',
      kind: text('1 to 63 letters, digits, dots, hyphens and underscores'),
      doc: 'The failure domain of this server, such as a rack or an availability zone. Autopilot spreads the voters over the zones, and [ClickHouse](../guides/clickhouse.md) can prefer a server in its own.',
    },
    {
      name: 'quorate.leaderZone',
      kind: text('the `quorate.zone` of some voters'),
      doc: 'The zone in which the leader should be. A voter there [takes over](membership.md#the-preferred-leader) once it has been healthy and in sync for 15 ticks. Give every member the same value.',
    },
  ],
  { isOfEnsembles: true, property: 'none' },
)
