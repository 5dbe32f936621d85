/** The metrics of fair scheduling and of the limits that administrators set. */
import { counter, type Metric, type MetricGroup } from '../metric.ts'
import type { Reading } from '../reading.ts'

function requests(outcome: keyof NonNullable<Reading['admissions']>, help: string): Metric {
  return counter(
    `quorate_admission_${outcome}_requests_total`,
    help,
    ({ admissions }) => admissions?.[outcome],
  )
}

export const admissionMetrics: MetricGroup = {
  title: 'Fair scheduling and limits',
  intro: "These count the requests of this server's own clients. `quorate top` names the clients.",
  metrics: [
    requests('queued', 'Requests that waited for their fair share of the server or the log.'),
    requests('delayed', 'Requests that a rate limit delayed.'),
    requests('refused', 'Requests that a count or size limit refused.'),
    requests('reported', 'Requests that exceeded a limit that only reports.'),
  ],
}
