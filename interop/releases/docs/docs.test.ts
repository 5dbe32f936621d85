/** What the previous release's user docs show works with this build, or has an upgrade step. Needs the Git history. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { freePort } from '../../../harness/ports.ts'
import { acceptsSessions } from '../../../harness/raw-client.ts'
import { repositoryRoot } from '../../../harness/repository.ts'
import { runChecked } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { readText } from '../../../scripts/repository.ts'
import { adminProperties, BuiltCommand, serverVariables } from '../built-command.ts'
import { commitsByVersion, previousVersion } from '../release-table.ts'
import { commandBreaks } from './commands.ts'
import { exampleBreaks } from './examples.ts'
import { keyBreaks } from './keys.ts'
import { nameBreaks } from './names.ts'
import { routeBreaks } from './routes.ts'
import { type Break, stepsFrom, withoutStep } from './upgrade-steps.ts'
import { type Pages, userDocsAt } from './user-docs.ts'

const commit = commitsByVersion[previousVersion]
const reportFile = 'api/quorate.api.md'
const releasedPages = await userDocsAt(commit)
const releasedReport = await runChecked([
  'git',
  '-C',
  repositoryRoot,
  'show',
  `${commit}:${reportFile}`,
])

const clientPort = await freePort()
const adminPort = await freePort()
const server = await new BuiltCommand(scratchDirectory('docs')).start(
  [
    'server',
    '--data-dir',
    'data',
    '--client-address',
    '127.0.0.1',
    '--client-port',
    `${clientPort}`,
  ],
  serverVariables({ ...adminProperties(adminPort), 'quorate.admin.requestsPerSecond': 0 }),
)
after(() => server[Symbol.asyncDispose]())
await server.eventually('a session', async () => (await acceptsSessions(clientPort)) || undefined)

async function breaksOf(pages: Pages, report: string): Promise<readonly Break[]> {
  return [
    ...(await exampleBreaks(pages)),
    ...nameBreaks(pages, { released: report, current: readText(reportFile) }),
    ...(await commandBreaks(pages.get('docs/reference/command-line.md')!)),
    ...keyBreaks(pages.get('docs/reference/configuration.md')!),
    ...(await routeBreaks(pages, adminPort)),
  ]
}

const realBreaks = await breaksOf(releasedPages, releasedReport)

type Removal = readonly [page: string, after: string, added: string, step: string]

/** Each row adds something to the released docs that this build lacks. So the rows also fail if a page gets a layout that the check cannot read. */
// prettier-ignore
const removals: Readonly<Record<string, Removal>> = {
  'an import': ['README.md', '```ts\n', "import { oldLock } from 'quorate/recipes'\noldLock((it) => it)\n", '`oldLock`'],
  'an entry point': ['README.md', '```ts\n', "import { old } from 'quorate/old'\n", '`quorate/old`'],
  'a method': ['docs/guides/changes.md', '```ts\n', "new ZooKeeper('').oldGet('/')\n", '`zk.oldGet()`'],
  'an argument': ['docs/guides/changes.md', '```ts\n', "await new ZooKeeper('').whoAmI(1, 2, 3)\n", '`whoAmI`'],
  'an export in prose': ['packages/recipes/README.md', '\n', 'Use `OldQueue`.\n', '`OldQueue`'],
  'a member in prose': ['packages/testkit/README.md', '\n', 'Call `member.oldKill()`.\n', '`oldKill`'],
  'a command': ['docs/reference/command-line.md', '\n', '### quorate users old\n', '`quorate users old`'],
  'a flag': ['docs/reference/command-line.md', '\n## quorate get\n', '- `--old N`: Gone\n', '`quorate get` has no `--old`'],
  'a connection variable': ['docs/reference/command-line.md', '\n## Connection options\n', '- `--tls`, `QUORATE_OLD`: Gone\n', '`QUORATE_OLD`'],
  'a key': ['docs/reference/configuration.md', '\n## Basics\n', '| `quorate.old` | 1 |\n', '`quorate.old=1`'],
  'the effect of a key': ['docs/reference/configuration.md', '\n## Basics\n', '| `ssl.old` | 1 |\n', '`ssl.old`'],
  'a route': ['docs/reference/http-api.md', '\n', '- `GET /v1/old`: Gone\n', '`/v1/old`'],
  "a route's method": ['docs/reference/http-api.md', '\n', '- `PUT /v1/whoami`: Gone\n', '`PUT /v1/whoami`'],
  'a parameter': ['docs/reference/http-api.md', '\n', '- `GET /v1/acl`: ACL (`path`, `oldest`)\n', '`/v1/acl` has no `oldest`'],
  'an admin command': ['docs/reference/admin-commands.md', '\n', '| `old_dump` | Gone |\n', '`/commands/old_dump`'],
}

const extendedPages = new Map(releasedPages)
for (const [page, anchor, added] of Object.values(removals))
  extendedPages.set(page, extendedPages.get(page)!.replace(anchor, anchor + added))
const extendedReport = `${releasedReport}\n        OldQueue,\n        Undocumented,\nclass TestMember {\n    oldKill(): void;\n}\n`
const addedBreaks = (await breaksOf(extendedPages, extendedReport)).filter(
  ({ terms }) => !realBreaks.some((real) => real.terms.join() === terms.join()),
)

test(`the user docs of ${previousVersion} work, or have an upgrade step`, () => {
  const steps = stepsFrom(previousVersion, {
    changelog: readText('CHANGELOG.md'),
    upgradePage: readText('docs/operations/upgrade.md'),
  })
  assert.deepEqual(withoutStep(realBreaks, steps), [])
})

describe('a removal from the user docs', () => {
  const allSteps = Object.values(removals).map(([, , , step]) => step)

  for (const [kind, [, , , step]] of Object.entries(removals))
    test(`fails without a step for ${kind}`, () => {
      const otherSteps = allSteps.filter((other) => other !== step)
      assert.notDeepEqual(withoutStep(addedBreaks, otherSteps), [])
    })

  test('passes with its step, and an undocumented name needs none', () => {
    assert.deepEqual(withoutStep(addedBreaks, allSteps), [])
  })
})

test('a step names each term whole, in inline code and on one line', () => {
  const flag = { what: 'It is gone', terms: ['quorate get', '--tls'] }
  const key = { what: 'It is gone', terms: ['quorate.backup'] }
  const steps = ['`quorate get --tls-ca`', '`--tls`', 'quorate get --tls', '`quorate.backup.dir`']
  assert.deepEqual(withoutStep([flag, key], steps), [
    'It is gone. Restore it, or write an upgrade step that names `quorate get` and `--tls`.',
    'It is gone. Restore it, or write an upgrade step that names `quorate.backup`.',
  ])
})

test('the notes of an earlier upgrade are not steps', () => {
  const steps = stepsFrom('0.2.0', {
    changelog: '# Changelog\n\n## Unreleased\n`new`\n## 0.2.0\n`earlier`',
    upgradePage: '# Upgrade\n`general`\n## Upgrade from 0.2.0\n`step`\n## Roll back\n`other`',
  })
  assert.deepEqual(
    steps.filter((line) => line.includes('`')),
    ['`new`', '`step`'],
  )
})
