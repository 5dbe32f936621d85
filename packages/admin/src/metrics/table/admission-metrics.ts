/** The metrics of fair scheduling and of the limits and grants that administrators set. */
import { accessModes } from '@quorate/replica/internal'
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
    requests(
      'queued',
      'Requests that waited for their fair share of processing time or log writes.',
    ),
    requests('delayed', 'Requests that a rate limit delayed.'),
    requests('refused', 'Requests that a count or size limit refused.'),
    requests('reported', 'Requests that exceeded a limit set with `--report-only`.'),
  ],
}

export const accessMetrics: MetricGroup = {
  title: 'Users and grants',
  intro: '`quorate grants report` names the clients that lack a grant.',
  metrics: [
    requests('denied', 'Requests that were refused for lack of a grant.'),
    counter(
      'quorate_access_failed_logins_total',
      'Failed logins of users, administrators and peers, on all ports.',
      ({ access }) => access?.failedLoginCount,
    ),
    {
      name: 'quorate_access_mode',
      type: 'gauge',
      help: '1 for the mode of grants that this server applies: `off`, `report` or `enforce`.',
      labels: ['mode'],
      read: ({ access }) =>
        access?.isKnown
          ? accessModes.map((mode) => [{ mode }, Number(mode === access.policy.mode)])
          : undefined,
    },
  ],
}
