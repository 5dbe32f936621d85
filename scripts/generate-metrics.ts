/** The lists of docs/reference/metrics.md: one for each group of the metric table and each type. */
import { metricGroups } from '@quorate/admin/metrics/table/index'

const titlesByType = {
  gauge: 'Gauges',
  counter: 'Counters',
  histogram: 'Histograms',
  summary: 'Summaries',
}

export function renderMetrics(): string {
  return metricGroups
    .flatMap(({ title, intro, metrics }) => [
      `## ${title}`,
      intro,
      ...[...new Set(metrics.map(({ type }) => type))].flatMap((type) => [
        `### ${titlesByType[type]}`,
        metrics
          .filter((metric) => metric.type === type)
          .map(({ name, labels, help }) => {
            const selector = labels === undefined ? name : `${name}{${labels.join(', ')}}`
            // The page says once what a metric is while its condition is false.
            return `- \`${selector}\`: ${help.replace(', otherwise 0', '')}`
          })
          .join('\n'),
      ]),
    ])
    .join('\n\n')
}
