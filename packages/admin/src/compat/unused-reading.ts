/** @deprecated A program for an earlier release may pass these to a row of the metric table, which reads them from `inspection`. */
export type UnusedReading = Partial<
  Readonly<
    Record<
      | 'access'
      | 'admissions'
      | 'autopilot'
      | 'ensemble'
      | 'figure'
      | 'groups'
      | 'load'
      | 'memory'
      | 'serving'
      | 'shedding',
      unknown
    >
  >
>
