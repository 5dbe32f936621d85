/** The metrics of autoscaling and of moving connections. */
import { counter, gauge, type MetricGroup } from '../metric.ts'

export const loadMetrics: MetricGroup = {
  title: 'Autoscaling',
  intro:
    'The `quorate_autoscale_*` metrics exist only if [autoscaling](../operations/membership.md#scale-with-load) is on.',
  metrics: [
    gauge(
      'quorate_autoscale_wanted_observers',
      'The number of observers that the load needs, as published by the leader. Every serving member reports it.',
      ({ load }) => load?.wantedObservers,
    ),
    gauge(
      'quorate_autoscale_read_utilization',
      "The estimated share of this server's event-loop time that reads use, from 0 to 1.",
      ({ load }) => load?.readUtilization,
    ),
    counter(
      'quorate_connections_shed_total',
      'Client connections closed by rebalancing, draining or shed_connections.',
      ({ shedding }) => shedding?.shedCount,
    ),
    gauge(
      'quorate_draining',
      '1 while the server moves its clients away before it stops or leaves the ensemble, otherwise 0.',
      ({ shedding }) => shedding && Number(shedding.isDraining),
    ),
  ],
}
