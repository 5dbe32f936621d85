/** What a gateway counts. Each key is a field of `GatewayCounters`. */
export const gatewayCounts = {
  switches: {
    type: 'counter',
    name: 'quorate_partition_group_switches_total',
    help: 'Requests that went to a different group than the previous request on the same connection.',
  },
  barriers: {
    type: 'counter',
    name: 'quorate_partition_barriers_total',
    help: 'Times that the server waited for a group to catch up, to keep requests and watch events in order.',
  },
  retries: {
    type: 'counter',
    name: 'quorate_partition_retries_total',
    help: 'Requests that a group refused, usually during a move, and that were sent again.',
  },
  handovers: {
    type: 'counter',
    name: 'quorate_partition_watch_handovers_total',
    help: "Times that a connection's watches followed a unit to another group.",
  },
  refusedMultis: {
    type: 'counter',
    name: 'quorate_partition_refused_multis_total',
    help: 'Multis that were refused because they crossed a unit boundary.',
  },
} as const
