/** The table of the comparison with TLS. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { type Medians, table } from '../runner/medians.ts'

export const echoName = 'Node TLS echo'

export function renderTlsTable(medians: Medians): string {
  const [own, other, plain] = medians.servers as [string, string, string]
  const shares = medians.relativeTo(plain)
  const rows = unmixedLoads.map(({ name }) => {
    const rate = { case: name, figure: 'operationsPerSecond' }
    return [
      name,
      medians.withRange(own, rate),
      medians.withRange(other, rate),
      shares.withRange(own, rate),
      shares.withRange(echoName, rate),
    ]
  })
  const heading = [
    'Operations per second',
    medians.label(own),
    medians.label(other),
    'Quorate, TLS ÷ plaintext',
    `${echoName} ÷ plaintext`,
  ]
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}
