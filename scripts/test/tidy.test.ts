/** Checks of the repository as a whole: what no compiler or linter looks at. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { logCodes } from '@quorate/protocol/log-codes/log-codes'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { allSyntaxes } from '../generate-command-line.ts'
import { allErrorCodeFamilies } from '../generate-errors.ts'
import { replaceRegion } from '../generated-region.ts'
import { generatedRegions } from '../generated-regions.ts'
import { linksOf } from '../markdown-links.ts'
import {
  exists,
  filesBelow,
  readText,
  packageNames,
  rootDirectory,
  sourceFiles,
} from '../repository.ts'
import { codeLineCount } from '../source-lines.ts'

const linesMax = 500
/** In halves, so that this file does not find itself. */
const forbidden = [
  ['TO', 'DO'],
  ['FIX', 'ME'],
  ['oxlint-', 'disable'],
  ['@ts-', 'ignore'],
].map((halves) => halves.join(''))

const checkedFiles = [
  ...sourceFiles(),
  ...filesBelow('scripts', '.ts'),
  ...filesBelow('bench', '.ts'),
]
const testFiles = packageNames().flatMap((name) => filesBelow(`packages/${name}/test`, '.ts'))
const pages = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'STYLE.md',
  ...['docs', 'bench', 'examples', 'harness', 'interop'].flatMap((folder) =>
    filesBelow(folder, '.md'),
  ),
  ...packageNames().map((name) => `packages/${name}/README.md`),
]

test('every package has a README', () => {
  const missing = packageNames().filter((name) => !exists(`packages/${name}/README.md`))
  assert.deepEqual(missing, [])
})

test('no source file is longer than 500 lines of code', () => {
  const long = checkedFiles.filter((file) => codeLineCount(readText(file)) > linesMax)
  assert.deepEqual(long, [])
})

test('nothing is left to do in a comment, and no check is silenced', () => {
  const found = [...checkedFiles, ...testFiles].flatMap((file) => {
    const text = readText(file)
    return forbidden.filter((word) => text.includes(word)).map((word) => `${file}: ${word}`)
  })
  assert.deepEqual(found, [])
})

for (const { page, name, render } of generatedRegions) {
  test(`${page} is up to date: ${name}`, () => {
    const text = readText(page)
    assert.equal(text, replaceRegion(text, name, render()), 'run `npm run generate`')
  })
}

test('every option is in the section of its command, or among the connection options', () => {
  const sections = readText('docs/reference/command-line.md').split(/^#+ /m)
  const section = (title: string): string => sections.find((it) => it.startsWith(`${title}\n`))!
  const missing = allSyntaxes.flatMap(({ name, options }) => {
    const own = section(`quorate ${name}`)
    const text = /\[(?:CLIENT|ADMIN)\]/.test(own) ? own + section('Connection options') : own
    const flags = new Set(text.match(/(?<=--)[\w-]+/g))
    return Object.entries(options)
      .filter(([flag, { isHidden }]) => isHidden !== true && !flags.has(flag))
      .map(([flag]) => `${name} --${flag}`)
  })
  assert.deepEqual(missing, [])
})

test('every error code and log code is explained in one of the two references', () => {
  const text = readText('docs/reference/errors.md') + readText('docs/reference/log-events.md')
  const explained = new Set(text.match(/(?<=^ *- `)[\w-]+/gm))
  const errorCodes = allErrorCodeFamilies().flatMap(({ entries }) => entries.map((it) => it.code))
  assert.deepEqual(
    [...errorCodes, ...Object.keys(logCodes)].filter((code) => !explained.has(code)),
    [],
  )
})

test('every error code has a comment that the reference can show', () => {
  const bare = allErrorCodeFamilies().flatMap(({ name, entries }) =>
    entries.filter(({ meaning }) => meaning === '').map(({ code }) => `${name}: ${code}`),
  )
  assert.deepEqual(bare, [])
})

test('every error number of the protocol is in the reference', () => {
  const reference = readText('docs/reference/errors.md')
  const missing = Object.entries(ErrorCode).filter(
    ([name, code]) => !reference.includes(`| \`${name}\` | ${code} |`.replace('-', '−')),
  )
  assert.deepEqual(missing, [])
})

// The compiler checks the other direction: it rejects a code that is not in the table.
test('every code in the log code table is emitted somewhere', () => {
  const serverSource =
    /^packages\/(protocol|log|consensus|replica|cluster|partition|backup|config|security|server|admin|cli)\//
  // Comments, comparisons and members of union types name a code without emitting it.
  const mentions = /^\s*(?:\/\/|\/?\*).*|(?:[=!]==|\bcase|(?<!\|)\|)\s*'\w+'|'\w+'\s*\|(?!\|)/gm
  const emitted = new Set(
    sourceFiles()
      .filter((file) => serverSource.test(file))
      .flatMap(
        (file) =>
          readText(file)
            .replaceAll(mentions, '')
            .match(/(?<=')[A-Z][A-Z\d_]+(?=')/g) ?? [],
      ),
  )
  assert.deepEqual(
    Object.keys(logCodes).filter((code) => !emitted.has(code)),
    [],
  )
})

test('every four-letter word is in the reference', () => {
  const source = readText('packages/config/src/admin/words.ts')
  const words = [...source.matchAll(/^ {2}'([a-z]{4})',$/gm)].map(([, word]) => word!)
  const page = readText('docs/reference/diagnostics.md')
  assert.ok(words.includes('ruok'))
  assert.deepEqual(
    words.filter((word) => !page.includes(`\`${word}\``)),
    [],
  )
})

test('every alert has a row in the monitoring guide', () => {
  const alerts = readText('deploy/prometheus/alerts.yml').match(/(?<=- alert: )\w+/g) ?? []
  const page = readText('docs/operations/monitor.md')
  assert.ok(alerts.length > 10)
  assert.deepEqual(
    alerts.filter((alert) => !page.includes(`\`${alert}\``)),
    [],
  )
})

test('every dependency has its reason on the page', () => {
  const manifests = [
    'package.json',
    ...packageNames().map((name) => `packages/${name}/package.json`),
  ]
  const names = manifests.flatMap((manifest) => externalDependencies(readText(manifest)))
  const page = readText('docs/internals/dependencies.md')
  assert.ok(names.includes('oxlint'))
  assert.deepEqual(
    names.filter((name) => !page.includes(`\`${name}\``)),
    [],
  )
})

test('every file that is said to hold off a bug of ZooKeeper names that bug', () => {
  const page = readText('docs/internals/zookeeper-bugs.md')
  const rows = [...page.matchAll(/^\| \[(\d+)\]\([^)]*\) \|.*$/gm)]
  assert.ok(rows.length > 60)
  const wrong = rows.flatMap(([row, id]) => {
    const files = [...row.matchAll(/\]\(\.\.\/\.\.\/(packages\/[^)]+)\)/g)].map(([, file]) => file!)
    const silent = files.filter((file) => !exists(file) || !bugsNamedIn(file).has(id!))
    return files.length === 0 ? [`${id}: no file`] : silent.map((file) => `${id}: ${file}`)
  })
  assert.deepEqual(wrong, [])
})

test('every test that is said to hold off a failure of other clients is there by its name', () => {
  const page = readText('docs/internals/client-failures.md')
  const links = [...page.matchAll(/\[([^\]]+)\]\(\.\.\/\.\.\/([^)]+\.test\.ts)\)/g)]
  assert.ok(links.length > 25)
  const missing = links
    .filter(
      ([, name, file]) =>
        !exists(file!) || !testNamesIn(file!).some((known) => known.includes(name!)),
    )
    .map(([, name, file]) => `${file}: ${name}`)
  assert.deepEqual(missing, [])
})

test('every page of a recipe says what is guaranteed, and what not under partition', () => {
  const recipes = filesBelow('docs/recipes', '.md')
  assert.ok(recipes.length > 10)
  const incomplete = recipes.filter((page) => {
    const headings: readonly string[] = readText(page).match(/^## .*$/gm) ?? []
    return !['## Guarantees', '## Limits under partition'].every((one) => headings.includes(one))
  })
  assert.deepEqual(incomplete, [])
})

// In the checkout every workspace can be imported, so running an example does not show this.
test('examples import only what the installed package exports', () => {
  const { exports } = JSON.parse(readText('package.json')) as { readonly exports: object }
  const installed = Object.keys(exports).map((path) => path.replace('.', 'quorate'))
  const texts = [
    ...[...pages, ...filesBelow('examples', '.ts')].map((file) => ({ file, text: readText(file) })),
    ...sourceFiles().map((file) => ({
      file,
      text: (readText(file).match(/^ *\*.*/gm) ?? []).join('\n'),
    })),
  ]
  const wrong = texts.flatMap(({ file, text }) =>
    [...text.matchAll(/(?:from |import\(|require\()'(@?quorate\b[^']*)'/g)]
      .filter(([, name]) => !installed.includes(name!))
      .map(([, name]) => `${file}: ${name}`),
  )
  assert.deepEqual(wrong, [])
})

// Outside a project that has Quorate, npx would download and run the registry's package of that name, which may be anybody's.
test('no page or message fetches the name quorate from the registry', () => {
  const fetching =
    /\b(?:npx|npm (?:exec|x|install|i|add))(?: (?!--no-install)-\S+)* @?quorate\b(?!@(?:file|npm):|-)/g
  const found = [...pages, ...filesBelow('deploy', '.md'), ...sourceFiles()].flatMap((file) =>
    (readText(file).match(fetching) ?? []).map((command) => `${file}: ${command}`),
  )
  assert.deepEqual(found, [], 'write `npx --no-install quorate`, or install by path')
})

test('the manual has at most 35,400 words outside its reference, internals and decisions', () => {
  const wordCount = filesBelow('docs', '.md')
    .filter((page) => !/^docs\/(?:reference|internals|adr)\//.test(page))
    .reduce((sum, page) => sum + (readText(page).match(/\S+/g)?.length ?? 0), 0)
  assert.ok(wordCount <= 35_400, `found ${wordCount} words; move rare cases to docs/reference`)
})

test('links between pages lead to existing files and headings', () => {
  const remark = join(rootDirectory, 'node_modules/remark-cli/cli.js')
  const args = ['--use', 'validate-links=repository:false', '--frail', '--quiet', '--no-stdout']
  const { status, stderr } = spawnSync(process.execPath, [remark, ...args, ...pages], {
    cwd: rootDirectory,
    encoding: 'utf8',
  })
  assert.equal(status, 0, stderr)
})

test('no link leads to a directory, which the site cannot publish', () => {
  const directories = pages.flatMap((page) =>
    linksOf(readText(page))
      .filter((link) => !link.startsWith('#'))
      .map((link) => join(rootDirectory, dirname(page), link.split('#')[0]!))
      .filter((target) => statSync(target, { throwIfNoEntry: false })?.isDirectory())
      .map((target) => `${page} → ${target}`),
  )
  assert.deepEqual(directories, [])
})

/** The numbers behind `ZOOKEEPER-`, of lists such as "ZOOKEEPER-335, 1081" as well. */
function bugsNamedIn(file: string): ReadonlySet<string> {
  const lists = readText(file).match(/ZOOKEEPER-\d+(?:(?:, | and )(?:ZOOKEEPER-)?\d+)*/g) ?? []
  return new Set(lists.flatMap((list) => list.match(/\d+/g) ?? []))
}

/** What the tests of a file are called, as it is written there. */
function testNamesIn(file: string): readonly string[] {
  return [...readText(file).matchAll(/\b(?:it|test)\(\s*(['`])(.*?)\1,/g)].map(
    ([, , name]) => name!,
  )
}

/** Names of packages that a package.json asks for, other than our own. */
function externalDependencies(manifest: string): readonly string[] {
  type Dependencies = Readonly<Record<string, string>>
  const { dependencies, devDependencies, optionalDependencies } = JSON.parse(manifest) as {
    readonly dependencies?: Dependencies
    readonly devDependencies?: Dependencies
    readonly optionalDependencies?: Dependencies
  }
  const all = { ...dependencies, ...devDependencies, ...optionalDependencies }
  return Object.keys(all).filter((name) => !name.startsWith('@quorate/'))
}
