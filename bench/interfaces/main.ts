/** Times each feature as users call it, beside a peer or the plain requests that it needs. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { repositoryRoot } from '../../harness/repository.ts'
import { count, parseOptions, someOf, zeroOrMore } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { javaOptions } from '../servers/systems.ts'
import { type Part, timeCase } from './case.ts'
import { commands } from './commands.ts'
import { consolePages } from './console.ts'
import { http } from './http.ts'
import { renderInterfaceTable } from './interface-report.ts'
import { client, recipes } from './library-parts.ts'

const parts: Readonly<Record<string, Part>> = {
  client,
  recipes,
  commands,
  http,
  console: consolePages,
}

const standard = { nodes: 100_000, treeNodes: 1_000_000, warmUp: 8 }
const options = parseOptions({
  only: someOf(Object.keys(parts)),
  match: '',
  other: '',
  repetitions: count(3),
  nodes: count(standard.nodes),
  treeNodes: count(standard.treeNodes),
  warmUp: zeroOrMore(standard.warmUp),
  etcd: 'etcd',
  etcdctl: 'etcdctl',
  ...javaOptions,
})

const checkoutsByBuild = new Map([['Quorate', repositoryRoot]])
if (options.other !== '') checkoutsByBuild.set('Other build', resolve(options.other))
const isPublishable =
  options.only.length === Object.keys(parts).length &&
  options.match === '' &&
  options.other === '' &&
  options.warmUp >= standard.warmUp &&
  options.nodes === standard.nodes &&
  options.treeNodes === standard.treeNodes

const recording = { folder: 'interfaces', render: renderInterfaceTable }
await record({ ...options, save: isPublishable }, recording, async (reporter) => {
  for (const part of options.only)
    for (const [build, checkout] of checkoutsByBuild)
      try {
        await parts[part]!({ ...options, checkout }, async (measured) => {
          if (new RegExp(options.match).test(`${measured.name}: ${measured.input}`))
            await timeCase(measured, { ...options, build }, reporter)
        })
      } catch (error) {
        console.error(`The part "${part}" failed:`, error)
        const row = { name: `Part \`${part}\``, input: 'setup', peer: '–' }
        reporter(build)(part, { ...row, failure: String(error) })
        process.exitCode = 1
      }
})
