/** The figures of the client, the cache and the test kit that the documentation quotes. */
import { type Medians, rounded } from '../runner/medians.ts'

export function renderPendingMemory(medians: Medians): string {
  const [reads, writes] = medians.cases.map((name) => {
    const of = (figure: string): number => medians.median('quorate', { case: name, figure })!
    return rounded(of('resident while they wait, MiB') - of('resident before, MiB'))
  })
  const calls = rounded(Number.parseInt(medians.cases[0]!, 10))
  return `In \`npm run bench -- pending\`, ${calls} pending calls take ${reads} MiB for reads, or ${writes} MiB for writes of 100 bytes. ${medians.conditions}`
}

export function renderCacheMemory(medians: Medians): string {
  const bytes = medians.median('quorate', { case: medians.cases[0]!, figure: 'bytes/node' })
  return `In \`npm run bench -- cache\`, a cached node of 16 bytes takes ${rounded(bytes)} bytes of memory. ${medians.conditions}`
}

export function renderTestKitStart(medians: Medians): string {
  const [server, ensemble] = ['a server', 'three members'].map((name) =>
    rounded(medians.median('testkit', { case: name, figure: 'firstCreateMedianMs' })),
  )
  return `In \`npm run bench -- testkit\`, starting a server and creating a node takes a median of ${server} ms, or ${ensemble} ms with three members. ${medians.conditions}`
}

export function renderJunitTime(medians: Medians): string {
  const [own, curator, ratio] = ['quorateSeconds', 'testingServerSeconds', 'ratio'].map((figure) =>
    medians.median('junit', { case: 'five tests', figure })!.toFixed(2),
  )
  return `In \`npm run bench -- junit\`, a JVM runs five tests, each with a new server, in a median of ${own} s. That is ${ratio} times the ${curator} s with Curator's \`TestingServer\`. ${medians.conditions}`
}
